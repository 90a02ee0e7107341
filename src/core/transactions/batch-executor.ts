import { assert, DecodeError, keyText, Prng, toRevision } from '../../base/index.ts'
import { changesBytes, encodeProgramOutput, resultSizeGuess } from '../../../protocols/kv/index.ts'
import type {
  CoordinatedRequest,
  Program,
  ProgramOutput,
  RecordFailure,
  StoreResult,
  Words
} from '../../../protocols/kv/index.ts'
import { IdempotentStep } from '../kv/index.ts'
import {
  bytesOf,
  COST,
  createJobServer,
  encodeReply,
  Keyspace,
  OK,
  ProgramCounters,
  runProgram,
  UnknownTimeError,
  WorkLimitError,
  WorkMeter
} from '../redis/index.ts'
import type {
  Changes,
  Conditions,
  Host,
  JobResult,
  JobServer,
  Journal,
  ProgramJob,
  ProgramWorker
} from '../redis/index.ts'
import type { FreeSpace } from '../../../protocols/replication/index.ts'
import { BatchState, UndeclaredKeyError, UnreadableRecordError } from './batch-state.ts'
import type { Footprint } from './footprint.ts'
import { denyLocks } from './lock-permission.ts'
import type { ParticipantSet } from './participant-set.ts'
import { MissingRecordError, type RecordCache } from './record-cache.ts'
import { runTransaction, type RunResult } from './run-transaction.ts'

/**
 * A batch begins no further request once its effects and results have `bytes`, so that the largest step still fits into
 * its log entry. A pass begins none after `passWork` units. After `passCount` passes or `work` units, or with
 * `cachedBytes` of records, the batch ends with the requests that are done.
 */
const BATCH_MAX = {
  bytes: 256 * 1024,
  passWork: 30_000,
  work: 300_000,
  passCount: 32,
  cachedBytes: 24 * 1024 * 1024
} as const

/** An upper bound on the bytes that a request, and each bucket that it changes, add to the commit record. */
const OVERHEAD_BYTES = { request: 256, bucket: 32 } as const

/** No node sees the writes of all partitions. So a listing is corrected only for its own program's writes. */
const EMPTY_JOURNAL: Journal = { mark: () => 'batch', keysSince: () => [] }

export interface BatchRequest {
  readonly request: CoordinatedRequest
  readonly footprint: Footprint
  /** Seeds the request's random numbers, so that every pass needs the same records. */
  readonly seed: number
}

/** What has become of a request. Only with `result` has it changed anything. */
export type Outcome =
  | { readonly kind: 'result'; readonly result: StoreResult }
  | ({ readonly kind: 'failed' } & RecordFailure)
  /** It has to run again with all buckets locked. */
  | { readonly kind: 'undeclared' }
  /** It has to run again, alone and in the worker thread. */
  | { readonly kind: 'long' }

const DISK_FULL: Outcome = {
  kind: 'failed',
  code: 'disk_full',
  reason: 'that of a partition which the transaction needs'
}
const NO_TIME: Outcome = {
  kind: 'failed',
  code: 'misrouted',
  reason: "a partition's master does not know the time yet"
}
const TOO_MANY_READS: Outcome = {
  kind: 'failed',
  code: 'overloaded',
  reason: 'the transaction reads too much from several partitions; divide it, or give its keys a common {tag}'
}

export interface ExecutorOptions extends Pick<Conditions, 'hasWorker' | 'stepWorkMax'> {
  readonly host: Host
  /** That of the coordinator's partition, which stores the commit record. */
  readonly freeSpace: FreeSpace
  /** The blocking commands whose clients may have left. They change nothing (`Conditions.needsOffer`). */
  readonly unconfirmed?: ReadonlySet<CoordinatedRequest>
}

/**
 * Executes the requests of one batch in order, and gives their effects to `ParticipantSet`. Commands are synchronous,
 * so it works in passes, between which the caller fetches the cache's misses (`DESIGN.md`, "Execution").
 */
