import { decodeCommandEntry, encodeCommandEntry } from '../../protocols/index.js'
import type { OriginCommands } from '../../protocols/index.js'

/** Encodes a log entry that has only commands, and neither a time nor removals. */
export const encodeOriginCommands = (origins: readonly OriginCommands[]): Buffer => encodeCommandEntry({ origins })
export const decodeOriginCommands = (payload: Uint8Array): readonly OriginCommands[] =>
  decodeCommandEntry(payload).origins
