import { countText } from '../base/index.ts'
import type { ClusterState, Finding, GroupState, MemberState } from '../ports/index.ts'
import { REPEATED_LIMIT_ERRORS } from './facts.ts'
import type { Facts } from './facts.ts'
import { type QuorumCalculator, healthOf, isWorking } from './quorum-calculator.ts'
import { pluralize, formatList, formatRoughDuration, toSentence } from './words.ts'
import { critical, warning } from './finding.ts'

/**
 * A member's clock gets a finding if it is this many seconds off the cluster's time. The node's own log warns at the
 * same threshold.
 */
const CLOCK_FAR_SECONDS = 2

const namesOf = (members: ReadonlyArray<{ readonly name: string }>): string =>
  formatList(members.map(({ name }) => name))
const are = (members: ReadonlyArray<{ readonly name: string }>): string =>
  `${namesOf(members)} ${pluralize(members, 'is', 'are')}`
const have = (members: ReadonlyArray<{ readonly name: string }>): string =>
  `${namesOf(members)} ${pluralize(members, 'has', 'have')}`
const them = (members: readonly unknown[]): string => pluralize(members, 'it', 'them')

/** The health report's findings about members that are not running, or whose access to the cluster was revoked. */
export function* presenceFindings(state: ClusterState, votes: QuorumCalculator): Iterable<Finding> {
  const staying = state.members.filter(({ leaving, revoked }) => !leaving && !revoked)
  const joined = staying.filter(({ hasJoined }) => hasJoined)
  const [dead = [], stopped = [], unknown = [], suspect = []] = (['dead', 'left', 'unknown', 'suspect'] as const).map(
    (health) => joined.filter((member) => healthOf(member) === health)
  )
  if (dead.length > 0)
    yield warning('member_dead', { what: `${are(dead)} dead.`, next: replacement(dead, state, votes) })
  if (stopped.length > 0)
    yield warning('member_stopped', {
      what: `${have(stopped)} been stopped.`,
      next: replacement(stopped, state, votes)
    })
  if (unknown.length > 0) {
    yield warning('member_unknown', {
      what: `${have(unknown)} not been heard from since this node started.`,
      next: `Start ${them(unknown)}, or find out with "gokeydb doctor" what is in the way.`
    })
  }
  const awaited = staying.filter(({ hasJoined }) => !hasJoined)
  if (awaited.length > 0) {
    yield warning('member_not_joined', {
      what: `${have(awaited)} not joined yet.`,
      next: `Start ${them(awaited)} with the cluster's configuration file. A node that takes the place of a lost one needs an empty data directory.`
    })
  }
  if (suspect.length > 0) {
    yield warning('member_suspect', {
      what: `${namesOf(suspect)} ${pluralize(suspect, 'does', 'do')} not respond.`,
      next: 'A member that stays silent for some more seconds is declared dead.'
    })
  }
  const leaving = state.members.filter((member) => (member.leaving && !member.running) || member.revoked)
  if (leaving.length > 0) {
    yield warning('member_leaving', {
      what: `${are(leaving)} leaving the cluster.`,
      next: 'The replicas move to other nodes first. If that does not end, "gokeydb members" says what it waits for.'
    })
  }
}