export class BatchExecutor {
  /** The outcomes of the first requests. The others have not run. */
  readonly outcomes: Outcome[] = []
  readonly work = new WorkMeter()
  #requests: readonly BatchRequest[]
  readonly #participants: ParticipantSet
  readonly #cache: RecordCache
  readonly #options: ExecutorOptions
  readonly #state: BatchState
  /** Whether a request may count the keys, which blind writes leave unknown. */
  readonly #needsKeyCount: boolean
  #bytes = 0
  #passCount = 0
  #workMax: number = BATCH_MAX.work
  #serveJob: JobServer | undefined
  #jobAttempt: IdempotentStep | undefined

  /** @param requests `participants` must cover their footprints */
  constructor(
    requests: readonly BatchRequest[],
    participants: ParticipantSet,
    cache: RecordCache,
    options: ExecutorOptions
  ) {
    this.#requests = requests
    this.#participants = participants
    this.#cache = cache
    this.#options = options
    this.#state = new BatchState(participants, cache)
    this.#needsKeyCount = requests.some(({ footprint }) => footprint.buckets === 'all')
  }

  get revision(): number {
    return this.#state.revision
  }

  /**
   * Runs the requests that have no outcome yet. Those from the first miss on only reveal further misses.
   * @returns whether the batch is complete
   */
  runPass(): boolean {
    const state = this.#state
    const workMax = this.work.spent + BATCH_MAX.passWork
    for (const request of this.#requests.slice(this.outcomes.length)) {
      if (this.#bytes >= BATCH_MAX.bytes || this.work.spent >= workMax || this.#cache.hasManyMisses) break
      const counts = new ProgramCounters()
      let outcome: Outcome | undefined
      try {
        outcome = this.#run(request, counts)
      } catch (error) {
        if (state.isSpeculative) continue
        outcome = toOutcome(error)
        state.rollBack()
      }
      if (outcome === undefined) continue
      this.#addOutcome(outcome)
      this.#options.host.counts?.add(counts)
    }
    const { isSpeculative } = state
    state.rollBack()
    return !isSpeculative || this.#endAtLimit()
  }

  /** Records the next request's outcome. If the request needs locks that its client may not take, it fails instead. */
  #addOutcome(outcome: Outcome): void {
    const { request, footprint } = this.#requests[this.outcomes.length]!
    const needsMore = outcome.kind === 'undeclared' || outcome.kind === 'long'
    const output =
      needsMore && request.kind === 'program' ? denyLocks(request.program, footprint, outcome.kind) : undefined
    if (output === undefined) return void this.outcomes.push(outcome)
    const result = toResult(output, this.revision)
    this.#bytes += resultSizeGuess(result) + OVERHEAD_BYTES.request
    this.outcomes.push({ kind: 'result', result })
  }

  /** Ends the batch if it has reached a limit, and its first request has an outcome. @returns whether it has ended */
  #endAtLimit(): boolean {
    const mayFetch = ++this.#passCount < BATCH_MAX.passCount && this.#cache.sizeBytes < BATCH_MAX.cachedBytes
    if (mayFetch && this.work.spent < this.#workMax) return false
    if (this.outcomes.length > 0) return true
    const { request } = this.#requests[0]!
    // A restricted token may be denied the worker, so its program has to reach the limits by itself.
    const isAlone = this.#requests.length === 1
    if (
      this.#options.hasWorker === true &&
      request.kind === 'program' &&
      (isAlone || request.program.restrictedToken === undefined)
    )
      this.#addOutcome({ kind: 'long' })
    else if (!isAlone) {
      // Later requests may have used up the limits, so the first one starts again without them.
      this.#requests = this.#requests.slice(0, 1)
      this.#passCount = 0
      this.#workMax = this.work.spent + BATCH_MAX.work
      this.#cache.clear()
    } else if (!mayFetch) this.outcomes.push(TOO_MANY_READS)
    return this.outcomes.length > 0
  }

