import { SYSTEM_PARTITION } from '../../src/base/index.ts'
import type { Prng } from '../../src/base/index.ts'
import {
  dataKeyOn,
  decodeReplicaState,
  decodeValueHeader,
  describeKey,
  encodeReplicaState,
  isDataKey,
  isHole,
  parseDataKey,
  parseMetaKey,
  replicaStateKey
} from '../../src/core/disk-format/index.ts'
import type { DiskEntry, KvResponse } from '../../src/ports/index.ts'
import { idOf, singleKeyRange } from '../disk/byte-map.ts'
import { isForgery } from '../disk/record-corruption.ts'
import { SegmentDisk } from '../disk/segment-disk.ts'
import { logRecordSpan } from '../observe/index.ts'
import type { ClusterObserver } from '../observe/index.ts'
import { DETECTABLE_CORRUPTIONS } from '../scenario/faults.ts'
import type { CorruptionKind } from '../scenario/faults.ts'
import type { Action, Scenario } from '../scenario/index.ts'
import { readReplicas, EventCounters } from '../store/index.ts'
import type { VirtualNode, World } from '../world/world.ts'
import type { ClientWorkload } from './client-workload.ts'
import type { Request } from './history.ts'

interface DamageContext {
  readonly world: World
  readonly scenario: Scenario
  readonly clients: ClientWorkload
  readonly observer: ClusterObserver
  violate(invariant: string, text: string, node?: string): void
}

type DamageAction = Extract<Action, { readonly do: 'damage' }>

const COLD_PREFIX = 'cold-'
/** Maximum number of records that one `damage` step of a scenario tries to corrupt. */
const TRIES_MAX = 6
/** How long a healed cluster may take to find and repair all damage, in virtual ms. */
const REPAIR_MS = 60_000
const POLL_MS = 500
/**
 * The longest time, in µs, until a master's log compaction shows on its disk. The checks wait this long before they
 * inspect the disks.
 */
const LOG_DROP_US = 3_000_000

/** A node's disk at one moment. Records are indexed by `nameOf`. */
interface DiskState {
  readonly node: VirtualNode
  readonly disk: SegmentDisk
  /**
   * The disk records of the node's replicas as they were written, before any injected damage. Incomplete replicas are
   * left out.
   */
  readonly records: ReadonlyMap<string, DiskEntry>
  readonly appliedIndexes: ReadonlyMap<number, number>
}

export const hasDamage = ({ steps }: Scenario): boolean => steps.some(({ action }) => action.do === 'damage')

const mayMove = ({ replicas, late, steps }: Scenario): boolean =>
  replicas > 0 || late.length > 0 || steps.some(({ action }) => action.do === 'scale')

/** Whether nodes restart with edited configuration files, which may assign them new replicas. */
const editsFiles = ({ steps }: Scenario): boolean => steps.some(({ action }) => action.do === 'edit')

/**
 * Whether Raft logs must not be damaged, because the scenario plants well-formed but wrong values. A shortened log
 * causes snapshot transfers, which could spread such a value to a majority before replicas are compared.
 */
const needsCompleteLogs = ({ steps }: Scenario): boolean =>
  steps.some(({ action }) => action.do === 'damage' && (isForgery(action.kind) || action.kind === 'no-majority'))

/**
 * Whether the replicas of a partition may legitimately report different data sizes. If a value was damaged on all
 * replicas, they replace it by a lost-value marker of size 0. A new replica may still get the original value from a
 * log, or from a snapshot in progress. The byte counts then differ (`src/node/integrity/repair/DESIGN.md`, "Limitations").
 */
const maySizesDiffer = (scenario: Scenario): boolean =>
  hasOneVoter(scenario) ||
  (mayMove(scenario) && scenario.steps.some(({ action }) => action.do === 'damage' && action.kind === 'every-replica'))

/**
 * Whether a Raft group of this scenario may have a single voter. A group with two replicas has one voter and one
 * learner. A single voter cannot repair a damaged record that it needs to replay its log, so it marks the value as
 * lost.
 */
const hasOneVoter = ({ replicas, steps }: Scenario): boolean =>
  replicas === 2 || steps.some(({ action }) => action.do === 'edit' && action.replicas === 2)

/**
 * If the record is a replica's state record, returns it with the partition's size (`sizeBytes`) set to 0, so that
 * comparisons ignore the size. Returns any other record unchanged.
 */
