import type { ClusterState, Finding } from '../ports/index.ts'
import type { Facts } from './facts.ts'
import type { ReplicaMoveSummary } from './replica-move-summary.ts'
import { outOfReach } from './separations.ts'
import { type QuorumCalculator, isWorking } from './quorum-calculator.ts'
import { pluralize, formatList, toSentence } from './words.ts'
import { critical, warning, affected, namesIn } from './finding.ts'

/** With fewer voters than this, a group tolerates no failure by design. */
const SAFE_VOTER_COUNT = 3
const RECOVER = '"gokeydb recover" continues with the replicas that are left (docs/how-to/disaster-recovery.md).'
const RECOVER_DAMAGED =
  'If those report damaged logs or lost values, run "gokeydb recover" (docs/how-to/data-corruption.md).'

/** The number of members that run or hold a replica. The others may be gone for good. */
function countRemaining({ members, system, partitions }: ClusterState): number {
  const holders = new Set([system, ...partitions].flatMap((group) => group.holders))
  return members.filter(({ name, running }) => running || holders.has(name)).length
}

/** Findings about partitions whose keys cannot be used at the moment. */
export function* availabilityFindings(facts: Facts, state: ClusterState, votes: QuorumCalculator): Iterable<Finding> {
  const { overdue, status } = facts
  const lost = affected(state, (partition) => votes.spare(partition) < 0)
  const reached = state.members.filter(({ running }) => running).length
  if ((lost !== undefined || votes.spare(state.system) < 0) && 2 * reached <= countRemaining(state)) {
    yield {
      code: 'isolated',
      severity: lost === undefined ? 'warning' : 'critical',
      what: `${status.name} reaches ${reached === 1 ? 'no other member' : `only ${reached} of ${state.members.length} members, itself included`}.`,
      next: 'Either the others are down, or the network is cut and they work without this node. Query another node to find out which.'
    }
  }
  if (lost !== undefined) {
    const missing = namesIn(lost.partitions, (partition) => votes.missing(partition))
    yield critical('no_quorum', {
      what: toSentence(
        `${lost.subject('has', 'have')} no quorum without ${formatList(missing)}, so ${pluralize(lost.partitions, 'its', 'their')} keys cannot be read or written`
      ),
      next: `Bring ${formatList(missing)} back; the cluster cannot repair this by itself. Only if the disks are permanently lost: ${RECOVER}`
    })
  }
  const far = affected(state, outOfReach(facts, state, votes))
  if (far !== undefined) {
    yield critical('out_of_reach', {
      what: `${status.name} cannot connect to any replica of ${far.text}, so those keys cannot be used through it.`,
      next: `Use another node. Check the firewalls between ${status.name} and the others, and the addresses that they announce.`
    })
  }
  const stuck = affected(state, (partition) => overdue.has(partition.id) && votes.spare(partition) >= 0)
  if (stuck !== undefined) {
    yield critical('no_master', {
      what: toSentence(
        `${stuck.subject('has', 'have')} had no master for several seconds, although enough members run`
      ),
      next: `Elections continue. If this lasts, look for slow disks or blocked connections in the logs of ${formatList(namesIn(stuck.partitions, ({ voters }) => voters))}. ${RECOVER_DAMAGED}`
    })
  }
  // Report an election only if some member is down. While all members work, a short time without a master is no fault:
  // a partition split or a leadership transfer causes it.
  const electing = state.members.every(isWorking)
    ? undefined
    : affected(
        state,
        (partition) => partition.master === undefined && votes.spare(partition) >= 0 && !overdue.has(partition.id)
      )
  if (electing !== undefined) {
    yield warning('election', {
      what: toSentence(`${electing.subject('is', 'are')} electing a master`),
      next: 'Requests wait for it, usually for less than two seconds.'
    })
  }
  const full = affected(state, (partition) => votes.spare(partition) >= 0 && votes.spareForWrites(partition) < 0)
  if (full !== undefined) {
    yield critical('writes_rejected', {
      what: toSentence(
        `${full.subject('takes', 'take')} no new values, for lack of disk space on ${formatList(namesIn(full.partitions, (partition) => partition.full))}`
      ),
      next: 'Reads and deletes still work. Free disk space, delete keys, or add nodes.'
    })
  }
}

