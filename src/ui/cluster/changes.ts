import { countText } from '../../base/words.ts'
import type { Json, Overview, OverviewMember, OverviewPartition } from '../../health/index.ts'
import { pluralize, formatList, partitionsText } from '../../health/words.ts'

type Seen = Json<Overview>
type Partition = Json<OverviewPartition>
type Member = Json<OverviewMember>

/** A change in the cluster, found by comparing two consecutive status overviews. */
export interface Change {
  readonly tone: 'info' | 'ok' | 'warning' | 'critical'
  readonly text: string
  /** Who has become a master, if that is the change. */
  readonly newMaster?: string
  /** The bucket ranges that the change affects, which are highlighted on the ring diagram. */
  readonly places: ReadonlyArray<Partition['buckets']>
}

/**
 * Partition changes of one kind, such as new masters, are listed with one line per node. If more nodes than this are
 * involved, they are summarised in a single line.
 */
const LINES_PER_KIND_MAX = 3

/** What has happened from one overview to the next, causes before their effects. */
export function changesBetween(before: Seen, after: Seen): Change[] {
  if (before.partitions.length === 0 || after.partitions.length === 0) return [] // a node that knows no cluster yet
  const plan = planChanges(before.plan, after.plan)
  const isBeginning = isInProgress(after.plan)
  return [
    ...(isBeginning ? plan : []),
    ...memberChanges(before.members, after.members),
    ...partitionChanges(before, after),
    ...(isBeginning ? [] : plan)
  ]
}

/** Whether an overview has none of the gaps of a node that is still getting in touch with the others. */
export const isComplete = ({ members, partitions }: Seen): boolean =>
  partitions.length > 0 &&
  partitions.every(({ master }) => master !== null) &&
  members.every(({ health }) => health !== 'unknown' && health !== 'suspect')

export const isInProgress = (plan: Seen['plan'] | undefined): boolean =>
  plan?.state === 'running' || plan?.state === 'cancelling'

const PLAN_EVENTS: Readonly<Record<string, readonly [Change['tone'], string]>> = {
  running: ['info', 'has begun'],
  done: ['ok', 'is done'],
  cancelling: ['warning', 'is being reverted'],
  cancelled: ['info', 'was cancelled']
}

function planChanges(before: Seen['plan'], after: Seen['plan']): Change[] {
  if (after === null || JSON.stringify(before) === JSON.stringify(after)) return []
  const name =
    after.from === after.to
      ? 'The plan to move replicas'
      : `Scaling from ${after.from} to ${countText(after.to, 'partition')}`
  const event = PLAN_EVENTS[after.state]
  return event === undefined ? [] : [{ tone: event[0], text: `${name} ${event[1]}`, places: [] }]
}

/** The text of each member event, in singular and plural. */
const MEMBER_EVENTS = {
  joined: ['ok', 'has joined', 'have joined'],
  alive: ['ok', 'is back', 'are back'],
  suspect: ['warning', 'does not respond', 'do not respond'],
  dead: ['critical', 'is declared dead', 'are declared dead'],
  left: ['warning', 'has shut down', 'have shut down'],
  revoked: ['warning', 'is revoked', 'are revoked'],
  leaving: ['info', 'is leaving', 'are leaving'],
  staying: ['info', 'stays', 'stay'],
  removed: ['info', 'is no longer a member', 'are no longer members']
} as const
type MemberEvent = keyof typeof MEMBER_EVENTS

function detectMemberEvent(before: Member | undefined, after: Member | undefined): MemberEvent | undefined {
  if (after === undefined) return 'removed'
  if (after.revoked) return before?.revoked === true ? undefined : 'revoked'
  if (after.health === 'unknown') return undefined
  // A change from `dead` or `left` to `suspect` is not reported. It happens during a normal restart, when gossip about
  // the restart arrives before the connection to the member is up.
  if (after.health === 'suspect' && (before?.health === 'dead' || before?.health === 'left')) return undefined
  if (after.health === 'alive' && before?.health === 'unknown' && before.replicas > 0) return 'alive'
  if (after.health === 'alive' && (before === undefined || before.health === 'unknown')) return 'joined'
  if (after.health !== before?.health) return after.health
  return after.leaving === before.leaving ? undefined : after.leaving ? 'leaving' : 'staying'
}

function memberChanges(before: readonly Member[], after: readonly Member[]): Change[] {
  // Indexes members by name. If two have the same name, the first in the list is kept: it owns the name, and the other
  // is a new node that waits to replace it.
  const byName = (members: readonly Member[]): Map<string, Member> =>
    new Map(members.toReversed().map((member) => [member.name, member]))
  const [was, is] = [byName(before), byName(after)]
  const names = [...new Set([...after, ...before].map(({ name }) => name))]
  return [...groupBy(names, (name) => detectMemberEvent(was.get(name), is.get(name)))].map(([news, group]) => {
    const [tone, one, many] = MEMBER_EVENTS[news]
    return { tone, text: `${formatList(group)} ${pluralize(group, one, many)}`, places: [] }
  })
}

/**
 * A partition as it is now (`is`), paired with the partition that held its first bucket in the previous cluster
 * overview (`was`).
 */