/** Returns a sentence for operators that says what will happen to the replicas of the members that are gone. */
function replacement(gone: readonly MemberState[], state: ClusterState, votes: QuorumCalculator): string {
  const isHeld = ({ holders }: GroupState): boolean => gone.some(({ name }) => holders.includes(name))
  const groups = [state.system, ...state.partitions].filter(isHeld)
  const stuck = votes.spare(state.system) < 0 ? groups : groups.filter((group) => votes.spare(group) < 0)
  const leave = `"gokeydb leave HOST:PORT -node=${gone.length === 1 ? gone[0]?.name : 'NAME'}"`
  const again = `Start ${them(gone)} again`
  // Suggest `gokeydb leave` only if no group has lost its quorum. Otherwise `gokeydb recover` is needed, and the
  // findings about lost quorums say so.
  const start =
    stuck.length > 0 || votes.spare(state.system) < 0 ? `${again}.` : `${again}, or if the disk is lost: ${leave}.`
  if (groups.length === 0) return `No replicas depend on ${them(gone)}. ${start}`
  const their = pluralize(gone, 'Its', 'Their')
  if (state.isPlacedByFile && state.partitions.some(isHeld)) {
    const ifLost = stuck.length > 0 ? '' : `, or if the disk is lost: ${leave}, and start a new node with that name`
    return `${their} replicas are not moved to other nodes, because master_slaves places them. ${again}${ifLost}.`
  }
  if (stuck.length > 0)
    return `${stuck.length === groups.length ? their : `Some of ${their.toLowerCase()}`} replicas cannot be replaced without a quorum. ${start}`
  const working = state.members.filter((member) => isWorking(member) && !member.leaving)
  if (groups.every(({ holders }) => working.every(({ name }) => holders.includes(name))))
    return `There is no other node to take over ${their.toLowerCase()} replicas. ${start}`
  const leftSeconds = state.replaceAfterMs / 1000 - Math.max(...gone.map(({ goneSeconds }) => goneSeconds ?? 0))
  if (leftSeconds <= 0) return `${their} replicas are being replaced on other nodes. ${start}`
  return `${their} replicas will be replaced on other nodes in ${formatRoughDuration(leftSeconds)}, unless ${pluralize(gone, 'it returns', 'they return')} first.`
}

/** Findings about members that run: their disks, connections and readiness. */
export function* conditionFindings({ surveyed }: Facts, state: ClusterState): Iterable<Finding> {
  const others = new Set(state.members.filter((member) => isWorking(member) && !member.self).map(({ name }) => name))
  const running = new Set(state.members.filter((member) => member.running).map(({ name }) => name))
  const reported = surveyed.filter(({ name }) => running.has(name))
  const hanging = state.members.filter((member) => member.running && member.diskHangs)
  if (hanging.length > 0)
    yield warning('disk_hangs', {
      what: `${have(hanging)} a disk that does not finish its writes.`,
      next: "Other nodes take over as masters. Check the disk and the kernel's log."
    })
  const full = reported.filter(({ freeSpace }) => freeSpace === 'none')
  if (full.length > 0)
    yield warning('disk_full', {
      what: `${have(full)} a full disk.`,
      next: 'The replicas there fall behind. Free disk space, or add nodes.'
    })
  const short = reported.filter(({ freeSpace }) => freeSpace === 'short')
  if (short.length > 0)
    yield warning('disk_short', {
      what: `${are(short)} down to the reserve of disk space.`,
      next: 'No new values are stored there. Free disk space, delete keys, or add nodes.'
    })
  const limited = reported.filter(({ limitErrors = 0 }) => limitErrors > 0)
  if (limited.reduce((sum, { limitErrors = 0 }) => sum + limitErrors, 0) >= REPEATED_LIMIT_ERRORS)
    yield warning('limits_exceeded', {
      what: `Redis commands at ${namesOf(limited)} have repeatedly exceeded a limit in the last ten minutes.`,
      next: 'An application may be stuck on a call that cannot succeed. Its LIMIT error names the limit (docs/reference/redis.md).'
    })
  const unready = reported.filter(({ name, ready, isNew }) => ready === false && isNew !== true && others.has(name))
  if (unready.length > 0) {
    yield warning('member_not_ready', {
      what: `${are(unready)} not ready for requests.`,
      next: `That is normal for a moment after a start. If it lasts, a disk may have failed: "gokeydb check" on ${them(unready)} says why.`
    })
  }
  const silent = reported.filter(({ name, response }) => response === 'silent' && others.has(name))
  if (silent.length > 0)
    yield warning('member_silent', {
      what: `${namesOf(silent)} did not respond within a second.`,
      next: 'The process may be frozen or overloaded. If it stays silent, it is declared dead.'
    })
  const pairs = new Set(
    reported.flatMap(({ name, cannotReach = [] }) =>
      cannotReach.filter((other) => running.has(other)).map((other) => [name, other].sort().join('–'))
    )
  )
  if (pairs.size > 0) {
    yield warning('members_separated', {
      what: `Some members run but cannot connect to each other: ${formatList([...pairs].sort())}.`,
      next: 'Check the firewalls between them, and the addresses that they announce.'
    })
  }
}

const ADVERTISED = [
  { field: 'http', code: 'client_address_shared', clients: 'clients', flag: '--client-address' },
  {
    field: 'redisCluster',
    code: 'redis_cluster_address_shared',
    clients: 'Redis Cluster clients',
    flag: '--redis-cluster-address'
  }
] as const
const LOOPBACK_URL = /^\w+:\/\/(127\.[\d.]+|\[::1]|localhost):/

