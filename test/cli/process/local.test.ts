import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, skipped, suite } from '../../harness.ts'
import { hasTerminals, PseudoTerminalProcess } from '../../process/terminal.ts'
import { until } from '../../waiting.ts'

const sourceOf = (file: string): string => JSON.stringify(new URL(`../../../src/cli/${file}`, import.meta.url).href)

/**
 * A stand-in for main.ts. The node's name selects its behaviour: `dying` exits with an error, and `stubborn` ignores
 * SIGTERM.
 */
const FAKE = `
import { onSupervisorGone } from ${sourceOf('index.ts')}
const name = process.argv.find((arg) => arg.startsWith('-node=')).slice(6)
process.on('SIGTERM', () => { if (name !== 'stubborn') { console.error('{"level":"info","msg":"stopped"}'); process.exit(0) } })
process.on('SIGINT', () => { console.log('got SIGINT') })
onSupervisorGone(() => process.exit(0))
console.error(JSON.stringify({ level: 'info', msg: 'pid', pid: process.pid, args: process.argv.slice(2) }))
if (name === 'dying') { console.error('{"level":"error","msg":"port 1 is taken"}'); process.exit(1) }
for (const word of ['listening', 'ready']) console.log(word + ' ' + name + ' http://127.0.0.1:1 /ip4/127.0.0.1/tcp/1/p2p/ID')
setInterval(() => {}, 1000)
`
const PARENT = `
import { parseCommandLine } from ${sourceOf('index.ts')}
import { runLocal } from ${sourceOf('commands/local.ts')}
const command = parseCommandLine(['local', '-config=c.yaml'], process.env)
process.exitCode = await runLocal(command.options, process.argv[2], { containerBytes: Infinity, nowMs: () => performance.now(), holderOf: async () => undefined })
`

interface Local {
  readonly root: string
  readonly process: ChildProcess
  readonly output: () => string
  readonly ended: Promise<number | null>
}

suite('gokeydb local', ({ test, beforeEach, afterEach }) => {
  let root = ''
  let running: ChildProcess | undefined
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'gokeydb-local-'))
  })
  afterEach(async () => {
    running?.kill('SIGKILL')
    await until('all nodes have ended', () => pids().every((pid) => !isAlive(pid)))
    rmSync(root, { recursive: true })
  })

  function writeFiles(names: string): void {
    writeFileSync(join(root, 'fake.mjs'), FAKE)
    writeFileSync(join(root, 'parent.mjs'), PARENT)
    writeFileSync(
      join(root, 'c.yaml'),
      `cluster: {nodes: 1, master_slaves: [{master: a, slaves: [${names}]}]}\nstorage: {path: d}\n`
    )
  }

  function local(names: string): Local {
    writeFiles(names)
    const child = spawn(process.execPath, ['parent.mjs', join(root, 'fake.mjs')], {
      cwd: root,
      stdio: ['ignore', 'pipe', 'pipe']
    })
    running = child
    let output = ''
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => {
        output += chunk.toString()
      })
    return {
      root,
      process: child,
      output: () => output,
      ended: new Promise((resolve) => {
        child.on('close', resolve)
      })
    }
  }

  const log = (name: string): string =>
    existsSync(join(root, 'd', name, 'log.jsonl')) ? readFileSync(join(root, 'd', name, 'log.jsonl'), 'utf8') : ''
  const pids = (): number[] =>
    ['a', 'b', 'stubborn', 'dying'].flatMap((name) => [...(/"pid":(\d+)/.exec(log(name))?.slice(1).map(Number) ?? [])])

  test('runs all nodes, writes their logs, and on SIGINT stops them with exit code 0', async () => {
    const run = local('b')
    // Wait for the last line of the startup output.
    await until(run.output, () => run.output().includes('/get?key=mykey'))
    expect.match(run.output(), /^2 of 2 nodes are running/m)
    expect.match(run.output(), /^ready a http:\/\/127\.0\.0\.1:1 \/ip4\/127\.0\.0\.1\/tcp\/1\/p2p\/ID$/m)
    expect.match(run.output(), /^try: curl -X POST http:\/\/127\.0\.0\.1:1\/set/m)
    expect.match(log('b'), '"args":["-config=c.yaml","-node=b","--drain=0"]')
    run.process.kill('SIGINT')
    expect.is(await run.ended, 0, run.output())
    expect.match(log('a'), '"msg":"stopped"')
  })

  test('stops all nodes with exit code 0 when its terminal is closed', async () => {
    if (!hasTerminals()) return skipped('the program "script" of util-linux provides the terminal')
    writeFiles('b')
    const terminal = new PseudoTerminalProcess(root, `${process.execPath} parent.mjs ${join(root, 'fake.mjs')}`)
    await until(
      () => terminal.screen,
      () => terminal.screen.includes('/get?key=mykey')
    )
    expect.is(await terminal.close(), 0)
    for (const name of ['a', 'b']) expect.match(log(name), '"msg":"stopped"')
  })

  test('continues when a node dies, and says why it died', async () => {
    const run = local('dying')
    await until(run.output, () => run.output().includes('1 of 2 nodes are running'))
    expect.match(run.output(), 'dying stopped by itself (exit code 1): port 1 is taken')
    run.process.kill('SIGTERM')
    expect.is(await run.ended, 0)
  })

  test('kills all nodes at once on a second signal', async () => {
    const run = local('stubborn')
    await until(run.output, () => run.output().includes('2 of 2 nodes are running'))
    run.process.kill('SIGINT')
    await until(run.output, () => run.output().includes('stopping'))
    run.process.kill('SIGTERM')
    expect.is(await run.ended, 0)
  })

  test('leaves no node running when it is killed itself', async () => {
    const run = local('b')
    await until(run.output, () => run.output().includes('2 of 2 nodes are running'))
    expect.is(pids().length, 2)
    run.process.kill('SIGKILL')
    await until(run.output, () => pids().every((pid) => !isAlive(pid)))
  })

  test('starts and creates nothing if the file is invalid', async () => {
    const run = local('a')
    expect.is(await run.ended, 2)
    expect.match(run.output(), /^c\.yaml:1:\d+: "a" is the master of this group/m)
    expect.is(existsSync(join(root, 'd')), false)
  })
})

function isAlive(pid: number): boolean {
  try {
    return !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ')
  } catch {
    return false
  }
}
