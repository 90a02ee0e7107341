/** `MGET` and `EXISTS` across partitions, without locks (`src/core/transactions/DESIGN.md`, "Optimistic reads"). */
import { toRevision } from '../../base/index.js'
import { KEY_SIZE_BYTES_MAX, KEYS_QUERY_COUNT_MAX, STEP_OUTPUT_BYTES_MAX } from '../../../protocols/kv/index.js'
import type { ByteString, KeyState, ProgramStep, RecordName } from '../../../protocols/kv/index.js'
import { partitionAt, recoveryCountOf } from '../../core/cluster-map/index.js'
import { bucketOf } from '../../core/placement/index.js'
import { bytesOf, encodeReply, errorReply, PROGRAM_BUDGET, replyTooLarge } from '../../core/redis/index.js'
import type { ProgramRequest, ProgramResponse, StoreOptions } from '../../ports/index.js'
import {
  failure,
  inParallel,
  remainingOptions,
  type StepDone,
  type StoreContext
} from '../operations/bucket-requests.js'
import type { OptimisticReader } from '../operations/programs/program-dispatcher.js'

const ATTEMPT_COUNT_MAX = 2
const QUERIES_IN_FLIGHT_MAX = 64
/** The bytes of values that the first pass may fetch. The second knows the sizes, and fetches the rest. */
const FIRST_PASS_BYTES_MAX = 1024 * 1024

interface KeyRead {
  readonly state: KeyState
  /** The revision of the key's partition at this read. */
  readonly since: number
  /** The sum of the recovery counts of the replica and of this node. Either may learn of a recovery first. */
  readonly recoveryCount: number
}

type Reads = Map<ByteString, KeyRead>

const isMget = ({ commands }: ProgramStep): boolean => commands[0]![0] === 'mget'
const keysOf = ({ commands }: ProgramStep): ByteString[] => commands[0]!.slice(1)

const isEligible = ({ isTransaction, checks, commands: [words = []] }: ProgramStep): boolean =>
  !isTransaction &&
  checks.length === 0 &&
  (words[0] === 'mget' || words[0] === 'exists') &&
  words.length > 1 &&
  words.every(({ length }) => length > 0 && length <= KEY_SIZE_BYTES_MAX)

/** Whether a key has had the same value, or none, at all times between two reads. A recovery reuses revisions. */
const isUnchanged = (first: KeyRead, { state, recoveryCount }: KeyRead): boolean =>
  recoveryCount === first.recoveryCount &&
  state.exists === first.state.exists &&
  (state.exists ? state.revision === first.state.revision : state.revision <= first.since)

export const readOptimistically: OptimisticReader = (node, request, options, callback) => {
  if (request.steps.length > 0 && request.steps.every(isEligible))
    new OptimisticRead(node, request, options, callback).attempt()
  else callback(undefined)
}

class OptimisticRead {
  readonly #node: StoreContext
  readonly #request: ProgramRequest
  readonly #options: StoreOptions
  readonly #callback: (response: ProgramResponse | undefined) => void
  readonly #beganMs: number
  readonly #replyBytesMax: number
  /** Each key once, in the order of the buckets. */
  readonly #names: readonly RecordName[]
  #attemptCount = 0

  constructor(...[node, request, options, callback]: Parameters<OptimisticReader>) {
    this.#node = node
    this.#request = request
    this.#options = options
    this.#callback = callback
    this.#beganMs = node.turn.nowMs
    this.#replyBytesMax = Math.min(request.replyBytesMax ?? Infinity, STEP_OUTPUT_BYTES_MAX)
    const names = new Map<ByteString, RecordName>()
    for (const step of request.steps)
      for (const name of keysOf(step))
        if (names.get(name)?.needsValue !== true)
          names.set(name, { type: 'key', bucket: bucketOf(bytesOf(name)), name, needsValue: isMget(step) })
    this.#names = [...names.values()].sort((left, right) => left.bucket - right.bucket)
  }

