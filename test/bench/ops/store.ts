/** One client of a measured store. It has at most one request under way. */
export interface StoreClient {
  /** Sets a key if it is at `revision`, or absent if that is 0. @returns its new revision @throws {Error} otherwise */
  setIf(key: string, revision: number, value: string): Promise<number>
  /** Sets up to 128 keys in one transaction. */
  setAll(keys: readonly string[], value: string): Promise<void>
  /**
   * Reads all keys with a prefix and their values, linearizably.
   * @param from a lower bound with the prefix. A new one makes a new request of the same keys, which no cache of pages
   * has seen
   * @returns a function that decodes the answer and counts its keys
   */
  list(prefix: string, from?: string): Promise<() => number>
  /**
   * Resolves when the watch has begun. `onEvents` is told how many more changes have come. The value of each must have
   * one `EVENT_MARK`.
   */
  watch(prefix: string, onEvents: (count: number) => void): Promise<void>
}

/** A byte that GoKeyDB's event stream has nowhere but in values. */
export const EVENT_MARK = '^'

/** A running cluster, reached at its master. */
export interface Store {
  readonly name: string
  readonly pids: readonly number[]
  /**
   * @param sharing `may-share`: the clients may use one connection if the protocol can, as the threads of one program
   * would
   */
  connect(count: number, sharing: 'may-share' | 'apart'): { readonly clients: readonly StoreClient[]; close(): void }
  stop(): Promise<void>
}
