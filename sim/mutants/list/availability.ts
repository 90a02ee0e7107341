import { lines } from '../mutant.js'
import type { Mutant } from '../mutant.js'

/**
 * Bugs in the handling of absent members. They are planted to test whether the simulator finds them. Nothing may wait
 * for an absent member for ever, and its old data must be checked when it returns.
 */
export const availabilityMutants: readonly Mutant[] = [
  {
    id: 'vote-waits-for-the-lost',
    area: 'map',
    about:
      "A voter's seat in the system partition that was reserved for one member is given to no other, even if that member is lost before it becomes a voter.",
    breaks: 'the remaining nodes are soon as safe as their number allows',
    file: 'src/node/coordinator/coordinator.ts',
    find: 'const currentVoters = placement.voters',
    replace: lines(
      'if (map.systemVoters.some((member) => !placement.voters.includes(member))) return undefined',
      '    const currentVoters = placement.voters'
    ),
    scenario: 'voter-lost-on-its-way',
    liveness: true,
    scenarioKind: 'moving',
    seedsMax: 20
  },
  {
    id: 'the-lost-keep-their-votes',
    area: 'map',
    about: 'Voters on the map keep their votes, however long they have been gone.',
    breaks: 'the remaining nodes are soon as safe as their number allows',
    file: 'src/node/coordinator/coordinator.ts',
    find: 'isAwaited: (member) => isAwaited(member) && isReached(member)',
    replace: 'isAwaited: (member) => isAwaited(member) || member > 0',
    scenario: 'lost-one-after-another',
    liveness: true,
    scenarioKind: 'moving',
    seedsMax: 20
  },
  {
    id: 'useless-replicas-stay',
    area: 'map',
    about: 'A replica on a node that runs is never replaced, even if its disk can no longer be read.',
    breaks: 'the remaining nodes are soon as safe as their number allows',
    file: 'src/node/coordinator/coordinator.ts',
    find: 'return this.#isOutOfReach(placement, member) || placement.unusable?.includes(member) === true',
    replace: 'return this.#isOutOfReach(placement, member)',
    scenario: 'unreadable-replica-replaced',
    liveness: true,
    scenarioKind: 'moving',
    seedsMax: 20
  },
  {
    id: 'isolated-voter-loses-its-vote',
    area: 'map',
    about:
      'A voter on the map that only the coordinator cannot reach loses its vote, although no other member can take it.',
    breaks: 'the remaining nodes are soon as safe as their number allows',
    file: 'src/core/placement/voters.ts',
    find: 'if (able.length % 2 === 0 && able.length < countMax)',
    replace: 'if (able.length % 2 === 0 && able.length < 0)',
    scenario: 'isolated-voter-is-needed',
    liveness: true,
    scenarioKind: 'moving',
    seedsMax: 20
  },
  {
    id: 'plans-wait-without-a-reason',
    area: 'scaling',
    about: 'A plan that waits does not say what it waits for.',
    breaks: 'every command ends or says why',
    file: 'src/node/coordinator/scaling.ts',
    find: "nowMs - progress.advancedMs >= REPORT_AFTER_MS ? progress.waitingFor : ''",
    replace: "nowMs - progress.advancedMs < 0 ? progress.waitingFor : ''",
    scenario: 'plan-waits-after-healing',
    liveness: true,
    scenarioKind: 'scaling',
    seedsMax: 20
  },
  {
    id: 'turning-back-waits-for-ever',
    area: 'scaling',
    about: 'A plan that is being reverted waits for a lost slave, and no other plan can start.',
    breaks: 'a plan ends',
    file: 'src/node/coordinator/scaling.ts',
    find: "plan.state === 'cancelling' ? this.#stallMsMax : undefined",
    replace: "plan.state === 'cancelling' ? Infinity : undefined",
    scenario: 'cancelled-without-a-slave',
    liveness: true,
    scenarioKind: 'scaling',
    seedsMax: 20
  },
  {
    id: 'who-missed-a-merge-is-believed',
    area: 'scaling',
    about: 'A replica that missed a merge executes it later with its own outdated states of the partitions.',
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/node/replicas/split-merge-handler.ts',
    find: lines('!replica.catchUpWith(command) ||', '      machine.sealed !== command.seal'),
    replace: '(!replica.catchUpWith(command) && machine.sealed !== command.seal && command.seal < 0)',
    more: [
      {
        file: 'src/core/kv/state.ts',
        find: 'this.#sealed === undefined && right.#sealed !== undefined,',
        replace: 'this.#sealed === undefined,'
      }
    ],
    scenario: 'slave-back-after-merge',
    scenarioKind: 'scaling',
    seedsMax: 200
  },
  {
    id: 'two-voters',
    area: 'map',
    about:
      'With an even number of replicas all of them vote: if the second of two nodes is lost, nothing works any more.',
    breaks: 'the remaining nodes are soon as safe as their number allows',
    file: 'src/core/cluster-map/group-roles.ts',
    find: 'replicas.length % 2 === 1',
    replace: 'replicas.length > 0',
    scenario: 'second-node-lost',
    liveness: true,
    scenarioKind: 'moving',
    seedsMax: 20
  },
  {
    id: 'groups-stay-incomplete',
    area: 'scaling',
    about: 'A node that was missing when a plan ended gets none of the replicas that the configuration places on it.',
    breaks: 'the remaining nodes are soon as safe as their number allows',
    file: 'src/node/coordinator/replica-placer.ts',
    find: 'to.length < replicas.length || hasSameReplicas(to, replicas)',
    replace: 'to.length < Infinity || hasSameReplicas(to, replicas)',
    scenario: 'group-completed',
    liveness: true,
    scenarioKind: 'scaling',
    seedsMax: 20
  },
  {
    id: 'who-missed-a-birth-never-votes',
    area: 'scaling',
    about: 'A member that was away when a partition was created by a split never gets a vote in it.',
    breaks: 'a partition with a majority of its voters has a master',
    file: 'src/node/frame-dispatcher.ts',
    find: "if (message.kind === 'vote-request') this",
    replace: "if (message.kind === 'vote-request' && nowMs < 0) this",
    scenario: 'vote-after-a-missed-split',
    liveness: true,
    scenarioKind: 'losses',
    seedsMax: 20
  },
  {
    id: 'passed-writes-change-their-origin',
    area: 'sessions',
    about:
      "A write that a third node forwards counts as that node's own, but with the number that the original node gave it.",
    breaks: 'a write is applied once, and returns its own result',
    file: 'src/node/requests/peer-request-handler.ts',
    find: 'peer: origin,',
    replace: 'peer: origin.length > 0 ? from : origin,',
    scenario: 'pair-cut',
    seedsMax: 20
  }
]
