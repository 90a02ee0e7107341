import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { backUp, BackupError, restore } from '../../../src/client/backup/index.js'
import { isTemporary } from '../../../src/client/database/index.js'
import { runIntercepted } from '../../client/backup/helpers.js'
import type { RequestInterceptor } from '../../client/backup/helpers.js'
import { runClosedLoop } from '../../support/closed-loop.js'
import { Cluster } from '../../support/cluster.js'
import { pause } from '../../waiting.js'
import { RedisConnection, TemporaryError, TRANSFER_CLIENTS } from '../matrix/workloads/transfers/clients.js'
import { BankModel } from '../matrix/workloads/transfers/model.js'

/** The longest pause of a client between two requests. Unthrottled clients would use all cores. */
const PAUSE_MS_MAX = { transfer: 3000, read: 1000, snapshot: 10_000 }
const PAUSE_STEP_MS = 50

const forward: RequestInterceptor = (_, send) => send()
const increment = (counts: Map<string, number>, name: string): void =>
  void counts.set(name, (counts.get(name) ?? 0) + 1)

/** Clients of every kind at every node, whose responses are checked against the model. */
export class TransferLoad {
  readonly model: BankModel
  /** How many operations have succeeded, by kind. */
  readonly successes = new Map<string, number>()
  /** How many attempts have failed, by error code. */
  readonly failures = new Map<string, number>()
  isThrottled = true
  #isStopped = false
  readonly #cluster: Cluster

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.model = new BankModel(cluster.urls.length * Object.keys(TRANSFER_CLIENTS).length)
  }

  /** Resolves after `stop`, once every transfer is applied. Rejects at the first wrong response. */
  async run(): Promise<void> {
    const { urls } = this.#cluster
    const clients = urls.flatMap((url, node) => [
      ...Object.keys(TRANSFER_CLIENTS).map((kind, index) => this.#runTransfers(kind, node, index * urls.length + node)),
      this.#runSingleKeyCommands(url),
      this.#runSnapshots(url)
    ])
    await Promise.all(clients)
  }

  stop(): void {
    this.#isStopped = true
  }

  /** Takes a backup, restores it into a new node, and checks the accounts there. Only the backup may fail. */
  checkBackup(): Promise<void> {
    const urls = this.#cluster.urlsFrom(randomInt(this.#cluster.urls.length))
    return this.#count('backups', () =>
      this.model.checkSnapshot('a restored backup', async () => {
        const target = new Cluster()
        const path = join(target.directory, 'accounts.backup')
        await runIntercepted(urls, forward, (nodes, files, observer) =>
          backUp(nodes, files, { to: path, bases: [], resume: false, force: true }, observer)
        ).catch((error: unknown) => {
          if (!(error instanceof BackupError || isTemporary(error))) throw error
          console.log(`a backup has failed: ${error.message}`)
          throw new TemporaryError('backup', 'unchanged')
        })
        const { http } = await target.launch('restored').ready()
        await runIntercepted([http], forward, (nodes, files, observer) =>
          restore(nodes, files, { paths: [path], replace: false }, observer)
        )
        const values = await new RedisConnection(http).callForNumbers(['MGET', ...this.model.keys])
        await target.stop()
        rmSync(target.directory, { recursive: true })
        return values
      })
    )
  }

  #runTransfers(kind: string, node: number, client: number): Promise<void> {
    const attempt = TRANSFER_CLIENTS[kind]!(...this.#cluster.urlsFrom(node))
    return this.#repeat(kind, PAUSE_MS_MAX.transfer, () =>
      this.model.transfer(client, async (transfer) => {
        for (let isInDoubt = false; ; await this.#pause(PAUSE_MS_MAX.transfer)) {
          try {
            const found = await attempt(transfer)
            // Without an attempt in doubt, a higher counter means that a request ran twice, or despite its rejection.
            const isExpected = found === transfer.sequence || (isInDoubt && found === transfer.sequence + 1)
            assert.ok(isExpected, `${kind}: ${JSON.stringify(transfer)} found the counter at ${found}`)
            return
          } catch (error) {
            if (this.#countFailure(error).outcome === 'unknown') isInDoubt = true
          }
        }
      })
    )
  }

  /** A read or write that ignored a lock would return a counter from before an acknowledged transfer. */
  #runSingleKeyCommands(url: string): Promise<void> {
    const redis = new RedisConnection(url)
    const { counters } = this.model
    return this.#repeat('single-key commands', PAUSE_MS_MAX.read, () => {
      const client = randomInt(counters.length)
      const command = randomInt(4) === 0 ? `INCRBY ${counters[client]} 0` : `GET ${counters[client]}`
      const read = async (): Promise<number> => (await redis.callForNumbers(command))[0]!
      return this.model.checkCounter(`${command} at ${url}`, client, read)
    })
  }

  #runSnapshots(url: string): Promise<void> {
    const redis = new RedisConnection(url)
    return this.#repeat('MGETs', PAUSE_MS_MAX.snapshot, () =>
      this.model.checkSnapshot(`MGET at ${url}`, () => redis.callForNumbers(['MGET', ...this.model.keys]))
    )
  }

  #repeat(kind: string, pauseMsMax: number, operation: () => Promise<void>): Promise<void> {
    const step = (): Promise<void> => this.#count(kind, operation).then(() => this.#pause(pauseMsMax))
    return runClosedLoop(1, () => this.#isStopped, step)
  }

  async #count(kind: string, operation: () => Promise<void>): Promise<void> {
    await operation().then(
      () => increment(this.successes, kind),
      (error: unknown) => this.#countFailure(error)
    )
  }

  /** @throws `error`, unless it is temporary */
  #countFailure(error: unknown): TemporaryError {
    if (!(error instanceof TemporaryError)) throw error
    increment(this.failures, error.message)
    return error
  }

  async #pause(msMax: number): Promise<void> {
    const endMs = performance.now() + randomInt(msMax)
    do await pause(randomInt(2 * PAUSE_STEP_MS))
    while (this.isThrottled && !this.#isStopped && performance.now() < endMs)
  }
}
