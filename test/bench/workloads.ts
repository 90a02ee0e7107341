import { shuffled, YCSB_THETA, zipfian } from './zipfian.js'
import type { Random } from './zipfian.js'

/** The kind of a request; `getLocal` may return an older value. */
export type Kind = 'set' | 'get' | 'getLocal'

/** One request, independent of the system that is benchmarked. */
export interface Step {
  readonly kind: Kind
  readonly key: number
}

/**
 * Creates a function that generates the next steps of a workload. All `keyCount` keys exist before the workload begins.
 */
type Draw = (keyCount: number, random: Random) => () => readonly Step[]

/**
 * How many steps are generated in advance. The load generator cycles through them, and starts at a different offset in
 * each run.
 */
const STEP_COUNT = 65_536

/**
 * All workloads, by their names for `npm run bench`. `mixed-…` are YCSB's core workloads (Cooper et al.,
 * "Benchmarking cloud serving systems with YCSB", 2010), with linearizable reads. YCSB's workload E needs scans, which
 * do not exist yet.
 */
export const workloads: Readonly<Record<string, Draw>> = {
  set: uniform('set'),
  get: uniform('get'),
  'get-local': uniform('getLocal'),
  'mixed-a': updating(0.5),
  'mixed-b': updating(0.05),
  'mixed-c': updating(0),
  'mixed-d': readingLatest,
  'mixed-f': readingThenWriting
}

/** The steps of a workload. */
export function stepsOf(workload: string, keyCount: number, random: Random = Math.random): readonly Step[] {
  const draw = workloads[workload]?.(keyCount, random)
  if (draw === undefined) throw new Error(`there is no workload ${workload}`)
  const steps: Step[] = []
  while (steps.length < STEP_COUNT) steps.push(...draw())
  return steps
}

function uniform(kind: Kind): Draw {
  return (keyCount, random) => () => [{ kind, key: Math.floor(random() * keyCount) }]
}

/** Workloads A, B and C: reads and updates of the same hot keys. */
function updating(share: number): Draw {
  return (keyCount, random) => {
    const key = hotKeys(keyCount, random)
    return () => [{ kind: random() < share ? 'set' : 'get', key: key() }]
  }
}

/**
 * Workload D: the newest keys are read most. Here each new value replaces the oldest key, so that the amount of data
 * stays the same.
 */
function readingLatest(keyCount: number, random: Random): () => readonly Step[] {
  const age = zipfian(keyCount, YCSB_THETA, random)
  let newest = 0
  return () => {
    if (random() >= 0.05) return [{ kind: 'get', key: (newest - age() + keyCount) % keyCount }]
    newest = (newest + 1) % keyCount
    return [{ kind: 'set', key: newest }]
  }
}

/** Workload F: half of the reads are followed by a write of the same key, on the next free connection. */
function readingThenWriting(keyCount: number, random: Random): () => readonly Step[] {
  const hot = hotKeys(keyCount, random)
  return () => {
    const key = hot()
    return random() < 0.5
      ? [{ kind: 'get', key }]
      : [
          { kind: 'get', key },
          { kind: 'set', key }
        ]
  }
}

function hotKeys(keyCount: number, random: Random): () => number {
  const rank = zipfian(keyCount, YCSB_THETA, random)
  const keys = shuffled(keyCount, random)
  return () => keys[rank()] as number
}
