import { assert, AssertionError } from './assert.ts'
import type { Brand } from './brand.ts'

/** A node's libp2p identity in its base58 form (`12D3KooW…`). It stays the same when addresses change. */
export type PeerId = Brand<string, 'PeerId'>
/**
 * Where a peer can be reached, e.g. `/ip4/127.0.0.1/tcp/9080/p2p/12D3KooW…`. It may change, so it never identifies a
 * node.
 */
export type Multiaddr = Brand<string, 'Multiaddr'>
/** The name that an operator gave a node (`node1`), unique in its cluster. */
export type NodeName = Brand<string, 'NodeName'>
/**
 * A member's number in the cluster map, from 1, never reused. The voters and learners of Raft groups are listed by this
 * number.
 */
export type MemberId = Brand<number, 'MemberId'>
/** 32 lower-case hex digits, drawn at random when a cluster is bootstrapped. */
export type ClusterId = Brand<string, 'ClusterId'>
/** A partition's number, from 0. It never changes and is never reused. `SYSTEM_PARTITION` is one of these numbers. */
export type PartitionId = Brand<number, 'PartitionId'>
/** One of the 1024 fixed hash buckets: the top 10 bits of a key's hash. */
export type Bucket = Brand<number, 'Bucket'>
/** Raft's term. Each partition has its own. It only grows, and is 0 before the partition's first election. */
export type Term = Brand<number, 'Term'>
/** A position in one partition's log, from 1; 0 is the position before the first entry. */
export type LogIndex = Brand<number, 'LogIndex'>
/** The version of the cluster map. It starts at 1 and only grows. */
export type Epoch = Brand<number, 'Epoch'>
/**
 * Each partition's change counter. Every change of a key raises the counter, and the new number is stored with the key.
 * The counter stays below 2^53, and no number is reused.
 */
export type Revision = Brand<number, 'Revision'>
/** How many times a node's process has started. The number is on disk before the process sends anything. */
export type Generation = Brand<number, 'Generation'>
/** SWIM's incarnation: a member raises it to refute a suspicion. It is reset with each new `Generation`. */
export type Incarnation = Brand<number, 'Incarnation'>
/** The number of an atomic, synced write to a node's disk, from 1, without gaps. */
export type BatchNumber = Brand<number, 'BatchNumber'>

/**
 * The id of the system partition, which replicates the cluster map. Its Raft leader is the cluster's coordinator. No
 * other partition gets this id.
 */
export const SYSTEM_PARTITION = 0xffff as PartitionId
/** Buckets in the key space, and so the maximum number of partitions. */
export const BUCKET_COUNT = 1024
export const PARTITION_COUNT_MAX = BUCKET_COUNT
/**
 * Partition ids are never reused, but 2^32 of them are enough to scale from 1 partition to 1024 and back four million
 * times.
 */
export const PARTITION_ID_MAX = 0xffffffff

/** The consecutive buckets that one partition holds, both ends included. */
export interface BucketRange {
  readonly first: Bucket
  readonly last: Bucket
}

const isCount = (value: number): boolean => Number.isSafeInteger(value) && value >= 0

/**
 * Checks that `value` is a non-negative safe integer, and casts it to the type `Id`. This runs on hot paths, so it
 * avoids `assert`, whose message would be built on every call.
 */
function count<Id>(name: string, value: number): Id {
  if (!Number.isSafeInteger(value) || value < 0)
    throw new AssertionError(`${name} must be a safe non-negative integer, got ${value}`)
  return value as Id
}

export const toTerm = (value: number): Term => count('term', value)
export const toLogIndex = (value: number): LogIndex => count('log index', value)
export const toEpoch = (value: number): Epoch => count('epoch', value)
export const toRevision = (value: number): Revision => count('revision', value)
export const toGeneration = (value: number): Generation => count('generation', value)
export const toIncarnation = (value: number): Incarnation => count('incarnation', value)
export const toBatchNumber = (value: number): BatchNumber => count('batch number', value)

export function toMemberId(value: number): MemberId {
  if (!isCount(value) || value < 1 || value > 0xffffffff) throw new AssertionError(`member id out of range: ${value}`)
  return value as MemberId
}

export function toPartitionId(value: number): PartitionId {
  if (!isCount(value) || value > PARTITION_ID_MAX) throw new AssertionError(`partition id out of range: ${value}`)
  return value as PartitionId
}

export function toBucket(value: number): Bucket {
  if (!isCount(value) || value >= BUCKET_COUNT) throw new AssertionError(`bucket out of range: ${value}`)
  return value as Bucket
}

export function toClusterId(value: string): ClusterId {
  assert(isClusterId(value), `not a cluster id: ${value}`)
  return value as ClusterId
}

export const isClusterId = (value: string): boolean => /^[0-9a-f]{32}$/.test(value)

/** 1–64 characters of letters, digits, `.`, `_`, `-`, beginning with a letter or digit: safe as a directory name. */
export const isNodeName = (value: string): boolean => /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/.test(value)

export function toNodeName(value: string): NodeName {
  assert(isNodeName(value), `not a node name: ${value}`)
  return value as NodeName
}

/** Base58 text of plausible length. Only the transport can tell whether it is a real key. */
export const isPeerId = (value: string): boolean => /^[1-9A-HJ-NP-Za-km-z]{20,128}$/.test(value)

export function toPeerId(value: string): PeerId {
  assert(isPeerId(value), `not a peer id: ${value}`)
  return value as PeerId
}
