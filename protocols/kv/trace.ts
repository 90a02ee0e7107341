import type { MemberId, Reader, Term, Writer } from '../types/index.js'
import { optionalMemberFrom, readUints, termFrom } from '../fields.js'

/** What a replica says about its answer, if the request has `isTraced`. */
export interface ReplicaTrace {
  /** Whole µs from the request's arrival at the replica's node to the answer. */
  readonly micros: number
  readonly term: Term
  /** Undefined if the replica knows no master. */
  readonly master: MemberId | undefined
  /** How many voters the master knew to have the write on their disks. 0 for a read. */
  readonly acknowledgements: number
  readonly voters: number
}

export function writeTrace(writer: Writer, field: number, trace: ReplicaTrace | undefined): void {
  if (trace === undefined) return
  const begun = writer.begin(field)
  writer
    .uint(1, trace.micros)
    .uint(2, trace.term)
    .uint(3, trace.master ?? 0)
    .uint(4, trace.acknowledgements)
    .uint(5, trace.voters)
    .end(begun)
}

/** @throws {DecodeError} */
export function readTrace(reader: Reader): ReplicaTrace {
  const [micros, term, master, acknowledgements, voters] = readUints('trace', reader, 5)
  return { micros, term: termFrom(term), master: optionalMemberFrom(master), acknowledgements, voters }
}
