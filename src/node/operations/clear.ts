import { causeOf, outcomeByCode } from '../../base/index.js'
import type { Bucket, KvErrorDetail } from '../../base/index.js'
import { bucketOf } from '../../core/placement/index.js'
import { TRANSACTION_OPERATION_COUNT_MAX } from '../../../protocols/kv/index.js'
import type { FoundKey, LoggedWrite, Operation, StoreResult } from '../../../protocols/kv/index.js'
import { databaseProblem } from '../../ports/index.js'
import type { ClearAnswer, ClearRequest, StoreOptions } from '../../ports/index.js'
import {
  boundProblem,
  bucketsOf,
  coverageProblem,
  Deadline,
  failure,
  inParallel,
  mapProblem,
  piecesOf,
  restOf
} from './bucket-requests.js'
import type { StepDone, StoreContext } from './bucket-requests.js'
import type { PageRequest } from './scan-page.js'
import { firstPageOf } from './scans.js'
import type { Scans } from './scans.js'

/**
 * How many commands of one clear are under way at a time. The answers to this many full transactions fit into a
 * session.
 */
const COMMAND_COUNT_MAX = 64
/** A prefix is deleted in pages of this many keys. Other clients' writes wait behind one page at most. */
const PAGE_KEY_COUNT = 2000

/** One call of `StoreApi.clear` (`DESIGN.md`, "Clears and counts"). */
export class Clearing {
  readonly #node: StoreContext
  readonly #scans: Scans
  readonly #options: StoreOptions
  readonly #answer: (answer: ClearAnswer) => void
  #keyCount = 0

  constructor(
    node: StoreContext,
    scans: Scans,
    { timeoutMs, requester }: StoreOptions,
    answer: (answer: ClearAnswer) => void
  ) {
    this.#node = node
    this.#scans = scans
    this.#options = { timeoutMs, requester } // a stale read would miss keys
    this.#answer = answer
  }

  begin(request: ClearRequest): void {
    const problem =
      (request.database === 'all'
        ? undefined
        : (databaseProblem(request.database) ?? boundProblem('prefix', request.prefix))) ??
      mapProblem(this.#node.cluster)
    if (problem !== undefined) this.#answer(failure(problem))
    else if (request.database === 'all' || request.prefix === undefined || request.prefix.length === 0)
      this.#clearDatabase(request.database)
    else
      this.#deletePage(
        firstPageOf({
          database: request.database,
          prefix: request.prefix,
          reverse: false,
          order: 'any',
          withValues: false,
          limit: PAGE_KEY_COUNT
        })
      )
  }

  /**
   * The gateway repeats a command under its sequence number, and the partition with the command's first bucket then
   * repeats its first answer, also after a split or merge. That answer says where the next command has to begin. So no
   * bucket is cleared twice, and none is left out.
   */
  #clearDatabase(database: number | 'all'): void {
    const deadline = new Deadline(this.#node, this.#options)
    this.#node.listings.run<readonly KvErrorDetail[]>(
      deadline,
      { buckets: bucketsOf(database), keyCount: 0 },
      (ended) => {
        this.#finish('detail' in ended ? [ended.detail] : ended)
      },
      (done) => {
        this.#clearPieces(database, deadline, done)
      }
    )
  }

  #clearPieces(
    database: number | 'all',
    deadline: Deadline,
    ended: (problems: readonly KvErrorDetail[]) => void
  ): void {
    const pieces = piecesOf(this.#node, bucketsOf(database))
    inParallel(
      pieces,
      COMMAND_COUNT_MAX,
      (buckets, done) => {
        this.#log(buckets.first, { op: 'clear', database, buckets }, deadline, done, (result) => {
          if (result.kind !== 'cleared') return unexpected(result)
          this.#keyCount += result.keyCount
          const rest = restOf(buckets, result.last)
          if (rest !== undefined) pieces.push(rest)
          return coverageProblem(buckets, result.last)
        })
      },
      ended
    )
  }

  /** Each page has the whole timeout, because the number of pages has no limit. */
  #deletePage(request: PageRequest): void {
    const deadline = new Deadline(this.#node, this.#options)
    const { database } = request.subject
    this.#scans.page(request, deadline, (page) => {
      if (page.kind === 'failed') {
        this.#finish([page.detail])
        return
      }
      const deleting = new Deadline(this.#node, this.#options)
      inParallel(
        deletionsOf(page.keys, database),
        COMMAND_COUNT_MAX,
        ({ bucket, operations }, done) => {
          this.#log(
            bucket,
            { op: 'transaction', transaction: { database, checks: [], operations, onFailure: 'abort' } },
            deleting,
            done,
            (result) => {
              if (result.kind !== 'committed') return unexpected(result)
              // If the results were lost, the keys are counted as the scan saw them.
              this.#keyCount +=
                result.results?.filter((each) => each.kind === 'delete' && each.deleted).length ?? operations.length
              return undefined
            }
          )
        },
        (problems) => {
          if (problems.length > 0 || page.next === undefined) this.#finish(problems)
          else this.#deletePage({ ...request, place: page.next })
        }
      )
    })
  }

  /** @param take takes the command's result, and returns what is wrong with it */
  #log(
    bucket: Bucket,
    write: LoggedWrite & { op: 'clear' | 'transaction' },
    { options }: Deadline,
    done: StepDone,
    take: (result: StoreResult) => KvErrorDetail | undefined
  ): void {
    if (options === undefined)
      done({ code: 'overloaded', reason: 'the deadline passed before all partitions were asked', retryAfterSeconds: 1 })
    else
      this.#node.gateway.command(
        bucket,
        write,
        options,
        (answer) => {
          done(answer.kind === 'failed' ? answer.detail : take(answer.result))
        },
        this.#node.turn.nowMs
      )
  }

  /** A failure may only say that nothing was changed if that holds for the whole clear. */
  #finish(problems: readonly KvErrorDetail[]): void {
    const problem = problems.find(({ code }) => outcomeByCode[code] === 'unknown') ?? problems[0]
    if (problem === undefined) this.#answer({ kind: 'cleared', keyCount: this.#keyCount })
    else if (this.#keyCount === 0) this.#answer(failure(problem))
    else
      this.#answer(
        failure({
          code: 'write_unknown',
          reason: `at least ${this.#keyCount} keys were cleared, but others may be left (${causeOf(problem)}); clear again`
        })
      )
  }
}

const unexpected = ({ kind }: StoreResult): KvErrorDetail => ({
  code: 'internal',
  reason: `a replica answered a clear with "${kind}"`
})

/** Groups keys, which come bucket by bucket, into the operations of transactions. */
function deletionsOf(
  keys: readonly FoundKey[],
  database: number
): Array<{ readonly bucket: Bucket; readonly operations: Operation[] }> {
  const groups: ReturnType<typeof deletionsOf> = []
  for (const { key } of keys) {
    const [bucket, group] = [bucketOf(key, database), groups.at(-1)]
    if (group?.bucket === bucket && group.operations.length < TRANSACTION_OPERATION_COUNT_MAX)
      group.operations.push({ op: 'delete', key })
    else groups.push({ bucket, operations: [{ op: 'delete', key }] })
  }
  return groups
}
