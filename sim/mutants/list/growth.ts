import type { Mutant } from '../mutant.js'

const PLANNER = 'src/node/coordinator/auto-split-planner.ts'
const PLAN_COMMANDS = 'src/core/cluster-map/plan-commands.ts'
/**
 * The test of the rules that need no faults. Scenarios cannot express their cases: a node's flags, an unconfirmed
 * command, or an operator who returns to `auto`.
 */
const RULES_TEST = 'test/core/cluster-map/auto-partitions.test.ts'
const growth = { area: 'scaling', scenarioKind: 'growth', seedsMax: 50 } as const
const rule = { area: 'scaling', testFile: RULES_TEST, seedsMax: 0 } as const

/** Bugs in `partitions: auto`, with which a cluster splits by itself as members join. */
export const growthMutants: readonly Mutant[] = [
  {
    ...growth,
    id: 'untagged-recorded-after-the-plan',
    about: 'The use of untagged transactions is recorded although a plan to more partitions has begun.',
    breaks: 'no automatic plan splits under untagged transactions',
    file: 'src/core/cluster-map/untagged-transactions.ts',
    find: 'goalOf(plan).partitionCount > 1',
    replace: 'goalOf(plan).partitionCount < 1',
    scenario: 'auto-plan-first'
  },
  {
    ...growth,
    id: 'auto-split-ignores-untagged',
    about: 'A cluster splits by itself although untagged transactions are in use.',
    breaks: 'no automatic plan splits under untagged transactions',
    file: 'src/core/cluster-map/auto-partitions.ts',
    find: 'map.partitions.length === 1 && partitionCount > 1',
    replace: 'map.partitions.length === 1 && partitionCount < 1',
    scenario: 'auto-untagged-first'
  },
  {
    // The coordinator proposes no plan while an earlier entry is unapplied, so the check at apply is a second guard.
    ...rule,
    id: 'untagged-unchecked-at-apply',
    about: 'Only the coordinator checks for untagged transactions, before it proposes an automatic plan.',
    breaks: 'no automatic plan splits under untagged transactions',
    file: PLAN_COMMANDS,
    find: 'command.isConfirmed !== true',
    replace: 'command.isConfirmed !== true && command.isAutomatic !== true'
  },
  {
    ...growth,
    id: 'auto-split-counts-new-members',
    about: 'All members count towards a split once the oldest has been running for long enough.',
    breaks: 'a deploy with short overlaps does not split the cluster',
    file: PLANNER,
    find: 'autoSplitTarget(map, steady.length)',
    replace: 'autoSplitTarget(map, steady.length > 0 ? this.#present.size : 0)',
    scenario: 'auto-deploy-overlap'
  },
  {
    ...growth,
    id: 'auto-split-timers-survive-failover',
    about: 'A node that becomes the coordinator counts the time for which it saw the members before.',
    breaks: 'a new coordinator restarts the timers',
    file: 'src/node/coordinator/coordinator.ts',
    find: 'this.autoSplits.reset()',
    replace: 'if (this.#node.cluster.map !== undefined) this.autoSplits.update(this.#node.cluster.map, nowMs)',
    scenario: 'auto-coordinator-failover'
  },
  {
    ...growth,
    id: 'auto-split-beside-absent-member',
    about: 'A split begins while a member is down and expected back.',
    breaks: 'no automatic plan begins while a member is down',
    file: PLANNER,
    find: 'map.members.every(({ id })',
    replace: 'map.members.some(({ id })',
    scenario: 'auto-waits-for-member'
  },
  {
    ...growth,
    id: 'automatic-plan-times-out',
    about: 'An automatic plan that stalls is reverted, like any other.',
    breaks: 'no automatic plan merges partitions',
    file: 'src/node/coordinator/scaling.ts',
    find: "plan.state === 'running' && plan.isAutomatic !== true",
    replace: "plan.state === 'running'",
    scenario: 'auto-plan-stalls'
  },
  {
    ...rule,
    id: 'cancellation-keeps-auto',
    about: 'The number of partitions stays automatic after an operator has cancelled an automatic plan.',
    breaks: 'a cancelled plan does not begin again',
    file: PLAN_COMMANDS,
    find: ' && plan.isAutomatic !== true && ',
    replace: ' && '
  },
  {
    ...rule,
    id: 'start-flag-undoes-scale-auto',
    about: 'A node that restarts with --partitions overrules an earlier "gokeydb scale auto".',
    breaks: 'a forgotten flag does not reshard a cluster',
    file: 'src/core/cluster-map/setting-decisions.ts',
    find: " || source === 'command' || ",
    replace: ' || '
  },
  {
    // Scenarios cannot give a joining node flags.
    id: 'start-flag-only-at-bootstrap',
    area: 'scaling',
    about: 'The --partitions of a node that joins is ignored, although the cluster has only the default, auto.',
    breaks: 'an explicit number of partitions wins',
    file: 'src/node/coordinator/start-count-proposer.ts',
    find: "typeof partitions === 'number' && !isEdited",
    replace: "typeof partitions === 'number' && isEdited",
    testFile: 'test/node/coordinator/auto-partitions.test.ts',
    seedsMax: 0
  },
  {
    // Random scenarios rarely alternate reconnects and reports often enough.
    id: 'reconnect-doubles-link-backoff',
    area: 'scaling',
    about: 'A reconnect backdates the report of a broken link, so the next report counts as a failed retry.',
    breaks: 'masters are balanced soon after a link has recovered',
    file: 'src/node/coordinator/failure-backoff-tracker.ts',
    find: '{ ...each, isResolved: true }',
    replace: '{ ...each, reportedMs: this.#nowMs - each.backoff.delayMs }',
    testFile: 'test/node/coordinator/broken-link-tracker.test.ts',
    seedsMax: 0
  }
]
