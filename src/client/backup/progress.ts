/** How a long piece of work tells what it does. */
export interface Observer {
  /** @param done and `total` count the unit. `total` may be an estimate, and is Infinity if it is unknown */
  progress(step: string, done: number, total: number, unit: 'keys' | 'elements' | 'bytes'): void
  /** A sentence about something unusual. */
  note(sentence: string): void
}

/** A time of the cluster, in ms since 1970, for people. */
export const timeText = (ms: number): string => new Date(ms).toISOString()
