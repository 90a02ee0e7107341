import { randomBytes } from 'node:crypto'
import { createClock, createWallClock } from './clock.ts'

/**
 * Monotonic clock: returns the time since the process started, in fractional ms. For deadlines and intervals only,
 * never shown to people.
 */
export const nowMs = createClock()

export const wallClock = createWallClock(nowMs)

/**
 * Returns a random number, called a mark. When a node starts, it normally appends a new mark to a list on its disk (see
 * `Lineage`). A copy or an older backup of the disk lacks the marks that were added later, so peers can distinguish it
 * from the original.
 */
export const randomMark = (): number => randomBytes(6).readUIntBE(0, 6)

/** Returns 128 random bits as 32 lower-case hex digits. Used as the seed of a `Prng` and as a cluster id. */
export const randomSeed = (): string => randomBytes(16).toString('hex')
