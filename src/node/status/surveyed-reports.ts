import { toMemberId, toTerm } from '../../base/index.ts'
import type { MemberId, PartitionId } from '../../base/index.ts'
import { memberById, memberName } from '../../core/cluster-map/index.ts'
import type {
  MapPartition,
  MasteredPartition,
  NodeCondition,
  ReportedMaster
} from '../../../protocols/cluster/index.ts'
import type { MasterNews, SurveyedMember, SurveyedPartition } from '../../ports/index.ts'
import { betterClaim } from './survey-results.ts'
import type { SurveyResults, MasterClaim, SurveyResponse } from './survey-results.ts'
import { isCaughtUpLearner } from './cluster-state.ts'
import { hasFaults } from './integrity-reporter.ts'
import { readinessReport } from './readiness.ts'
import { partitionReports } from './partition-reports.ts'
import type { NodeView } from './context.ts'

export function surveyResponse(view: NodeView, wantsReported: boolean): SurveyResponse {
  const mastered: MasteredPartition[] = []
  const reported: ReportedMaster[] = []
  for (const { id: partition, replicas: desired } of view.cluster.map?.partitions ?? []) {
    const queue = view.replicas.queue(partition)
    if (queue?.replica.isMaster === true) {
      const { term, commitIndex, appliedIndex } = queue.replica.group
      mastered.push({
        partition,
        term,
        commitIndex,
        appliedIndex,
        revision: queue.machine.revision,
        keyCount: queue.machine.counts.liveKeyCount
      })
    }
    const report = wantsReported ? view.rebalancer.reports.of(partition) : undefined
    if (report === undefined) continue
    const arriving = desired.filter(
      (member) => !report.voters.includes(member) && !isCaughtUpLearner(member, desired, report)
    )
    reported.push({
      partition,
      term: report.term,
      master: report.master,
      ...(arriving.length === 0 ? {} : { arriving })
    })
  }
  return { condition: ownCondition(view), mastered, reported }
}

function ownCondition(view: NodeView): NodeCondition {
  const { options, cluster, peerManager, nowMs } = view
  const [partitions, integrity] = [view.partitionFigures(), view.integrityFigures()]
  const { ready, checks } = readinessReport(view)
  const replicaTransfer = view.transferProgress.report(nowMs)
  const limitErrors = view.ports.recentLimitErrorCount?.() ?? 0
  const { stalledLocks } = view.storeFigures()
  const leadsMs = [...view.replicas.queues.all()].map(({ aheadMs }) => aheadMs)
  const timeAheadSeconds = Math.round(Math.max(0, ...leadsMs) / 1000)
  const backup = partitions.backup()
  const faults = integrity.faultsWithResyncs()
  const { intervalMs, ageMs, found, repaired, lostValues, differingBuckets, hasOwnDamage } = integrity.report()
  return {
    version: options.version,
    isReady: ready,
    ...(!ready && checks.every(({ ok, cause }) => ok || cause === 'copying') ? { isNew: true } : {}),
    ...(view.stopping || view.controlFigures().isExiting ? { isStopping: true } : {}),
    ...(replicaTransfer === undefined ? {} : { replicaTransfer }),
    ...(hasFaults(faults) ? { faults } : {}),
    ...(limitErrors > 0 ? { limitErrors } : {}),
    ...(stalledLocks.length > 0 ? { stalledLocks } : {}),
    ...(timeAheadSeconds > 0 ? { timeAheadSeconds } : {}),
    ...(backup === undefined ? {} : { backup }),
    scrub: { intervalMs, ageMs, found, repaired, lostValues, differingBuckets, hasOwnDamage },
    localHealth: peerManager.membership.localHealth,
    freeSpace: partitions.storage.freeSpace,
    // A disk that does not know its size has infinitely many free bytes, but the protocol only carries safe integers.
    freeBytes: Math.min(Math.max(0, Math.floor(partitions.storage.freeBytes)), Number.MAX_SAFE_INTEGER),
    unreached: (cluster.map?.members ?? []).flatMap(({ id, peer }) =>
      peer !== undefined && peerManager.isUnreached(peer, nowMs) ? [id] : []
    )
  }
}

/** The fields of a member that has not responded. JSON has them as null. */
const UNTOLD = {
  version: undefined,
  ready: undefined,
  localHealth: undefined,
  freeSpace: undefined,
  freeBytes: undefined,
  cannotReach: undefined
}

