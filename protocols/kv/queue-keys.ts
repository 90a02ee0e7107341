/** The keys of the library's job queues (`src/client/database/queues/DESIGN.md`), which restores have to know. */
import type { ByteString } from './programs.ts'

const KEY_NAMES = ['waiting', 'blocked', 'active', 'failed', 'jobs', 'state', 'order', 'schedules', 'next']
/** A view may put anything before `queue:`, and the hash tag may be in that. */
const QUEUE_KEY = new RegExp(`^(?=[^{]*\\{[^}]+\\})(?=.*queue:)(.*[:~])(${KEY_NAMES.join('|')})$`, 's')

export const queueKeysOf = (prefix: ByteString): ByteString[] => KEY_NAMES.map((name) => prefix + name)

export const isQueueKey = (key: ByteString): boolean => QUEUE_KEY.test(key)

/** The prefix of the queue whose key this may be. */
export function queuePrefixOf(key: ByteString): ByteString | undefined {
  const prefix = QUEUE_KEY.exec(key)?.[1]
  return prefix?.endsWith(':') === true ? prefix : undefined
}

/** The prefix under which a restore writes a queue first. It has the same hash tag and length. */
export const stagingPrefixOf = (prefix: ByteString): ByteString => `${prefix.slice(0, -1)}~`

/** Whether a key's scores are in the partition's time, if it belongs to a queue. */
export const hasDueTimes = (key: ByteString): boolean =>
  ['waiting', 'blocked', 'active'].includes(QUEUE_KEY.exec(key)?.[2] ?? '')