function withoutSize(key: Uint8Array, value: Uint8Array): Uint8Array {
  const meta = key[0] === replicaStateKey(SYSTEM_PARTITION)[0] ? parseMetaKey(key) : undefined
  if (meta?.kind !== 'replica-state') return value
  const state = decodeReplicaState(meta.partition, value)
  if (state.slice === undefined) return value
  return encodeReplicaState(meta.partition, { ...state, slice: { ...state.slice, sizeBytes: 0 } })
}

/**
 * A data record's id, for matching it across replicas. A bucket's data is stored under one of two key prefixes, which
 * may differ between nodes, so the id always uses the first prefix.
 */
const nameOf = (storageKey: Uint8Array): string => idOf(dataKeyOn(false, storageKey))
/**
 * Extracts a record's key from its key on disk, as a string. For a key in database 0, the result is the key that
 * clients use.
 */
const keyOf = (storageKey: Uint8Array): string => idOf(parseDataKey(storageKey).key)
const revisionOf = ({ key, value }: DiskEntry): number => decodeValueHeader(key, value).revision

/**
 * Corrupts client data on simulated disks that run the production `SegmentLog`, and checks that the cluster repairs it
 * (`sim/README.md`, "Damage").
 */
export class DamageInjector {
  readonly totals = new EventCounters()
  readonly #context: DamageContext
  /** The cold keys (which ordinary clients never use) that were written exactly once. */
  readonly #cold = new Set<string>()
  /** The original values of the records that were damaged on every replica, indexed by `keyOf`. */
  readonly #destroyed = new Map<string, Uint8Array>()
  /**
   * The original values of damaged records that may be needed to replay the log, by `keyOf` and node. A Raft group's
   * only voter has no other replica to repair such a record from, so it marks the value as lost. The checks accept that
   * loss. Tracked only if a group may have a single voter (`hasOneVoter`).
   */
  readonly #replayed = new Map<string, Map<string, Uint8Array>>()
  /** The keys whose value was forged differently on every node, so that no majority agrees on one value. */
  readonly #disputed = new Set<string>()
  /**
   * The keys whose stored value the simulator has damaged on any replica. The map's value is true if the key must not
   * be damaged again, for example after its value was replaced by a well-formed but wrong one.
   */
  readonly #corrupted = new Map<string, boolean>()
  /**
   * The nodes on which a value was forged (replaced by a well-formed but wrong one), so that they disagree with the
   * majority of replicas.
   */
  readonly #outvoted = new Set<string>()
  /**
   * Nodes with a damaged value that clients may overwrite. Such a node may legitimately need a snapshot: when it needs
   * the value to apply a log entry, all other replicas may have overwritten it, so none can repair it.
   */
  readonly #mayNeedResync = new Set<string>()
  readonly #isUsed: boolean
  /** The time at which the check of the latest snapshot installation is due, in µs. */
  #checkDueUs = 0
  /** When each replica last began to install a snapshot. */
  readonly #installedAtUs = new Map<string, number>()
  /** The replicas that have completed their latest snapshot. One that catches up from the log meanwhile drops it. */
  readonly #replaced = new Set<string>()

