/**
 * Size estimates and conversions for membership messages. Options in `membership.proto` refer to these functions by
 * name.
 */
import type { Conversion } from '../message-codec.ts'
import type { MemberRecord } from './types.generated.ts'

/**
 * Estimates a record's encoded size in bytes: 166 for the peer id, the counters and the signature, plus the parts that
 * vary in length.
 */
export function recordSizeGuess(record: MemberRecord): number {
  let size =
    166 + record.name.length + record.http.length + (record.accuser === undefined ? 0 : record.accuser.length + 2)
  if (record.redisCluster !== undefined) size += record.redisCluster.length + 3
  for (const multiaddr of record.multiaddrs) size += multiaddr.length + 3
  return size
}

/** Estimates the encoded size of several records, so that a buffer of the right size can be allocated. */
export function recordsSizeGuess(records: readonly MemberRecord[]): number {
  let size = 0
  for (const record of records) size += recordSizeGuess(record)
  return size
}

function dropStrayAccuser(record: MemberRecord): MemberRecord {
  if (record.health === 'suspect' || record.accuser === undefined) return record
  const { accuser: _, ...rest } = record
  return rest
}

export const recordConversion: Conversion<MemberRecord, MemberRecord> = {
  toEncoded: dropStrayAccuser,
  fromEncoded: dropStrayAccuser
}
