import { listText } from '../../base/index.ts'
import type { MemberId } from '../../base/index.ts'
import { groupsOf, partitionAt, rolesOf, runningPlan } from '../../core/cluster-map/index.ts'
import { PLACED_BY_FILE } from '../../../protocols/cluster/index.ts'
import type { PartitionReport, ReadinessCheck, ReadinessReport } from '../../ports/index.ts'
import { START_AS_NEW_NODE } from '../../ports/index.ts'
import { absentNames } from '../cluster/index.ts'
import { partitionReports } from './partition-reports.ts'
import type { NodeView } from './context.ts'

/**
 * A node is not ready if all partitions have been without a master for more than this many ms. Elections take less
 * time.
 */
const ELECTION_MS_MAX = 5000

type Explanation = Pick<ReadinessCheck, 'detail' | 'cause'>

const ROLLED_BACK = `The disks of other members that had these writes were rolled back. The replicas here are kept, but not read. ${START_AS_NEW_NODE}`

/**
 * A node is ready if all of these hold:
 * - It has a cluster map and is a member, and does not refuse to serve because of a second cluster.
 * - This process is accepted as the original node, rather than a clone that was started from a copy of the node's disk.
 * - Its storage works, and it is not stopping.
 * - At least one partition has a master. If others have none, the report says so, but the node is ready.
 * - It knows the cluster time, which many kinds of write need.
 * - If the node is new: no partition lacks replicas.
 *
 * Full disks do not count: a load balancer would drop every node, and with them the deletes that free space.
 */
export function readinessReport(view: NodeView): ReadinessReport {
  const { cluster, replicas } = view
  const { map } = cluster
  const { failure, storage } = view.partitionFigures()
  const { rejection } = view.clusterFigures()
  const reports = partitionReports(view)
  const timeFault = map === undefined ? undefined : view.time.describeFault(view.nowMs)
  const checks: ReadinessCheck[] = [
    ...(rejection === undefined ? [] : [{ name: 'unique', ok: false, detail: rejection }]),
    // Without a cluster map, the `admitted` check would only repeat the failure of the `cluster` check.
    ...(map === undefined
      ? [notJoined('cluster', view)]
      : [{ name: 'cluster', ok: true, detail: `cluster ${map.clusterId}, epoch ${map.epoch}` }, checkAdmission(view)]),
    checkIdentity(view),
    { name: 'storage', ok: failure === undefined, detail: failure ?? `batch ${storage.durableBatch} is durable` },
    {
      name: 'running',
      ok: !view.stopping && view.failed === undefined,
      detail: view.failed ?? (view.stopping ? 'stopping' : 'running')
    },
    ...checkRedundancy(view),
    ...checkHistory(view),
    ...fileNotes(view).map((note) => ({ name: 'configuration', ok: true, ...note })),
    checkMasters(view, reports),
    ...(timeFault === undefined ? [] : [{ name: 'time', ok: false, detail: timeFault }]),
    {
      name: 'replicas',
      ok: true,
      detail:
        map !== undefined && map.partitions.every((partition) => partition.replicas.length === 1)
          ? 'every partition has only one replica'
          : `${replicas.queues.size} of ${reports.length} partitions have a replica here`
    }
  ]
  return { ready: checks.every((check) => check.ok), checks, behindCount: behindCount(view) }
}

function checkRedundancy(view: NodeView): ReadinessCheck[] {
  const { cluster } = view
  if (!cluster.record.now.isJoining || cluster.selfMember === undefined) return []
  const copying: Explanation = { detail: joiningText(view.controlFigures().underReplicatedCount), cause: 'copying' }
  return [{ name: 'redundancy', ok: false, ...(explainOlderFile(view) ?? copying) }]
}

/**
 * A replica is "contradicted" if it holds committed writes that its master lacks. Such a replica is kept even if its
 * partition is merged into another one, so it is reported under the partition that now owns its first bucket.
 */
function checkHistory({ cluster: { map }, replicas }: NodeView): ReadinessCheck[] {
  const positions = replicas.all.flatMap(({ group, machine: { slice } }) =>
    map && slice && group.isContradicted ? partitionAt(map, slice.range.first).position : []
  )
  if (positions.length === 0) return []
  const detail = `this node has acknowledged writes that the masters of these partitions lack: ${[...new Set(positions)].join(', ')}. ${ROLLED_BACK}`
  return [{ name: 'history', ok: true, detail }]
}

