import { DecodeError } from '../types/index.js'
import type { MemberId, Reader, Writer } from '../types/index.js'
import { memberFrom, markSeen } from '../fields.js'
import { PARTITION_REPLICA_COUNT_MAX } from './limits.js'

/** Writes a packed list of members. */
export function writeMembers(writer: Writer, field: number, members: readonly MemberId[]): void {
  const begun = writer.begin(field)
  for (const member of members) writer.varint(member)
  writer.end(begun)
}

/** @throws {DecodeError} if there are more than `countMax` */
export function readMembers(reader: Reader, countMax: number): MemberId[] {
  const members: MemberId[] = []
  while (reader.remaining > 0) {
    if (members.length === countMax) throw new DecodeError(`more than ${countMax} replicas or voters`)
    members.push(memberFrom(reader.varint()))
  }
  return members
}

/**
 * Writes the nodes of one replica group. Each group gets its own message, because a reader could not separate packed
 * lists in the same field.
 */
export function writeGroup(writer: Writer, field: number, group: readonly number[]): void {
  const begun = writer.begin(field)
  const list = writer.begin(1)
  for (const node of group) writer.varint(node)
  writer.end(list).end(begun)
}

/**
 * Reads the nodes of one replica group, as member ids or as indexes into a list of node names.
 * @throws {DecodeError}
 */
export function readGroup(reader: Reader): number[] {
  const group: number[] = []
  let seen = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field !== 1) {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
    const list = reader.message()
    while (list.remaining > 0) {
      if (group.length === PARTITION_REPLICA_COUNT_MAX)
        throw new DecodeError(`more than ${PARTITION_REPLICA_COUNT_MAX} nodes in a group`)
      group.push(list.varint())
    }
  }
  return group
}
