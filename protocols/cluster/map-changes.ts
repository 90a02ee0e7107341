import { assert, DecodeError } from '../types/index.js'
import type { Reader, Writer } from '../types/index.js'
import { epochFrom, fieldSet, markSeen, requireFields } from '../fields.js'
import { MAP_CHANGE_COUNT_MAX } from './limits.js'
import { readKnownMapCommand, writeMapCommand } from './map-command.js'
import type { ClusterMessage, MapCommand } from './messages.js'

type MapRequest = Extract<ClusterMessage, { kind: 'map-request' }>
type MapChanges = Extract<ClusterMessage, { kind: 'map-changes' }>

/** Approximate size of one encoded change to the cluster map, in bytes. */
export const CHANGE_SIZE_GUESS = 32

export function writeMapRequest(writer: Writer, { epoch, changesOnly }: MapRequest): void {
  writer.uint(1, epoch ?? 0)
  if (changesOnly) writer.bool(2, true)
}

const ONE_REQUIRED = fieldSet(1)

export function readMapRequest(reader: Reader): MapRequest {
  let seen = 0
  let epoch = 0
  let changesOnly = false
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) epoch = reader.uint()
    else if (field === 2) changesOnly = reader.bool()
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('map request', seen, ONE_REQUIRED)
  return { kind: 'map-request', epoch: epoch === 0 ? undefined : epochFrom(epoch), changesOnly }
}

export function writeMapChanges(writer: Writer, { after, commands }: MapChanges): void {
  assert(commands.length <= MAP_CHANGE_COUNT_MAX, 'more changes of the map than a receiver accepts')
  writer.uint(1, after)
  for (const command of commands) {
    const begun = writer.begin(2)
    writeMapCommand(writer, command)
    writer.end(begun)
  }
}

/**
 * If a change is unknown to this software version, drops that change and all later ones, because each change builds on
 * the one before.
 */
export function readMapChanges(reader: Reader): MapChanges {
  const commands: MapCommand[] = []
  let seen = 0
  let after = 0
  let count = 0
  let isUnderstood = true
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) {
      after = reader.uint()
      seen = markSeen(seen, field)
    } else if (field === 2) {
      if (++count > MAP_CHANGE_COUNT_MAX) throw new DecodeError('too many changes of a map')
      const command = readKnownMapCommand(reader.message())
      isUnderstood &&= command !== undefined
      if (isUnderstood && command !== undefined) commands.push(command)
    } else reader.skip()
  }
  requireFields('map changes', seen, ONE_REQUIRED)
  return { kind: 'map-changes', after: epochFrom(after), commands }
}
