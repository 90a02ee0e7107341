/**
 * `npm run test:upgrade [-- CHECKOUT]`: a rolling restart of three real processes, from the version before levels (`oldMain`) to this one, while
 * clients set, get and delete through all nodes.
 */
import { deepStrictEqual, match, ok, strictEqual } from 'node:assert/strict'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { StatusReport } from '../../src/ports/index.js'
import { ask, each, eventually, freePorts, getKey, json, MAIN, NodeProcess, setKey, Stop, temporaryDirectory } from '../process/processes.js'
import type { HttpAnswer } from '../process/processes.js'
import { oldMain } from './old-build.js'

const CLIENT_COUNT = 3
const KEYS_PER_CLIENT = 20
/** How long the cluster is left alone where the level must not rise, in ms. The coordinator checks twice a second. */
const WATCH_MS = 3000
/** What either version logs if it does not understand the other. */
const MISUNDERSTANDING = /cannot be decoded|cannot decode|cannot read|skipped/

const OLD = oldMain(process.argv[2])
const NAMES = ['a', 'b', 'c', 'guest', 'late'] as const
type Name = typeof NAMES[number]
const MEMBERS = NAMES.slice(0, 3)
const directory = temporaryDirectory()
const firstPort = await freePorts(2 * NAMES.length)
const nodes = new Map<Name, NodeProcess>()

/** The step that is under way, and when it began. */
let current = { name: 'the start', sinceMs: performance.now() }
const stepSeconds = (): number => Math.round((performance.now() - current.sinceMs) / 1000)

let ending = 'failed'
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.prependListener(signal, () => { ending = `was ended from outside, by ${signal},` })
process.on('exit', (code) => {
  if (code === 0) return
  for (const [name, { err }] of nodes) console.error(`the log of ${name} ends with:\n${err.slice(-4000)}`)
  console.error(`FAIL the test ${ending} after ${stepSeconds()} s of the step "${current.name}"`)
})

const at = (name: Name): string => `http://127.0.0.1:${firstPort + NAMES.indexOf(name)}`
const addressOf = (name: Name): string => `/ip4/127.0.0.1/tcp/${firstPort + NAMES.length + NAMES.indexOf(name)}`
const statusOf = async (name: Name): Promise<StatusReport> => await json(at(name), '/status') as StatusReport
const newOperation = (name: Name): Promise<HttpAnswer> => ask(at(name), 'POST', '/set', 'key=expires&value=soon&ttl=600')

/** Reads a key through one node. On a busy machine a node may find no master in time, so that is tried again. A wrong answer is not. */
async function readThrough (name: Name, key: string): Promise<HttpAnswer> {
  for (let attemptsLeft = 5; ; attemptsLeft--) {
    const answer = await getKey(at(name), key)
    if (attemptsLeft === 0 || (answer.status !== 503 && answer.status !== 504)) return answer
    await delay(1000)
  }
}

function start (name: Name, main: string): NodeProcess {
  const flags = ['--name', name, '--data', join(directory, name), '--port', new URL(at(name)).port, '--listen', addressOf(name)]
  const node = new NodeProcess([...flags, ...name === 'a' ? ['--partitions', '4'] : ['--join', addressOf('a')]], {}, undefined, [], main)
  nodes.set(name, node)
  return node
}

async function stop (name: Name): Promise<void> {
  const node = nodes.get(name)
  node?.signal('SIGTERM')
  deepStrictEqual(await node?.exited, { code: 0, signal: null }, node?.err)
  ok(!MISUNDERSTANDING.test(node?.err ?? ''), node?.err)
}

/** Runs a command of this version, and returns what it prints. */
async function command (...args: string[]): Promise<string> {
  const run = new NodeProcess(args)
  strictEqual((await run.exited).code, 0, run.err)
  return run.out
}

const mayLoseOne = (): Promise<void> => eventually('one node may be lost', async () => (await Promise.all(MEMBERS.map(statusOf))).every(({ ready, failureTolerance }) => ready && failureTolerance === 1), 120_000, 200)

async function restart (name: Name, main: string): Promise<void> {
  await stop(name)
  await start(name, main).ready()
  await mayLoseOne()
}

/** Changes its own keys, and reads each change through another node. It tries the next node if one fails, as `docs/upgrade.md` asks. */
class Client {
  readonly values = new Map<string, string | undefined>()
  answerCount = 0
  isStopped = false
  #turn = 0

