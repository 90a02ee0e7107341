import { Writer } from '../../src/base/index.js'
import { writeLogEntries } from '../../protocols/replication/index.js'
import type { LogEntry } from '../../protocols/replication/index.js'

/** Encodes a log record into a single buffer. A real node writes the same record as several buffers. */
export const encodeLogEntries = (entries: readonly LogEntry[]): Buffer =>
  writeLogEntries(new Writer(256), entries).finish()