/** Findings about members that advertise the same address. Only those that respond count: a successor may reuse one. */
export function* addressFindings({ surveyed }: Facts, { members }: ClusterState): Iterable<Finding> {
  const running = new Set(members.filter((member) => member.running).map(({ name }) => name))
  const responding = surveyed.filter(({ name, response }) => response === 'given' && running.has(name))
  for (const { field, code, clients, flag } of ADVERTISED) {
    const advertised = responding.flatMap(({ name, multiaddrs = [], [field]: given = '' }) => {
      const url = given.toLowerCase()
      // Each machine has a loopback address of its own. The hosts of a member's multiaddrs identify its machine.
      const hosts = LOOPBACK_URL.test(url) ? multiaddrs.map((each) => each.split('/')[2] ?? '') : []
      const address = url.replace(/^\w+:\/\//, '')
      return url === '' ? [] : { name, address, place: [address, ...new Set(hosts.sort())].join() }
    })
    const shared = [...Map.groupBy(advertised, ({ place }) => place).values()].filter((group) => group.length > 1)
    if (shared.length === 0) continue
    yield warning(code, {
      what: `${namesOf(shared.flat())} advertise the same address to ${clients}: ${formatList(shared.map(([first]) => first!.address))}.`,
      next: `Clients cannot reach a particular node, so their requests are forwarded, and they may not fail over. Give each node its own ${flag}, not that of a load balancer.`
    })
  }
}

/** Findings about things that should be the same on all members. */
export function* agreementFindings(
  { surveyed, status: { clusterVersion } }: Facts,
  state: ClusterState
): Iterable<Finding> {
  const far = state.members.flatMap(({ name, clockAheadSeconds: ahead = 0 }) =>
    Math.abs(ahead) < CLOCK_FAR_SECONDS ? [] : `${name} (${Math.abs(ahead)} s ${ahead > 0 ? 'ahead' : 'behind'})`
  )
  if (far.length > 0) {
    yield warning('clock_skew', {
      what: `The clock is off on ${formatList(far)}.`,
      next: 'Set the clocks, for instance with NTP. Keys expire by the time of the majority, and late if no majority agrees.'
    })
  }
  const versions = [...new Set(surveyed.flatMap(({ version }) => version ?? []))].sort()
  if (versions.length > 1) {
    const groups = versions.map(
      (version) => `${version} (${namesOf(surveyed.filter((member) => member.version === version))})`
    )
    yield warning('mixed_versions', {
      what: `The members run different versions: ${formatList(groups)}.`,
      next: 'Finish the upgrade, one node at a time (docs/how-to/upgrade.md).'
    })
  }
  if (clusterVersion.heldBackBy.length > 0) {
    yield warning('cluster_version_held_back', {
      what: `The cluster version stays at ${clusterVersion.current} of ${clusterVersion.known} because of ${namesOf(clusterVersion.heldBackBy)}.`,
      next: toSentence(clusterVersion.advice ?? 'see docs/how-to/upgrade.md')
    })
  }
}

/** The finding about other clusters with this one's name. It is critical because each lacks the other's writes. */
export function* otherClusterFindings({ status }: Facts, { members, otherClusters }: ClusterState): Iterable<Finding> {
  if (otherClusters.length === 0) return
  const others = otherClusters.map(({ memberCount, nodes }) => {
    const met = formatList(
      nodes.map(({ name, multiaddr }) => (multiaddr === undefined ? name : `${name} at ${multiaddr}`))
    )
    return `another has ${countText(memberCount, 'member')} (${nodes.length < memberCount ? 'among them ' : ''}${met})`
  })
  yield critical('two_clusters', {
    what: `There are ${otherClusters.length + 1} clusters named "${status.clusterName}", each with its own data: this one has ${countText(members.length, 'member')} (${namesOf(members)}), ${others.join(', ')}. Keep one, and let the other nodes join it with empty data directories.`,
    next: 'Nothing is merged or deleted by itself. Send all clients to one cluster. Save what you need from the other, stop its nodes, move their data directories away, and start them with --join. Clusters that are meant to be separate need different secrets (docs/how-to/health-checks.md).'
  })
}
