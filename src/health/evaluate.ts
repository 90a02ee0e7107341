import { countText } from '../base/index.ts'
import { relayedOf } from '../ports/index.ts'
import type { ClusterState, Finding, Health, Overview, OverviewMember, OverviewPartition } from '../ports/index.ts'
import { backupFindings } from './backup-findings.ts'
import { damageFindings } from './damage-findings.ts'
import { withoutFreshDoubts } from './election-tracker.ts'
import type { Facts } from './facts.ts'
import {
  addressFindings,
  agreementFindings,
  conditionFindings,
  otherClusterFindings,
  presenceFindings
} from './member-findings.ts'
import { type ReplicaMoveSummary, summarizeMoves } from './replica-move-summary.ts'
import { availabilityFindings, lockFindings, safetyFindings } from './partition-findings.ts'
import { relayFindings, spareRelays, withoutSeparatedMasters } from './separations.ts'
import { QuorumCalculator, healthOf } from './quorum-calculator.ts'
import { timeFindings } from './time-findings.ts'
import { toSentence } from './words.ts'
import { evaluateZones } from './zone-tolerance-evaluator.ts'
import { warning } from './finding.ts'

/** The summary repeats at most this many findings. */
const SUMMARY_FINDINGS_MAX = 2

/** Builds the overview of the cluster, and evaluates its health. */
export function buildOverview(gathered: Facts): Overview {
  const facts = withoutSeparatedMasters(gathered)
  const { status } = facts
  const state = facts.state && withoutFreshDoubts(facts.state, facts.overdue)
  const autoPartitions = facts.partitioning?.auto === true
  const own = { node: status.name, version: status.version, clusterName: status.clusterName, autoPartitions }
  if (state === undefined) {
    return {
      ...own,
      epoch: 0,
      failureTolerance: undefined,
      health: evaluateHealth([...ownFindings(facts)], ''),
      members: [],
      partitions: [],
      plan: undefined
    }
  }
  const votes = new QuorumCalculator(state, facts.surveyed)
  const partitions = state.partitions.map((group, partition): OverviewPartition => {
    const master = votes.masterOf(group)
    const isSlave = (name: string): boolean => name !== master
    return {
      partition,
      id: group.id,
      buckets: group.buckets,
      master,
      slaves: group.holders.filter(isSlave),
      arriving: group.arriving.filter(isSlave),
      term: group.term
    }
  })
  const failureTolerance = toleranceOf(facts, state, votes)
  const zones = evaluateZones('zone', facts, state, votes)
  const machines = evaluateZones('machine', facts, state, votes)
  const moves = summarizeMoves(facts, state)
  const findings = [
    ...otherClusterFindings(facts, state),
    ...availabilityFindings(facts, state, votes),
    ...lockFindings(facts, state, votes),
    ...ownFindings(facts),
    ...damageFindings(facts, state),
    ...presenceFindings(state, votes),
    ...conditionFindings(facts, state),
    ...timeFindings(facts),
    ...safetyFindings(state, votes, moves),
    ...moves.findings,
    ...relayFindings(state),
    ...zones.findings,
    // If not even a node may fail, that is the reason, and is reported.
    ...(failureTolerance === 0 ? [] : machines.findings),
    ...planFindings(facts, state),
    ...backupFindings(facts.surveyed.flatMap(({ isBackupOverdue }) => isBackupOverdue ?? [])),
    ...addressFindings(facts, state),
    ...agreementFindings(facts, state)
  ]
  const health = evaluateHealth(findings, healthySummary(state, failureTolerance, machines.summary + zones.summary))
  return {
    ...own,
    epoch: state.epoch,
    failureTolerance,
    ...(zones.reports.length === 0 ? {} : { zones: zones.reports }),
    ...(machines.reports.length === 0 ? {} : { machines: machines.reports }),
    ...(state.preferredZone === undefined ? {} : { preferredZone: state.preferredZone }),
    ...(facts.partitioning?.advice !== undefined && { placementAdvice: facts.partitioning.advice }),
    health: { ...health, summary: health.summary + moves.summary + partitioningSummary(facts) },
    members: membersOf(facts, state, partitions, moves),
    ...(state.withoutReplicas && { withoutReplicas: state.withoutReplicas }),
    partitions,
    plan: state.plan
  }
}

/**
 * How many more nodes can fail. Computed from `state` where possible, because the number in `/status` flickers during
 * partition splits: it is 0 until the new partition's master has reported.
 */
function toleranceOf({ status }: Facts, state: ClusterState, votes: QuorumCalculator): number | undefined {
  const lowest = Math.max(
    0,
    Math.min(
      spareRelays(state),
      votes.spare(state.system),
      ...state.partitions.map((partition) => votes.tolerance(partition))
    )
  )
  return state.hearsMasters || lowest === 0
    ? lowest
    : status.failureTolerance && Math.min(lowest, status.failureTolerance)
}

