/** What one node with millions of keys costs. */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { randomBytes, randomInt } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { formatTable } from '../../../src/cli/output/text.ts'
import type { RunOptions } from '../../acceptance/matrix/options.ts'
import { anonymousMib } from '../../process/memory-groups.ts'
import { eventually, json, NodeProcess, standaloneFlags, temporaryDirectory } from '../../process/processes.ts'
import { countOwnKeys } from '../../support/cluster.ts'
import { requireProgram } from '../../support/programs.ts'
import { median } from '../../support/statistics.ts'
import { prepareWrkRequests } from '../../support/wrk.ts'

const VALUE_BYTES = 300
/** Half of what commit 70c49b0e wrote for each of four million keys. */
const WRITTEN_BYTES_MAX = 3290
const HOUR_MS = 3_600_000

/** Keys in random order: the multiplier is odd, so they are distinct. */
const keyOf = (at: number): string => `user:${Math.imul(at, 2_654_435_761) >>> 0}`

async function load(port: string, keyCount: number): Promise<void> {
  const pipe = spawn('redis-cli', ['-p', port, '--pipe', '--pipe-timeout', '120'])
  const output = text(pipe.stdout)
  const pool = randomBytes(2 ** 20).toString('base64')
  for (let at = 0; at < keyCount;) {
    let commands = ''
    for (const end = Math.min(keyCount, at + 200); at < end; at++) {
      const [key, from] = [keyOf(at), randomInt(2 ** 20)]
      commands += `*3\r\n$3\r\nSET\r\n$${key.length}\r\n${key}\r\n$${VALUE_BYTES}\r\n${pool.slice(from, from + VALUE_BYTES)}\r\n`
    }
    if (!pipe.stdin.write(commands)) await once(pipe.stdin, 'drain')
    if (at % 1e6 === 0) console.log(`${at / 1e6} of ${keyCount / 1e6} million keys`)
  }
  pipe.stdin.end()
  assert.match(await output, new RegExp(`errors: 0, replies: ${keyCount}`))
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now()
  await work()
  return (performance.now() - beganMs) / 1000
}

export async function measureLargeData({ keys: keyCount = 4e6 }: RunOptions): Promise<string> {
  requireProgram('redis-cli')
  const directory = temporaryDirectory()
  let node = new NodeProcess(standaloneFlags(directory))
  const { http } = await node.ready()
  const loadSeconds = await secondsOf(() => load(new URL(http).port, keyCount))
  const writtenBytes = Number(/wchar: (\d+)/.exec(readFileSync(`/proc/${node.child.pid}/io`, 'utf8'))![1]) / keyCount
  const requests = Array.from({ length: 300_000 }, () => ({
    method: 'GET' as const,
    body: undefined,
    path: `/get?key=${keyOf(randomInt(keyCount))}`
  }))
  const gets = await prepareWrkRequests(http, requests)({ connections: 64, seconds: 8 })
  assert.equal(gets.failures, 0)
  const pageMs: number[] = []
  for (let at = 100; at < 200; at++)
    pageMs.push(1000 * (await secondsOf(() => json(http, `/v1/kv?prefix=user:${at}&limit=20`))))
  const memoryMib = anonymousMib(node.child.pid)
  const diskMib = Number.parseInt(execFileSync('du', ['-sm', directory], { encoding: 'utf8' }))

  await node.kill()
  node = new NodeProcess(standaloneFlags(directory))
  const restartSeconds = await secondsOf(() => node.ready(HOUR_MS))
  const other = new NodeProcess([
    ...standaloneFlags(temporaryDirectory()),
    '--name=new',
    '--join',
    (await node.ready()).multiaddr
  ])
  const fillSeconds = await secondsOf(async () => {
    const url = (await other.listening()).http
    await eventually('the new node has a replica', async () => (await countOwnKeys(url)) === keyCount, HOUR_MS, 500)
  })
  await Promise.all([node.kill(), other.kill()])

  const whole = (number: number): string => Math.round(number).toLocaleString('en-US')
  const figures = formatTable([
    ['keys', whole(keyCount)],
    ['load, in sets a second', whole(keyCount / loadSeconds)],
    ['bytes written for a key', whole(writtenBytes)],
    ['random gets a second', whole(gets.perSecond)],
    ['a page of 20 keys', `${median(pageMs).toFixed(1)} ms`],
    ['memory (RssAnon)', `${whole(memoryMib)} MiB`],
    ['disk', `${whole(diskMib)} MiB`],
    ['restart after kill -9', `${restartSeconds.toFixed(1)} s`],
    ['filling a new node', `${whole(fillSeconds)} s`]
  ])
  assert.ok(keyCount > 4e6 || writtenBytes <= WRITTEN_BYTES_MAX, figures)
  return `\n${figures}`
}
