/** Restores job queues as a whole (`DESIGN.md`, "Queues"). Keys and prefixes are Latin-1 strings here. */
import { keyText } from '../../base/index.ts'
import { bucketOf } from '../../core/placement/index.ts'
import {
  decodeSavedKeys,
  encodeSavedKeys,
  isQueueKey,
  queueKeysOf,
  queuePrefixOf,
  stagingPrefixOf
} from '../../../protocols/kv/index.ts'
import type { SavedKey } from '../../../protocols/kv/index.ts'
import { isObject, parseObject } from '../../client/http/index.ts'
import { writeBlocks } from './block-writer.ts'
import type { Cluster } from './cluster.ts'
import { BackupError } from './errors.ts'
import { keyName } from './lost-keys.ts'
import type { KeyName } from './lost-keys.ts'
import { hasCollections } from './pages.ts'
import type { ProgressObserver } from './progress.ts'

const CONCURRENCY = 16
/** A field that BullMQ writes into the hash `meta` of each queue. */
const BULLMQ_FIELD = 'opts.maxLenEvents'

export const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1')

export class QueueSet {
  readonly #queues = new Map<string, KeyName>()

  get all(): KeyName[] {
    return [...this.#queues.values()]
  }

  get size(): number {
    return this.#queues.size
  }

  add(database: number, prefix: string): void {
    this.#queues.set(`${database} ${prefix}`, { database, key: bytesOf(prefix) })
  }

  get(database: number, prefix: string | undefined): KeyName | undefined {
    return prefix === undefined ? undefined : this.#queues.get(`${database} ${prefix}`)
  }
}

/** The queues in a backup. Their names alone prove nothing, because any client may use such keys. */
export class SavedQueues {
  readonly own = new QueueSet()
  readonly bullmq = new QueueSet()
  readonly #withJobs = new QueueSet()

  /** Takes the backup's pages, in order. */
  scan(page: Buffer): void {
    if (!hasCollections(page) || (!page.includes('queue:') && !page.includes(BULLMQ_FIELD))) return
    for (const { database, key, value, part } of decodeSavedKeys(page)) {
      if (part?.type !== 'hash') continue
      const text = keyText(key)
      const prefix = queuePrefixOf(text)
      if (text === `${prefix}jobs`) this.#withJobs.add(database, prefix!)
      else if (text === `${prefix}state` && this.#withJobs.get(database, prefix)) this.own.add(database, prefix!)
      else if (text.endsWith(':meta') && keyText(value!).includes(BULLMQ_FIELD))
        this.bullmq.add(database, text.slice(0, -'meta'.length))
    }
  }

  ownOf({ database, key }: KeyName): KeyName | undefined {
    return this.own.size === 0 ? undefined : this.own.get(database, queuePrefixOf(keyText(key)))
  }

  stagedOf({ database, key }: KeyName): KeyName | undefined {
    const text = keyText(key)
    return isQueueKey(text) ? this.own.get(database, text.replace(/~[a-z]+$/, ':')) : undefined
  }

  isInBullmq({ database, key }: KeyName): boolean {
    const text = this.bullmq.size === 0 ? '' : keyText(key)
    for (let at = text.indexOf(':'); at >= 0; at = text.indexOf(':', at + 1))
      if (this.bullmq.get(database, text.slice(0, at + 1)) !== undefined) return true
    return false
  }
}

/** The prefix under which a queue is written before it is activated. */
export const stagedQueue = ({ database, key }: KeyName): KeyName => ({
  database,
  key: bytesOf(stagingPrefixOf(keyText(key)))
})

/** Moves a key to the staging prefix, if it belongs to a queue. */
export const toStaged = (saved: SavedKey, queue: KeyName | undefined): SavedKey =>
  queue === undefined
    ? saved
    : { ...saved, key: Buffer.concat([stagedQueue(queue).key, saved.key.subarray(queue.key.length)]) }

/** Deletes each queue atomically, by one block. */
export async function deleteQueues(cluster: Cluster, queues: readonly KeyName[]): Promise<void> {
  await writeBlocks(cluster, async (writer) => {
    for (const { database, key: prefix } of queues) {
      const deletion = { bucket: bucketOf(prefix, database), database, value: undefined, expiresAtMs: undefined }
      const keys = queueKeysOf(keyText(prefix)).sort()
      await writer.addSorted(encodeSavedKeys(keys.map((key) => ({ ...deletion, key: bytesOf(key) }))))
    }
  })
}

/** Moves the staged jobs into their queues. A duplicate of a request finds nothing left to move. */
export async function activateQueues(
  cluster: Cluster,
  queues: readonly KeyName[],
  observer: ProgressObserver
): Promise<void> {
  const activate = async (queue: KeyName): Promise<void> => {
    const commands = [['QUEUE.RESTORE', { base64: Buffer.from(queue.key).toString('base64') }]]
    const headers = { 'content-type': 'application/json' }
    const request = { method: 'POST', path: '/v1/commands', headers, effect: 'repeatable' } as const
    for (let left: unknown, total; left !== 0;) {
      const { body } = await cluster.request({ ...request, body: JSON.stringify({ db: queue.database, commands }) })
      left = (parseObject(body)?.['replies'] as unknown[] | undefined)?.[0]
      if (isObject(left))
        throw new BackupError(`the queue ${keyName(queue)} was not restored: ${String(left['error'])}`)
      observer.progress(`adding jobs to ${keyName(queue)}`, (total ??= Number(left)) - Number(left), total, 'elements')
    }
  }
  for (let at = 0; at < queues.length; at += CONCURRENCY)
    await Promise.all(queues.slice(at, at + CONCURRENCY).map(activate))
}
