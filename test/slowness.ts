const ROUNDS = 5
const STEPS = 4_000_000
/** How long one round of the loop below takes on the machine for which the tests' time limits were set, in ms. */
const USUAL_MS = 10

/**
 * How many times longer than usual this machine now takes for a fixed amount of work; at least 1. Tests multiply their
 * time limits by this factor, so that they also pass on a slow or busy machine.
 */
export function slowness(): number {
  const took = Array.from({ length: ROUNDS }, () => {
    const startMs = performance.now()
    let state = 1
    for (let i = 0; i < STEPS; i++) state = (Math.imul(state ^ (state >>> 15), 0x2c1b3c6d) + i) | 0
    return performance.now() - startMs + (state === 0 ? Number.MIN_VALUE : 0)
  }).sort((a, b) => a - b)
  return Math.max(1, took[ROUNDS >> 1]! / USUAL_MS)
}
