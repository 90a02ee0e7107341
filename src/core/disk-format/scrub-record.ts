import { BUCKET_COUNT, DecodeError } from '../../base/index.js'
import { scrubKey } from './key-layout.js'
import { decodeWithChecksum, encodeWithChecksum } from './record-codec.js'

/** What a node knows about its copy of one bucket (`src/node/scrub/ledger.ts`). */
export interface ScrubMark {
  /** When it was last read, in ms since 1970. 0 if the node has no copy. */
  readonly timeMs: number
  readonly flags: number
}

/** One mark for each bucket, and a last one for the records outside the buckets. */
export const SCRUB_MARK_COUNT = BUCKET_COUNT + 1

/** Equal marks that follow each other are stored once, with their number. */
export function encodeScrubMarks(marks: readonly ScrubMark[]): Buffer {
  return encodeWithChecksum(scrubKey(), (writer) => {
    let count = 0
    for (const [at, { timeMs, flags }] of marks.entries()) {
      count++
      const next = marks[at + 1]
      if (next?.timeMs === timeMs && next.flags === flags) continue
      writer.uint(1, timeMs).uint(2, flags).uint(3, count)
      count = 0
    }
  })
}

/** @returns `SCRUB_MARK_COUNT` marks @throws {DecodeError} */
export function decodeScrubMarks(record: Uint8Array): ScrubMark[] {
  return decodeWithChecksum(scrubKey(), record, (reader) => {
    const marks: ScrubMark[] = []
    let timeMs = 0
    let flags = 0
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      if (field === 1) timeMs = reader.uint()
      else if (field === 2) flags = reader.uint()
      else if (field !== 3) reader.skip()
      else
        for (let count = reader.uint(); count > 0 && marks.length <= SCRUB_MARK_COUNT; count--)
          marks.push({ timeMs, flags })
    }
    if (marks.length !== SCRUB_MARK_COUNT) throw new DecodeError(`it does not have ${SCRUB_MARK_COUNT} marks`)
    return marks
  })
}