/** The status of each member as this node sees it, extended with what the member reported about itself in a survey. */
export function surveyedMembers(view: NodeView, { conditions, silent }: SurveyResults): SurveyedMember[] {
  const { cluster, peerManager, nowMs } = view
  // `cannotReach` lists only running members. A member counts as running if it responded to this survey, or responds to
  // indirect probes.
  const running = new Map(
    (cluster.map?.members ?? []).flatMap(({ id, name, peer }) =>
      conditions.has(id) || (peer !== undefined && peerManager.isSeparated(peer, nowMs)) ? [[id, name] as const] : []
    )
  )
  return view
    .clusterFigures()
    .members()
    .map((report) => {
      const member = report.memberId === undefined ? undefined : toMemberId(report.memberId)
      const received = member === undefined ? undefined : conditions.get(member)
      const condition = received ?? (report.self ? ownCondition(view) : undefined)
      if (condition === undefined)
        return { ...report, response: member !== undefined && silent.has(member) ? 'silent' : 'not_queried', ...UNTOLD }
      const { isReady, isStopping: _isStopping, unreached, ...told } = condition
      const cannotReach = unreached.flatMap((other) => running.get(other) ?? []).sort()
      return { ...report, response: 'given', ...UNTOLD, ...told, ready: isReady, cannotReach }
    })
}

/**
 * Like `partitionReports`, but names the masters that this node has found by querying the other members (`findings`).
 */
export function surveyedPartitions(view: NodeView, findings: SurveyResults): SurveyedPartition[] {
  const { map } = view.cluster
  if (map === undefined) return []
  const nameOf = (member: MemberId): string | undefined => memberById(map, member)?.name
  return partitionReports(view).map((report) => {
    const partition = map.partitions[report.partition]!
    const claim = standingClaim(view, findings, partition.id)
    const master = claim === undefined ? undefined : nameOf(claim.master)
    const { term, commitIndex, appliedIndex, revision, keyCount } =
      report.role === 'none' ? (claim?.confirmed ?? report) : report
    return {
      ...report,
      master,
      term,
      commitIndex,
      appliedIndex,
      revision,
      keyCount,
      slaves: partition.replicas.flatMap((member) => (member === claim?.master ? [] : (nameOf(member) ?? []))),
      masterState: masterStateOf(master === undefined ? undefined : claim, partition, findings)
    }
  })
}

/**
 * The most recent information on who is a partition's master. Undefined if there is none, or if the supposed master is
 * gone or denies being master.
 */
function standingClaim(view: NodeView, findings: SurveyResults, partition: PartitionId): MasterClaim | undefined {
  const claim = ownClaims(view, partition).reduce(betterClaim, findings.claimOf(partition))
  if (claim === undefined || claim.confirmed !== undefined) return claim
  return findings.conditions.has(claim.master) || !view.peerManager.isPresent(claim.master) ? undefined : claim
}

/**
 * Who the partition's master is, according to this node's own sources: from its own replica, the master's last report,
 * and the last response to a client's request.
 */
function ownClaims({ cluster, replicas, rebalancer, gateway }: NodeView, partition: PartitionId): MasterClaim[] {
  const claims: MasterClaim[] = []
  const replica = replicas.get(partition)
  if (replica !== undefined && replica.master !== undefined)
    claims.push({ master: replica.master, term: replica.group.term })
  const report = rebalancer.reports.of(partition)
  if (report !== undefined) claims.push({ master: report.master, term: report.term })
  const hint = gateway.masterHint(partition)
  const hinted = hint === undefined ? undefined : cluster.memberOf(hint)
  // The request router's (`gateway`) guess of the master has no Raft term. Give it term 0, so that any other source of
  // the master's identity takes precedence.
  if (hinted !== undefined) claims.push({ master: hinted, term: toTerm(0) })
  return claims
}

function masterStateOf(
  claim: MasterClaim | undefined,
  { replicas }: MapPartition,
  { conditions }: SurveyResults
): SurveyedPartition['masterState'] {
  if (claim !== undefined) return claim.confirmed === undefined ? 'unconfirmed' : 'confirmed'
  return replicas.every((member) => conditions.has(member)) ? 'none' : 'unknown'
}

/** Lists the master and term of each partition, as far as a survey has found them. */
export function masterNews({ cluster: { map } }: NodeView, findings: SurveyResults): MasterNews[] {
  if (map === undefined) return []
  const nameOf = (member: MemberId): string => memberName(map, member)
  return map.partitions.flatMap(({ id }) => {
    const claim = findings.claimOf(id)
    return claim === undefined
      ? []
      : { id, master: nameOf(claim.master), term: claim.term, arriving: findings.arriving.get(id)?.map(nameOf) }
  })
}