  constructor(context: DamageContext) {
    this.#context = context
    this.#isUsed = hasDamage(context.scenario)
    const harmsOtherwise = context.scenario.steps.some(
      ({ action }) => action.do === 'disk' && action.fault === 'bit-rot-data'
    )
    context.world.onValueLost = (key) => {
      this.totals.add('damage: responses that a value is lost')
      if (!harmsOtherwise && ![...this.#destroyed.keys()].some((each) => new RegExp(`${each}\\b`).test(key)))
        context.violate('nothing-lost', `a client is told that ${key} is lost, but a good copy was left`)
    }
    if (!this.#isUsed) return
    const hidesSizes = maySizesDiffer(context.scenario)
    // Show the invariant checks the original value in place of a hole (the marker of a lost value), so that they need
    // not know about losses.
    const asWritten = (key: Uint8Array, value: Uint8Array, node: string): Uint8Array => {
      if (!isDataKey(key)) return hidesSizes ? withoutSize(key, value) : value
      if (!isHole(value)) return value
      // Nodes may have had different versions when they were damaged. A node without its own got the hole from another.
      const versions = this.#replayed.get(keyOf(key))
      const destroyed = this.#destroyed.get(keyOf(key)) ?? versions?.get(node) ?? [...(versions?.values() ?? [])].at(-1)
      if (destroyed === undefined)
        context.violate('nothing-lost', `${describeKey(key)} is stored as a hole, but a good copy was left`)
      return destroyed ?? value
    }
    context.observer.asWritten = asWritten
    for (const { disk, name } of context.world.nodes.values())
      if (disk instanceof SegmentDisk) disk.asWritten = (key, value) => asWritten(key, value, name)
  }

  /** Writes `count` cold keys: keys that no client reads or writes before the final checks. */
  writeColdKeys(count: number, random: Prng): void {
    const { world } = this.#context
    const write = (key: string, attempt: number): void => {
      const running = world.running()
      const again = (): void => {
        world.events.after(POLL_MS * 1000, () => {
          if (attempt < TRIES_MAX) write(key, attempt + 1)
        })
      }
      if (running.length === 0) return again()
      this.#send(random.pick(running), 'set', key, `${key}.${attempt}`, (response) => {
        if (response?.kind !== 'set') again()
        else if (attempt === 0) this.#cold.add(key)
      })
    }
    for (let at = 0; at < count; at++) write(`${COLD_PREFIX}${at}`, 0)
  }

  #send(
    node: VirtualNode,
    kind: Request['kind'],
    key: string,
    value: string | undefined,
    over: (response: KvResponse | undefined) => void
  ): void {
    const request = { kind, key, value, through: node.name, timeoutUs: 3_000_000, consistency: 'linearizable' } as const
    this.#context.clients.send(node, request, over)
  }

