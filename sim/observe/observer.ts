import { DecodeError } from '../../src/base/index.ts'
import type { PeerId } from '../../src/base/index.ts'
import { PagePut } from '../../src/ports/index.ts'
import type { ChannelName, DiskEntry, DiskOperation, KeyRange, PartitionReport } from '../../src/ports/index.ts'
import { AccessChecker } from '../invariants/access-checker.ts'
import { ClusterChecker } from '../invariants/cluster-checker.ts'
import type { InvariantName } from '../invariants/names.ts'
import { NodeModel } from '../invariants/node-model.ts'
import { checkAutomaticPlan, findPlanViolation } from '../invariants/plan-violation.ts'
import { compareReplicas } from '../invariants/replicas-equal.ts'
import type { ReplicaDifference } from '../invariants/replicas-equal.ts'
import { ViolationReporter } from '../invariants/reporter.ts'
import type { SeenMessage } from '../invariants/seen-message.ts'
import type { Watcher } from '../world/watcher.ts'
import { DiskBatchChecker } from './disk-batch-checker.ts'
import { NodeEventDetector } from './node-event-detector.ts'
import type { Fact, Violation } from './facts.ts'
import { FrameScanner } from './frame-scanner.ts'
import { loadDisk } from './load-disk.ts'
import { DecodedLogCache, scanRecord, scanSubmitted } from './record-scan.ts'
import type { ScannedLog, SubmittedVisitor } from './record-scan.ts'

/**
 * The minimum time between two reads of a node's status reports, in virtual µs, unless an event requires an immediate
 * read. Reading reports is expensive. They reveal only one thing that network frames and disk batches do not: that a
 * leader has stepped down without seeing a newer term.
 */
const REPORTS_EVERY_US = 200_000

export interface ObserverOptions {
  /**
   * Called for every fact (an observed event, such as a vote or a commit) as it happens. Without this function, no
   * facts are created.
   */
  readonly onFact?: (fact: Fact) => void
  /** Called for every violated invariant, once per node and partition. */
  readonly onViolation: (violation: Violation) => void
  /** The invariants that are reported. If undefined, all of them are. */
  readonly invariants?: ReadonlySet<InvariantName>
}

type ReadDisk = (range: KeyRange) => DiskEntry[]

/**
 * Observes a simulated cluster from outside and checks every invariant after every event. It compares the durable data,
 * messages and reports of each node with everything that any node has stored and sent before. It has no influence on
 * the run.
 */
export class ClusterObserver implements Watcher {
  readonly access: AccessChecker
  /**
   * Maps a written value to the value that the checks see. `DamageInjector` uses this to treat a hole (the marker of a
   * lost value) as the value that it replaces.
   */
  asWritten = (_key: Uint8Array, value: Uint8Array, _node: string): Uint8Array => value
  readonly #reporter: ViolationReporter
  readonly #checks: ClusterChecker
  readonly #facts: NodeEventDetector
  readonly #frames = new FrameScanner()
  readonly #batch: DiskBatchChecker
  /** Functions that read the nodes' disks. */
  readonly #disks = new Map<string, ReadDisk>()
  /**
   * For each node, its disk write batches that are not durable yet, each with a cache of the Raft log records decoded
   * from it.
   */
  readonly #submitted = new Map<string, Map<readonly DiskOperation[], DecodedLogCache>>()
  // The following fields describe the event that is being checked.
  #atUs = 0
  #node = new NodeModel('')
  #to = ''
  #logs = new DecodedLogCache()

  constructor({ onFact, onViolation, invariants }: ObserverOptions) {
    this.#reporter = new ViolationReporter(onViolation, invariants)
    this.#checks = new ClusterChecker(this.#reporter)
    this.access = new AccessChecker(this.#reporter)
    this.#facts = new NodeEventDetector(onFact)
    this.#batch = new DiskBatchChecker(this.#node, this.#checks, this.#facts)
  }

  /**
   * Sets the current time and node, before a simulation event is checked.
   * @returns the observer's state for the node called `name`, created on first use
   */
  #beginEvent(atUs: number, name: string): NodeModel {
    this.#atUs = atUs
    this.#reporter.nowUs = atUs
    if (this.#node.name === name) return this.#node
    const node = this.#checks.nodes.getOrInsertComputed(name, () => new NodeModel(name))
    this.#node = node
    return node
  }

  #replace(node: NodeModel): void {
    this.#checks.nodes.set(node.name, node)
    this.#node = node
  }