interface Pair {
  readonly was: Partition
  readonly is: Partition
}

const sizeOf = ({ buckets }: Partition): number => buckets.last - buckets.first + 1
const holdersOf = ({ master, slaves }: Partition): readonly string[] => (master === null ? slaves : [master, ...slaves])
/**
 * Whether the masters of all these partitions have reported their state. Until then, a node without a replica of a new
 * partition knows only the planned placement of its replicas, not the actual one.
 */
const isReported = (...partitions: Partition[]): boolean => partitions.every(({ term }) => term !== null)
const without = (names: readonly string[], others: readonly string[]): string | undefined =>
  formatList(names.filter((name) => !others.includes(name))) || undefined

/**
 * Whether a partition's lack of a master is due to a failure: one of the members in `names` is not alive, or the
 * cluster's health is critical. Otherwise it may be just a leadership transfer.
 */
const isFault = ({ health, members }: Seen, names: readonly string[]): boolean =>
  health.status === 'critical' || members.some((member) => member.health !== 'alive' && names.includes(member.name))

function partitionChanges(before: Seen, after: Seen): Change[] {
  // Pairs old and new partitions by their first bucket; both lists are sorted by bucket. Indexes and ids cannot be
  // used, because a split shifts indexes and adds ids.
  let at = 0
  const pairs = after.partitions.map((is): Pair => {
    while ((before.partitions[at]?.buckets.last ?? Infinity) < is.buckets.first) at++
    return { was: before.partitions[at] ?? is, is }
  })
  const total = after.partitions.length
  const kept = pairs.filter(({ was, is }) => sizeOf(was) === sizeOf(is))
  /**
   * Describes one kind of change to partitions, such as a new master. The partitions are grouped by the node that
   * `nodeOf` returns, with one line for each node, or a single line if there are many nodes.
   */
  const tell = (
    tone: Change['tone'],
    nodeOf: (pair: Pair) => string | undefined,
    words: (node: string, partitions: string) => string
  ): Change[] => {
    const groups = groupBy(kept, nodeOf)
    const lines: Array<[string, Pair[]]> =
      groups.size > LINES_PER_KIND_MAX ? [[`${groups.size} nodes`, [...groups.values()].flat()]] : [...groups]
    return lines.map(([node, group]) => ({
      tone,
      text: words(node, partitionsText(numbersOf(group, 'is'), total)),
      places: placesOf(group),
      ...(tone === 'ok' && { newMaster: node })
    }))
  }
  const split = pairs.filter(({ was, is }) => sizeOf(is) < sizeOf(was))
  const merged = pairs.filter(({ was, is }) => sizeOf(is) > sizeOf(was))
  const [parents, results] = [numbersOf(split, 'was'), numbersOf(merged, 'is')]
  return [
    ...reshaped(split, `Split ${partitionsText(parents, before.partitions.length)}: there are now ${total}`),
    ...reshaped(
      merged,
      `Merged into ${partitionsText(results, total)}: there ${total === 1 ? 'is' : 'are'} now ${total}`
    ),
    ...tell(
      'warning',
      ({ was, is }) =>
        is.master === null && was.master !== null && isFault(after, [was.master]) ? was.master : undefined,
      (node, partitions) => `No master for ${partitions} (before: ${node})`
    ),
    ...tell(
      'warning',
      ({ was, is }) =>
        is.master === null && was.master === null && !isFault(before, was.slaves) && isFault(after, is.slaves)
          ? ''
          : undefined,
      (_node, partitions) => `No master for ${partitions}`
    ),
    ...tell(
      'info',
      ({ was, is }) => without(is.arriving, was.arriving),
      (node, partitions) => `Transferring ${partitions} to ${node}`
    ),
    ...tell(
      'info',
      ({ was, is }) => (isReported(was, is) ? without(holdersOf(is), holdersOf(was)) : undefined),
      (node, partitions) => `Copied ${partitions} to ${node}`
    ),
    ...tell(
      'ok',
      ({ was, is }) => (is.master === was.master ? undefined : (is.master ?? undefined)),
      (node, partitions) => `${node} became master of ${partitions}`
    ),
    ...tell(
      'info',
      ({ was, is }) => (isReported(was, is) ? without(holdersOf(was), [...holdersOf(is), ...is.arriving]) : undefined),
      (node, partitions) => `${node} dropped ${partitions}`
    )
  ]
}

const placesOf = (group: readonly Pair[]): Change['places'] => group.map(({ is }) => is.buckets)
const numbersOf = (group: readonly Pair[], side: keyof Pair): number[] =>
  [...new Set(group.map((pair) => pair[side].partition))].sort((a, b) => a - b)
const reshaped = (group: readonly Pair[], text: string): Change[] =>
  group.length === 0 ? [] : [{ tone: 'info', text, places: placesOf(group) }]

/** Groups items by key, and leaves out those whose key is undefined. */
function groupBy<Item, Key>(items: readonly Item[], keyOf: (item: Item) => Key | undefined): Map<Key, Item[]> {
  const groups = Map.groupBy(items, keyOf)
  groups.delete(undefined)
  return groups as Map<Key, Item[]>
}
