import { indexFrom, markSeen, namesByNumber, termFrom } from '../fields.ts'
import { assert, DecodeError, Reader } from '../types/index.ts'
import type { LogIndex, Term, Writer } from '../types/index.ts'
import {
  LOG_ENTRY_OVERHEAD_SIZE_BYTES_MAX,
  LOG_ENTRY_PAYLOAD_SIZE_BYTES_MAX,
  LOG_RUN_ENTRY_COUNT_MAX
} from './limits.ts'
import type { EntryKind, LogEntry } from './log-entry.ts'

/** This file encodes and decodes log entries, in messages and on disk. */

const numberByKind = { noop: 1, commands: 2, map: 3, configuration: 4, slice: 5 } as const satisfies Record<
  EntryKind,
  number
>
const kindByNumber = namesByNumber<EntryKind>(numberByKind)

/** A close upper bound of the bytes that `writeEntries` writes. */
export function entriesSizeGuess(entries: readonly LogEntry[]): number {
  let size = 0
  for (const entry of entries) size += entry.payload.length + LOG_ENTRY_OVERHEAD_SIZE_BYTES_MAX
  return size
}

export function writeEntries(
  writer: Writer,
  field: number,
  entries: readonly LogEntry[],
  prevIndex: LogIndex,
  prevTerm: Term
): void {
  let index: number = prevIndex
  let term: number = prevTerm
  for (const entry of entries) {
    index++
    const { payload } = entry
    assert(entry.index === index, 'log entries must be consecutive')
    assert(entry.term >= term && entry.term > 0, 'terms never fall along a log')
    assert(
      payload.length <= LOG_ENTRY_PAYLOAD_SIZE_BYTES_MAX,
      'a log entry with a larger payload than a receiver accepts'
    )
    const begun = writer.begin(field, payload.length + 6)
    if (entry.term !== term) writer.uint(1, entry.term)
    writer.uint(2, numberByKind[entry.kind])
    if (payload.length > 0) writer.bytes(3, payload)
    writer.end(begun)
    term = entry.term
  }
}

const noPayload: Uint8Array = new Uint8Array(0)

/**
 * Reads the entry at `index`. `prevTerm` is the term of the entry before it. The payload is a view of the input, not a
 * copy.
 */
export function readEntry(reader: Reader, index: number, prevTerm: number): LogEntry {
  if (!Number.isSafeInteger(index)) throw new DecodeError('log index beyond 2^53 - 1')
  let seen = 0
  let term = prevTerm
  let kind: EntryKind | undefined
  let payload = noPayload
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        if (kind === undefined) throw new DecodeError('log entry of an unknown kind')
        if (term < prevTerm || term === 0)
          throw new DecodeError(`log entry of term ${term} after one of term ${prevTerm}`)
        return { term: termFrom(term), index: indexFrom(index), kind, payload }
      case 1:
        term = reader.uint()
        break
      case 2:
        kind = kindByNumber[reader.uint()]
        break
      case 3:
        payload = reader.bytes(LOG_ENTRY_PAYLOAD_SIZE_BYTES_MAX)
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

/** Writes one or more consecutive entries (a run) as one record for the disk. */
export function writeLogEntries(writer: Writer, entries: readonly LogEntry[]): Writer {
  const first = entries[0]
  assert(first !== undefined && first.index >= 1, 'a run of log entries begins at index 1 or later')
  assert(entries.length <= LOG_RUN_ENTRY_COUNT_MAX, 'a run has more log entries than the decoder accepts')
  writer.uint(1, first.index)
  writeEntries(writer, 2, entries, indexFrom(first.index - 1), termFrom(0))
  return writer
}

/** Decodes a record that `writeLogEntries` wrote. The payloads are views of the record. @throws {DecodeError} */
export function decodeLogEntries(record: Uint8Array): LogEntry[] {
  const reader = new Reader(record)
  const entries: LogEntry[] = []
  let seen = 0
  let index = 0
  let term = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        seen = markSeen(seen, field)
        index = reader.uint()
        if (index === 0) throw new DecodeError('a run of log entries from index 0')
        break
      case 2: {
        if (seen === 0) throw new DecodeError('log entries before their first index')
        if (entries.length === LOG_RUN_ENTRY_COUNT_MAX) throw new DecodeError('too many log entries in a run')
        const entry = readEntry(reader.message(), index, term)
        entries.push(entry)
        index++
        term = entry.term
        break
      }
      default:
        reader.skip()
    }
  }
  if (entries.length === 0) throw new DecodeError('a run without log entries')
  return entries
}
