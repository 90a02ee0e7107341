import { causeOf, outcomeByCode, toBucket } from '../../base/index.js'
import type { Bucket, BucketRange, KvErrorDetail } from '../../base/index.js'
import { bucketOf } from '../../core/placement/index.js'
import { blockBucket, encodeSavedKeys, plainBlock } from '../../../protocols/kv/index.js'
import type { FoundKey, LoggedWrite, SavedKey, StoreResult } from '../../../protocols/kv/index.js'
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
import type { Page, PageRequest } from './scan-page.js'
import { firstPageOf } from './scans.js'
import type { Scans } from './scans.js'

/** How many commands of one clear, or of one lane of a prefix, are in progress at a time. */
const COMMAND_COUNT_MAX = 64
/** The buckets of a prefix are divided among this many lanes, which keep several masters busy. */
const LANE_COUNT = 4
/**
 * Keys per page of a lane, starting at `min`. The number doubles while a page takes less than a set share of the
 * timeout, and is halved otherwise: deletions are throttled in favour of other clients.
 */
const PAGE_KEY_COUNT = { min: 64, max: 2048 }
const PAGE_TIMEOUT_SHARE = 1 / 8
/**
 * Keys per block of deletions. Clients' writes wait behind one block. With keys of 1 KiB a block is still within
 * `BLOCK_SIZE_BYTES_MAX`.
 */
const BLOCK_KEY_COUNT = 256

/** One call of `StoreApi.clear` (`DESIGN.md`, "Clears and counts"). */
export class Clearing {
  readonly #node: StoreContext
  readonly #scans: Scans
  readonly #options: StoreOptions
  readonly #answer: (answer: ClearAnswer) => void
  #keyCount = 0
  #hasFailed = false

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
    else this.#deletePrefix(request.database, request.prefix)
  }

  /**
   * The gateway retries a command under its sequence number, and the partition with the command's first bucket then
   * repeats its first response, also after a split or merge. That response says where the next command has to begin. So
   * no bucket is cleared twice, and none is left out.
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

  #deletePrefix(database: number, prefix: Uint8Array): void {
    const whole = firstPageOf({
      database,
      prefix,
      reverse: false,
      order: 'any',
      withValues: false,
      limit: PAGE_KEY_COUNT.min
    })
    const problems: KvErrorDetail[] = []
    inParallel(
      lanesOf(whole.buckets),
      LANE_COUNT,
      (buckets, done) => {
        this.#step({ ...whole, buckets, place: { bucket: buckets.first, after: undefined } }, [], (found) => {
          problems.push(...found)
          done(undefined)
        })
      },
      () => {
        this.#finish(problems)
      }
    )
  }

  /**
   * Deletes the keys of a lane's last page, and meanwhile reads its next one. Each step has the whole timeout, because
   * the number of steps has no limit.
   */
  #step(
    request: PageRequest | undefined,
    blocks: readonly SavedKey[][],
    ended: (problems: readonly KvErrorDetail[]) => void
  ): void {
    if (this.#hasFailed || (request === undefined && blocks.length === 0)) return ended([])
    const deadline = new Deadline(this.#node, this.#options)
    const beganMs = this.#node.turn.nowMs
    let found: Page | undefined
    const read = (asked: PageRequest, done: StepDone): void => {
      this.#scans.page(asked, deadline, (page) => {
        found = page
        done(page.kind === 'failed' ? page.detail : undefined)
      })
    }
    inParallel<PageRequest | SavedKey[]>(
      request === undefined ? [...blocks] : [request, ...blocks],
      COMMAND_COUNT_MAX,
      (item, done) => (Array.isArray(item) ? this.#delete(item, deadline, done) : read(item, done)),
      (problems) => {
        this.#hasFailed ||= problems.length > 0
        if (problems.length > 0 || request === undefined || found?.kind !== 'page') return ended(problems)
        const isQuick = this.#node.turn.nowMs - beganMs < PAGE_TIMEOUT_SHARE * this.#options.timeoutMs
        const limit = Math.min(PAGE_KEY_COUNT.max, Math.max(PAGE_KEY_COUNT.min, request.limit * (isQuick ? 2 : 1 / 2)))
        const next = found.next && { ...request, place: found.next, limit }
        this.#step(next, deletionsOf(found.keys, request.subject.database), ended)
      }
    )
  }

  #delete(keys: readonly SavedKey[], deadline: Deadline, done: StepDone): void {
    const block = plainBlock(encodeSavedKeys(keys))
    this.#log(blockBucket(block), { op: 'block', block }, deadline, done, (result) => {
      if (result.kind !== 'block') return unexpected(result)
      this.#keyCount += result.deleted
      return undefined
    })
  }

  /**
   * Sends a command to its partition's log. @param take consumes the command's result, and returns an error if it is
   * invalid
   */
  #log(
    bucket: Bucket,
    write: LoggedWrite & { op: 'clear' | 'block' },
    { options }: Deadline,
    done: StepDone,
    take: (result: StoreResult) => KvErrorDetail | undefined
  ): void {
    if (options === undefined)
      done({
        code: 'overloaded',
        reason: 'the deadline passed before all partitions were contacted',
        retryAfterSeconds: 1
      })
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
  reason: `a replica responded to a clear with "${kind}"`
})

function lanesOf({ first, last }: BucketRange): BucketRange[] {
  const size = Math.ceil((last - first + 1) / LANE_COUNT)
  const lanes: BucketRange[] = []
  for (let at: number = first; at <= last; at += size)
    lanes.push({ first: toBucket(at), last: toBucket(Math.min(last, at + size - 1)) })
  return lanes
}

/** Groups keys, which come bucket by bucket and in order, into the deletions of blocks. */
function deletionsOf(keys: readonly FoundKey[], database: number): SavedKey[][] {
  const groups: SavedKey[][] = []
  for (const { key } of keys) {
    const deletion = { bucket: bucketOf(key, database), database, key, value: undefined, expiresAtMs: undefined }
    const group = groups.at(-1)
    if (group?.[0]?.bucket === deletion.bucket && group.length < BLOCK_KEY_COUNT) group.push(deletion)
    else groups.push([deletion])
  }
  return groups
}
