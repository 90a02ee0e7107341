import type { Bucket, KvErrorDetail, PartitionId } from '../../../../base/index.ts'
import { partitionAt } from '../../../../core/cluster-map/index.ts'
import { bucketOf } from '../../../../core/placement/index.ts'
import { bytesOf, hasWrites, LOGGED_READ_BYTES_MAX, onlyPolls } from '../../../../core/redis/index.ts'
import {
  decodeProgramOutput,
  PROGRAM_SIZE_BYTES_MAX,
  programBytes,
  STEP_SIZE_BYTES_MAX,
  stepBytes
} from '../../../../../protocols/kv/index.ts'
import type { Program, ProgramStep, StoreResult } from '../../../../../protocols/kv/index.ts'
import { validateDatabase } from '../../../../ports/index.ts'
import type { ProgramResponse, ProgramRequest, StoreOptions } from '../../../../ports/index.ts'
import type { CommandResponse } from '../../requests/client-request.ts'
import { checkMapKnown, failure, remainingOptions, shortenTimeout } from '../bucket-requests.ts'
import type { CallContext } from '../bucket-requests.ts'
import { isBatchable, CommandBatcher } from './command-batcher.ts'
import type { LocalProgramResult } from './program-reads.ts'
import { failureOf } from '../transact.ts'
import { COORDINATOR_BUCKET, decodeRetryReply } from '../../../../core/kv/index.ts'

/**
 * A partition keeps the replies to this node's Redis commands, in case the commands are retried. Once it keeps this
 * many bytes, the node acknowledges the replies so that they can be dropped.
 */
const UNCONFIRMED_BYTES_MAX = 128 * 1024
/**
 * The memory overhead, in bytes, of the replies to one request, which a partition keeps in case the request is retried.
 */
const OUTPUT_OVERHEAD_BYTES = 32
/**
 * The timeout, in ms, of an internal request that the node sends for its own housekeeping, such as garbage collection
 * (`ownProgram`).
 */
export const OWN_TIMEOUT_MS = 5000

/** How a program runs: at any replica, through its partition's log, or at the transaction coordinator. */
type Route = 'read' | 'write' | 'coordinate'

/** Reads keys of several partitions without locks. `callback` gets undefined if the request needs the coordinator. */
export type OptimisticReader = (
  node: CallContext,
  programs: Pick<ProgramDispatcher, 'run'>,
  request: ProgramRequest,
  options: StoreOptions,
  callback: (response: ProgramResponse | undefined) => void
) => void

interface KeptOutput {
  readonly sequence: number
  readonly bytes: number
}

/** A step's routing bucket: that of its first key. A step without keys can run anywhere. */
export const stepBucket = (database: number, step: ProgramStep | undefined): Bucket =>
  bucketOf(bytesOf(step?.tag ?? ''), database)

/** A program without steps, which the node sends for its own housekeeping, such as garbage collection. */
export const ownProgram = (bucket: Bucket, database: number): Program => ({
  bucket,
  database,
  protocol: 2,
  steps: [],
  scripts: []
})

/** Executes `StoreApi.run`: sends a program to the partition that holds its keys, as a read or as a write. */
export class ProgramDispatcher {
  readonly batcher: CommandBatcher
  /** The requests that were sent to the transaction coordinator. */
  readonly coordinated = new WeakSet<ProgramRequest>()
  readonly #node: CallContext
  readonly #readOptimistically: OptimisticReader
  /**
   * For each partition, the replies to Redis commands that this node has received but not acknowledged yet. The
   * partition keeps them until then, in case the commands are retried.
   */
  readonly #unconfirmed = new Map<PartitionId, { readonly outputs: KeptOutput[]; bytes: number }>()

  constructor(node: CallContext, readOptimistically: OptimisticReader) {
    this.#readOptimistically = readOptimistically
    this.#node = node
    this.batcher = new CommandBatcher(node, (bucket) => this.#createDecoder(bucket))
  }

  /**
   * Executes the commands of `request` as one program, in the partition that has their keys.
   * @param ticket identifies a blocking command on this node. Given only if the command may wait
   */
  run(
    request: ProgramRequest,
    options: StoreOptions,
    respond: (response: ProgramResponse) => void,
    ticket?: number
  ): void {
    const node = this.#node
    const error = validateDatabase(request.database) ?? checkMapKnown(node.cluster)
    if (error !== undefined) return respond(failure(error))
    const callback = request.steps[0]?.idempotency === undefined ? respond : withFirstResult(respond)
    if (request.database !== 0 || request.staysInPartition === true)
      return this.#dispatch(request, options, callback, ticket)
    if (request.hasUntaggedKeys === true && !node.cluster.isSinglePartition)
      return this.#coordinate(request, options, callback, ticket)
    const beganMs = node.turn.nowMs
    // A step stops at a key of another partition if a script has not declared it, or if a split has intervened.
    const onResponse = (response: ProgramResponse): void => {
      if (response.kind === 'failed' || response.stop?.kind !== 'key') return callback(response)
      if (request.steps[response.replies.length]!.tag === undefined) callback(response)
      else if (response.replies.length > 0) callback({ ...response, stop: { kind: 'full' } })
      else this.#coordinate(request, this.#optionsSince(beganMs, options), callback, ticket)
    }
    this.#dispatch(request, options, onResponse, ticket)
  }

  /** The options for a program's next stage. Only a firm timeout is shortened: others have to outlast long programs. */
  #optionsSince(beganMs: number, options: StoreOptions): StoreOptions {
    return this.#node.gateway.busy.isFirm(options) ? shortenTimeout(options, this.#node.turn.nowMs - beganMs) : options
  }