  /** Executes a `damage` step. Does nothing if the node has no record that is eligible for this kind of damage. */
  execute({ kind, key }: DamageAction, node: VirtualNode, random: Prng, note: (text: string) => void): void {
    const replicas = [...this.#context.world.nodes.values()].flatMap(readDiskState)
    const own = replicas.find((replica) => replica.node === node)
    if (own === undefined) return
    const needsCold = !DETECTABLE_CORRUPTIONS.some((each) => each === kind)
    const needsLarge = !needsCold && kind !== 'record-bit'
    const candidates = [...own.records.values()].filter(
      (record) =>
        (!needsLarge || own.disk.isInSegment(record.key)) &&
        (key === undefined ? !needsCold || this.#cold.has(keyOf(record.key)) : key === keyOf(record.key))
    )
    const done = random
      .shuffle(candidates)
      .slice(0, TRIES_MAX)
      .filter((record) => own.disk.badRecords(singleKeyRange(record.key)).length === 0)
      .find((record) => {
        if (kind === 'every-replica') return this.#destroy(replicas, record, random)
        if (kind === 'no-majority') return this.#dispute(replicas, own, record, random)
        return this.#corrupt(replicas, own, kind, record, random)
      })
    this.totals.add(done === undefined ? 'damage: steps skipped' : `damage: ${kind}`)
    if (done !== undefined) note(`${kind} on ${node.name}: ${describeKey(done.key)}`)
    else if (key !== undefined) this.#context.violate('expectation', `${key} cannot take ${kind} on ${node.name}`)
  }

  #corrupt(
    replicas: readonly DiskState[],
    own: DiskState,
    harm: CorruptionKind,
    record: DiskEntry,
    random: Prng
  ): boolean {
    const { name } = own.node
    const isForged = isForgery(harm)
    const keepersOf = (victim: DiskEntry): DiskState[] =>
      replicas.filter((replica) => replica !== own && this.#keeps(replica, victim))
    const sparesLogs = !isForged && needsCompleteLogs(this.#context.scenario)
    const isAllowed = (victim: DiskEntry): boolean => {
      const key = keyOf(victim.key)
      // Like a shortened log, a damaged key that was written twice may cause a snapshot (seed 2164).
      if (sparesLogs && !this.#cold.has(key)) return false
      if (!isForged) return this.#corrupted.get(key) !== true && keepersOf(victim).length > 0
      const honest = keepersOf(victim).filter(({ node }) => !this.#outvoted.has(node.name))
      const holders = replicas.filter(({ records }) => records.has(nameOf(victim.key)))
      return !this.#corrupted.has(key) && 2 * honest.length > holders.length
    }
    const victims = tryCorrupt(own, harm, record, random, isAllowed, sparesLogs)?.victims
    if (victims === undefined) return false
    for (const victim of victims) {
      this.#corrupted.set(keyOf(victim.key), isForged)
      // A key that is written more than once may be needed by an old entry. That includes a cold key whose set was retried.
      if (!this.#cold.has(keyOf(victim.key))) this.#mayNeedResync.add(name)
      if (!keyOf(victim.key).startsWith(COLD_PREFIX) && hasOneVoter(this.#context.scenario))
        this.#replayed.set(keyOf(victim.key), new Map(this.#replayed.get(keyOf(victim.key))).set(name, victim.value))
      if (keepersOf(victim).length === 1) this.totals.add('damage: values with one good copy left')
    }
    if (isForged) this.#outvoted.add(name)
    this.totals.add('damage: records hit', victims.length)
    return true
  }

  /**
   * Whether this replica has an intact copy of `record`, or a newer version, and is not being removed. A replica that
   * is being removed does not count: the cluster verifies the other replicas only once, when the removal becomes due,
   * so later damage to them would not stop the removal.
   */
  #keeps({ node, disk, records }: DiskState, record: DiskEntry): boolean {
    const own = records.get(nameOf(record.key))
    if (
      own === undefined ||
      revisionOf(own) < revisionOf(record) ||
      // Internal records have no revision, so another content may well be an older one.
      (revisionOf(record) === 0 && Buffer.compare(own.value, record.value) !== 0) ||
      disk.badRecords(singleKeyRange(own.key)).length > 0
    )
      return false
    const { bucket } = parseDataKey(record.key)
    const placements = this.#context.world
      .running()
      .flatMap(({ driver }) => driver?.map()?.partitions ?? [])
      .filter(({ buckets }) => buckets.first <= bucket && bucket <= buckets.last)
    return placements.length > 0 && placements.every(({ replicas }) => replicas.includes(node.name))
  }

  #destroy(replicas: readonly DiskState[], record: DiskEntry, random: Prng): boolean {
    const harms: CorruptionKind[] = ['value-bit', 'value-zeros', 'record-bit']
    const isDone = this.#corruptEach(replicas, record, random, (disk, key) =>
      disk.isInSegment(key) ? random.pick(harms) : 'record-bit'
    )
    if (isDone) this.#destroyed.set(keyOf(record.key), record.value)
    return isDone
  }

  #dispute(replicas: readonly DiskState[], own: DiskState, record: DiskEntry, random: Prng): boolean {
    const others = replicas.filter((replica) => replica !== own)
    const isEverywhere = replicas.every(({ records }) => records.has(nameOf(record.key)))
    const isDone =
      isEverywhere && this.#outvoted.size === 0 && this.#corruptEach(others, record, random, () => 'other-value')
    if (isDone) this.#disputed.add(keyOf(record.key))
    return isDone
  }

  /**
   * Corrupts `record`, and no other record, on every one of `replicas` that has it. If that fails on any replica, none
   * is corrupted.
   */
  #corruptEach(
    replicas: readonly DiskState[],
    record: DiskEntry,
    random: Prng,
    harmFor: (disk: SegmentDisk, key: Uint8Array) => CorruptionKind
  ): boolean {
    if (this.#corrupted.has(keyOf(record.key))) return false
    const sparesLogs = needsCompleteLogs(this.#context.scenario)
    const outcomes = replicas.flatMap((replica) => {
      const own = replica.records.get(nameOf(record.key))
      if (own === undefined) return []
      return [tryCorrupt(replica, harmFor(replica.disk, own.key), own, random, (hit) => hit === own, sparesLogs)]
    })
    const isDone = outcomes.length > 0 && !outcomes.includes(undefined)
    if (isDone) this.#corrupted.set(keyOf(record.key), true)
    else for (const outcome of outcomes) outcome?.undo()
    return isDone
  }

  /**
   * Checks that a node needs the snapshot that it begins to install. Unless replicas move, the valid reasons are: its
   * data differed from the majority's, it lags behind the retained logs, or it had damage that fetching single values
   * may not fix.
   */
  installing(name: string, partition: number): void {
    const { scenario, observer, world } = this.#context
    if (!this.#isUsed || partition === SYSTEM_PARTITION) return
    this.totals.add('damage: snapshots installed')
    if (mayMove(scenario) || editsFiles(scenario)) return
    if (this.#outvoted.has(name) || this.#mayNeedResync.has(name)) return
    // Do not report a snapshot installation as needless if it quickly follows another one: a master resends a snapshot
    // whose response was lost in a crash (seed 10050).
    const replica = `${name} ${partition}`
    const isRepeated = world.events.nowUs < (this.#installedAtUs.get(replica) ?? -Infinity) + LOG_DROP_US
    this.#installedAtUs.set(replica, world.events.nowUs)
    if (isRepeated) return
    this.#replaced.delete(replica)
    const { commitIndex } = observer.logOf(name, partition)
    this.#checkDueUs = world.events.nowUs + LOG_DROP_US
    world.events.after(LOG_DROP_US, () => {
      const others = [...world.nodes.keys()].filter((other) => other !== name)
      if (this.#replaced.has(replica) && others.every((other) => observer.logOf(other, partition).base <= commitIndex))
        this.#context.violate(
          'needless-resync',
          `its replica of partition ${partition} was replaced without need`,
          name
        )
    })
  }

  installed(name: string, partition: number): void {
    this.#replaced.add(`${name} ${partition}`)
  }

  /**
   * Waits for the cluster to repair the cold keys (which ordinary clients never use) before any client reads them. Then
   * checks the keys that the cluster cannot heal, and overwrites them. To be called when the faults have ended.
   */
  async settle(lost: ReadonlySet<string>): Promise<void> {
    if (!this.#isUsed) return
    const { world, violate } = this.#context
    const present = (): VirtualNode[] => world.running().filter(({ name }) => !lost.has(name))
    const unhealable = [...this.#destroyed.keys(), ...this.#disputed]
    const isRepaired = await this.#settles(() => {
      // Wait for nodes that were just restarted when the simulator ended all faults, because their disks must be
      // checked too.
      const starting = [...world.nodes.values()].find((node) => node.isUp && node.driver === undefined)
      if (starting !== undefined) return `${starting.name} is still starting`
      const mistaken = present().find(
        ({ driver }) => (driver?.status().integrity.lostValues ?? 0) > this.#destroyed.size
      )
      if (mistaken === undefined) return findUnrepaired(present(), unhealable)
      violate('nothing-lost', 'it reports a lost value, but a good copy was left', mistaken.name)
      return undefined
    })
    if (!isRepaired) return
    await this.#settles(() => findFalseTolerance(present(), unhealable), POLL_MS, 'status')
    // For the keys in `#disputed`, all replicas have different values, so a scrub must not overwrite any of them. Wait
    // long enough for such a wrong repair to show on the disks.
    if (this.#disputed.size > 0) await world.run(LOG_DROP_US / 1000)
    for (const key of this.#disputed) {
      if (!present().some((node) => hasBad(node, key)))
        violate('needless-resync', `${key} was overwritten, although no majority had the same value`)
    }
    for (const [at, key] of unhealable.entries()) {
      if (this.#destroyed.has(key))
        for (const { name } of present()) await this.#retry(() => world.node(name), 'get', key)
      await this.#retry(() => present()[0], this.#destroyed.has(key) && at % 2 === 1 ? 'delete' : 'set', key)
    }
    await this.#settles(() => findUnrepaired(present(), []) ?? openDamage(present()))
    await world.run(Math.max(0, this.#checkDueUs - world.events.nowUs) / 1000)
  }

  /**
   * Retries a request until it succeeds, or a get fails with `value_lost`. Returned values are checked later, with the
   * operation history.
   */
  async #retry(through: () => VirtualNode | undefined, kind: Request['kind'], key: string): Promise<void> {
    let violation: string | undefined = `${kind} ${key} got no response`
    let attempt = 0
    let isOpen = false
    await this.#settles(() => {
      const node = through()
      if (violation === undefined || isOpen) return violation
      if (node?.driver === undefined) return kind === 'get' ? undefined : violation
      isOpen = true
      this.#send(node, kind, key, kind === 'set' ? `healed.${attempt++}` : undefined, (response) => {
        isOpen = false
        const code = response?.kind === 'failed' ? response.detail.code : undefined
        const isOver = response !== undefined && (code === undefined || (kind === 'get' && code === 'value_lost'))
        violation = isOver ? undefined : `${kind} ${key} through ${node.name} gives ${JSON.stringify(response)}`
      })
      return violation
    }, 20)
  }

  async #settles(
    findViolation: () => string | undefined,
    pollMs = POLL_MS,
    promise = 'damage-healed'
  ): Promise<boolean> {
    for (let waitedMs = 0; ; waitedMs += pollMs) {
      const found = findViolation()
      if (found === undefined) return true
      if (waitedMs >= REPAIR_MS) {
        this.#context.violate(promise, `${REPAIR_MS / 1000} s after healing, ${found}`)
        return false
      }
      await this.#context.world.run(pollMs)
    }
  }
}

function readDiskState(node: VirtualNode): DiskState[] {
  const { disk } = node
  if (!(disk instanceof SegmentDisk) || node.isGone || node.hasDeparted) return []
  const replicas = readReplicas(node, 0, () => false)
  const records = new Map(replicas.flatMap((each) => each.records).map((record) => [nameOf(record.key), record]))
  const appliedIndexes = new Map(replicas.map(({ partition, index }) => [partition, index]))
  return [{ node, disk, records, appliedIndexes }]
}

/**
 * Corrupts a record, and undoes that if the damage reaches anything other than:
 * - values of complete replicas for which `isAllowed` is true, or
 * - log entries already applied to the stored state, unless `sparesLogs` is set.
 */
function tryCorrupt(
  { disk, records, appliedIndexes }: DiskState,
  harm: CorruptionKind,
  { key }: DiskEntry,
  random: Prng,
  isAllowed: (victim: DiskEntry) => boolean,
  sparesLogs: boolean
): { readonly victims: readonly DiskEntry[]; readonly undo: () => void } | undefined {
  const bad = new Set(disk.badRecords().map((record) => idOf(record.key)))
  const undo = disk.harm(harm, key, random)
  if (undo === undefined) return undefined
  const hit = disk.badRecords().filter((record) => !bad.has(idOf(record.key)))
  const victims = hit.flatMap((record) => {
    const own = isDataKey(record.key) ? records.get(nameOf(record.key)) : undefined
    return own !== undefined && idOf(own.key) === idOf(record.key) ? own : []
  })
  const appliedCount = hit.filter((record) => {
    const span = logRecordSpan(record)
    return !sparesLogs && span !== undefined && span.last <= (appliedIndexes.get(span.partition) ?? 0)
  }).length
  if (victims.length > 0 && victims.length + appliedCount === hit.length && victims.every(isAllowed))
    return { victims, undo }
  undo()
  return undefined
}

const badRecordsOf = ({ disk }: VirtualNode): DiskEntry[] =>
  disk instanceof SegmentDisk ? disk.badRecords().filter(({ key }) => isDataKey(key)) : []

const hasBad = (node: VirtualNode, key: string): boolean =>
  badRecordsOf(node).some((record) => keyOf(record.key) === key)

function findUnrepaired(nodes: readonly VirtualNode[], except: readonly string[]): string | undefined {
  for (const node of nodes) {
    const record = badRecordsOf(node).find(({ key }) => !except.includes(keyOf(key)))
    if (record !== undefined) return `${describeKey(record.key)} is still damaged on ${node.name}`
  }
  return undefined
}

function openDamage(nodes: readonly VirtualNode[]): string | undefined {
  for (const { name, driver } of nodes) {
    const { damagedBuckets = 0, differingBuckets = 0, lostValues = 0 } = driver?.status().integrity ?? {}
    if (damagedBuckets + differingBuckets + lostValues > 0)
      return `all is repaired, but ${name} reports ${JSON.stringify({ damagedBuckets, differingBuckets, lostValues })}`
  }
  return undefined
}

/**
 * Finds a node that wrongly reports that the cluster tolerates a node failure, although one of `keys` has fewer than
 * two good replicas.
 */
function findFalseTolerance(nodes: readonly VirtualNode[], keys: readonly string[]): string | undefined {
  const key = keys.find((each) => nodes.filter((node) => hasBad(node, each)).length >= 2)
  const node = nodes.find(({ driver }) => (driver?.status().failureTolerance ?? 0) > 0)
  return key === undefined || node === undefined
    ? undefined
    : `${node.name} counts the bad replicas of ${key} as intact`
}