function checkMasters(view: NodeView, reports: readonly PartitionReport[]): ReadinessCheck {
  const ok = view.masterlessTime.measure(view) <= ELECTION_MS_MAX
  const positions = reports.flatMap(({ role, master, partition }) =>
    role !== 'none' && master === undefined ? partition : []
  )
  if (positions.length === 0) {
    const detail = ok ? 'every partition held here has a master' : 'no partition has a master that this node can reach'
    return { name: 'masters', ok, detail }
  }
  const holders = new Set(positions.flatMap((position) => view.cluster.map?.partitions[position]?.replicas ?? []))
  const text = `${positions.length === 1 ? `partition ${positions[0]} has` : `partitions ${listText(positions)} have`} no master`
  return { name: 'masters', ok, ...withAbsent(view, text, [...holders]) }
}

/** The usual cause of a failure is that no member is reached, as when all have restarted at new ports. */
function checkIdentity(view: NodeView): ReadinessCheck {
  const { map, selfMember, isRecognised } = view.cluster
  if (isRecognised) return { name: 'identity', ok: true, detail: 'no other process has it' }
  const text = 'waiting until a member of the cluster accepts this process as the original node, not a copy of it'
  const others = map?.members.flatMap(({ id }) => (id === selfMember ? [] : id)) ?? []
  return { name: 'identity', ok: false, ...withAbsent(view, text, others) }
}

/** Adds to a check's text which of these members cannot be reached. */
function withAbsent(
  { cluster: { map, notices }, peerManager }: NodeView,
  text: string,
  members: readonly MemberId[]
): Explanation {
  const absent = map === undefined ? [] : absentNames(map, members, (member) => peerManager.isPresent(member))
  if (absent.length === 0) return { detail: text }
  const detail = `${text}; ${notices.unreachedText(absent)}`
  return notices.hasOtherSecret(absent) ? { detail, cause: 'wrong_secret' } : { detail }
}

/** A check that fails because this node is not a member yet. */
function notJoined(name: string, view: NodeView, detail = situationText(view)): ReadinessCheck {
  const { notices } = view.cluster
  const cause = notices.lacksInvite ? 'no_invite' : notices.hasOtherSecret() ? 'wrong_secret' : undefined
  return { name, ok: false, detail, ...(cause && { cause }) }
}

/** Why this node is not a member yet, as text for operators. */
export function situationText({ cluster, options }: Pick<NodeView, 'cluster' | 'options'>): string {
  const { admission, bootstrapper, notices, handshakes } = cluster
  if (admission.hasLeft) return 'this node has left its cluster'
  const reasons = [
    bootstrapper.waiting,
    ...(cluster.map === undefined ? notices.resolutions : []),
    ...notices.blockers(handshakes.names())
  ].filter((reason) => reason !== '')
  if (reasons.length > 0) return reasons.join('; ')
  return options.hasNoReplicas === true
    ? 'no member with replicas is connected'
    : 'waiting for the coordinator to admit this node'
}

/**
 * The readiness check for whether the cluster has admitted this node as a member. A node that is configured to hold no
 * replicas counts as admitted for as long as it is connected to the cluster.
 */
export function checkAdmission(view: NodeView): ReadinessCheck {
  const { handshakes, selfMember } = view.cluster
  const name = 'admitted'
  if (view.options.hasNoReplicas === true)
    return handshakes.isWelcome ? { name, ok: true, detail: 'a member without replicas' } : notJoined(name, view)
  return selfMember === undefined
    ? notJoined(name, view, lostVoterText(view))
    : { name, ok: true, detail: `member ${selfMember}` }
}

/**
 * Counts this node's replicas that have not caught up. A replica has caught up once it has applied everything that was
 * committed at some moment since this process started, and is a voter if it should be one. Its repairs must be done
 * too, since they need the other nodes. Lost values and data that differs from other replicas do not count, because
 * waiting would not fix them.
 */
