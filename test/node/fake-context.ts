import { silentLogger } from '../../src/base/index.js'
import type { ClusterContext } from '../../src/node/peers/cluster-context.js'
import { defaultTuning } from '../../src/ports/index.js'

/** Any of the members of `T`, at any depth. Those that are given have to have the right types. */
export type Fake<T> = T extends ((...args: never[]) => unknown) | string | number | boolean | undefined
  ? T
  : T | { readonly [Key in keyof T]?: Fake<T[Key]> }

/** A stand-in that has only what the test uses. */
export const fake = <T>(members: NoInfer<Fake<T>>): T => members as T

/**
 * The context for a test of one class: silent, at time 0 and with the default tuning, unless `parts` says otherwise.
 */
export const fakeContext = (parts: Fake<ClusterContext> = {}): ClusterContext =>
  fake({
    log: silentLogger,
    turn: { nowMs: 0 },
    ...parts,
    options: { ...parts.options, tuning: { ...defaultTuning, ...parts.options?.tuning } }
  })