  async run (prefix: string): Promise<void> {
    for (let step = 0; !this.isStopped; step++) {
      const key = `${prefix} ${step % KEYS_PER_CLIENT}`
      const value = step % 3 === 2 ? undefined : `value ${step}`
      await this.#ask((http) => value === undefined ? ask(http, 'DELETE', `/delete?key=${encodeURIComponent(key)}`) : setKey(http, key, value))
      this.values.set(key, value)
      checkValue(await this.#ask((http) => getKey(http, key)), key, value)
      await delay(10)
    }
  }

  /** Fails unless one node of a single round answers. A second round allows for a connection that its node had just closed. */
  async #ask (send: (http: string) => Promise<HttpAnswer>): Promise<HttpAnswer> {
    const failures: string[] = []
    while (failures.length < 2 * MEMBERS.length) {
      const answer = await send(at(MEMBERS[this.#turn++ % MEMBERS.length] ?? 'a')).catch((error: unknown) => ({ status: 0, body: String(error), headers: {} }))
      if (answer.status === 200 || answer.status === 404) {
        this.answerCount++
        return answer
      }
      failures.push(`${answer.status} ${answer.body}`)
    }
    throw new Error(`no node answered: ${failures.join('; ')}`)
  }
}

function checkValue ({ status, body }: HttpAnswer, key: string, value: string | undefined): void {
  deepStrictEqual({ key, value: status === 404 ? undefined : body }, { key, value })
}

/**
 * Checks that the upgraded nodes refuse a new operation, and name the nodes that are not upgraded. On a busy machine a node may be disconnected for a
 * moment, and is then named for that reason instead. So the wording is waited for, but every answer must be a refusal.
 */
async function isRefused (upgraded: readonly Name[], old: string): Promise<void> {
  await delay(WATCH_MS)
  const advice = `${old} runs? an older version`
  for (const name of upgraded) {
    await eventually(`${name} names ${old}`, async () => {
      const { status, body } = await newOperation(name)
      if (status !== 501) throw new Stop(`${name} answered ${status}: ${body}`)
      match(body, new RegExp(advice))
      match(await command('members', at(name)), new RegExp(`at level 1.*${advice}`))
      return true
    }, 60_000, 500)
    strictEqual((await readThrough(name, 'expires')).status, 404)
  }
}

const clients = Array.from({ length: CLIENT_COUNT }, () => new Client())
let running: Array<Promise<void>> = []

const steps: Readonly<Record<string, () => Promise<void>>> = {
  'three nodes of the old version form a cluster': async () => {
    for (const name of MEMBERS) await start(name, OLD).ready()
    await mayLoseOne()
    running = clients.map((client, index) => client.run(`client ${index}`)) // a client that fails ends the process
  },
  'with one node upgraded, new operations are refused': async () => {
    await restart('b', MAIN)
    await isRefused(['b'], 'a, c')
  },
  'that node can go back, once its directory is downgraded': async () => {
    await stop('b')
    const refused = start('b', OLD)
    ok((await refused.exited).code !== 0)
    match(refused.err, /another version of the program wrote this database/)
    await command('downgrade', join(directory, 'b'))
    await start('b', OLD).ready()
    await mayLoseOne()
  },
  'with two nodes upgraded, they are still refused': async () => {
    for (const name of ['a', 'b'] as const) await restart(name, MAIN)
    await isRefused(['a', 'b'], 'c')
  },
  'partitions are split, and copies move to a new node of the old version and back': async () => {
    await command('scale', '8', at('a'))
    const guest = start('guest', OLD)
    await guest.ready()
    await eventually('it has copies', async () => (await statusOf('guest')).partitions.replicas >= 4, 120_000, 200)
    await command('leave', at('guest'))
    strictEqual((await guest.exited).code, 0)
    ok(!MISUNDERSTANDING.test(guest.err), guest.err)
    await mayLoseOne()
  },
  'with all nodes upgraded, they are accepted': async () => {
    await restart('c', MAIN)
    await eventually('the level has risen', async () => (await Promise.all(MEMBERS.map(statusOf))).every(({ level }) => level.cluster === level.known), 20_000)
    for (const name of MEMBERS) strictEqual((await newOperation(name)).status, 200)
  },
  'the old version does not start on an upgraded node': async () => {
    await stop('c')
    await command('downgrade', join(directory, 'c')) // that does not lower its level
    const old = start('c', OLD)
    ok((await old.exited).code !== 0)
    match(old.err, /another version of the program wrote this database/)
    await start('c', MAIN).ready()
  },
  'the old version cannot join, and is told why': async () => {
    const old = start('late', OLD)
    await eventually('it logs the refusal', () => old.err.includes('upgrade late'))
    await delay(WATCH_MS)
    const { ready, clusterId, reasons } = await statusOf('late')
    deepStrictEqual([ready, clusterId ?? undefined], [false, undefined])
    match(reasons.join(), /upgrade late|protocol version 1, not 2/)
    await stop('late')
    await start('late', MAIN).ready()
  },
  'every node has every acknowledged change': async () => {
    for (const client of clients) client.isStopped = true
    await Promise.all(running)
    const names = [...MEMBERS, 'late'] as const
    const changes = clients.flatMap(({ values }) => [...values])
    for (const name of names) await each(changes, 8, async ([key, value]) => { checkValue(await readThrough(name, key), key, value) })
    await Promise.all(names.map(stop))
  }
}

for (const [name, step] of Object.entries(steps)) {
  current = { name, sinceMs: performance.now() }
  await step()
  console.log(`ok   ${name} (${stepSeconds()} s; ${clients.reduce((sum, { answerCount }) => sum + answerCount, 0)} answers so far)`)
}
console.log(`${Object.keys(steps).length} passed, 0 failed`)
process.exit(0)