function behindCount({ cluster: { map, selfMember }, replicas, integrityFigures }: NodeView): number {
  if (map === undefined || selfMember === undefined) return 0
  const { damaged } = integrityFigures().faults()
  return groupsOf(map).filter(({ id, replicas: desired }) => {
    if (!desired.includes(selfMember)) return false
    if (desired.length > 1 && damaged.includes(id)) return true
    const replica = replicas.get(id)
    if (replica === undefined || !replica.serves || replica.group.asOfMs === -Infinity) return true
    // Of two replicas neither may stop anyway, and a master of an earlier release keeps the other one a learner.
    return (
      desired.length !== 2 &&
      rolesOf(desired).voters.includes(selfMember) &&
      !(replica.group.isVoter && replica.group.mayVote)
    )
  }).length
}

/**
 * Returns recovery advice if this node replaces an absent voter of the cluster map, and cannot be admitted because the
 * map has no quorum. Returns undefined if a recovery could be unsafe: this node reaches no member (its secret may be
 * wrong), or has no invite (its map may come from a revoked node).
 */
function lostVoterText({ cluster: { map, notices }, options: { name }, health }: NodeView): string | undefined {
  const absent = health.absentMapVoters
  if (notices.lacksInvite || !absent.includes(name) || map?.members.some(({ id }) => health.isPresent(id)) !== true)
    return undefined
  const others = absent.filter((each) => each !== name)
  const isOne = others.length === 0
  return (
    `no coordinator can admit this node: the cluster map has no quorum, since ${[`the old ${name}`, ...others].join(', ')} cannot be reached; ` +
    `start ${isOne ? 'it' : 'one of them'} again, with the disk it had, or only if ${isOne ? 'that disk cannot' : 'none of their disks can'} be read any more: gokeydb recover HOST:PORT --lost ${absent.join(',')}`
  )
}

const joiningText = (missing: number | undefined): string =>
  missing === undefined || missing === 0
    ? 'this node is new, and waits until the coordinator reports that no replicas are missing'
    : `this node is new, and the cluster is still creating missing replicas (of ${missing} ${missing === 1 ? 'partition' : 'partitions'}; the cluster map counts as one): if another node was replaced now, data could be lost with it`

/** The differences between the cluster and the configuration file that this node was started with. */
function fileNotes(view: NodeView): Explanation[] {
  const { fileRejection } = view.controlFigures()
  const { origin } = view.options
  const { map } = view.cluster
  if (fileRejection !== undefined) return [{ detail: `the cluster does not follow the changed file: ${fileRejection}` }]
  if (origin.kind !== 'named' || map === undefined || runningPlan(map) !== undefined) return []
  const olderFile = explainOlderFile(view)
  if (olderFile !== undefined) return [olderFile]
  if (map.partitions.length === origin.partitions) return []
  const detail = `the file says ${origin.partitions} partitions and the cluster has ${map.partitions.length}: a node requests the number in cluster.nodes only after that key has been edited; "gokeydb scale ${origin.partitions}" changes the number now`
  return [{ detail }]
}

/**
 * What to do if this node's configuration file assigns replicas to it, but the cluster map has none here, because it
 * follows an older file. A new node does not propose a file that may be out of date (`judgeFirstFile`), so the operator
 * must restart an existing member with that file. Undefined otherwise, and while a scaling plan is running.
 */
function explainOlderFile({ options, cluster: { map, selfMember }, peerManager }: NodeView): Explanation | undefined {
  const { origin, name: own } = options
  if (origin.kind !== 'named' || map?.replicaCount !== PLACED_BY_FILE || selfMember === undefined) return undefined
  const isPlacedByFile = origin.groups?.some(({ master, slaves }) => master === own || slaves.includes(own)) === true
  const isPlacedByMap = map.partitions.some(({ replicas }) => replicas.includes(selfMember))
  if (!isPlacedByFile || isPlacedByMap || runningPlan(map) !== undefined) return undefined
  const name =
    map.members.find(({ id, leaving }) => id !== selfMember && !leaving && peerManager.isPresent(id))?.name ?? 'NAME'
  const detail = `this node's configuration file places replicas here, but the cluster follows an older file; to move the replicas here, copy the new file to ${name}, stop ${name}, and start it with: gokeydb -config=FILE -node=${name}`
  return { detail, cause: 'older_file' }
}
