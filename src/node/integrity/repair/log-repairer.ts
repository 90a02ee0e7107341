import { Backoff, exponentialDelays, toLogIndex, unlessUndecodable } from '../../../base/index.ts'
import type { LogIndex, MemberId, PartitionId, PeerId } from '../../../base/index.ts'
import { desiredReplicasOf } from '../../../core/cluster-map/index.ts'
import { computeChecksum, encodeWithChecksum, logKey } from '../../../core/disk-format/index.ts'
import type { LogRepairMessage } from '../../../../protocols/kv/index.ts'
import { decodeLogEntries, writeLogEntries } from '../../../../protocols/replication/index.ts'
import type { LogEntry } from '../../../../protocols/replication/index.ts'
import { DiskError } from '../../../ports/index.ts'
import type { RepairContext } from '../context.ts'
import type { Replica } from '../../partitions/index.ts'
import { DEFERRABLE, type Timer } from '../../timers.ts'
import { restoreLogRecord } from './log-remains.ts'
import type { ReceivedLog } from './log-remains.ts'

/** The delay between two attempts to repair the log, in ms. It starts at `min`, and doubles up to `max`. */
const RETRY_MS = { min: 1000, max: 8000 }
/** The size limits of a reply that sends log entries to another member for a repair. A single entry may exceed them. */
const REPLY = { bytesMax: 1024 * 1024, countMax: 1024 }

interface Attempt {
  readonly first: LogIndex
  /** The Raft log entries that each queried member has sent so far, starting at the index `first`. */
  readonly logs: Map<MemberId, ReceivedLog>
  readonly retry: Backoff
  /** Whether the restored record is being written. No further attempt follows then. */
  isRestored: boolean
}

/**
 * Restores a replica's damaged Raft log from the other members' entries, and responds to their requests for entries.
 * This is needed only if the group has no master, because a master would replace the damaged replica (`DESIGN.md`,
 * "Entries that only logs have").
 */
export class LogRepairer {
  readonly #node: RepairContext
  readonly #attempts = new WeakMap<Replica, Attempt>()
  readonly #timer: Timer

  constructor(node: RepairContext) {
    this.#node = node
    this.#timer = node.timers.every('repair logs', RETRY_MS.min, (nowMs) => this.#requestEntries(nowMs))
  }

  #requestEntries(nowMs: number): void {
    const { cluster, health, replicas } = this.#node
    const { map } = cluster
    for (const replica of replicas.all) {
      const first = replica.damagedBoot?.wanted?.first
      if (first === undefined || map === undefined || nowMs < replica.lastMasterContactMs + RETRY_MS.min) continue
      const before = this.#attempts.get(replica)
      if (before !== undefined && (before.isRestored || nowMs < before.retry.untilMs)) continue
      const { partition } = replica
      const placed = desiredReplicasOf(map, partition)
      const { voters = [] } = replica.damagedBoot?.salvage?.boot.group.configuration ?? {}
      const members = [...new Set([...(placed ?? []), ...voters])].filter(
        (member) => member !== cluster.selfMember && health.isPresent(member)
      )
      const retry = before?.retry ?? new Backoff(exponentialDelays(RETRY_MS.min, RETRY_MS.max))
      retry.recordFailure(nowMs)
      const logs = new Map(members.map((member) => [member, { entries: [], isIntact: true }]))
      this.#attempts.set(replica, { first, logs, retry, isRestored: false })
      for (const member of members) this.#request(member, partition, first)
    }
  }

  #request(member: MemberId, partition: PartitionId, index: LogIndex): void {
    const peer = this.#node.cluster.peerOf(member)
    if (peer !== undefined) this.#node.outbox.kv(peer, { kind: 'entries-request', partition, index })
  }

  /**
   * Handles a peer's request for log entries, or its reply to such a request. Messages from peers that are not members
   * are ignored.
   */
  step(from: PeerId, message: LogRepairMessage): void {
    const { cluster, replicas, outbox } = this.#node
    const { partition } = message
    const [member, replica] = [cluster.memberOf(from), replicas.get(partition)]
    if (member === undefined || replica === undefined) return
    if (message.kind === 'entries-reply')
      return this.#onEntries(replica, member, { entries: entriesIn(message.entries), isIntact: message.isIntact })
    let bytes = 0
    const found = this.#entriesFrom(replica, message.index)
    if (found === undefined) return
    const entries = found.entries.filter(({ payload }, at) => (bytes += payload.length) <= REPLY.bytesMax || at === 0)
    const encoded = encodeWithChecksum(
      logKey(partition, message.index),
      (writer) => void writeLogEntries(writer, entries)
    )
    outbox.kv(from, { kind: 'entries-reply', partition, entries: encoded, isIntact: found.isIntact }, 'values')
  }

  /**
   * The entries from `index` to the end of the log record that holds it. They are returned even if the record is
   * damaged, because the receiver may need the intact part.
   */
  #entriesFrom(replica: Replica, index: LogIndex): ReceivedLog | undefined {
    const found = replica.damagedBoot?.logRecords ?? []
    const at = found.findLastIndex(({ first }) => first <= index)
    const { first = found[at]?.first, last = (found[at + 1]?.first ?? Infinity) - 1 } =
      replica.records.recordOf(index) ?? {}
    if (first === undefined) return undefined
    try {
      const key = logKey(replica.partition, first)
      const record = found[at]?.damage?.remains ?? this.#node.disk.get(key)
      const entries = entriesIn(record)
        .filter((entry) => entry.index >= index && entry.index <= last)
        .slice(0, REPLY.countMax)
      if (record === undefined || entries.length === 0) return undefined
      return { entries, isIntact: computeChecksum(key, record) === Buffer.from(record.subarray(0, 4)).readUInt32BE() }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      return undefined
    }
  }

  #onEntries(replica: Replica, member: MemberId, { entries, isIntact }: ReceivedLog): void {
    const { commit, log, replicas } = this.#node
    const { partition, damagedBoot } = replica
    const attempt = this.#attempts.get(replica)
    const received = attempt?.logs.get(member)
    const remains = damagedBoot?.wanted?.damage?.remains
    const [next] = entries
    if (!damagedBoot || !remains || !attempt || !received || !next || attempt.isRestored) return
    const known = received.entries
    if (next.index !== attempt.first + known.length || next.term < (known.at(-1)?.term ?? 0)) return
    for (const entry of entries) known.push(entry)
    received.isIntact &&= isIntact
    const key = logKey(partition, attempt.first)
    const record = restoreLogRecord(key, remains, attempt.logs.values())
    if (record === undefined) {
      // Request more log entries from the member only if those received so far may be too few to rebuild the damaged
      // log record. An entry takes at least four bytes besides its payload.
      if (known.reduce((sum, { payload }) => sum + payload.length + 4, 0) < remains.length)
        this.#request(member, partition, toLogIndex(attempt.first + known.length))
      return
    }
    attempt.isRestored = true
    commit.put(key, record)
    commit.afterUrgentFlush(() => {
      if (replicas.get(partition) !== replica || replica.damagedBoot !== damagedBoot) return
      log.info('a damaged record of a log was repaired', { partition, index: attempt.first })
      replicas.reopen(replica, damagedBoot.withRepairedRecord(record))
      this.#timer.start(0, DEFERRABLE)
    })
  }
}

/** The entries of a record, whatever its checksum says. None if they cannot be decoded. */
const entriesIn = (record: Uint8Array | undefined): LogEntry[] =>
  (record && unlessUndecodable(() => decodeLogEntries(record.subarray(4)))) ?? []
