import type { DiskOperation } from '../../src/ports/index.ts'
import type { ClusterObserver } from '../observe/index.ts'
import type { Scenario, StoreLoad, TriggerEvent, Workload } from '../scenario/index.ts'
import { NEXT_CLUSTER_VERSION } from '../world/world.ts'
import type { VirtualNode, World } from '../world/world.ts'
import { checkResponses } from './checks/responses.ts'
import { DiskStateChecker } from './checks/disks.ts'
import type { Report } from './checks/check-context.ts'
import { findOvertakingPop, findMissedWakeUp } from './checks/programs.ts'
import { checkAudit, checkCounter, checkExportedBalances, checkFencing, findAuditable } from './checks/guarantees.ts'
import type { FinalValues } from './checks/guarantees.ts'
import { ExpiryTimeChecker } from './checks/time.ts'
import { checkWatch } from './checks/watches.ts'
import { checkBatches } from './checks/writes.ts'
import { outcomeOf, RecordingStoreClient } from './clients.ts'
import type { ProgramCall } from './clients.ts'
import { LogEntryArchive } from './log-entry-archive.ts'
import { bucketFor } from './model/buckets.ts'
import { StoreModel } from './model/model.ts'
import { show } from './text.ts'
import { EventCounters } from './event-counters.ts'
import type { WorkloadContext } from './workloads/simulated-client.ts'
import { runBackups } from './workloads/backups.ts'
import type { ReadExport } from './workloads/backups.ts'
import { BlockWorkload } from './workloads/blocks.ts'
import { CollectionWorkload } from './workloads/collections.ts'
import { runCounters } from './workloads/counters.ts'
import type { Counter } from './workloads/counters.ts'
import { FinalCheckClient } from './workloads/final-check-client.ts'
import { GroupWorkload } from './workloads/groups.ts'
import { LargeCollectionWorkload } from './workloads/large-collections.ts'
import { LargeStringWorkload } from './workloads/large-strings.ts'
import { runLocks } from './workloads/locks.ts'
import type { Lock } from './workloads/locks.ts'
import { isOrderly, QueueWorkload } from './workloads/queues.ts'
import { RestoreClient } from './workloads/restores.ts'
import { WrongClockWorkload } from './workloads/wrong-clocks.ts'
import { RetriedProgramWorkload } from './workloads/retried-programs.ts'
import { runScans } from './workloads/scans.ts'
import type { Scan } from './workloads/scans.ts'
import { runSlots } from './workloads/slots.ts'
import { runClears, runTransactions } from './workloads/transactions.ts'
import { TransferWorkload } from './workloads/transfers.ts'
import { runWatches } from './workloads/watches.ts'
import type { StoreWatcher } from './workloads/watches.ts'

export interface StoreContext {
  readonly world: World
  readonly seed: string
  readonly scenario: Scenario
  readonly load: StoreLoad
  readonly observer: ClusterObserver
  readonly violate: (invariant: string, atUs: number, text: string) => void
}

/** How often the disks are sampled during the faults, in µs of virtual time. */
const SAMPLE_EVERY_US = 500_000
/**
 * How long the cluster may take, after the simulator has ended all faults, to respond to the clients' last requests, to
 * remove expired keys, or to deliver all changes, in virtual ms.
 */
const SETTLE_MS = 120_000
/**
 * The time within which a blocking command (such as `BLPOP`) that can be served must be woken, once the simulator has
 * ended all faults, in virtual ms. It is below the 60 s after which the command retries by itself, which would hide a
 * missed wake-up.
 */
const WAKE_MS = 30_000
/** The minimum interval between two calls of `WorkloadContext.racers`, in µs. Each replica reports the same event. */
const RACE_GAP_US = 100_000
/** Maximum number of reported violations per guarantee. */
const VIOLATIONS_PER_GUARANTEE_MAX = 5

/**
 * The part of a simulation that tests the key-value store: starts the workloads, collects the Raft logs and samples of
 * the disks, and checks everything at the end.
 */
export class StoreRun {
  readonly totals = new EventCounters()
  readonly #context: StoreContext
  readonly #stage: WorkloadContext
  readonly #logs: LogEntryArchive
  readonly #model: StoreModel
  readonly #disks = new DiskStateChecker()
  readonly #violationCounts = new Map<string, number>()
  readonly #scans: Scan[] = []
  readonly #readExports: ReadExport[] = []
  #blockClients: BlockWorkload | undefined
  #collectionClients: CollectionWorkload | undefined
  #groupClients: GroupWorkload | undefined
  #queueClients: QueueWorkload | undefined
  #transferClients: TransferWorkload | undefined
  #clockClient: WrongClockWorkload | undefined
  #racedUs = -Infinity
  #watchers: StoreWatcher[] = []
  #counters: readonly Counter[] = []
  #locks: readonly Lock[] = []