  onStarted(atUs: number, node: string, _peer: PeerId, entries: ReadDisk): void {
    const before = this.#beginEvent(atUs, node)
    const found = loadDisk(node, entries, before)
    found.process = before.process + 1
    if (found.map !== undefined) this.#checks.learn(found.map)
    this.#replace(found)
    this.#disks.set(node, entries)
    this.#submitted.delete(node)
    // Remember which replicas the restarted node really has on its disk, because only their stored state can be
    // checked. `found.replicas` will not show that later: the loop below adds an empty entry to it for each replica
    // that is gone from the disk.
    const onDisk = new Set(found.replicas.values())
    for (const [partition, log] of before.lostLogs) found.lostLogs.set(partition, log)
    for (const [partition, known] of before.replicas) {
      if (!onDisk.has(found.replica(partition)) && this.#checks.isOver(found, known)) {
        found.rememberLog(known)
        found.drop(partition)
        continue
      }
      const replica = found.replica(partition)
      if (replica === known) continue
      this.#checks.checkRestart(known, replica)
      replica.follow(known)
    }
    for (const replica of found.replicas.values()) {
      replica.beginProcess(found.process)
      if (onDisk.has(replica)) this.#checks.begin(found, replica)
    }
    this.#facts.onStarted(atUs, node)
  }

  onCrashed(atUs: number, node: string, _entries: ReadDisk): void {
    const model = this.#beginEvent(atUs, node)
    this.#submitted.delete(node)
    for (const replica of model.replicas.values()) replica.leads = 0
    this.#checks.onCrashed(node)
    this.#facts.onCrashed(atUs, node)
  }

  onSubmitted(atUs: number, node: string, operations: readonly DiskOperation[]): void {
    this.#beginEvent(atUs, node)
    const logs = new DecodedLogCache()
    this.#logs = logs
    const submitted = this.#submitted.getOrInsertComputed(
      node,
      () => new Map<readonly DiskOperation[], DecodedLogCache>()
    )
    submitted.set(operations, logs)
    for (const operation of operations) {
      if (operation instanceof PagePut) continue
      try {
        scanSubmitted(operation.key, operation.kind === 'put' ? operation.value : undefined, this.#submittedVisitor)
      } catch (error) {
        this.#unreadable(error)
      }
    }
    this.#checks.onSubmitted(node)
  }

