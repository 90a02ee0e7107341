import type { Mutant } from '../mutant.ts'
import { accessMutants } from './access.ts'
import { availabilityMutants } from './availability.ts'
import { batchMutants } from './batches.ts'
import { blockMutants } from './blocks.ts'
import { commitMutants } from './commit.ts'
import { damageMutants } from './damage.ts'
import { deployMutants } from './deploys.ts'
import { determinismMutants } from './determinism.ts'
import { durabilityMutants } from './durability.ts'
import { electionMutants } from './election.ts'
import { fitnessMutants } from './fitness.ts'
import { groupMutants } from './groups.ts'
import { growthMutants } from './growth.ts'
import { keyIndexMutants } from './key-index.ts'
import { lastReplicaMutants } from './last-replica.ts'
import { leaseMutants } from './leases.ts'
import { logMutants } from './log.ts'
import { bootstrapMutants } from './bootstrap.ts'
import { mapMutants } from './map.ts'
import { membershipMutants } from './membership.ts'
import { longPauseMutants } from './long-pauses.ts'
import { longProgramMutants } from './long-programs.ts'
import { twoPhaseDirectedMutants } from './two-phase-directed.ts'
import { twoPhaseLivenessMutants } from './two-phase-liveness.ts'
import { programMutants } from './programs.ts'
import { pubSubMutants } from './pubsub.ts'
import { readMutants } from './reads.ts'
import { relayMutants } from './relays.ts'
import { routingMutants } from './routing.ts'
import { scalingMutants } from './scaling.ts'
import { segmentLogMutants } from './segment-log.ts'
import { sessionMutants } from './sessions.ts'
import { snapshotMutants } from './snapshots.ts'
import { storageMutants } from './storage.ts'
import { pointMutants } from './points.ts'
import { storeMutants } from './store.ts'
import { twoPhaseMutants } from './two-phase.ts'
import { twoPhaseStoreMutants } from './two-phase-store.ts'
import { twoPhaseReadMutants } from './two-phase-reads.ts'
import { jobQueueMutants } from './job-queue.ts'
import { pageMutants } from './pages.ts'
import { pipelineMutants } from './pipelines.ts'
import { untaggedMutants } from './untagged.ts'
import { writeBackMutants } from './write-back.ts'
import { zoneMutants } from './zones.ts'
import { withoutReplicasMutants } from './without-replicas.ts'
import { twoPhaseRecoveryMutants } from './two-phase-recovery.ts'

/** All mutants (planted bugs that the simulator must find), by area. */
export const MUTANTS: readonly Mutant[] = [
  ...electionMutants,
  ...logMutants,
  ...commitMutants,
  ...readMutants,
  ...leaseMutants,
  ...durabilityMutants,
  ...storageMutants,
  ...writeBackMutants,
  ...pageMutants,
  ...segmentLogMutants,
  ...sessionMutants,
  ...longPauseMutants,
  ...deployMutants,
  ...withoutReplicasMutants,
  ...snapshotMutants,
  ...lastReplicaMutants,
  ...membershipMutants,
  ...routingMutants,
  ...relayMutants,
  ...mapMutants,
  ...bootstrapMutants,
  ...scalingMutants,
  ...growthMutants,
  ...availabilityMutants,
  ...zoneMutants,
  ...fitnessMutants,
  ...storeMutants,
  ...pointMutants,
  ...accessMutants,
  ...damageMutants,
  ...twoPhaseRecoveryMutants,
  ...blockMutants,
  ...keyIndexMutants,
  ...programMutants,
  ...longProgramMutants,
  ...twoPhaseLivenessMutants,
  ...batchMutants,
  ...groupMutants,
  ...twoPhaseMutants,
  ...twoPhaseStoreMutants,
  ...untaggedMutants,
  ...twoPhaseReadMutants,
  ...twoPhaseDirectedMutants,
  ...jobQueueMutants,
  ...pipelineMutants,
  ...pubSubMutants,
  ...determinismMutants
]

/**
 * The ids of the mutants (planted bugs) that are classic mistakes in Raft implementations. See
 * `docs/internals/measurements.md`, "Coverage of random faults".
 */
export const CLASSIC_MUTANT_IDS: readonly string[] = [
  'duplicate-vote-counted',
  'minority-elects',
  'commit-of-earlier-term-entry-by-counting',
  'vote-without-up-to-date-check',
  'strict-greater-in-up-to-date-check',
  'votes-twice-in-a-term',
  'follower-truncates-always',
  'no-prev-log-term-check',
  'commit-beyond-the-matched-prefix',
  'minority-commits',
  'vote-not-durable',
  'term-not-durable',
  'last-3-log-entries-lost-on-crash',
  'reads-from-local-state-of-a-leader',
  'acknowledges-another-terms-entry',
  'acknowledges-before-commit',
  'accepts-stale-term-append-entries',
  'accepts-stale-term-append-entries-reply'
]