  constructor(context: StoreContext) {
    const { world, seed, scenario, load, observer } = context
    this.#context = context
    this.#stage = {
      world,
      seed,
      load,
      paddedOneIn: scenario.segments?.paddedOneIn ?? 0,
      clients: new RecordingStoreClient(world, this.#broken),
      totals: this.totals,
      racers: [],
      isClosing: false,
      busyCount: 0
    }
    this.#logs = new LogEntryArchive((partition, index) => observer.committedTerm(partition, index))
    this.#model = new StoreModel(this.#logs, scenario.partitions, this.totals, this.#stage.clients)
    if (!this.#has('upgrade')) return
    // Nodes that join later start with the next cluster version, because a node with the old version could not join
    // after the upgrade.
    world.knownClusterVersion = NEXT_CLUSTER_VERSION
    for (const node of world.nodes.values())
      if (scenario.late.includes(node.name) || scenario.joiners.includes(node.name))
        node.knownClusterVersion = NEXT_CLUSTER_VERSION
      else node.knownClusterVersion = 1
  }

  /** When the first script with an unknown outcome was sent, in µs, or Infinity. */
  get firstUnknownScriptUs(): number {
    const { programs } = this.#stage.clients
    return (
      programs.find(
        (call) =>
          (call.request.scripts?.length ?? 0) > 0 && call.response !== undefined && outcomeOf(call) === 'unknown'
      )?.calledUs ?? Infinity
    )
  }

  #has(...workloads: Workload[]): boolean {
    return workloads.some((workload) => this.#context.load.workloads.includes(workload))
  }

  readonly #violate = (invariant: string, atUs: number, text: string): void => {
    const count = this.#violationCounts.get(invariant) ?? 0
    this.#violationCounts.set(invariant, count + 1)
    if (count < VIOLATIONS_PER_GUARANTEE_MAX) this.#context.violate(invariant, atUs, text)
  }

  readonly #report: Report = this.#violate

