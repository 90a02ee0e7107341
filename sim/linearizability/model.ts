/**
 * Call and return of an operation, on one clock. One operation precedes another only if it returned before the other
 * was called.
 */
export interface Interval {
  readonly calledAt: number
  /** Infinity if the outcome is unknown. The operation may then take effect at any later time, or never. */
  readonly returnedAt: number
}

/** Returned by `Model.apply` if the operation's recorded result is impossible in the given state. */
export const REJECTED: unique symbol = Symbol('refused')

/** The sequential specification against which a history is checked. States are compared like the keys of a `Map`. */
export interface Model<State extends string | number | undefined, Operation extends Interval> {
  readonly initial: State
  /**
   * The state after the operation, or `REJECTED`. If the operation's outcome is unknown, this method assumes that it
   * took effect. The search covers the other case by leaving the operation out.
   */
  apply(state: State, operation: Operation): State | typeof REJECTED
  /**
   * Whether the operation never changes the state. The search places such operations as early as possible in the
   * linearization.
   */
  isRead(operation: Operation): boolean
}

/**
 * The result of a linearizability check. `illegal` means not linearizable, and `unknown` means that the search reached
 * a limit.
 */
export type Verdict = 'ok' | 'illegal' | 'unknown'

export interface CheckResult {
  readonly verdict: Verdict
  /**
   * Operations, given as indexes into the history. If the verdict is `ok`, they form a linearization of all operations
   * that returned, and of the operations with unknown outcome that must have taken effect. Otherwise they form the
   * longest prefix of a linearization that was found.
   */
  readonly order: readonly number[]
  /**
   * If there is no linearization: the index in the history of an operation that returned, but that cannot follow the
   * operations in `order`.
   */
  readonly offender: number | undefined
  /** The limit that was reached, if the verdict is `unknown`. */
  readonly exhausted: 'steps' | 'memory' | undefined
}

export interface CheckLimits {
  /**
   * Maximum number of attempts to append an operation to a linearization, per history. A higher limit lets the search
   * decide harder histories. A million attempts take about a second.
   */
  readonly stepsMax: number
  /**
   * Maximum memory of the search in bytes, estimated. A higher limit lets the search decide harder histories. The
   * memory is freed after the search.
   */
  readonly memoryBytesMax: number
}

/**
 * The default limits of the linearizability search. `stepsMax` is fifteen times the 330,000 steps that the hardest
 * known history needs.
 */
export const DEFAULT_CHECK_LIMITS: CheckLimits = { stepsMax: 5_000_000, memoryBytesMax: 256 * 1024 * 1024 }
