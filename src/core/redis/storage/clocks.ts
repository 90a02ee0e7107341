/** The clocks of programs. Time stands still while a program runs, as it does in Redis. */
import type { Lead } from '../../../../protocols/kv/index.ts'
import type { ProgramClock } from './source.ts'

/** Thrown if a program needs the current time, and the master has no reliable estimate of it yet. */
export class UnknownTimeError extends Error {
  override readonly name = 'UnknownTimeError'
}

/** The moment at which a program runs. Times are Unix time in ms. */
export interface ProgramTime extends Lead {
  /** A key whose expiry is at or before this time counts as expired. Usually the Raft log's latest timestamp. */
  readonly passedMs: number
  /** The current time. Undefined if this node has no reliable estimate of it. */
  readonly timeMs: number | undefined
}

/** The clock of a program whose effects are logged with the timestamp `time.timeMs`. */
export function writeClock(time: ProgramTime): ProgramClock {
  const { passedMs, aheadMs, slewEndMs } = time
  const timeMs = (): number => {
    if (time.timeMs === undefined) throw new UnknownTimeError()
    return Math.max(passedMs, time.timeMs)
  }
  return { timeMs, hasPassed: (ms) => ms <= passedMs || ms <= timeMs(), aheadMs, slewEndMs }
}

/** The clock for read-only Redis commands. A key counts as expired only if its expiry is at or before `passedMs`. */
export class ReadClock implements ProgramClock {
  readonly aheadMs: number
  readonly slewEndMs: number
  /** The earliest expiry among the unexpired keys read so far. Undefined if none of them has one. */
  firstExpiryMs: number | undefined
  readonly passedMs: number
  readonly #timeMs: number

  constructor({ passedMs, timeMs = passedMs, aheadMs, slewEndMs }: ProgramTime) {
    this.aheadMs = aheadMs
    this.slewEndMs = slewEndMs
    this.passedMs = passedMs
    this.#timeMs = timeMs
  }

  hasPassed(expiresAtMs: number): boolean {
    if (expiresAtMs > this.passedMs) this.firstExpiryMs = Math.min(expiresAtMs, this.firstExpiryMs ?? Infinity)
    return expiresAtMs <= this.passedMs
  }

  timeMs(): number {
    return this.#timeMs
  }
}