  readonly #broken = (text: string): void => {
    this.#violate('client-contract', this.#nowUs, text)
  }

  get #nowUs(): number {
    return this.#context.world.events.nowUs
  }

  /** Starts the workloads. To be called after the warm-up. */
  start(): void {
    const stage = this.#stage
    if (this.#has('transactions', 'expiry')) runTransactions(stage)
    if (this.#has('transactions', 'clears')) runClears(stage)
    if (this.#has('scans')) runScans(stage, this.#scans)
    const reportBackup = (text: string): void => this.#reportAny('backup', text)
    if (this.#has('backups')) runBackups(stage, this.#readExports, reportBackup)
    if (this.#has('large-collections')) new LargeCollectionWorkload(stage).start()
    if (this.#has('large-strings')) new LargeStringWorkload(stage).start(this.#scans)
    if (this.#has('restores')) new RestoreClient(stage, this.#readExports, reportBackup).start()
    if (this.#has('watches')) this.#watchers = runWatches(stage, this.#broken)
    if (this.#has('counters')) this.#counters = runCounters(stage)
    if (this.#has('slots')) this.#counters = [...this.#counters, ...runSlots(stage)]
    if (this.#has('locks')) this.#locks = runLocks(stage)
    if (this.#has('blocks')) this.#blockClients = new BlockWorkload(stage, this.#scans)
    if (this.#has('collections')) this.#collectionClients = new CollectionWorkload(stage, this.#report)
    if (this.#collectionClients !== undefined) this.#watchers.push(this.#collectionClients.startWatcher(this.#broken))
    if (this.#has('retried-programs')) new RetriedProgramWorkload(stage, 'retried').start()
    if (this.#has('wrong-clocks'))
      this.#clockClient = new WrongClockWorkload(stage, this.#context.scenario, this.#report)
    if (this.#has('groups')) this.#groupClients = new GroupWorkload(stage, this.#report)
    if (this.#has('queues'))
      this.#queueClients = new QueueWorkload(stage, isOrderly(this.#context.scenario), this.#report)
    if (this.#has('untagged')) this.#transferClients = new TransferWorkload(stage)
    const sample = (): void => {
      for (const node of stage.world.running()) this.#disks.take(node, this.#nowUs)
      if (this.#has('upgrade')) this.#checkClusterVersion()
      if (!stage.isClosing) stage.world.events.after(SAMPLE_EVERY_US, sample)
    }
    sample()
  }

  #checkClusterVersion(): void {
    const nodes = this.#context.world.running()
    if (!nodes.some(({ driver }) => (driver?.status().clusterVersion.current ?? 1) > 1)) return
    this.totals.add('upgrade: samples at the next cluster version')
    const { world } = this.#context
    const isMember = ({ peer }: VirtualNode): boolean =>
      world.running().every(({ driver }) => driver?.map()?.members.some((each) => each.peer === peer) !== false)
    const old = [...world.nodes.values()].find(
      (node) => node.knownClusterVersion !== NEXT_CLUSTER_VERSION && isMember(node)
    )
    if (old !== undefined)
      this.#report(
        'upgrade',
        this.#nowUs,
        `the cluster has a cluster version that its member ${old.name} does not know`
      )
  }

  /** Called when a node's process starts. */
  started(name: string): void {
    const node = this.#context.world.node(name)
    this.#disks.take(node, this.#nowUs)
  }

  /** Called when a node passes a write batch to its disk. */
  submitted(atUs: number, operations: readonly DiskOperation[]): void {
    this.#logs.submitted(atUs, operations)
  }

  /** Makes the clients send extra requests just as the cluster goes from one partition to two, or from two to one. */
  onEvent(event: TriggerEvent, node: string): void {
    if (event === 'absorb-appended' && this.#clockClient !== undefined) this.#clockClient.hasMerged = true
    const partitionCount = event === 'map-split-appended' ? 1 : event === 'absorb-appended' ? 2 : undefined
    if (this.#transferClients === undefined || partitionCount === undefined) return
    const { world } = this.#context
    world.events.after(1, () => {
      if (this.#nowUs < this.#racedUs + RACE_GAP_US) return
      if (world.nodes.get(node)?.driver?.partitions().length !== partitionCount) return
      this.#racedUs = this.#nowUs
      for (const race of this.#stage.racers) race()
    })
  }

  onNodeEnded(node: VirtualNode): void {
    this.#stage.clients.onNodeEnded(node)
    this.#clockClient?.clients.onNodeEnded(node)
    for (const watcher of this.#watchers) watcher.onNodeEnded(node)
  }

  /** Lets the clients finish what they have begun. To be called when the faults have ended. */
  async close(): Promise<void> {
    const stage = this.#stage
    stage.isClosing = true
    if (!this.#context.scenario.expect.heals) return
    const isIdle = (): boolean => stage.busyCount === 0 && stage.clients.waitingCount === 0
    if (!(await stage.world.until(isIdle, SETTLE_MS)))
      this.#violate(
        'liveness',
        this.#nowUs,
        `${SETTLE_MS / 1000} s after healing, clients of the store still wait: ${stage.clients.lastFailure}`
      )
  }

  /**
   * Checks all responses and events, and ends the watches. To be called when the cluster is healthy and idle.
   * @param lost nodes that need not be up to date
   */
  async verify(lost: ReadonlySet<string>): Promise<void> {
    const { world, scenario } = this.#context
    const stage = this.#stage
    const time = new ExpiryTimeChecker(scenario, this.#nowUs)
    const finalClient = new FinalCheckClient(
      stage,
      this.#scans,
      (watcher) => {
        this.#watchers.push(watcher)
      },
      this.#broken
    )
    const isHealed = scenario.expect.heals && stage.busyCount === 0
    const violation = isHealed ? await finalClient.run(this.#counters, time, SETTLE_MS) : undefined
    if (violation !== undefined) this.#violate(violation.invariant, this.#nowUs, violation.text)
    if (isHealed && this.#collectionClients !== undefined) await this.#endCollections(this.#collectionClients, lost)
    if (isHealed && this.#groupClients !== undefined) await this.#endGroups(this.#groupClients, lost)
    if (isHealed && this.#queueClients !== undefined) await this.#endQueues(this.#queueClients, lost)
    if (isHealed && this.#transferClients !== undefined) await this.#endTransfers(this.#transferClients)
    const leapUs = isHealed && this.#blockClients !== undefined ? this.#nowUs : Infinity
    if (isHealed && (await this.#blockClients?.deliverOldDuplicates(SETTLE_MS)) === false)
      this.#violate('liveness', this.#nowUs, `a calm cluster does not accept blocks: ${stage.clients.lastFailure}`)
    // Let the simulator's observer catch up. It learns of Raft commits from disk batches and node reports, which may
    // come after the clients' responses.
    await world.run(1000)
    this.#model.advance()
    checkBatches(this.#model, this.#report)
    const hasWrongClocks = this.#has('wrong-clocks') // that workload checks the times itself
    if (!hasWrongClocks) time.check(this.#model, stage.clients, this.#report, leapUs)
    if (isHealed && violation === undefined) this.#checkGuarantees(finalClient.values)
    if (this.#transferClients !== undefined) this.#checkBalances(this.#transferClients)
    this.#reportAny('no-entry-lost', this.#groupClients?.findLostEntry(this.#model))
    for (const lock of this.#locks) this.#reportAny('fencing', checkFencing(lock))
    const present = (): VirtualNode[] => world.running().filter(({ name }) => !lost.has(name))
    if (isHealed && !hasWrongClocks) await this.#settles('expiry', () => this.#findUnremoved(time))
    if (isHealed) await this.#settles('visible-state', () => this.#disks.leftover(present()))
    if (isHealed && this.#has('collections', 'large-collections', 'restores'))
      await this.#settles('trees', () => this.#disks.garbage(present()))
    await this.#checkWatches(isHealed)
    for (const watcher of this.#watchers) watcher.stop()
    if (this.#has('blocks')) this.#checkScrubs()
    for (const { longProgramCount } of this.#context.world.running())
      if (longProgramCount > 0) this.totals.add('programs: started in a worker', longProgramCount)
    const placed = checkResponses(
      { model: this.#model, report: this.#report, totals: this.totals, isOverdue: time.isOverdue },
      stage.clients,
      this.#scans,
      this.#readExports
    )
    if (this.#queueClients?.isOrderly === true)
      this.#reportAny('in-line', findOvertakingPop(this.#model, this.#queueClients.pops, placed, this.totals))
  }

  /** The virtual times (µs) at which clears of this key's bucket in database 0 were logged. Call after `verify`. */
  clearedUs(key: string): number[] {
    const bucket = bucketFor(0, key)
    return this.#model.clears
      .filter(({ emptied, first, last }) => emptied.includes(0) && bucket >= first && bucket <= last)
      .map(({ loggedUs }) => loggedUs)
  }

  /**
   * Compares the nodes' disk contents with the reference model, both the samples taken during the run and the current
   * contents. To be called after all other checks.
   */
  checkDisks(): void {
    for (const node of this.#context.world.running()) this.#disks.take(node, this.#nowUs)
    this.#model.advance()
    this.#disks.check(this.#model, this.#report, this.totals)
  }

  #reportAny(guarantee: Parameters<Report>[0], violation: string | undefined): void {
    if (violation !== undefined) this.#report(guarantee, this.#nowUs, violation)
  }

  async #wake(clients: { readonly blocked: readonly ProgramCall[] }, lost: ReadonlySet<string>): Promise<void> {
    await this.#context.world.run(20)
    this.#model.advance()
    // Ignore blocking commands that were sent through nodes that the cluster has lost. A node whose membership was
    // revoked may keep running, but its clients must not be served.
    const waiting = (): ProgramCall[] => clients.blocked.filter(({ through }) => !lost.has(through))
    await this.#settles('woken', () => findMissedWakeUp(this.#model, waiting()), WAKE_MS, 100)
  }

  async #endGroups(clients: GroupWorkload, lost: ReadonlySet<string>): Promise<void> {
    await this.#wake(clients, lost)
    if (!(await clients.drain(SETTLE_MS)))
      this.#violate('liveness', this.#nowUs, `a calm cluster delivers no entries: ${this.#stage.clients.lastFailure}`)
  }

  async #endQueues(clients: QueueWorkload, lost: ReadonlySet<string>): Promise<void> {
    const { world } = this.#context
    const present = (): VirtualNode[] => world.running().filter(({ name }) => !lost.has(name))
    await this.#wake(clients, lost)
    if (clients.isOrderly) await clients.checkSilence()
    clients.feed()
    await world.until(() => clients.isIdle, SETTLE_MS)
    await this.#wake(clients, lost)
    clients.cancel()
    if (clients.isOrderly)
      await clients.drainFullDisks(() => this.#settles('drains', () => this.#disks.garbage(present())))
  }

  /**
   * Checks that blocked commands receive both existing and newly pushed elements. Then cancels the remaining commands.
   */
  async #endCollections(clients: CollectionWorkload, lost: ReadonlySet<string>): Promise<void> {
    const { world } = this.#context
    clients.block()
    await this.#wake(clients, lost)
    clients.feed()
    await world.until(() => clients.isIdle, SETTLE_MS)
    await this.#wake(clients, lost)
    clients.finish()
    if (!(await world.until(() => clients.isIdle && clients.blocked.length === 0, SETTLE_MS)))
      this.#violate(
        'liveness',
        this.#nowUs,
        `a calm cluster does not execute programs: ${this.#stage.clients.lastFailure}`
      )
  }

  /** Checks, after the faults have ended, that an atomic read of keys without a common hash tag succeeds. */
  async #endTransfers(clients: TransferWorkload): Promise<void> {
    const { world } = this.#context
    for (const endUs = this.#nowUs + 1000 * SETTLE_MS; this.#nowUs < endUs; await world.run(500)) {
      if (await clients.probe(SETTLE_MS)) return
    }
    this.#reportAny('untagged', `a calm cluster does not execute untagged reads: ${this.#stage.clients.lastFailure}`)
  }

  /** Checks that the balances sum to zero in each read of all accounts. Ignores reads after a clear of database 0. */
  #checkBalances({ audits }: TransferWorkload): void {
    const clear = this.#model.clears.filter(({ emptied }) => emptied.includes(0))
    const untilUs = Math.min(...clear.map(({ loggedUs }) => loggedUs))
    const reads = audits.filter(({ call }) => call.returnedUs < untilUs)
    const backups = untilUs < Infinity ? [] : findAuditable(this.#readExports)
    for (const audit of reads) this.#reportAny('balance', checkAudit(audit))
    for (const backup of backups) this.#reportAny('balance', checkExportedBalances(backup))
    this.totals.addAll({ 'transfers: sums read': reads.length, 'transfers: sums in backups': backups.length })
  }

  /**
   * Checks that no scrub (on-disk integrity check) has reported differing replicas. That would happen if a scrub
   * overlooked a block (bulk write) that is applied but not yet on disk.
   */
  #checkScrubs(): void {
    for (const { name, driver } of this.#context.world.running()) {
      const { differences = 0, readBytes = 0 } = driver?.status().integrity ?? {}
      if (differences > 0) this.#reportAny('block', `the scrub of ${name} has found replicas that differ`)
      this.totals.add('blocks: bytes that scrubs read', readBytes)
    }
  }

  #checkGuarantees(values: FinalValues): void {
    const isCleared = (database: number): boolean =>
      this.#model.clears.some((clear) => clear.database === 'all' || clear.database === database)
    for (const counter of this.#counters.filter(({ database }) => !isCleared(database))) {
      this.#reportAny('counter', checkCounter(counter, values))
      this.totals.add('counters: increments', counter.raisedCount)
    }
  }

  /**
   * Finds a key that should have expired and been removed by now, but is still stored. Returns a description of it, or
   * undefined.
   */
  #findUnremoved(time: ExpiryTimeChecker): string | undefined {
    const timeline = this.#model.timelines.all.find(({ now }) => time.isDueSoon(now?.expiresAtMs))
    return timeline === undefined
      ? undefined
      : `${show(timeline.key)} of database ${timeline.database} has not been removed: ${show(timeline.now)}`
  }

  async #checkWatches(isHealed: boolean): Promise<void> {
    const hasDamage = this.#context.scenario.steps.some(({ action }) => action.do === 'damage')
    const check = (): Array<ReturnType<typeof checkWatch>> =>
      this.#watchers.map((watcher) => checkWatch(this.#model, watcher, hasDamage))
    let verdicts = check()
    // Waits and checks again before reporting a mismatch, because a watcher may receive a change before the simulator
    // has recorded it as committed.
    for (
      let waitMs = 250;
      waitMs < SETTLE_MS &&
      verdicts.some(
        ({ violation, awaited }) => (violation !== undefined && waitMs === 250) || (isHealed && awaited !== undefined)
      );
      waitMs *= 2
    ) {
      await this.#context.world.run(waitMs)
      this.#model.advance()
      verdicts = check()
    }
    for (const { violation, awaited, changeCount, resetCount } of verdicts) {
      if (violation !== undefined) this.#report('watch', violation.atUs, violation.text)
      if (isHealed) this.#reportAny('watch', awaited)
      this.totals.addAll({ 'watches: changes': changeCount, 'watches: resets': resetCount })
    }
  }

  /** Waits until `violation` finds nothing, and reports what it still finds after `limitMs`. */
  async #settles(
    guarantee: Parameters<Report>[0],
    violation: () => string | undefined,
    limitMs = SETTLE_MS,
    everyMs = 500
  ): Promise<void> {
    for (let waitedMs = 0; waitedMs < limitMs && violation() !== undefined; waitedMs += everyMs) {
      await this.#context.world.run(everyMs)
      this.#model.advance()
    }
    this.#reportAny(guarantee, violation())
  }
}
