import { splitInline } from '../../../base/index.ts'
import { VALUE_BYTES_MAX } from '../../../ports/index.ts'
import { copyBuffers } from './copy-buffers.ts'
import { scanGets, scanSets } from './runs.ts'

const [TAB, LF, CR, SPACE, DOLLAR, STAR, MINUS, ZERO, DELETE] = [0x09, 0x0a, 0x0d, 0x20, 0x24, 0x2a, 0x2d, 0x30, 0x7f]
const NOTHING = Buffer.alloc(0)

/**
 * The maximum size of an inline command. This limit and the next two are those of Redis. Input beyond them is a
 * protocol error.
 */
const INLINE_BYTES_MAX = 64 * 1024
const ARGUMENT_COUNT_MAX = 2 ** 31 - 1
const BULK_BYTES_MAX = 512 * 1024 * 1024
/**
 * A command with more arguments than this after its name is skipped, because processing it would block the event loop.
 */
export const KEPT_ARGUMENT_COUNT_MAX = 200_000
/** The longest line with a count or a length, without its line break. */
const HEADER_BYTES_MAX = 21
/** What each argument is assumed to take in memory besides its bytes. */
const ARGUMENT_OVERHEAD_BYTES = 100
/**
 * A command may keep its input chunk alive, instead of copying its arguments, if the chunk is at most this size (one
 * `SocketReader` slab) or four times the command's size.
 */
const SMALL_CHUNK_BYTES_MAX = 16 * 1024
const NAME_BYTES_MAX = 28

/**
 * One result of parsing: a command, a skipped command, or a protocol error (`broken`). After a protocol error, the
 * `CommandReader` must not be used any more.
 */
export type Input =
  /** A complete command. `sizeBytes` is an estimate of the memory that it takes. */
  | { readonly kind: 'command'; readonly args: readonly Buffer[]; readonly sizeBytes: number }
  /**
   * A well-formed command that was skipped without being buffered. `name` is its first word in Latin-1, or empty if
   * that was skipped too.
   */
  | { readonly kind: 'skipped'; readonly reason: SkipReason; readonly name: string }
  | { readonly kind: 'broken'; readonly reason: string }

/** Consecutive pipelined `GET`s that were parsed together: their keys, and an estimate of the memory that they take. */
export interface GetRun {
  readonly keys: readonly Buffer[]
  readonly sizeBytes: number
}

/** Consecutive pipelined `SET` commands that were parsed together. `values` has one value for each key. */
export interface SetRun extends GetRun {
  readonly values: readonly Buffer[]
}

/**
 * Why a command was skipped without being buffered: an argument is larger than a value may be, there are too many
 * arguments, or `CommandBudget` has rejected the command.
 */
export type SkipReason = 'argument_too_large' | 'too_many_arguments' | 'command_too_large' | 'over_budget'

/**
 * Decides whether the parser may keep buffering a command that has grown to `sizeBytes`. Returns undefined if so, or
 * the reason to skip the command. With `wait`, the parser stops, and checks again at its next call.
 */
export type CommandBudget = (sizeBytes: number) => SkipReason | 'wait' | undefined

const broken = (reason: string): Input => ({ kind: 'broken', reason })
const nameOf = (args: readonly Buffer[]): string => args[0]?.toString('latin1', 0, NAME_BYTES_MAX) ?? ''

/**
 * Parses a stream of commands: arrays of bulk strings, and inline commands. Its work is linear in the input, however
 * that is divided.
 */
export class CommandReader {
  readonly #budget: CommandBudget
  #bytes: Buffer = NOTHING
  #at = 0
  /** The arguments of the present command so far, and how many are still to come. */
  #args: Buffer[] = []
  #missingCount = 0
  #sizeBytes = 0
  #skipReason: SkipReason | undefined
  #skippedName = ''
  /**
   * The buffer for an argument that spans several input chunks. Undefined if the argument is being skipped.
   * `#missingBytes` counts its bytes that have yet to arrive, including its line break.
   */
  #bulk: Buffer | undefined
  #missingBytes = 0
  /** The beginning of an inline command that spans chunks. */
  #line = ''
  #awaitsBudget = false

  constructor(budget: CommandBudget) {
    this.#budget = budget
  }

  /** Adds input. The reader and its commands refer to these bytes, so they must not change. */
  push(chunk: Buffer): void {
    this.#bytes = this.#at === this.#bytes.length ? chunk : Buffer.concat([this.#bytes.subarray(this.#at), chunk])
    this.#at = 0
  }

  /** Whether input is left that `next` has not consumed. */
  get hasUnread(): boolean {
    return this.#at < this.#bytes.length
  }

  /** Whether a command has begun to arrive, and is not complete. */
  get isInCommand(): boolean {
    return this.hasUnread || this.#hasBegun
  }