  /** @returns undefined if the run was speculative */
  #run({ request, footprint, seed }: BatchRequest, counts: ProgramCounters): Outcome | undefined {
    const [state, participants] = [this.#state, this.#participants]
    const { bucket, blindWrites } = footprint
    state.buckets = footprint.buckets
    const conditions = this.#conditionsOf(request, footprint)
    // On a disk that is short of space, the old values decide whether a write fits.
    if (request.kind === 'program' && blindWrites && conditions.freeSpace === 'ample' && !this.#needsKeyCount) {
      const written = state.overwrite(blindWrites, bucket)
      if (written !== undefined) return this.#keep(written, this.#acknowledgeSets(request.program, written, counts))
    }
    const keys = new Keyspace(state, participants.at(bucket).clock, this.work)
    keys.beginProgram(state.revision, bucket)
    const attempt = this.#beginAttempt(request)
    const ran =
      request.kind === 'transaction'
        ? runTransaction(request.transaction, { state, participants, keys, bucket, freeSpace: conditions.freeSpace })
        : (attempt?.output ?? runProgram(request.program, keys, this.#createHost(seed, counts), conditions))
    if (ran === 'disk-full') return state.isSpeculative ? undefined : DISK_FULL
    const changes = keys.takeChanges()
    const result = 'result' in ran ? ran : toRunResult(ran, changes, attempt)
    state.apply(changes, result.idempotency)
    return this.#keep(changes, result)
  }

  #acknowledgeSets({ steps, protocol }: Program, changes: Changes, counts: ProgramCounters): RunResult {
    counts.commands += steps.length
    this.work.spend(COST.write * steps.length + COST.byte * changesBytes(changes))
    const replies = steps.map(() => encodeReply(OK, protocol))
    return toRunResult({ replies, messages: [], stop: undefined }, changes, undefined)
  }

  #keep(changes: Changes, result: RunResult): Outcome | undefined {
    if (this.#state.isSpeculative) return undefined
    this.#state.keep()
    return this.#accept(changes, result)
  }

  /** Reads the idempotency record of a program that has an idempotency key. */
  #beginAttempt(request: CoordinatedRequest): IdempotentStep | undefined {
    if (request.kind !== 'program' || request.program.steps[0]?.idempotency === undefined) return undefined
    const { bucket, steps } = request.program
    const { clock, idempotencyBytesLeft } = this.#participants.at(bucket)
    return new IdempotentStep(steps[0]!, 0, bucket, {
      timeMs: clock.timeMs(),
      aheadMs: clock.aheadMs,
      bytesLeft: idempotencyBytesLeft,
      read: (record) => {
        const stored = this.#state.read('idempotency', bucket, keyText(record))
        return stored && { value: bytesOf(stored.read()), expiresAtMs: stored.expiresAtMs }
      }
    })
  }