  #coordinate(
    request: ProgramRequest,
    options: StoreOptions,
    callback: (response: ProgramResponse) => void,
    ticket: number | undefined
  ): void {
    const unrestricted = buildProgram(request, ticket)
    const restrictedToken = options.requester?.restrictedToken
    const program = restrictedToken === undefined ? unrestricted : { ...unrestricted, restrictedToken }
    const excess = validateSize(program)
    if (excess !== undefined) return callback(failure(excess))
    const beganMs = this.#node.turn.nowMs
    this.#readOptimistically(this.#node, this, request, options, (response) => {
      if (response !== undefined) return callback(response)
      this.coordinated.add(request)
      this.#sendWithoutScripts(program, 'coordinate', this.#optionsSince(beganMs, options), callback)
    })
  }

  /** Sends `request` to its partition as a read or a write. */
  #dispatch(
    request: ProgramRequest,
    options: StoreOptions,
    callback: (response: ProgramResponse) => void,
    ticket: number | undefined
  ): void {
    const { steps } = request
    const full = buildProgram(request, ticket)
    const isWrite = hasWrites(steps)
    // A probe would not find the result of an earlier attempt.
    const isProbed = isWrite && request.isOrdered !== true && onlyPolls(steps) && steps[0]!.idempotency === undefined
    if (isWrite && !isProbed && isBatchable(full)) return this.batcher.add(full, options, callback)
    const excess = validateSize(full)
    if (excess !== undefined) return callback(failure(excess))
    if (isProbed) return this.#probe(request, full, options, callback)
    if (isWrite || request.isOrdered !== true)
      return this.#sendWithoutScripts(full, isWrite ? 'write' : 'read', options, callback)
    // A read with `isOrdered` goes through the Raft log, so that it runs after the blocked commands that earlier writes
    // have woken. If its reply is too long for the log, it is run again as a plain read, outside the log.
    this.#sendWithoutScripts({ ...full, replyBytesMax: LOGGED_READ_BYTES_MAX }, 'write', options, (first) => {
      if (first.kind === 'ran' && first.stop?.kind === 'full' && first.replies.length === 0)
        this.#sendWithoutScripts(full, 'read', options, callback)
      else callback(first)
    })
  }

  /**
   * Runs write commands that often find nothing to do (`Command.isPoll`) as a linearizable read, to keep them out of
   * the Raft log. If one would change something, all steps run again as a write.
   */
  #probe(
    request: ProgramRequest,
    program: Program,
    options: StoreOptions,
    callback: (response: ProgramResponse) => void
  ): void {
    const { turn } = this.#node
    const beganMs = turn.nowMs
    this.#sendWithoutScripts(program, 'read', { ...options, consistency: 'linearizable' }, (response) => {
      if (response.kind === 'failed' || response.stop?.kind !== 'full') return callback(response)
      const remaining = remainingOptions(this.#node, options, beganMs)
      this.#dispatch({ ...request, isOrdered: true }, remaining, callback, program.ticket)
    })
  }

  /**
   * Sends a program without its script sources, which are long and usually cached at the master. They are sent only if
   * the master requests them.
   */
  #sendWithoutScripts(
    full: Program,
    route: Route,
    options: StoreOptions,
    callback: (response: ProgramResponse) => void
  ): void {
    const { scripts } = full
    const short =
      scripts.length === 0 ? full : { ...full, scripts: scripts.map(({ sum }) => ({ sum, text: undefined })) }
    this.#send(short, route, options, (first) => {
      if (first.kind === 'ran' && first.stop?.kind === 'scripts') this.#send(full, route, options, callback)
      else callback(first)
    })
  }

  #send(program: Program, route: Route, options: StoreOptions, callback: (response: ProgramResponse) => void): void {
    const { gateway, turn } = this.#node
    const bucket = route === 'coordinate' ? COORDINATOR_BUCKET : program.bucket
    if (route === 'read') {
      gateway.query(
        bucket,
        { kind: 'program', program },
        options,
        (found) => callback(found.kind === 'failed' ? found : toResponse(found.result.result)),
        turn.nowMs
      )
      return
    }
    const decode = this.#createDecoder(bucket)
    const write =
      route === 'write'
        ? ({ op: 'program', program } as const)
        : ({ op: 'coordinate', request: { kind: 'program', program } } as const)
    gateway.command(bucket, write, options, (done) => callback(decode(done)), turn.nowMs)
  }

  /**
   * Returns a function that converts a write's response to a `ProgramResponse`. It is for the very next write sent
   * through the gateway, and must be created right before that write, because it captures the write's sequence number.
   */
  #createDecoder(bucket: Bucket): (response: CommandResponse) => ProgramResponse {
    const { nextSequence: sequence, floor } = this.#node.gateway
    return (done) => {
      if (done.kind === 'command' && done.result.kind === 'program')
        this.#recordOutput(
          bucket,
          { sequence, bytes: OUTPUT_OVERHEAD_BYTES + (done.result.output?.length ?? 0) },
          floor
        )
      return done.kind === 'failed' ? done : toResponse(done.result)
    }
  }

  /**
   * A partition retains the output of each program, in case this node retries it. This method tracks those outputs, and
   * acknowledges them explicitly once they total `UNCONFIRMED_BYTES_MAX`. Normally they are acknowledged by the floor
   * that is logged with each write: this node's lowest pending sequence number. But a write that waits for another
   * partition holds the floor back, and the last outputs would stay until the next write.
   * @param loggedFloor a lower bound of the floor that was logged with this program
   */
  #recordOutput(bucket: Bucket, output: KeptOutput, loggedFloor: number): void {
    const { cluster, gateway, turn } = this.#node
    if (cluster.map === undefined) return
    const { id } = partitionAt(cluster.map, bucket)
    let kept = this.#unconfirmed.get(id)
    if (kept === undefined) {
      if (this.#unconfirmed.size >= 2 * cluster.map.partitions.length) this.#unconfirmed.clear() // drop merged partitions
      this.#unconfirmed.set(id, (kept = { outputs: [], bytes: 0 }))
    }
    while ((kept.outputs[0]?.sequence ?? Infinity) < loggedFloor) kept.bytes -= kept.outputs.shift()!.bytes
    kept.outputs.push(output)
    kept.bytes += output.bytes
    if (kept.bytes < UNCONFIRMED_BYTES_MAX) return
    this.#unconfirmed.delete(id)
    const received = kept.outputs.map(({ sequence }) => sequence).filter((each) => each >= gateway.floor)
    const program = { ...ownProgram(bucket, 0), received }
    gateway.command(bucket, { op: 'program', program }, { timeoutMs: OWN_TIMEOUT_MS }, () => {}, turn.nowMs)
  }
}

