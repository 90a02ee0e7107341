import { zonesOfRelays } from '../ports/index.ts'
import type { ClusterState, Finding, GroupState, MemberState, ZoneReport } from '../ports/index.ts'
import type { Facts } from './facts.ts'
import { isWorking, type QuorumCalculator } from './quorum-calculator.ts'
import { pluralize, formatList, partitionsText } from './words.ts'
import { warning } from './finding.ts'

/**
 * The number of zones needed to survive the loss of any one. With fewer, some zone has at least half of a group's
 * votes.
 */
const SAFE_ZONE_COUNT = 3
const GUIDE = '(docs/how-to/zones.md)'

/** What the members of a zone have in common: the field of `MemberState`, and the word in texts. */
type Level = 'zone' | 'machine'

/**
 * Determines which zones could fail without any Raft group losing its quorum, given each group's current voters. At the
 * level `machine`, each machine counts as a zone.
 */
export function evaluateZones(level: Level, { status }: Facts, state: ClusterState, votes: QuorumCalculator) {
  const { members, partitions, preferredZone, isPlacedByFile } = state
  const zoneOf = new Map(
    members.flatMap(({ name, [level]: zone }) => (zone === undefined ? [] : [[name, zone] as const]))
  )
  /** Whether some Raft group already lacks a quorum, without any zone failing. Other findings report that. */
  let isBroken = false
  const neededBy = (group: GroupState, full: readonly string[]): string[] => {
    const counted = { ...group, unavailable: [...group.unavailable, ...full] }
    const [spare, missing] = [votes.spare(counted), votes.missing(counted)]
    const zones = group.voters.flatMap((name) => (missing.includes(name) ? [] : (zoneOf.get(name) ?? [])))
    isBroken ||= spare < 0
    return spare < 0 ? [] : [...new Set(zones)].filter((zone) => zones.filter((other) => other === zone).length > spare)
  }
  /** For each zone, the positions of the partitions that work now but would stop if that zone failed. */
  const stoppedBy = new Map([...zoneOf.values()].sort().map((zone): [string, number[]] => [zone, []]))
  if (zoneOf.size > 0)
    for (const [position, partition] of partitions.entries())
      for (const zone of neededBy(partition, votes.weak(partition))) stoppedBy.get(zone)?.push(position)
  const neededByMap = neededBy(state.system, [])
  const neededAsRelays = zonesOfRelays(state.relayed, (name) => zoneOf.get(name))
  const needed = [...neededByMap, ...neededAsRelays]
  // The coordinator's verdict on whether each zone may fail. It must agree if this node gets no reports from the
  // partitions' masters, because this node then knows only the planned voters, not the actual ones.
  const reported = new Map(status[`${level}s`]?.map(({ name, mayFail }) => [name, mayFail]))
  /** The zones, sorted by name. Empty if no member has a zone. */
  const reports: readonly ZoneReport[] = [...stoppedBy].map(([name, stopped]) => ({
    name,
    mayFail: isBroken || stopped.length > 0 || needed.includes(name) ? false : state.hearsMasters || reported.get(name)
  }))

  /** The clause about zones in a healthy cluster's summary, such as `; any one of 3 zones may fail`. */
  function summary(): string {
    const safety =
      reports.length > 1 && reports.every(({ mayFail }) => mayFail === true)
        ? `; any one of ${reports.length} ${level}s may fail`
        : ''
    if (level === 'machine') return reports.length === 1 && members.length > 1 ? '; all on one machine' : safety
    if (reports.length === 1) return `; all in zone ${reports[0]?.name}`
    return `${safety}${preferredZone === undefined || isPlacedByFile ? '' : `; masters prefer zone ${preferredZone}`}`
  }

  function* findings(): Iterable<Finding> {
    const staying = members.filter(({ hasJoined, leaving }) => hasJoined && !leaving)
    const needed = reports.filter(({ mayFail }) => mayFail === false).map(({ name }) => name)
    if (needed.length > 0 && reports.length > 1 && !isBroken)
      yield warning(`${level}_needed`, { what: lossText(needed), next: remedy() })
    if (level === 'machine') return
    const without = staying.filter(({ zone }) => zone === undefined).map(({ name }) => name)
    if (without.length > 0 && without.length < staying.length) {
      yield warning('zone_missing', {
        what: `${formatList(without)} ${pluralize(without, 'has', 'have')} no zone, unlike the other members.`,
        next: `A member without a zone counts as the only one in its zone, which may be wrong. Restart it with --zone ${GUIDE}.`
      })
    }
    yield* preferenceFindings(staying, preferredZone)
  }

  function lossText(needed: readonly string[]): string {
    const positions = [...new Set(needed.flatMap((zone) => stoppedBy.get(zone) ?? []))].sort((a, b) => a - b)
    const stopped = [
      ...(positions.length === 0 ? [] : [partitionsText(positions, partitions.length)]),
      ...(neededByMap.length === 0 ? [] : ['changes of the cluster map']),
      ...(neededAsRelays.length === 0 ? [] : ['relayed connections'])
    ]
    const subject = needed.length === 1 ? level : `one of the ${level}s`
    // A detected name means nothing to the operator, so the machine's members follow it.
    const membersOn = (name: string): string[] => members.flatMap((each) => (each.machine === name ? each.name : []))
    const names = level === 'zone' ? needed : needed.map((name) => `${name} (${formatList(membersOn(name))})`)
    return `The loss of ${subject} ${formatList(names)} can stop ${stopped.join(', and ') || 'some partitions'}.`
  }

  function remedy(): string {
    if (!members.every((member) => isWorking(member) || !isVoter(state, member)))
      return 'That lasts until the missing members are back, or their replicas are replaced.'
    if (new Set(members.filter(isWorking).flatMap((member) => member[level] ?? [])).size < SAFE_ZONE_COUNT)
      return `Only with nodes ${level === 'zone' ? 'in' : 'on'} ${SAFE_ZONE_COUNT} ${level}s may any ${level} fail ${GUIDE}.`
    if (neededAsRelays.length > 0) return `Members that cannot connect directly need relays in two ${level}s.`
    if (isPlacedByFile) return `Change cluster.master_slaves, so that no ${level} has half of a group ${GUIDE}.`
    return partitions.some(({ arriving }) => arriving.length > 0)
      ? 'Replicas are being moved.'
      : `If this lasts, there are fewer than 3 replicas, or the other ${level}s have too few nodes that can take replicas ${GUIDE}.`
  }

  return { reports, summary: summary(), findings: [...findings()] }
}

const isVoter = ({ system, partitions }: ClusterState, { name }: MemberState): boolean =>
  system.voters.includes(name) || partitions.some(({ voters }) => voters.includes(name))

function* preferenceFindings(members: readonly MemberState[], preferred: string | undefined): Iterable<Finding> {
  if (preferred === undefined) return
  const others = members.filter(({ preferredZone = preferred }) => preferredZone !== preferred)
  if (others.length > 0) {
    yield warning('zone_preferences_differ', {
      what: `The cluster prefers zone ${preferred}, but ${formatList(others.map(({ name, preferredZone }) => `${name} prefers ${preferredZone}`))}.`,
      next: 'The zone that most members name counts, and in a tie the first by name. Restart the others with the same --prefer-zone, or without one.'
    })
  }
  if (!members.some(({ zone }) => zone === preferred)) {
    yield warning('preferred_zone_empty', {
      what: `No member is in the preferred zone ${preferred}.`,
      next: 'Masters are spread over all members. Compare --prefer-zone with the zones in "gokeydb members".'
    })
  }
}
