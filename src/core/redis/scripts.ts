/** The interface between the Redis commands and a script interpreter. `src/lua` implements it. */
import type { ByteString, Words } from '../../../protocols/kv/index.ts'
import type { Protocol, Reply } from './reply.ts'
import type { WorkMeter } from './work-meter.ts'

export interface ScriptCall {
  /** The SHA-1 of a script that the engine has cached. */
  readonly sum: string
  readonly keys: Words
  readonly args: Words
  readonly isReadOnly: boolean
  /**
   * The CPU budget of the command or `MULTI` that runs the script. The Lua engine charges the script's time to it in
   * µs, and aborts the script when the budget is exhausted.
   */
  readonly work: WorkMeter
  /**
   * Runs a command, whose name may be in any case. A command's error is a reply. Whatever this throws ends the script,
   * which cannot catch it, and is thrown by `run`.
   * @param protocol the version of RESP that the script has chosen
   * @param isReadOnly whether writes are forbidden, by the client's command or by the script's own declaration
   */
  call(words: Words, protocol: Protocol, isReadOnly: boolean): Reply
  /** Whether the client has permission for a command. */
  allows(words: Words): boolean
  /** A random seed, for a script that uses random numbers. */
  seed(): number
}

export interface ScriptEngine {
  /** Checks asynchronously that a script compiles. The error text, if any, begins with a Redis error code. */
  check(text: ByteString, done: (error: ByteString | undefined) => void): void
  has(sum: string): boolean
  textOf(sum: string): ByteString | undefined
  /**
   * Caches a script under its SHA-1 (`sum`). This may evict other scripts, but none that the commands now being
   * executed use.
   */
  add(sum: string, text: ByteString): void
  /**
   * @returns the script's reply, or the error that it has raised
   * @throws {LimitError} if it exceeds its time or memory
   */
  run(call: ScriptCall): Reply
}
