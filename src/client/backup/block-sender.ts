/** `POST /v1/blocks`, repeated until each block has its result (`DESIGN.md`, "Writing blocks"). */
import { randomUUID } from 'node:crypto'
import { BLOCK_DEADLINE_MS_MAX, encodeSentBlocks } from '../../../protocols/kv/index.js'
import type { BlockCounts, SentBlock } from '../../../protocols/kv/index.js'
import { GoKeyDbError, isTemporary, nowMs, pauseMs, sleep } from '../database/index.js'
import { errorIn, isObject, parseObject } from '../http/index.js'
import type { JsonObject } from '../http/index.js'
import type { Cluster } from './cluster.js'
import { BackupError } from './errors.js'
import { shaped } from './format.js'

/** How far a deadline is ahead, in ms. The rest of `BLOCK_DEADLINE_MS_MAX` allows for errors in the time. */
const DEADLINE_MS = 2 * 60_000
/**
 * A slot's record is kept for twice `BLOCK_DEADLINE_MS_MAX`. So it outlives the deadline of the block that wrote it by
 * at least this many ms.
 */
const RECORD_BEYOND_DEADLINE_MS = BLOCK_DEADLINE_MS_MAX
const ROUNDS_PER_BLOCK_MAX = 8

/** Encoded keys that make a block. */
export interface Unsent {
  readonly bucket: number
  readonly keys: Buffer
}

interface Open extends Unsent, Omit<SentBlock, 'keys'> {
  deadlineMs: number
  /** Whether a copy with this deadline may have been applied. */
  isInDoubt: boolean
}

function resultsIn(body: Uint8Array, count: number): { timeMs: number; blocks: readonly JsonObject[] } {
  const answer = shaped<{ timeMs: number; blocks: unknown }>(parseObject(body), ['timeMs'])
  const blocks = Array.isArray(answer?.blocks) ? answer.blocks.filter(isObject) : undefined
  if (answer === undefined || blocks?.length !== count) throw notOurs()
  return { timeMs: answer.timeMs, blocks }
}

const notOurs = (): BackupError => new BackupError('the answer is not that of a GoKeyDB node; check the address')

/** One session of slots. */
export class BlockSender {
  readonly #cluster: Cluster
  readonly #mode: SentBlock['mode']
  readonly #signal: AbortSignal
  readonly #session = randomUUID()
  /** For each bucket, the slots whose blocks have no result yet. */
  readonly #busySlots = new Map<number, Set<number>>()
  #sequence = 0
  /** The cluster's time minus `nowMs`. */
  #offsetMs: number | undefined

  constructor(cluster: Cluster, mode: SentBlock['mode'], signal: AbortSignal) {
    this.#cluster = cluster
    this.#mode = mode
    this.#signal = signal
  }

  /** The cluster's time, in ms since 1970. Needs `begin`. */
  get timeMs(): number {
    return Math.round(nowMs() + (this.#offsetMs ?? 0))
  }

  /** Asks for the time, unless it is known. */
  async begin(): Promise<void> {
    if (this.#offsetMs === undefined) await this.#post([])
  }

  /**
   * Resolves once each block has been applied, and none of its copies can take effect any more.
   * @param applied is called once for each block
   * @returns false if some blocks had to be sent again, or an attempt had an unknown outcome
   * @throws {GoKeyDbError | BackupError}
   */
  async send(blocks: readonly Unsent[], applied: (bucket: number, counts: BlockCounts) => void): Promise<boolean> {
    let open = blocks.map((block) => this.#open(block))
    // Each round gets a result or a new deadline for at least one block, or fails after the cluster's timeout.
    for (let round = 1; round <= ROUNDS_PER_BLOCK_MAX * blocks.length; round++) {
      const results = await this.#post(open)
      const isSmooth = round === 1 && !open.some(({ isInDoubt }) => isInDoubt)
      open = open.filter((block, at) => {
        const counts = countsOf(block, results[at] as JsonObject)
        if (counts === undefined) return true
        this.#busySlots.get(block.bucket)?.delete(block.slot)
        applied(block.bucket, counts)
        return false
      })
      if (open.length === 0) return isSmooth
      await sleep(pauseMs(round), this.#signal)
    }
    throw new BackupError('blocks keep arriving after their deadlines; check the clocks of the nodes')
  }

  /** Takes the lowest free slot, because the cluster keeps a record for each. */
  #open({ bucket, keys }: Unsent): Open {
    const busy = this.#busySlots.get(bucket) ?? new Set()
    let slot = 0
    while (busy.has(slot)) slot++
    this.#busySlots.set(bucket, busy.add(slot))
    const deadlineMs = this.timeMs + DEADLINE_MS
    return { bucket, keys, slot, sequence: ++this.#sequence, mode: this.#mode, deadlineMs, isInDoubt: false }
  }

  async #post(blocks: readonly Open[]): Promise<readonly JsonObject[]> {
    const answer = await this.#cluster.ask(
      {
        method: 'POST',
        path: `/v1/blocks?session=${this.#session}`,
        headers: { 'content-type': 'application/octet-stream' },
        body: encodeSentBlocks(blocks),
        effect: blocks.length === 0 ? 'read' : 'repeatable',
        // A node that is cut off from the others fails every block. Then the next node is asked.
        failureIn: ({ body }) => {
          const errors = resultsIn(body, blocks.length).blocks.map(errorIn)
          if (errors.includes(undefined)) return undefined
          return errors.find((error) => error?.outcome === 'unknown') ?? errors[0]
        }
      },
      { signal: this.#signal }
    )
    const { timeMs, blocks: results } = resultsIn(answer.body, blocks.length)
    this.#offsetMs = timeMs - nowMs()
    if (answer.isInDoubt === true) for (const block of blocks) block.isInDoubt = true
    return results
  }
}

/** Undefined if the block has to be sent again, for which this prepares it. */
function countsOf(block: Open, result: JsonObject): BlockCounts | undefined {
  const error = errorIn(result)
  if (error !== undefined) {
    block.isInDoubt ||= error.outcome === 'unknown'
    if (isTemporary(error)) return undefined
    throw error as GoKeyDbError
  }
  const { lateAtMs } = result
  if (typeof lateAtMs !== 'number') {
    const counts = shaped<BlockCounts>(result, ['written', 'kept', 'expired', 'deleted'])
    if (counts === undefined) throw notOurs()
    return counts
  }
  // No copy with the old deadline can be applied from now on. One that was applied before would have been found, unless
  // its record has expired.
  if (block.isInDoubt && lateAtMs >= block.deadlineMs + RECORD_BEYOND_DEADLINE_MS)
    throw new GoKeyDbError(
      `some keys of bucket ${block.bucket} may or may not have been written: their answer was lost, and the cluster no longer remembers it`,
      { code: 'write_unknown', outcome: 'unknown' }
    )
  block.deadlineMs = lateAtMs + DEADLINE_MS
  block.isInDoubt = false
  return undefined
}
