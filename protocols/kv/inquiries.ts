/**
 * The messages with which a node finds out whether forwarded requests were lost (`src/node/DESIGN.md`,
 * "When a request is sent again").
 */
import { markSeen } from '../fields.js'
import { assert, DecodeError } from '../types/index.js'
import type { Reader, Writer } from '../types/index.js'

/** The most request ids in one message. */
export const INQUIRY_ID_COUNT_MAX = 4096

export type InquiryMessage =
  /** Names unanswered requests that were sent earlier on the same stream. */
  | { readonly kind: 'inquiry'; readonly ids: readonly number[] }
  /**
   * Names those of them that do not wait at the sender of this reply: they have never arrived, or were answered. There
   * may be none.
   */
  | { readonly kind: 'inquiry-reply'; readonly ids: readonly number[] }

export function writeInquiryMessage(writer: Writer, { ids }: InquiryMessage): void {
  assert(ids.length <= INQUIRY_ID_COUNT_MAX, 'more request ids than a receiver accepts')
  if (ids.length === 0) return
  const list = writer.begin(1)
  for (const id of ids) writer.varint(id)
  writer.end(list)
}

/** @throws {DecodeError} */
export const readInquiry = (reader: Reader): InquiryMessage => ({ kind: 'inquiry', ids: readIds(reader) })

/** @throws {DecodeError} */
export const readInquiryReply = (reader: Reader): InquiryMessage => ({ kind: 'inquiry-reply', ids: readIds(reader) })

function readIds(reader: Reader): number[] {
  const ids: number[] = []
  let seen = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field !== 1) {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
    for (const list = reader.message(); list.remaining > 0;) {
      if (ids.push(list.varint()) > INQUIRY_ID_COUNT_MAX)
        throw new DecodeError(`more than ${INQUIRY_ID_COUNT_MAX} request ids`)
    }
  }
  return ids
}
