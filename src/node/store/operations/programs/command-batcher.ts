import { outcomeByCode, toRevision } from '../../../../base/index.ts'
import type { Bucket } from '../../../../base/index.ts'
import { BATCH_CALL_COUNT_MAX, programBytes, SKIPPED_CALL } from '../../../../../protocols/kv/index.ts'
import type { Program, ProgramStep } from '../../../../../protocols/kv/index.ts'
import type { ProgramResponse, StoreOptions } from '../../../../ports/index.ts'
import type { ClientRequest, CommandResponse } from '../../requests/client-request.ts'
import type { CallContext } from '../bucket-requests.ts'

/**
 * The largest client request (call) that is combined with others into a batch, in bytes; larger ones gain little. This
 * limits a batch to 256 KiB.
 */
const CALL_BYTES_MAX = 2048

const programOf = ({ write }: ClientRequest): Program => (write as { readonly program: Program }).program

/**
 * Creates the decoder for the next write to `bucket` that this node sends. The decoder converts that write's response
 * to the replies of its Redis commands.
 */
type CreateDecoder = (bucket: Bucket) => (response: CommandResponse) => ProgramResponse

/**
 * Whether a program that writes can be batched with other clients' programs. It must be small, and use no option, such
 * as scripts or permissions, that a batch cannot keep separately for each client.
 */
export const isBatchable = (program: Program): boolean =>
  program.scripts.length === 0 &&
  program.permissions === undefined &&
  program.ticket === undefined &&
  program.replyBytesMax === undefined &&
  programBytes(program) <= CALL_BYTES_MAX

/**
 * Combines small writes of concurrent clients into one batch of commands, which is executed as a single request
 * (`../DESIGN.md`, "Batching").
 */
export class CommandBatcher {
  readonly #node: CallContext
  readonly #createDecoder: CreateDecoder

  constructor(node: CallContext, createDecoder: CreateDecoder) {
    this.#node = node
    this.#createDecoder = createDecoder
  }

  /** Submits a client's program, which must be `isBatchable`. */
  add(program: Program, options: StoreOptions, callback: (result: ProgramResponse) => void): void {
    const { gateway, turn } = this.#node
    const decode = this.#createDecoder(program.bucket)
    gateway.call(program, options, (result) => callback(result.kind === 'ran' ? result : decode(result)), turn.nowMs)
  }

  /** Sends those of the requests that can share a write as batches, and returns the others. */
  combine(due: readonly ClientRequest[]): readonly ClientRequest[] {
    if (due.length < 2) return due
    const groups = Map.groupBy(due, (request) => this.#groupOf(request))
    const alone: ClientRequest[] = []
    for (const [id, calls] of groups)
      if (id === undefined || calls.length === 1) alone.push(...calls)
      else
        for (let at = 0; at < calls.length; at += BATCH_CALL_COUNT_MAX)
          this.#send(calls.slice(at, at + BATCH_CALL_COUNT_MAX))
    return alone
  }

  /** The calls of a batch have one database, protocol and timeout, and with several partitions one bucket. */
  #groupOf(request: ClientRequest): string | undefined {
    if (!request.isCombinable || request.stage === 'done') return undefined
    const { bucket, database, protocol } = programOf(request)
    return `${database} ${this.#node.cluster.isSinglePartition ? 'all' : bucket} ${protocol} ${request.timeoutMs}`
  }

  #send(calls: readonly ClientRequest[]): void {
    const { gateway, turn } = this.#node
    const decode = this.#createDecoder(calls[0]!.bucket)
    gateway.sendBatch(
      { members: calls, build: () => ({ op: 'program', program: buildBatch(calls) }) },
      (response) => this.#distribute(calls, decode(response)),
      turn.nowMs
    )
  }

  /**
   * Splits the response to a batch among the client requests (`calls`) that were combined into it. If the batch failed
   * and certainly changed nothing, each request is sent again on its own, so that it gets its own error.
   */
  #distribute(calls: readonly ClientRequest[], result: ProgramResponse): void {
    const { gateway } = this.#node
    if (result.kind === 'failed') {
      for (const request of calls)
        if (outcomeByCode[result.detail.code] === 'unchanged') gateway.release(request)
        else gateway.complete(request, result)
      return
    }
    const { hasOffers, messages, revisionOffsets } = result
    let end = 0
    calls.forEach((request, at) => {
      const offset = revisionOffsets?.[at] ?? SKIPPED_CALL
      if (offset === SKIPPED_CALL) return gateway.release(request)
      const replies = result.replies.slice(end, (end += programOf(request).steps.length))
      const revision = toRevision(Math.max(0, result.revision - offset))
      gateway.complete(request, { kind: 'ran', revision, hasOffers, replies, messages, stop: undefined })
    })
  }
}

/**
 * Concatenates the Redis commands of several client requests (`calls`) into one program. A request that has already
 * ended keeps its position but adds no commands, so that the output lines up with `calls` even on a retry.
 */
function buildBatch(calls: readonly ClientRequest[]): Program {
  const { bucket, database, protocol, scripts } = programOf(calls[0]!)
  const steps: ProgramStep[] = []
  const callLengths = calls.map((request) => {
    const own = request.stage === 'done' ? [] : programOf(request).steps
    steps.push(...own)
    return own.length
  })
  return { bucket, database, protocol, steps, scripts, callLengths }
}
