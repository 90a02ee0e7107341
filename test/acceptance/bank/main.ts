import { strict as assert } from 'node:assert'
import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { open } from '../../../src/index.js'
import { range } from '../../client/database/check.js'
import {
  eventually,
  freePorts,
  json,
  NodeProcess,
  sendHttp,
  StopWaitingError,
  temporaryDirectory
} from '../../process/processes.js'
import { startClosedLoop } from '../../support/closed-loop.js'
import { option, parseOptions } from '../../support/options.js'
import { runChecks } from '../checks.js'
import type { Check } from '../checks.js'
import { audit } from './audit.js'
import type { Transfer } from './audit.js'

const USAGE = `npm run suite -- bank [--kills 20]

Runs three instances of docs/examples/bank.mjs under constant load. They are killed and restarted in turn, and then
replaced one by one with instances that have empty directories.`

const INSTANCE_COUNT = 3
const CLIENT_COUNT = 12
/** Few accounts, so that transfers conflict. */
const NAMES = range(30).map((index) => `customer${index}`)
/** How many transfers each running instance must acknowledge between two faults. */
const ROUND_TRANSFER_COUNT = 30
const WAIT_MS_MAX = 90_000
const SECRET = 'the secret of three banks in a test'

/** One instance of the example. It keeps its directory and ports across restarts. */
class Instance {
  readonly url: string
  readonly peerAddress: string
  isServing = false
  acknowledgedCount = 0
  readonly #environment: Record<string, string>
  #process: NodeProcess | undefined

  constructor(port: number) {
    this.url = `http://127.0.0.1:${port}`
    this.peerAddress = `127.0.0.1:${port + 1}`
    this.#environment = { DATA: temporaryDirectory(), PORT: String(port), PEER_PORT: String(port + 1), SECRET }
  }

  async start(peers: readonly Instance[]): Promise<void> {
    const environment = { ...this.#environment, JOIN: peers.map(({ peerAddress }) => peerAddress).join() }
    const started = (this.#process = new NodeProcess([], environment, undefined, [], 'docs/examples/bank.mjs'))
    await this.#waitUntil('serves', () => started.out.includes('serving'))
    this.isServing = true
  }

  waitForTransfers(): Promise<void> {
    const count = this.acknowledgedCount + ROUND_TRANSFER_COUNT
    return this.#waitUntil('acknowledges transfers', () => this.acknowledgedCount >= count)
  }

  async kill(): Promise<void> {
    this.isServing = false
    await this.#process?.kill()
  }

  async stop(): Promise<void> {
    this.isServing = false
    this.#process!.signal('SIGTERM')
    assert.equal((await this.#process!.exited).code, 0, this.#process!.err.slice(-3000))
  }

  async #waitUntil(what: string, condition: () => boolean): Promise<void> {
    const isDone = (): boolean => {
      const { exit, err } = this.#process!
      if (exit !== undefined) throw new StopWaitingError(`${this.url} has exited: ${err.slice(-3000)}`)
      assert.ok(condition(), `stderr: ${err.slice(-3000)}`)
      return true
    }
    await eventually(`${this.url} ${what}`, isDone, WAIT_MS_MAX, 100)
  }
}

const pick = <Item>(items: readonly Item[]): Item => items[randomInt(items.length)]!

async function runBank(killCount: number): Promise<string> {
  const port = await freePorts(4 * INSTANCE_COUNT)
  const instances = range(2 * INSTANCE_COUNT).map((index) => new Instance(port + 2 * index))
  const original = instances.slice(0, INSTANCE_COUNT)
  const serving = (): Instance[] => instances.filter(({ isServing }) => isServing)
  const waitForTransfers = (): Promise<unknown> => Promise.all(serving().map((each) => each.waitForTransfers()))
  const acknowledged: Transfer[] = []
  let retryCount = 0

  /** Sends a random transfer until an instance accepts or declines it, so that no outcome stays unknown. */
  async function sendTransfer(id: string): Promise<void> {
    const from = pick(NAMES)
    const to = pick(NAMES.filter((name) => name !== from))
    const cents = randomInt(1, 100)
    for (; ; retryCount++, await sleep(100)) {
      const instance = pick(serving())
      const path = `/transfers?id=${id}&from=${from}&to=${to}&cents=${cents}`
      const response = await sendHttp(instance.url, 'POST', path).catch(() => undefined)
      if (response === undefined || response.status === 503) continue
      if (response.status === 200) {
        instance.acknowledgedCount++
        acknowledged.push({ id, from, to, cents })
      } else assert.match(response.body, /insufficient funds/)
      return
    }
  }

  try {
    await Promise.all(original.map((each) => each.start(original)))
    for (const name of NAMES)
      assert.equal((await sendHttp(pick(original).url, 'POST', `/accounts?name=${name}`)).status, 200)
    const stopLoad = startClosedLoop(CLIENT_COUNT, (client, iteration) => sendTransfer(`${client}-${iteration}`))
    await waitForTransfers()

    for (const round of range(killCount)) {
      const victim = original[round % INSTANCE_COUNT]!
      await victim.kill()
      await waitForTransfers()
      await victim.start(original)
      await waitForTransfers()
      console.log(`kill ${round + 1} of ${killCount}: ${acknowledged.length} transfers`)
    }
    for (const [index, old] of original.entries()) {
      await instances[INSTANCE_COUNT + index]!.start(serving())
      await old.stop()
      await waitForTransfers()
      console.log(`replaced ${index + 1} of ${INSTANCE_COUNT}: ${acknowledged.length} transfers`)
    }
    await stopLoad()

    // The example opens no port for database clients, so the audit joins its cluster.
    const db = await open({
      join: serving().map(({ peerAddress }) => peerAddress),
      secret: SECRET,
      holdReplicas: false
    })
    const figures = await audit(db, NAMES, acknowledged)
    await db.close()
    const { url } = pick(serving())
    const [{ member, score }] = (await json(url, '/leaderboard')) as [{ member: string; score: number }]
    assert.equal(score, Math.max(...NAMES.map((name) => acknowledged.filter(({ from }) => from === name).length)))
    assert.match(
      (await sendHttp(url, 'GET', `/accounts?name=${member}`)).body,
      /"balance":\d+,"receipt":".* cents from/
    )
    return `${figures}; ${retryCount} requests were repeated`
  } finally {
    await Promise.all(instances.map((each) => each.kill()))
  }
}

await runChecks(USAGE, () => {
  const { killCount } = parseOptions({ killCount: option.number('--kills', 20) })
  const bank: Check = [`the books balance after ${killCount} kills and a rolling deploy`, () => runBank(killCount)]
  return { checks: { bank }, names: [] }
})
