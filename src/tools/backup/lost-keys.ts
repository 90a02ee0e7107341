import { isUtf8 } from 'node:buffer'
import type { SavedKey } from '../../../protocols/kv/index.ts'

/** The maximum number of lost keys whose names are kept in memory for reports. The backup file lists all. */
export const LOST_NAMED_MAX = 10_000

export type KeyName = Pick<SavedKey, 'database' | 'key'>

export const keyName = ({ key, database }: KeyName): string =>
  `${isUtf8(key) ? JSON.stringify(Buffer.from(key).toString()) : `0x${Buffer.from(key).toString('hex')}`} of database ${database}`

export const isSameKey = (one: KeyName, other: KeyName): boolean =>
  one.database === other.database && Buffer.compare(one.key, other.key) === 0

/** Whether no replica has an intact copy of an exported value. No part follows a lost one. */
export const isLost = ({ value }: SavedKey): boolean => value === undefined

/** The keys whose values the cluster had lost when a backup was taken. */
export class LostKeyList {
  count = 0
  /** Only the first `LOST_NAMED_MAX`. */
  readonly named: KeyName[] = []

  add(keys: readonly KeyName[]): void {
    this.count += keys.length
    // Copy the keys. They are subarrays of much larger buffers, which they would otherwise keep in memory.
    for (const { database, key } of keys.slice(0, LOST_NAMED_MAX - this.named.length))
      this.named.push({ database, key: Buffer.from(key) })
  }
}
