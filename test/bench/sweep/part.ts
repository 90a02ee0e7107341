import type { Layout } from '../../support/gokeydb-system.ts'
import type { Workload } from '../runner.ts'
import type { StartBuild } from '../systems.ts'
import type { Inputs } from './inputs.ts'

export interface SweepWorkload extends Workload {
  /** A word by which `--only` selects related rows. */
  readonly family: string
  /** Identifies a row that the summary needs. */
  readonly figure?: 'set' | 'count' | 'listing' | 'fill' | 'restore'
}

/** The rows of one interface, and the defaults with which they run. */
export interface Part {
  readonly about: string
  /** The names of the systems that stand beside GoKeyDB. */
  readonly peers: readonly string[]
  readonly nodes: number
  /** Set if `--nodes` does not apply. */
  readonly hasFixedNodes?: true
  /** The numbers of concurrent clients. */
  readonly clients: readonly number[]
  /** What `--headline` runs of this part: one number of clients, and all rows or only those with a `figure`. */
  readonly headline?: { readonly clients: number; readonly rows: 'all' | 'figures' }
  /** Set if a round does a fixed amount of work in new processes, so that a warm-up would be of no use. */
  readonly isCold?: true
  /** Default: a cluster of servers. */
  readonly start?: StartBuild
  workloads(inputs: Inputs, clientCount: number, layout: Layout): SweepWorkload[]
}

/** A table of reasons, each with the names to which it applies, separated by commas. */
export type Untimed = Readonly<Record<string, string>>

/** Returns a function that runs `work` only once for each owner and name, such as the loading of a system's keys. */
export function memoized<Result>(): (owner: object, name: string, work: () => Promise<Result>) => Promise<Result> {
  const results = new WeakMap<object, Map<string, Promise<Result>>>()
  return (owner, name, work) => results.getOrInsert(owner, new Map()).getOrInsertComputed(name, work)
}
