/**
 * Carries out jobs on keys of one bucket as one transaction, in their order (`../DESIGN.md`,
 * "From commands to transactions").
 */
import type { Semaphore } from '../../../base/index.js'
import type { TransactionAnswer } from '../../../ports/index.js'
import {
  givenValueBytes,
  TRANSACTION_OPERATION_COUNT_MAX,
  TRANSACTION_SIZE_BYTES_MAX
} from '../../../../protocols/kv/index.js'
import type { Check, Operation, OperationResult, Transaction } from '../../../../protocols/kv/index.js'
import { ANSWER_LOST, failureReply, INVALID, tryAgain } from '../errors.js'
import { NO_ARRAY } from '../resp/reply.js'
import type { ErrorReply, Reply } from '../resp/reply.js'
import { latin1 } from '../resp/reply-writer.js'
import { dependsOnKeys, fetchesValues } from './action.js'
import type { Action, Step } from './action.js'
import { Draft } from './draft.js'
import type { PatientStore } from './patient-store.js'

/** One command, or all that an `EXEC` has queued. */
export interface Job {
  /** That of its client. The node judges a transaction as a whole, so the jobs of a batch have the same requester. */
  readonly store: PatientStore
  readonly actions: readonly Action[]
  /**
   * Only for an `EXEC`, whose reply has one element for each action: the checks of `WATCH`. If there are any, the job
   * must be alone in its batch.
   */
  readonly watched: readonly Check[] | undefined
  /** The place of its command among those of the connection. */
  readonly order: number
  /** When its command was read, by `performance.now()`. */
  readonly sinceMs: number
  /** An attempt that includes the job has ended. */
  tried?: ((attempt: Attempt) => void) | undefined
  done(reply: Reply): void
}

/** Nothing was changed, unless the outcome is `replies`, or a failure that says so. */
export type Outcome =
  /**
   * One reply for each job. `isGuarded`: the transaction wrote, and would have failed if another node had written one
   * of its keys since the read.
   */
  | { readonly kind: 'replies'; readonly replies: readonly Reply[]; readonly isGuarded: boolean }
  /** The first `count` jobs have to be tried without the others. */
  | { readonly kind: 'fewer'; readonly count: number }
  /** A key has changed since it was read. */
  | { readonly kind: 'conflict' }
  /** The only job reads too many bytes for one transaction. */
  | { readonly kind: 'too-large' }
  | { readonly kind: 'failed'; readonly reply: ErrorReply }

export interface Attempt {
  readonly outcome: Outcome
  /**
   * The bytes of the values that the store has sent, if it has sent results. Not the size of the replies: `EXISTS` and
   * `TTL` fetch the whole value too.
   */
  readonly fetchedBytes: number | undefined
}

/** What all batches of a node share. */
export interface BatchHost {
  /**
   * The budget for composed values, in bytes. A command of a few bytes, such as `APPEND` or `COPY`, can make a value of
   * 1 MiB, which stays in memory until the store has answered. The budget for commands knows nothing of that.
   */
  readonly composing: Semaphore
}

/** Values that are composed from up to this many bytes do not count in `BatchHost.composing`. */
const SMALL_SOURCE_BYTES = 4096
/**
 * The most bytes of values that the jobs of a batch with a write may fetch. Unlike a batch of reads, it cannot be put
 * off if its replies have no capacity.
 */
export const WITHHELD_BYTES_MAX = 64 * 1024
const NO_CHECKS: readonly Check[] = []
const READ_LOST = tryAgain('the reply was lost')

export const isWrite = ({ actions }: Job): boolean => actions.some((action) => action.isWrite)

/**
 * Whether values have to be kept out of the transaction's results. If the gateway has to send a write again, its
 * results come from a session, which keeps only 64 KiB of them. So the value of one command would cost the others their
 * replies.
 */
export const withholdsValues = (jobs: readonly Job[]): boolean =>
  jobs.length > 1 && jobs.some(({ actions }) => actions.some(fetchesValues)) && jobs.some(isWrite)

/**
 * Whether the keys have to be read before the transaction can be written down. A single condition is left to the store.
 */
export function needsRead(jobs: readonly Job[]): boolean {
  const first = jobs[0] as Job
  if (jobs.length === 1 && first.watched === undefined) return typeof first.actions[0]?.plan === 'function'
  return jobs.some(({ actions }) => actions.some(dependsOnKeys)) || withholdsValues(jobs)
}

/** One attempt. `done` is called once. */
export class Batch {
  readonly #store: PatientStore
  readonly #composing: Semaphore
  readonly #database: number
  readonly #jobs: readonly Job[]
  readonly #onDone: (attempt: Attempt) => void
  /** One for each action of each job. */
  readonly #steps: Step[] = []
  /** The bytes that were taken from the budget for composed values. */
  #heldBytes = 0
  #fetchedBytes: number | undefined