/** Findings about locks of two-phase commit that persist. Only the master of partition 0 can release them. */
export function* lockFindings({ surveyed }: Facts, state: ClusterState, votes: QuorumCalculator): Iterable<Finding> {
  const ids = new Set(surveyed.flatMap(({ stalledLocks = [] }) => stalledLocks))
  const locked = affected(state, ({ id }) => ids.has(id))
  if (locked === undefined) return
  const coordinator = state.partitions[0]!
  const master = votes.masterOf(coordinator)
  const effect = 'the locked keys cannot be read or written, and all other writes there may stop too'
  if (master === undefined) {
    const remedy =
      votes.spare(coordinator) < 0
        ? `Bring ${formatList(votes.missing(coordinator))} back. Only if the disks are permanently lost`
        : 'Only if none can be elected because of damage'
    yield critical('locks_blocked', {
      what: `Locks in ${locked.text} wait until partition 0 has a master or is recovered: ${effect}.`,
      next: `Its next master releases them, and resumes transactions across partitions. ${remedy}: "gokeydb recover" frees the locks, but may keep half a transaction (docs/how-to/disaster-recovery.md).`
    })
  } else {
    const masters = namesIn([coordinator, ...locked.partitions], (partition) => [votes.masterOf(partition) ?? master])
    yield critical('locks_stalled', {
      what: `A transaction has held locks in ${locked.text} for several seconds: ${effect}.`,
      next: `${master}, the master of partition 0, releases them; they never time out. If this lasts, look for slow disks, damage or blocked connections in the logs of ${formatList(masters)}.`
    })
  }
}

/** Findings about partitions that work, but are less safe than they should be. */
export function* safetyFindings(
  state: ClusterState,
  votes: QuorumCalculator,
  moves: ReplicaMoveSummary
): Iterable<Finding> {
  const { system } = state
  if (votes.spare(system) < 0) {
    yield warning('no_coordinator', {
      what: `The cluster map has no quorum without ${formatList(votes.missing(system))}, so no replicas are replaced and no node can join or leave.`,
      next: `Bring ${formatList(votes.missing(system))} back. Only if the disks are permanently lost: ${RECOVER}`
    })
  }
  const exposed = affected(
    state,
    (partition) => partition.voters.length >= SAFE_VOTER_COUNT && votes.spareForWrites(partition) === 0
  )
  if (exposed !== undefined || (system.voters.length >= SAFE_VOTER_COUNT && votes.spare(system) === 0)) {
    yield warning('no_tolerance', {
      what: `One more failure can stop ${exposed?.text ?? 'changes of the cluster map'}.`,
      next: 'Do not stop or restart another node until this is over.'
    })
  } else if (state.hasShrunkToTwo === true && votes.spare(system) === 0) {
    yield warning('no_tolerance', {
      what: 'Only two nodes are left, so one more failure can stop the cluster.',
      next: 'No node can take the missing replicas. Add one. To stay at two, set cluster.replicas to 2 in the configuration file of a node, and restart it.'
    })
  }
  const working = new Set(
    state.members.filter((member) => isWorking(member) && !moves.isAdvancing(member.name)).map(({ name }) => name)
  )
  const behind = affected(state, ({ unavailable }) => unavailable.some((name) => working.has(name)))
  if (behind !== undefined) {
    const names = namesIn(behind.partitions, ({ unavailable }) => unavailable.filter((name) => working.has(name)))
    yield warning('replicas_unavailable', {
      what: `${formatList(names)} ${pluralize(names, 'runs', 'run')}, but ${pluralize(names, 'its', 'their')} replicas of ${behind.text} lack data or do not respond to the master.`,
      next: 'They catch up by themselves. Replicas that stay unusable are moved to other nodes, if there are any.'
    })
  }
}
