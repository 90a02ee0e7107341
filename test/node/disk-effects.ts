import { EffectRunner } from '../../src/ports/index.js'
import type { Completion, Disk, DiskError, Effects } from '../../src/ports/index.js'

/** What a test does with the results of effects, in place of a node's main loop. */
interface Results {
  flushed?(error: DiskError | undefined): void
  completed?(completion: Completion): void
}

/** Carries out effects on a disk, for tests of a node's parts that need no network. */
export const diskEffects = (disk: Disk, results: Results = {}): Effects =>
  new EffectRunner({ disk, transport: undefined as never }, (input) => {
    if (input.kind === 'flushed') results.flushed?.(input.error)
    else if (input.kind === 'work-done') results.completed?.(input.completion)
    else throw new Error(`unexpected input "${input.kind}"`)
  })