  get #hasBegun(): boolean {
    return this.#missingCount > 0 || this.#missingBytes > 0 || this.#line !== ''
  }

  /** Whether the last call of `next` stopped because the command has to wait for room in the memory budget. */
  get awaitsBudget(): boolean {
    return this.#awaitsBudget
  }

  /** The memory of the command that has begun to arrive, in bytes. */
  get unfinishedBytes(): number {
    return this.#sizeBytes + this.#line.length
  }

  /**
   * Returns the next command, or undefined if more input or capacity is needed. Empty commands are skipped, as in
   * Redis.
   */
  next(): Input | undefined {
    this.#awaitsBudget = false
    while (this.hasUnread) {
      const from = this.#at
      const found = this.#step()
      // Drops the reference to the consumed input chunk now. If the connection goes idle, `next` is not called again,
      // and the chunk would stay in memory.
      if (found !== undefined && !this.hasUnread) this.push(NOTHING)
      if (found !== undefined || this.awaitsBudget) return found
      if (this.#at === from) break
    }
    this.#keepOnlyRest()
    return undefined
  }

  /**
   * Consumes up to `countMax` pipelined `GET`s. Returns undefined, consuming nothing, if another command is among them.
   * A result without keys means that more input is needed.
   */
  nextGets(countMax: number): GetRun | undefined {
    if (this.#hasBegun) return undefined
    const keys: Buffer[] = []
    const end = scanGets(this.#bytes, this.#at, countMax, keys)
    if (end < 0) return undefined
    const sizeBytes = end - this.#at + keys.length * ARGUMENT_OVERHEAD_BYTES
    this.#at = end
    const run = { keys: keys.length > 0 && this.#isChunkTooLargeFor(sizeBytes) ? copyBuffers(keys) : keys, sizeBytes }
    if (keys.length === 0 || !this.hasUnread) this.#keepOnlyRest()
    return run
  }

  /**
   * Parses all remaining input, if it consists of at most `countMax` `SET`s without options and `fits` accepts them.
   * Otherwise returns undefined, and consumes nothing.
   */
  nextSets(countMax: number, fits: (count: number, sizeBytes: number) => boolean): SetRun | undefined {
    const sets = this.#hasBegun ? undefined : scanSets(this.#bytes, this.#at, countMax)
    if (sets === undefined) return undefined
    const { keys, values } = sets
    const sizeBytes = this.#bytes.length - this.#at + 3 * keys.length * ARGUMENT_OVERHEAD_BYTES
    if (this.#isChunkTooLargeFor(sizeBytes) || !fits(keys.length, sizeBytes)) return undefined
    this.#bytes = NOTHING
    this.#at = 0
    return { keys, values, sizeBytes }
  }

  #isChunkTooLargeFor(commandBytes: number): boolean {
    return this.#bytes.buffer.byteLength > Math.max(SMALL_CHUNK_BYTES_MAX, 4 * commandBytes)
  }

  /** Keeps only the unread input, so that an idle connection retains no chunk. */
  #keepOnlyRest(): void {
    this.#releaseChunk()
    this.#bytes = this.hasUnread ? Buffer.from(this.#bytes.subarray(this.#at)) : NOTHING
    this.#at = 0
  }

  /** Copies the current command's arguments if they would otherwise keep a much larger input chunk in memory. */
  #releaseChunk(): void {
    if (this.#args.length === 0) return
    const [args, { buffer }] = [this.#args, this.#bytes]
    let [from, bytes] = [args.length, 0]
    while (args[from - 1]?.buffer === buffer && bytes < buffer.byteLength / 4)
      bytes += args[--from]!.length + ARGUMENT_OVERHEAD_BYTES
    if (bytes > 0 && bytes < buffer.byteLength / 4) args.push(...copyBuffers(args.splice(from)))
  }

  #step(): Input | undefined {
    if (this.#missingBytes > 0) return this.#continueBulk()
    if (this.#missingCount > 0) return this.#readBulk()
    if (this.#line !== '' || this.#bytes[this.#at] !== STAR) return this.#readInline()
    const count = this.#readNumber()
    if (count === undefined) return undefined
    if (!(count <= ARGUMENT_COUNT_MAX)) return broken('invalid multibulk length')
    this.#missingCount = Math.max(0, count)
    return undefined
  }

  /**
   * Consumes a line with a type byte and an integer.
   * @returns undefined if the line is not complete, and NaN if it is something else
   */
  #readNumber(): number | undefined {
    const bytes = this.#bytes
    const isNegative = bytes[this.#at + 1] === MINUS
    const first = this.#at + (isNegative ? 2 : 1)
    let number = 0
    for (let at = first; at < bytes.length; at++) {
      const digit = bytes[at]! - ZERO
      if (digit >= 0 && digit <= 9 && at - this.#at < HEADER_BYTES_MAX) number = number * 10 + digit
      else if (bytes[at] !== CR || at === first) return NaN
      else if (at + 1 < bytes.length) {
        this.#at = at + 2
        return bytes[at + 1] !== LF ? NaN : isNegative ? -number : number
      }
    }
    return undefined
  }

  #readBulk(): Input | undefined {
    const bytes = this.#bytes
    const from = this.#at
    const type = bytes[from]!
    if (type !== DOLLAR) return broken(`expected '$', got '${String.fromCharCode(type)}'`)
    const size = this.#readNumber()
    if (size === undefined) return undefined
    if (!(size >= 0 && size <= BULK_BYTES_MAX)) return broken('invalid bulk length')
    if (this.#skipReason === undefined) this.#grow(size)
    if (this.#awaitsBudget) {
      this.#at = from
      return undefined
    }
    const end = this.#at + size
    if (end + 2 > bytes.length) {
      this.#bulk = this.#skipReason === undefined ? Buffer.allocUnsafeSlow(size + 2) : undefined
      this.#missingBytes = size + 2
      return undefined
    }
    if (bytes[end] !== CR || bytes[end + 1] !== LF) return broken('a bulk string is longer than its length says')
    if (this.#skipReason === undefined) this.#args.push(bytes.subarray(this.#at, end))
    this.#at = end + 2
    return this.#endArgument()
  }

  #grow(size: number): void {
    const sizeBytes = this.#sizeBytes + size + ARGUMENT_OVERHEAD_BYTES
    const error = this.#checkLimits(size, sizeBytes)
    if (error === undefined) this.#sizeBytes = sizeBytes
    else if (error === 'wait') this.#awaitsBudget = true
    else {
      this.#skipReason = error
      this.#skippedName = nameOf(this.#args)
      this.#args = []
      this.#sizeBytes = 0
    }
  }

  #checkLimits(argumentBytes: number, commandBytes: number): ReturnType<CommandBudget> {
    // A command's name is kept even if the memory budget for commands is exhausted. Otherwise `EXEC` and `DISCARD`
    // could be skipped, and the connection would stay in its transaction.
    if (this.#args.length === 0 && argumentBytes <= NAME_BYTES_MAX) return undefined
    if (argumentBytes > VALUE_BYTES_MAX) return 'argument_too_large'
    return this.#args.length + this.#missingCount - 1 > KEPT_ARGUMENT_COUNT_MAX
      ? 'too_many_arguments'
      : this.#budget(commandBytes)
  }

  #continueBulk(): Input | undefined {
    const bulk = this.#bulk
    const size = Math.min(this.#missingBytes, this.#bytes.length - this.#at)
    if (bulk !== undefined) this.#bytes.copy(bulk, bulk.length - this.#missingBytes, this.#at, this.#at + size)
    this.#at += size
    this.#missingBytes -= size
    if (this.#missingBytes > 0) return undefined
    this.#bulk = undefined
    if (bulk !== undefined) {
      if (bulk.at(-2) !== CR || bulk.at(-1) !== LF) return broken('a bulk string is longer than its length says')
      this.#args.push(bulk.subarray(0, -2))
    }
    return this.#endArgument()
  }

  #endArgument(): Input | undefined {
    if (--this.#missingCount > 0) return undefined
    if (this.#isChunkTooLargeFor(0)) this.#releaseChunk()
    const reason = this.#skipReason
    const found: Input =
      reason === undefined
        ? { kind: 'command', args: this.#args, sizeBytes: this.#sizeBytes }
        : { kind: 'skipped', reason, name: this.#skippedName }
    this.#args = []
    this.#sizeBytes = 0
    this.#skipReason = undefined
    return found
  }

  #readInline(): Input | undefined {
    const bytes = this.#bytes
    const first = bytes[this.#at]!
    // Rejects input that begins with a non-text byte. It may be a TLS handshake, whose later bytes a web page can
    // influence.
    if (this.#line === '' && (first >= DELETE || (first < SPACE && first !== CR && first !== LF && first !== TAB)))
      return broken('this is neither RESP nor an inline command')
    const end = bytes.indexOf(LF, this.#at)
    this.#line += bytes.toString('latin1', this.#at, end < 0 ? bytes.length : end)
    this.#at = end < 0 ? bytes.length : end + 1
    if (this.#line.length > INLINE_BYTES_MAX) return broken('too big inline request')
    if (end < 0) return undefined
    const line = this.#line
    this.#line = ''
    if (isHttpLine(line)) return broken('this is HTTP, and the connection speaks the Redis protocol')
    const args = splitInline(line)?.map((word) => Buffer.from(word, 'latin1'))
    if (args === undefined) return broken('unbalanced quotes in request')
    if (args.length === 0) return undefined
    const sizeBytes = line.length + args.length * ARGUMENT_OVERHEAD_BYTES
    const reason = args.length === 1 ? undefined : this.#budget(sizeBytes)
    return reason === undefined
      ? { kind: 'command', args, sizeBytes }
      : { kind: 'skipped', reason: reason === 'wait' ? 'over_budget' : reason, name: nameOf(args) }
  }
}

/**
 * Whether a line is an HTTP request line or `Host` header. Such input must not be run as Redis commands, because a web
 * page can make a browser send a request to any port, with commands in its body.
 */
export const isHttpLine = (line: string): boolean => / HTTP\/\d\.\d\r?$|^(?:POST |Host:)/i.test(line)