  #accept(changes: Changes, { result, idempotency }: RunResult): Outcome {
    this.#participants.addChanges(changes)
    if (idempotency !== undefined) this.#participants.addIdempotency(idempotency)
    this.#bytes += changesBytes(changes) + resultSizeGuess(result) + (idempotency?.value.length ?? 0)
    this.#bytes += OVERHEAD_BYTES.request + OVERHEAD_BYTES.bucket * changes.otherBuckets.length
    return { kind: 'result', result }
  }

  #conditionsOf(request: CoordinatedRequest, footprint: Footprint): Conditions {
    const { hasWorker, stepWorkMax, freeSpace, unconfirmed } = this.#options
    return {
      isLogged: true,
      freeSpace: this.#participants.freeSpaceFor(footprint, freeSpace),
      hasWorker,
      stepWorkMax,
      needsOffer: unconfirmed?.has(request) === true
    }
  }

  #createHost(seed: number, counts: ProgramCounters): Host {
    const { host } = this.#options
    return {
      random: new Prng(seed),
      scripts: host.scripts,
      counts,
      journal: EMPTY_JOURNAL,
      clusterVersion: host.clusterVersion,
      countReceivers: (message, index) => host.countReceivers?.(message, index) ?? 0,
      onDefect: (error) => {
        if (error instanceof UndeclaredKeyError || error instanceof UnreadableRecordError) throw error
        // After a miss, only this step fails, so that the program's later steps reveal their misses too.
        if (this.#state.isSpeculative && this.#state.assumesAbsent) return
        if (host.onDefect === undefined) throw error
        host.onDefect(error)
      }
    }
  }

  /**
   * Starts or continues the batch's only request, a program, in the worker thread. That waits for each record, so
   * nothing is speculative.
   * @returns `done` if the batch is complete and the worker is free
   */
  pollJob(worker: ProgramWorker): 'running' | 'missing' | 'done' {
    this.#state.assumesAbsent = false
    let result: JobResult | undefined
    try {
      this.#jobAttempt ??= this.#beginAttempt(this.#requests[0]!.request)
      if (this.#jobAttempt?.output !== undefined) {
        this.outcomes.push({ kind: 'result', result: toResult(this.#jobAttempt.output, this.revision) })
        return 'done'
      }
      this.#serveJob ??= this.#startJob(worker)
      result = worker.poll(this.#serveJob)
    } catch (error) {
      if (error instanceof MissingRecordError) {
        if (this.#cache.sizeBytes >= BATCH_MAX.cachedBytes) this.#cache.clear()
        return 'missing'
      }
      worker.cancel()
      this.#addOutcome(toOutcome(error))
      return 'done'
    }
    if (result === undefined) return 'running'
    const { output, changes, counts } = result
    this.#options.host.counts?.add(counts)
    this.#state.revision = changes.revision
    if (typeof output === 'string') this.outcomes.push(output === 'disk-full' ? DISK_FULL : NO_TIME)
    else this.outcomes.push(this.#accept(changes, toRunResult(output, changes, this.#jobAttempt)))
    return 'done'
  }

  #startJob(worker: ProgramWorker): JobServer {
    const [state, [only]] = [this.#state, this.#requests]
    assert(only?.request.kind === 'program', 'only programs run in the worker')
    state.buckets = only.footprint.buckets
    const { counts } = this.#options.host
    if (counts !== undefined) counts.longRuns++
    worker.start(this.#buildJob(only.request.program, only))
    const serve = createJobServer(state, this.#createHost(only.seed, new ProgramCounters()), () => false)
    return (name, ...args) => {
      if (name === 'keys') state.prefetch(args[0] as Words)
      return serve(name, ...args)
    }
  }

  #buildJob(program: Program, { request, footprint, seed }: BatchRequest): ProgramJob {
    const { isComplete, generation, keyCount, revision } = this.#state
    const scripts = program.scripts.map(({ sum, text }) => ({
      sum,
      text: text ?? this.#options.host.scripts?.textOf(sum)
    }))
    return {
      program: { ...program, scripts },
      source: { isComplete, generation, keyCount },
      conditions: this.#conditionsOf(request, footprint),
      revision,
      time: this.#participants.at(footprint.bucket).time,
      timeByBucket: this.#participants.timeByBucket,
      seed
    }
  }
}

const toResult = (output: ProgramOutput, revision: number): StoreResult => ({
  kind: 'program',
  revision: toRevision(revision),
  output: encodeProgramOutput(output),
  hasOffers: false
})

const toRunResult = (output: ProgramOutput, changes: Changes, attempt: IdempotentStep | undefined): RunResult => ({
  result: toResult(output, changes.revision),
  idempotency: attempt?.buildRecord(output.replies, changes.revision, changesBytes(changes))
})

/** @throws `error` itself, if it is a bug */
function toOutcome(error: unknown): Outcome {
  if (error instanceof UndeclaredKeyError) return { kind: 'undeclared' }
  if (error instanceof WorkLimitError) return { kind: 'long' }
  if (error instanceof UnknownTimeError) return NO_TIME
  if (error instanceof UnreadableRecordError) return { kind: 'failed', ...error.failure }
  if (error instanceof DecodeError) return { kind: 'failed', code: 'storage_failed', reason: error.message }
  throw error
}
