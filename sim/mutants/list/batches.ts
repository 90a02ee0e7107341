import type { Mutant } from '../mutant.js'

const KIND = { area: 'programs', scenarioKind: 'collections', scenario: 'batched-commands', seedsMax: 60 } as const
const OUTCOME = { ...KIND, breaks: 'a batched command has its own outcome', file: 'src/node/requests/gateway.ts' }
const EVENTS = {
  ...KIND,
  breaks: 'a batched command has its own revision and watch event',
  file: 'src/core/kv/entry-applier.ts'
}
const BATCHER = 'src/node/operations/command-batcher.ts'
const BATCH = 'src/core/redis/batch.ts'
/**
 * An extra edit that keeps the sending node from retrying each call of a rejected batch alone. Those retries would hide
 * the bug planted in the master.
 */
const WITHOUT_RETRY = {
  file: BATCHER,
  find: "outcomeByCode[result.detail.code] === 'unchanged'",
  replace: 'calls.length === 0'
}

/**
 * Bugs in how a node batches the Redis commands of several clients into one request. They are planted to test whether
 * the simulator finds them.
 */
export const batchMutants: readonly Mutant[] = [
  {
    ...OUTCOME,
    id: 'batch-ignores-revocation',
    about: "A batch is sent without a check of its members' permissions.",
    find: ' && !this.#dropIfInvalidated(member)',
    replace: ''
  },
  {
    ...OUTCOME,
    id: 'batch-keeps-ended-call',
    about: 'A batch still has the steps of a call that was rejected.',
    file: BATCHER,
    find: "if (request.stage === 'done') return 0",
    replace: 'void request'
  },
  {
    ...OUTCOME,
    id: 'batch-ignores-closed-connection',
    about: 'A batch is sent again with the commands of clients that have left.',
    find: 'this.#dropIfLeft(member, hasFailed)',
    replace: 'void member'
  },
  {
    ...OUTCOME,
    id: 'batched-timeout-says-unchanged',
    about: 'A call that ends while its batch is in flight is reported as not executed.',
    find: 'stage, uncertain } = request.batchedIn ?? request',
    replace: 'stage, uncertain } = request'
  },
  {
    ...OUTCOME,
    id: 'batched-call-without-quota',
    about: "A batched call does not count in its client's quota.",
    find: 'member.batchedIn = request',
    replace: '{ member.batchedIn = request; if (member.requester) this.#shares.release(member.requester.client, 1) }'
  },
  {
    ...OUTCOME,
    id: 'skipped-call-keeps-writes',
    about: 'A call that fails in a batch leaves its changes to the next call.',
    file: BATCH,
    find: 'keys.undoProgram()',
    replace: ''
  },
  {
    ...OUTCOME,
    id: 'batch-drops-watch-checks',
    about: 'A batched transaction runs without its checks.',
    file: BATCHER,
    find: 'steps.push(...program.steps)',
    replace: 'steps.push(...program.steps.map((step) => ({ ...step, checks: [] })))'
  },
  {
    ...EVENTS,
    id: 'batch-has-one-event',
    about: 'Watchers get one event for the merged changes of a collection.',
    find: 'revisionOffsets.entries()',
    replace: 'revisionOffsets.subarray(-1).entries()'
  },
  {
    ...EVENTS,
    id: 'batch-events-out-of-order',
    about: "A batch's events are in the order of their keys.",
    find: '?.sort((a, b) => a.revision - b.revision)',
    replace: ''
  },
  {
    ...EVENTS,
    id: 'batch-merges-strings',
    about: 'A batch logs only the last value of a string.',
    file: 'src/core/redis/storage/changes.ts',
    find: "after.type !== 'string' &&",
    replace: ''
  },
  {
    ...OUTCOME,
    id: 'full-disk-fails-the-batch',
    about: 'A call that needs disk space fails all calls of its batch.',
    file: BATCH,
    find: 'replies.length === 0 && (conditions.mustShrink || diskFullStepCount === batch.steps.length)',
    replace: 'diskFullStepCount > 0',
    more: [WITHOUT_RETRY],
    scenario: 'batch-on-full-disks'
  },
  {
    ...OUTCOME,
    id: 'damaged-key-fails-the-batch',
    about: 'A call that reads a damaged key fails all calls of its batch.',
    file: BATCH,
    find: "if (isCallError(error)) return 'incomplete'",
    replace: 'keys.undoProgram()',
    more: [WITHOUT_RETRY],
    scenario: 'batch-with-a-damaged-key'
  }
]