  attempt(): void {
    if (this.#attemptCount++ === ATTEMPT_COUNT_MAX) return this.#callback(undefined)
    const shareBytes = Math.min(FIRST_PASS_BYTES_MAX, this.#replyBytesMax) / this.#names.length
    this.#readAll(
      this.#names,
      () => shareBytes,
      (reads, queryCount) => this.#validate(reads, queryCount)
    )
  }

  /** The second pass. If no key has changed, the first pass has seen the state at the instant between the two. */
  #validate(reads: Reads, queryCount: number): void {
    const steps = this.#selectSteps(reads)
    const missingBytes = new Map<ByteString, number>()
    for (const key of steps.filter(isMget).flatMap(keysOf)) {
      const { sizeBytes, text } = reads.get(key)!.state
      if (sizeBytes !== undefined && text === undefined) missingBytes.set(key, sizeBytes)
    }
    const needsValidation = queryCount > 1 && this.#options.consistency !== 'local'
    const names = this.#names
      .filter(({ name }) => needsValidation || missingBytes.has(name))
      .map(({ type, bucket, name }) => ({ type, bucket, name, needsValue: missingBytes.has(name) }))
    const compare = (rereads: Reads): void => {
      for (const [key, reread] of rereads) {
        if (!isUnchanged(reads.get(key)!, reread)) return this.attempt()
        if (missingBytes.has(key)) reads.set(key, reread)
      }
      this.#respond(steps, reads)
    }
    this.#readAll(names, (key) => missingBytes.get(key) ?? 0, compare)
  }

  /** The leading steps whose values fit into one response. */
  #selectSteps(reads: Reads): readonly ProgramStep[] {
    const { steps } = this.#request
    let totalBytes = 0
    for (const [at, step] of steps.entries()) {
      const bytes = valueBytesOf(step, reads)
      if (totalBytes >= PROGRAM_BUDGET.bytes || bytes > this.#replyBytesMax) return steps.slice(0, at)
      totalBytes += bytes
    }
    return steps
  }

  #respond(selected: readonly ProgramStep[], reads: Reads): void {
    const { steps, protocol } = this.#request
    const replies: ByteString[] = []
    for (const step of selected) {
      const states = keysOf(step).map((key) => reads.get(key)!.state)
      const found = isMget(step) ? states.map(({ text }) => text ?? null) : states.filter(({ exists }) => exists).length
      const reply = encodeReply(found, protocol)
      if (reply.length > this.#replyBytesMax) break
      replies.push(reply)
    }
    if (replies.length === 0 && this.#replyBytesMax === STEP_OUTPUT_BYTES_MAX)
      replies.push(encodeReply(errorReply(replyTooLarge(this.#replyBytesMax).message), protocol))
    const stop = replies.length < steps.length ? ({ kind: 'full' } as const) : undefined
    this.#callback({ kind: 'ran', revision: toRevision(0), hasOffers: false, replies, messages: [], stop })
  }

  /**
   * Runs one pass. Calls `done` after its last response, or fails the request.
   * @param budgetOf the bytes of values that a key adds to its query's limit
   */
  #readAll(
    all: readonly RecordName[],
    budgetOf: (key: ByteString) => number,
    done: (reads: Reads, queryCount: number) => void
  ): void {
    const { cluster, gateway, turn } = this.#node
    const reads: Reads = new Map()
    const groups = this.#groupByPartition(all)
    const read = (names: readonly RecordName[], end: StepDone): void => {
      const bytesMax = Math.floor(names.reduce((sum, { name }) => sum + budgetOf(name), 0))
      gateway.query(
        names[0]!.bucket,
        { kind: 'keys', names, bytesMax },
        remainingOptions(this.#node, this.#options, this.#beganMs),
        (response) => {
          if (response.kind === 'failed') return end(response.detail)
          const { states, revision: since } = response.result
          if (states.length === 0 || states.length > names.length)
            return end({ code: 'internal', reason: `a replica returned ${states.length} of ${names.length} keys` })
          const recoveryCount = response.result.recoveryCount + recoveryCountOf(cluster.map!)
          for (const [at, state] of states.entries()) reads.set(names[at]!.name, { state, since, recoveryCount })
          if (states.length < names.length) groups.push(names.slice(states.length)) // the partition has split
          end(undefined)
        },
        turn.nowMs
      )
    }
    inParallel(groups, QUERIES_IN_FLIGHT_MAX, read, ([error]) =>
      error === undefined ? done(reads, groups.length) : this.#callback(failure(error))
    )
  }

  #groupByPartition(names: readonly RecordName[]): RecordName[][] {
    const groups: RecordName[][] = []
    let last = -1
    for (const name of names) {
      if (name.bucket > last || groups.at(-1)!.length === KEYS_QUERY_COUNT_MAX) {
        last = partitionAt(this.#node.cluster.map!, name.bucket).range.last
        groups.push([])
      }
      groups.at(-1)!.push(name)
    }
    return groups
  }
}

const valueBytesOf = (step: ProgramStep, reads: Reads): number =>
  isMget(step) ? keysOf(step).reduce((sum, key) => sum + (reads.get(key)!.state.sizeBytes ?? 0), 0) : 0
