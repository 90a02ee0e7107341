import type { Bucket } from '../../base/index.js'
import { murmur3_32 } from './murmur3.js'

export const BUCKET_BITS = 10
const OPEN = 0x7b // {
const CLOSE = 0x7d // }

/**
 * The bucket of a key. The key space is divided into 1,024 fixed buckets, and a partition is a range of them. The
 * bucket number is the top 10 bits of a hash, which covers the key's first non-empty `{tag}`, or the whole key if there
 * is no tag. Keys with the same tag share a bucket, and so a partition, whatever the number of partitions.
 *
 * A tag is the text between a `{` and the next `}`, as in Redis Cluster's hash tags. Unlike in Redis Cluster, an empty
 * `{}` does not end the search: `{}{a}` has the tag `a`.
 *
 * All of that holds in database 0. Each other database lies in one bucket (`databaseBucket`).
 */
export function bucketOf(key: Uint8Array, database = 0): Bucket {
  if (database !== 0) return databaseBucket(database)
  return tagBucket(key) ?? topBits(murmur3_32(key))
}

/**
 * The bucket of a key's hash tag (`{tag}`), or undefined if the key has no tag. If it has one, all keys of database 0
 * that begin with `key` lie in this bucket.
 */
export function tagBucket(key: Uint8Array): Bucket | undefined {
  const start = tagStart(key)
  return start === -1 ? undefined : topBits(murmur3_32(key, 0, start, indexOf(key, CLOSE, start)))
}

/** A key's Redis hash tag without its braces, or undefined if it has none. */
export function tagOf(key: Uint8Array): Uint8Array | undefined {
  const start = tagStart(key)
  return start === -1 ? undefined : key.subarray(start, indexOf(key, CLOSE, start))
}

/** The index of the first byte of a key's hash tag (the non-empty text between `{` and `}`), or -1 if it has none. */
function tagStart(key: Uint8Array): number {
  let open = indexOf(key, OPEN, 0)
  while (open !== -1) {
    const close = indexOf(key, CLOSE, open + 1)
    if (close === -1) break
    if (close > open + 1) return open + 1
    open = indexOf(key, OPEN, close + 1)
  }
  return -1
}

/**
 * The bucket that holds all keys of a database other than 0. It is the ten low bits of the database's number in reverse
 * order, so that consecutive databases are spread over different partitions.
 */
export function databaseBucket(database: number): Bucket {
  let bucket = 0
  for (let bit = 0; bit < BUCKET_BITS; bit++) bucket = (bucket << 1) | ((database >>> bit) & 1)
  return bucket as Bucket
}

/** Used instead of `Buffer.indexOf`, whose call into C++ takes longer than hashing a short key. */
function indexOf(key: Uint8Array, byte: number, start: number): number {
  for (let at = start; at < key.length; at++) if (key[at] === byte) return at
  return -1
}

const topBits = (hash: number): Bucket => (hash >>> (32 - BUCKET_BITS)) as Bucket