function buildProgram(
  { database, protocol, steps, scripts = [], permissions, replyBytesMax }: ProgramRequest,
  ticket: number | undefined
): Program {
  return {
    bucket: stepBucket(database, steps[0]),
    database,
    protocol,
    steps,
    scripts,
    permissions,
    replyBytesMax,
    ticket
  }
}

function validateSize(program: Program): KvErrorDetail | undefined {
  const tooLarge = (count: number, countMax: number): KvErrorDetail | undefined =>
    count > countMax ? { code: 'batch_too_large', what: 'bytes', count, countMax } : undefined
  let error = tooLarge(programBytes(program), PROGRAM_SIZE_BYTES_MAX)
  for (const step of program.steps) error ??= tooLarge(stepBytes(step), STEP_SIZE_BYTES_MAX)
  return error
}

/** Wraps the callback of a step with an idempotency key, so that a retry gets the response of the first attempt. */
const withFirstResult =
  (callback: (response: ProgramResponse) => void) =>
  (response: ProgramResponse): void => {
    const first = response.kind === 'ran' ? decodeRetryReply(response.replies[0]) : undefined
    callback(first === undefined ? response : toResponse(first))
  }

function toResponse(result: StoreResult | LocalProgramResult): ProgramResponse {
  if (result.kind !== 'program') return failureOf(result)
  const output = 'decoded' in result ? result.decoded : result.output && decodeProgramOutput(result.output)
  if (output === undefined)
    return failure({ code: 'write_unknown', reason: 'it has run, but its reply is no longer kept' })
  const { replies, messages, stop, revisionOffsets } = output
  return {
    kind: 'ran',
    revision: result.revision,
    hasOffers: result.hasOffers,
    replies,
    messages,
    stop,
    revisionOffsets
  }
}