  constructor({ composing }: BatchHost, database: number, jobs: readonly Job[], done: (attempt: Attempt) => void) {
    // In the lane of a hot key, the jobs of each connection lie together.
    const { store } = jobs[0] as Job
    this.#store = store.presence === (jobs.at(-1) as Job).store.presence ? store : store.shared()
    this.#composing = composing
    this.#database = database
    this.#jobs = jobs
    this.#onDone = done
  }

  begin(): void {
    if (needsRead(this.#jobs)) return this.#read()
    for (const { actions } of this.#jobs) for (const { plan } of actions) this.#steps.push(plan as Step)
    this.#commit(NO_CHECKS)
  }

  #done(outcome: Outcome): void {
    if (this.#heldBytes > 0) this.#composing.release(this.#heldBytes)
    this.#onDone({ outcome, fetchedBytes: this.#fetchedBytes })
  }

  #fetched(results: readonly OperationResult[] | undefined): void {
    let bytes = this.#fetchedBytes ?? 0
    for (const result of results ?? []) if (result.kind === 'value') bytes += result.value.length
    this.#fetchedBytes = bytes
  }

  #read(): void {
    this.#fetchedBytes = undefined
    const actions = this.#jobs.flatMap((job) => job.actions)
    if (actions.length > TRANSACTION_OPERATION_COUNT_MAX)
      return this.#tooLarge('operations', actions.length, TRANSACTION_OPERATION_COUNT_MAX)
    const withholds = withholdsValues(this.#jobs)
    const readers = actions.filter((action) => dependsOnKeys(action) || (withholds && fetchesValues(action)))
    const keys = [...new Map(readers.flatMap((action) => action.keys).map((key) => [latin1(key), key])).values()]
    const operations = keys.map((key): Operation => ({ op: 'get', key }))
    this.#store.transact({ database: this.#database, checks: NO_CHECKS, operations, onFailure: 'abort' }, (answer) => {
      if (answer.kind === 'failed') return this.#failed(answer)
      if (answer.kind !== 'committed' || answer.results === undefined)
        return this.#done(this.#jobs.length > 1 ? this.#half : { kind: 'too-large' })
      this.#fetched(answer.results)
      // The lane takes the jobs of a client that has left out of a shared batch.
      if (this.#jobs.some(({ store: { presence } }) => presence.hasLeft && presence !== this.#store.presence))
        return this.#done({ kind: 'fewer', count: this.#jobs.length })
      if (this.#mayCompose(actions)) this.#compose(new Draft(keys, answer.results, this.#store.timeMs(), withholds))
    })
  }

  /** Whether the values that the actions may make fit the budget. If not, the keys are read again once they do. */
  #mayCompose(actions: readonly Action[]): boolean {
    const composed = actions.filter(({ plan }) => typeof plan === 'function')
    if (this.#heldBytes > 0 || composed.length === 0) return true
    const sourceBytes = Math.max(...composed.map(({ paddingBytes = 0 }) => paddingBytes)) + (this.#fetchedBytes ?? 0)
    if (sourceBytes <= SMALL_SOURCE_BYTES) return true
    this.#heldBytes = Math.min(TRANSACTION_SIZE_BYTES_MAX, composed.length * sourceBytes)
    if (this.#composing.tryAcquire(this.#heldBytes)) return true
    this.#composing.acquire(this.#heldBytes, { resume: () => this.#read() })
    return false
  }

  #compose(draft: Draft): void {
    let bytes = 0
    for (const [at, { actions }] of this.#jobs.entries()) {
      for (const action of actions) {
        bytes += this.#add(draft.add(action))
        if (bytes > TRANSACTION_SIZE_BYTES_MAX) return this.#tooLarge('bytes', bytes, TRANSACTION_SIZE_BYTES_MAX)
      }
      if (draft.withheldBytes > WITHHELD_BYTES_MAX) return this.#done({ kind: 'fewer', count: Math.max(1, at) })
    }
    // If there is nothing to do, the read was the whole transaction.
    if (this.#watched.length === 0 && this.#steps.every((step) => step.operations.length === 0))
      this.#committed([], false)
    else this.#commit(draft.checks)
  }

  /**
   * Fails as the store would, before the values are made. Not at once, or a lane with many such jobs would call itself
   * for each.
   */
  #tooLarge(what: 'operations' | 'bytes', count: number, countMax: number): void {
    this.#steps.length = 0
    setImmediate(() => {
      this.#failed({ kind: 'failed', detail: { code: 'batch_too_large', what, count, countMax } })
    })
  }

  /**
   * Of several values that follow each other for one key, only the last is sent. Otherwise each `APPEND` of a batch
   * would log the whole value.
   * @returns by how many bytes the values of the transaction have grown
   */
  #add(step: Step): number {
    const last = this.#steps.at(-1)
    const [before, after] = [last && replacedKey(last), replacedKey(step)]
    const replaces =
      last !== undefined && before !== undefined && after !== undefined && Buffer.compare(before, after) === 0
    if (replaces) this.#steps[this.#steps.length - 1] = { operations: [], reply: last.reply }
    this.#steps.push(step)
    return valueBytes(step) - (replaces ? valueBytes(last) : 0)
  }

  get #watched(): readonly Check[] {
    return this.#jobs[0]?.watched ?? NO_CHECKS
  }

  get #half(): Outcome {
    return { kind: 'fewer', count: this.#jobs.length >> 1 }
  }

  /** @param guards make sure that the keys are as they were read */
  #commit(guards: readonly Check[]): void {
    const steps = this.#steps
    const watched = this.#watched
    const condition = steps[0]?.condition
    const transaction: Transaction = {
      database: this.#database,
      checks: condition?.checks ?? (watched.length === 0 ? guards : [...watched, ...guards]),
      operations: steps.length === 1 ? (steps[0] as Step).operations : steps.flatMap((step) => step.operations),
      onFailure: this.#jobs.length === 1 && this.#jobs[0]?.watched !== undefined ? 'continue' : 'abort'
    }
    this.#store.transact(transaction, (answer) => {
      switch (answer.kind) {
        case 'committed':
          return this.#committed(answer.results, guards.length > 0)
        case 'failed':
          return this.#failed(answer)
        case 'invalid':
          return this.#invalid(answer)
        case 'conflict':
          if (condition === undefined && answer.check >= watched.length) return this.#done({ kind: 'conflict' })
          this.#done({
            kind: 'replies',
            replies: [condition === undefined ? NO_ARRAY : condition.otherwise],
            isGuarded: false
          })
      }
    })
  }

  #failed({ detail }: TransactionAnswer & { readonly kind: 'failed' }): void {
    // Deletes pass a full disk, and a lost value concerns only the commands that read it.
    const maySpareSome =
      detail.code === 'batch_too_large' || detail.code === 'disk_full' || detail.code === 'value_lost'
    this.#done(maySpareSome && this.#jobs.length > 1 ? this.#half : { kind: 'failed', reply: failureReply(detail) })
  }

  /** The jobs before the impossible operation are tried without it, and then its job alone. */
  #invalid({ operation, reason }: TransactionAnswer & { readonly kind: 'invalid' }): void {
    if (this.#jobs.length === 1)
      return this.#done(
        reason === 'answer_too_large'
          ? { kind: 'too-large' }
          : { kind: 'replies', replies: [INVALID[reason]], isGuarded: false }
      )
    let [step, end] = [0, 0]
    const at = this.#jobs.findIndex(({ actions }) => {
      for (const last = step + actions.length; step < last; step++) end += (this.#steps[step] as Step).operations.length
      return operation < end
    })
    this.#done({ kind: 'fewer', count: Math.max(1, at) })
  }

  #committed(results: readonly OperationResult[] | undefined, isGuarded: boolean): void {
    this.#fetched(results)
    let [next, at] = [0, 0]
    const replyTo = (action: Action): Reply => {
      const { operations, reply } = this.#steps[next++] as Step
      const own =
        results === undefined || operations.length === results.length
          ? results
          : results.slice(at, at + operations.length)
      at += operations.length
      for (const result of own ?? [])
        if (result.kind === 'invalid')
          return operations.length > 1 && action.isWrite ? ANSWER_LOST : INVALID[result.reason]
      if (typeof reply !== 'function') return reply
      return own !== undefined || operations.length === 0
        ? reply(own ?? [], this.#store)
        : action.isWrite
          ? ANSWER_LOST
          : READ_LOST
    }
    this.#done({
      kind: 'replies',
      replies: this.#jobs.map(({ actions, watched }) =>
        watched === undefined ? replyTo(actions[0] as Action) : actions.map(replyTo)
      ),
      isGuarded
    })
  }
}

const valueBytes = ({ operations }: Step): number =>
  operations.reduce((bytes, each) => bytes + givenValueBytes(each), 0)

/** The key of a step that does nothing but give it a new value. */
function replacedKey({ operations, reply }: Step): Uint8Array | undefined {
  const [operation] = operations
  return operations.length === 1 &&
    typeof reply !== 'function' &&
    operation?.op === 'set' &&
    operation.expiry === 'keep'
    ? operation.key
    : undefined
}