  readonly #submittedVisitor: SubmittedVisitor = {
    hardState: (partition, term, vote, commitIndex) => {
      this.#facts.hardState(this.#atUs, this.#node.replica(partition), term, vote, commitIndex)
    },
    log: (log) => {
      this.#logs.add(log)
      this.#appended(log)
    },
    installing: (partition) => {
      this.#facts.onInstalling(this.#atUs, this.#node.replica(partition))
    },
    replaced: (partition) => {
      this.#node.replica(partition).submittedSlice = undefined
    },
    replicaState: (partition, state) => {
      this.#facts.replicaState(this.#atUs, this.#node.replica(partition), state)
    }
  }

  #appended({ partition, record: { first, last, runs }, configurations, commands }: ScannedLog): void {
    for (const configuration of configurations) this.#checks.history(partition).inMemory(this.#node.name, configuration)
    if (last >= first)
      this.#facts.entries(this.#atUs, this.#node.replica(partition), first, last, runs[runs.length - 1] ?? 0)
    for (const { index, command } of commands)
      this.#facts.command(this.#atUs, this.#node.replica(partition), index, command)
  }

  onDurable(atUs: number, node: string, operations: readonly DiskOperation[]): void {
    const model = this.#beginEvent(atUs, node)
    const submitted = this.#submitted.get(node)
    const logs = submitted?.get(operations)
    const batch = this.#batch
    const { map } = model
    batch.begin(atUs, model, operations)
    for (const operation of operations) {
      try {
        const value = operation.kind === 'put' ? this.asWritten(operation.key, operation.value, model.name) : undefined
        scanRecord(operation.key, value, batch, logs)
      } catch (error) {
        this.#unreadable(error)
      }
    }
    if (model.map !== undefined && model.map !== map) {
      this.access.onMapStored(node, model.map)
      checkAutomaticPlan(this.#reporter, node, model.map)
    }
    // Operations that the node never submitted as one batch are the surviving part of a torn write. Skip the checks
    // below for them, because the disk is to blame. Whether the node notices the damage becomes clear at its next
    // start.
    if (submitted?.delete(operations) === true) {
      if (batch.numbered !== 1)
        this.#reporter.report(
          'batch-sequence',
          node,
          undefined,
          `a batch of ${operations.length} operations has ${batch.numbered} numbers, after batch ${model.batch}`
        )
      for (const replica of batch.touched) this.#checks.settle(model, replica)
    }
    model.isReportDue = true
  }

  #unreadable(error: unknown): void {
    if (!(error instanceof DecodeError)) throw error
    this.#reporter.report(
      'bootable',
      this.#node.name,
      undefined,
      `it has written a record that cannot be read: ${error.message}`
    )
  }

  onCleared(atUs: number, node: string, keys: readonly Uint8Array[]): void {
    const model = this.#beginEvent(atUs, node)
    const batch = this.#batch
    batch.begin(atUs, model, [])
    for (const key of keys) scanRecord(key, undefined, batch)
    for (const replica of batch.touched) this.#checks.settle(model, replica)
  }

  onSent(atUs: number, node: string, to: string, channel: ChannelName, payload: Uint8Array, peer?: PeerId): void {
    if (peer !== undefined && this.access.newest?.admission !== undefined)
      this.access.onSent(this.#beginEvent(atUs, node), peer, channel, payload)
    if (channel !== 'replication' && channel !== 'urgent') return
    this.#beginEvent(atUs, node).isReportDue = true
    this.#to = to
    try {
      this.#frames.scan(payload, this.#message)
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      this.#reporter.report(
        'frame-readable',
        node,
        undefined,
        `it sends ${to} a frame that cannot be decoded: ${error.message}`
      )
    }
  }

  readonly #message = (message: SeenMessage): void => {
    const replica = this.#node.replica(message.partition)
    this.#checks.messages.onSent(this.#node, replica, this.#to, message)
    this.#facts.onSent(this.#atUs, replica, this.#to, message)
  }

  /**
   * Called when a frame is delivered. There is nothing to check, because the frame's effects show in the node's later
   * disk writes and messages.
   */
  onDelivered(): void {}

  onTurnEnded(atUs: number, node: string, reports: () => readonly PartitionReport[]): void {
    const model = this.#beginEvent(atUs, node)
    if (!model.isReportDue || (!model.isReportUrgent && atUs - model.reportsUs < REPORTS_EVERY_US)) return
    model.reportsUs = atUs
    model.isReportDue = false
    model.isReportUrgent = false
    for (const report of reports()) {
      const { role, id, term, commitIndex } = report
      if (role === 'none' || role === 'failed' || term === undefined) continue
      const replica = model.replica(id)
      const isMaster = this.#checks.report(model, replica, report)
      this.#facts.onReported(atUs, replica, isMaster, term, commitIndex ?? 0)
    }
  }

  /**
   * To be called when a node's disk was replaced or emptied while the node was down. The node is no longer bound by its
   * earlier data, votes and acknowledgements, but entries that were committed with its help stay committed.
   */
  forget(node: string, atUs: number, entries: ReadDisk): void {
    const before = this.#beginEvent(atUs, node)
    const found = loadDisk(node, entries, undefined)
    found.process = before.process
    for (const [partition, log] of before.lostLogs) found.lostLogs.set(partition, log)
    for (const replica of before.replicas.values()) found.rememberLog(replica)
    this.#replace(found)
    this.#submitted.delete(node)
  }

  /**
   * To be called when a node's disk gets too full to hold both a replica's old state and an incoming snapshot. The node
   * is then allowed to delete the old state before it has the complete snapshot.
   */
  lacksFreeSpace(node: string): void {
    this.#checks.shortOfSpace.add(node)
  }

  /**
   * Checks that all replicas on these nodes are equal byte by byte. To be called at the end of a run, when the nodes
   * have caught up and have written everything to their disks.
   * @param nodes all nodes except lost ones
   */
  atEnd(nodes: readonly string[], atUs: number): void {
    this.#reporter.nowUs = atUs
    for (const { partition, node, text } of this.#differences(nodes))
      this.#reporter.report('replicas-equal', node, partition, text)
  }

  /** Whether, for each partition, all replicas on these nodes are already equal byte by byte. */
  areEqual(nodes: readonly string[]): boolean {
    return this.#differences(nodes).length === 0
  }

  /**
   * Finds a violation in these nodes' cluster maps after all plans (changes to the number of partitions) have ended.
   * Returns undefined if there is none.
   * @param count the expected number of partitions. By default, the number that the last plan led to.
   */
  findPlanViolation(nodes: readonly string[], count?: number): string | undefined {
    for (const node of nodes) {
      const map = this.#checks.nodes.get(node)?.map
      if (map === undefined) return `${node} has no map`
      const violation = findPlanViolation(map)
      if (violation !== undefined) return `by the map of ${node}, ${violation}`
      if (count !== undefined && map.partitions.length !== count)
        return `by the map of ${node}, there are ${map.partitions.length} partitions instead of ${count}`
    }
    return undefined
  }

  /**
   * The voters of a partition's Raft group, as one list of peer ids per configuration. The committed configuration
   * comes first, followed by the latest configuration in each node's log. An id is undefined if the voter's node has
   * not joined yet.
   */
  votersOf(partition: number, nodes: readonly string[]): ReadonlyArray<ReadonlyArray<PeerId | undefined>> {
    return this.#checks
      .votersOf(partition, nodes)
      .map((voters) => voters.map((member) => this.#checks.memberNames.peerOf(member)))
  }

  /** The peer ids of a group's voters before the last committed change of its voters. Empty if there was none. */
  previousVotersOf(partition: number, node: string): ReadonlyArray<PeerId | undefined> {
    const map = this.#checks.nodes.get(node)?.map
    const voters = map === undefined ? [] : this.#checks.history(partition).previousMembers(map)
    return voters.map((member) => this.#checks.memberNames.peerOf(member))
  }

  /** The term of a partition's committed entry at an index, or undefined if no node has reported one as committed. */
  committedTerm(partition: number, index: number): number | undefined {
    const term = this.#checks.history(partition).committed.termAt(index)
    return term === -1 ? undefined : term
  }

  /** Whether a node's log has only committed entries, and lacks some. */
  lagsBehindCommit(node: string, partition: number): boolean {
    const log = this.#checks.nodes.get(node)?.replicas.get(partition)?.log.runs
    const { committed } = this.#checks.history(partition)
    return log !== undefined && log.last < committed.last && log.termAt(log.last) === committed.termAt(log.last)
  }

  /** The index after which a replica's durable log begins, and its durable commit index; both 0 without a replica. */
  logOf(node: string, partition: number): { readonly base: number; readonly commitIndex: number } {
    const replica = this.#checks.nodes.get(node)?.replicas.get(partition)
    return { base: replica?.log.runs.base ?? 0, commitIndex: replica?.commitIndex ?? 0 }
  }

  #differences(nodes: readonly string[]): readonly ReplicaDifference[] {
    const disks = new Map<string, ReadDisk>()
    for (const node of nodes) {
      const read = this.#disks.get(node)
      if (read !== undefined) disks.set(node, read)
    }
    const maps = nodes.flatMap((node) => this.#checks.nodes.get(node)?.map ?? [])
    const map = maps.find(({ epoch }) => maps.every((other) => other.epoch <= epoch))
    return map === undefined ? [] : compareReplicas(map, disks)
  }
}
