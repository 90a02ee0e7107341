/** Restores a damaged record of a log from the entries that other members have, which may be damaged too. */
import { computeChecksum, encodeWithChecksum } from '../../core/disk-format/index.js'
import { writeLogEntries } from '../../../protocols/replication/index.js'
import type { LogEntry } from '../../../protocols/replication/index.js'

/** The members' copies of a damaged log record are compared in blocks of this many bytes. */
const BLOCK_BYTES = 256
/**
 * Limits on the number and total size of the candidate records that are assembled from blocks of different copies. Each
 * candidate has a chance of 1 in 2^32 to match the checksum by accident.
 */
const COMBINATIONS = { countMax: 256, bytesMax: 256 * 1024 * 1024 }

/** The entries that one member has sent. */
export interface ReceivedLog {
  readonly entries: LogEntry[]
  /** Whether all entries come from records with a valid checksum. */
  isIntact: boolean
}

/** Encodes the prefix of `entries` that gives a record of exactly `sizeBytes`. Undefined if there is no such prefix. */
function recordOfSize(key: Uint8Array, entries: readonly LogEntry[], sizeBytes: number): Buffer | undefined {
  for (let low = 1, high = entries.length; low <= high;) {
    const count = (low + high) >>> 1
    const record = encodeWithChecksum(key, (writer) => void writeLogEntries(writer, entries.slice(0, count)))
    if (record.length === sizeBytes) return record
    if (record.length < sizeBytes) low = count + 1
    else high = count - 1
  }
  return undefined
}

/**
 * Consecutive blocks in which the members' versions of a log record differ. `choices` has one version for each distinct
 * content of these blocks.
 */
interface Difference {
  readonly from: number
  to: number
  readonly groups: string
  readonly choices: readonly Buffer[]
}

function findDifferences(versions: readonly Buffer[], sizeBytes: number): Difference[] {
  const differences: Difference[] = []
  for (let from = 4; from < sizeBytes; from += BLOCK_BYTES) {
    const to = Math.min(from + BLOCK_BYTES, sizeBytes)
    const firsts = versions.map((one) => versions.findIndex((other) => one.compare(other, from, to, from, to) === 0))
    const choices = versions.filter((_, at) => firsts[at] === at)
    const before = differences.at(-1)
    if (before?.to === from && before.groups === firsts.join()) before.to = to
    else if (choices.length > 1) differences.push({ from, to, groups: firsts.join(), choices })
  }
  return differences
}

/**
 * Reconstructs the original record from `remains`, or returns undefined. The other logs may have other entries, so only
 * the record's own checksum decides.
 * @param logs for each member, its entries from the record's first index on
 */
export function restoreLogRecord(
  key: Uint8Array,
  remains: Uint8Array,
  logs: Iterable<ReceivedLog>
): Buffer | undefined {
  const own = Buffer.from(remains)
  const others: Buffer[] = []
  for (const { entries, isIntact } of logs) {
    const other = recordOfSize(key, entries, own.length)
    if (other === undefined) continue
    if (own.compare(other, 0, 4, 0, 4) === 0) return other
    // If everything but the checksum matches, only the local checksum is damaged. The other copy must be intact to
    // prove that, or both could have the same damage.
    if (isIntact && own.compare(other, 4, own.length, 4) === 0) return other
    others.push(other)
  }
  if (others.length === 0) return undefined
  // Try combinations of blocks from all versions. Entries that were written together are usually one record on all
  // members, and each version may be damaged in a different place.
  const differences = findDifferences([...others, own], own.length)
  const count = differences.reduce((product, { choices }) => product * choices.length, 1)
  const mixed = Buffer.from(own)
  for (let number = 0; number < Math.min(count, COMBINATIONS.countMax, COMBINATIONS.bytesMax / own.length); number++) {
    let rest = number
    for (const { from, to, choices } of differences) {
      choices[rest % choices.length]?.copy(mixed, from, from, to)
      rest = Math.floor(rest / choices.length)
    }
    if (computeChecksum(key, mixed) === own.readUInt32BE(0)) return mixed
  }
  return undefined
}
