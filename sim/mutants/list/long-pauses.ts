import type { Mutant } from '../mutant.ts'

const KIND = {
  area: 'sessions',
  scenarioKind: 'long-pauses',
  breaks: 'a write is applied at most once, after a pause of any length',
  seedsMax: 40
} as const
const CLOCK = { ...KIND, file: 'src/node/store/operations/receipt-clock.ts' }

/** Planted bugs in the deadlines of deduplicated writes (`src/core/kv/DEADLINES.md`). */
export const longPauseMutants: readonly Mutant[] = [
  {
    ...KIND,
    id: 'transaction-outlives-its-record',
    about: 'A transaction is applied after its deadline.',
    file: 'src/core/kv/entry-applier.ts',
    find: 'checkDeadline(transaction, timeMs,',
    replace: 'checkDeadline({}, timeMs,'
  },
  {
    ...KIND,
    id: 'program-outlives-its-record',
    about: 'A program runs after its deadline.',
    file: 'src/core/kv/idempotent-step.ts',
    find: 'checkDeadline(step.idempotency!,',
    replace: 'checkDeadline({},'
  },
  {
    ...KIND,
    id: 'coordinated-transaction-outlives-its-record',
    about: 'The transaction coordinator runs a transaction after its deadline.',
    file: 'src/core/transactions/run-transaction.ts',
    find: 'checkDeadline(transaction,',
    replace: 'checkDeadline({},'
  },
  {
    ...KIND,
    id: 'date-of-receipt-ignored',
    about: 'A write with an idempotency key is applied however long ago its gateway has received it.',
    file: 'src/core/kv/idempotency.ts',
    find: 'receivedMs + aheadMs + DEADLINE_MS',
    replace: 'timeMs + DEADLINE_MS + 0 * aheadMs'
  },
  {
    ...CLOCK,
    id: 'pause-trusts-old-connections',
    about: 'After a pause, a node takes a late request on an older connection for a new one.',
    find: 'nowMs - connectionAgeMs <=',
    replace: 'nowMs - 0 * connectionAgeMs <='
  },
  {
    ...CLOCK,
    id: 'pause-trusts-the-accept-queue',
    about: 'After a pause, a node takes the connections that the kernel has queued for new ones.',
    find: 'nowMs + BACKLOG_MS',
    replace: 'nowMs - 0 * BACKLOG_MS - 1'
  },
  {
    ...CLOCK,
    id: 'pause-measured-by-the-monotonic-clock',
    about: 'A node overlooks a pause that its monotonic clock has missed.',
    find: 'timeMs - this.#sampledMs > PAUSE_MS_MIN\n    if (wasPaused && this.#time.testTimeMs === undefined) this.#staleUntilMs = nowMs + BACKLOG_MS\n    this.#sampledMs = timeMs',
    replace:
      'nowMs - this.#sampledMs > PAUSE_MS_MIN\n    if (wasPaused && this.#time.testTimeMs === undefined) this.#staleUntilMs = nowMs + BACKLOG_MS\n    this.#sampledMs = nowMs'
  }
]