function membersOf(
  { surveyed }: Facts,
  { members, relayed }: ClusterState,
  partitions: readonly OverviewPartition[],
  moves: ReplicaMoveSummary
): OverviewMember[] {
  const masters = Map.groupBy(partitions, ({ master }) => master)
  const slaveNames = partitions.flatMap((each) => each.slaves)
  const slaves = Map.groupBy(slaveNames, (name) => name)
  const scrubs = new Map(surveyed.map(({ name, scrub }) => [name, scrub]))
  return members.map((member) => {
    const { name, http, self, leaving, revoked, machine, zone, group } = member
    const scrub = scrubs.get(name)
    const replicaTransfer = moves.receiving.get(name)
    return {
      name,
      health: healthOf(member),
      http,
      self,
      leaving,
      revoked,
      relayed: relayedOf(relayed, name),
      ...(machine === undefined ? {} : { machine }),
      ...(zone === undefined ? {} : { zone }),
      ...(group === undefined ? {} : { group }),
      ...(replicaTransfer === undefined ? {} : { replicaTransfer }),
      ...(scrub === undefined ? {} : { scrub }),
      replicas: (masters.get(name)?.length ?? 0) + (slaves.get(name)?.length ?? 0),
      masters: masters.get(name)?.length ?? 0
    }
  })
}

/** Findings about the node that serves the request. */
function* ownFindings({ status, state, certificate }: Facts): Iterable<Finding> {
  // A new node already serves requests while it waits for its replicas, but reports "not ready", so that load balancers
  // and rolling restarts wait. That is not a critical finding.
  const isNew = state !== undefined && status.failedChecks.every(({ name }) => name === 'redundancy')
  const isCopying = isNew && status.failedChecks.every(({ cause }) => cause === 'copying')
  if (state === undefined || !(status.ready || isCopying)) {
    yield {
      code: 'not_ready',
      severity: isNew ? 'warning' : 'critical',
      what: `${status.name} is not ready: ${status.failedChecks.map(({ detail }) => detail).join('; ') || 'it belongs to no cluster yet'}.`,
      next: 'Until that is resolved, its /readyz tells load balancers to use other nodes.'
    }
  }
  if (certificate?.warning !== undefined) {
    yield warning('certificate', {
      what: `The TLS certificate of ${status.name} needs attention.`,
      next: toSentence(certificate.warning)
    })
  }
  if (certificate?.reloadError !== undefined) {
    yield warning('certificate_reload', {
      what: `${status.name} cannot use its changed TLS files, and keeps the old ones.`,
      next: toSentence(certificate.reloadError)
    })
  }
}

function* planFindings({ planWaitsFor }: Facts, { plan }: ClusterState): Iterable<Finding> {
  if (plan === undefined || planWaitsFor === '' || !isPlanActive(plan)) return
  yield warning('plan_stalled', {
    what: `The change from ${plan.from} to ${countText(plan.to, 'partition')} is held up: ${planWaitsFor}.`,
    next:
      plan.state === 'running'
        ? `It continues when that is resolved${plan.automatic === true ? '' : ', and is reverted if that takes too long (by default ten minutes)'}.`
        : 'It is being reverted, which continues when that is resolved.'
  })
}

/**
 * The health summary's text on when new members will get data, or why they get none. It is not a warning, because
 * members without data are normal in a deploy that starts a new node before it stops an old one.
 */
const partitioningSummary = ({ partitioning }: Facts): string =>
  partitioning?.advice === undefined ? '' : ` ${partitioning.advice.replace(/^the /, 'The ')}.`

export const isPlanActive = (plan: ClusterState['plan']): boolean =>
  plan?.state === 'running' || plan?.state === 'cancelling'

function healthySummary(
  { members, partitions, plan }: ClusterState,
  tolerance: number | undefined,
  domains: string
): string {
  const safety =
    tolerance === undefined || members.length === 1
      ? ''
      : tolerance === 0
        ? '; too few replicas for a node to fail'
        : `; any ${countText(tolerance, 'node')} may fail`
  const change =
    plan !== undefined && isPlanActive(plan)
      ? ` Changing to ${countText(plan.state === 'running' ? plan.to : plan.from, 'partition')}.`
      : ''
  return `Healthy: ${countText(members.length, 'node')}, ${countText(partitions.length, 'partition')}${safety}${domains}.${change}`
}

function evaluateHealth(found: readonly Finding[], summaryIfHealthy: string): Health {
  if (found.length === 0) return { status: 'ok', summary: summaryIfHealthy, findings: [] }
  const { critical = [], warning = [] } = Object.groupBy(found, ({ severity }) => severity)
  const findings = [...critical, ...warning]
  const more = findings.length - SUMMARY_FINDINGS_MAX
  const sentences = findings.slice(0, SUMMARY_FINDINGS_MAX).map(({ what }) => what)
  if (more > 0) sentences.push(`(${countText(more, 'more finding')})`)
  return { status: findings[0]!.severity, summary: sentences.join(' '), findings }
}
