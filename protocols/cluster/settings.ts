import { DecodeError, Reader, Writer } from '../types/index.js'
import { epochFrom, fieldSet, markSeen, requireFields, writeTruncatedString } from '../fields.js'
import { REASON_SIZE_BYTES_MAX } from '../limits.js'
import { mapCommandProblem } from './map-command-problem.js'
import { decodeMapCommand, readPlacement, writeMapCommand, writePlacement } from './map-command.js'
import type {
  ConfiguredPlacement,
  FileSettings,
  MapCommand,
  SettingEdit,
  SettingRequest,
  SettingsReply,
  SettingsRequest
} from './messages.js'
import { readSettingEdit, readSettingRequest, writeSettingEdits, writeSettingRequests } from './setting-requests.js'

/** The payload of a `map` log entry, which changes the cluster map (the replicated list of members and partitions). */
export interface MapEntry {
  readonly command: MapCommand
  /**
   * The requested changes to the cluster's settings. If present, this list replaces `ClusterMap.requests`, whatever the
   * command does.
   */
  readonly requests: readonly SettingRequest[] | undefined
}

/**
 * The field number of `requests` in a `map` log entry. The command is encoded in the same message, so no kind of
 * command may use this number.
 */
const ENTRY_REQUESTS_FIELD = 30

export function encodeMapEntry({ command, requests = [] }: MapEntry): Buffer {
  const writer = new Writer()
  writeMapCommand(writer, command)
  writeSettingRequests(writer, ENTRY_REQUESTS_FIELD, requests)
  return writer.finish()
}

/** @throws {DecodeError} also if the kind of the command is unknown */
export function decodeMapEntry(payload: Uint8Array): MapEntry {
  const reader = new Reader(payload)
  const requests: SettingRequest[] = []
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === ENTRY_REQUESTS_FIELD) readSettingRequest(reader.message(), requests)
    else reader.skip()
  }
  return { command: decodeMapCommand(payload), requests: requests.length === 0 ? undefined : requests }
}

export function writeSettingsRequest(writer: Writer, { id, file }: SettingsRequest): void {
  writer.uint(1, id)
  if (file === undefined) return
  const begun = writer.begin(2)
  writer.uint(1, file.partitionCount)
  writePlacement(writer, 2, file.placement)
  writeSettingEdits(writer, 3, file.edits)
  writer.end(begun)
}

export function readSettingsRequest(reader: Reader): SettingsRequest {
  let seen = 0
  let id = 0
  let file: FileSettings | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        id = reader.uint()
        break
      case 2:
        file = readFileSettings(reader.message())
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('settings request', seen, fieldSet(1))
  return { kind: 'settings-request', id, file }
}

function readFileSettings(reader: Reader): FileSettings {
  const edits: SettingEdit[] = []
  let seen = 0
  let partitionCount = 0
  let placement: ConfiguredPlacement | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        partitionCount = reader.uint()
        break
      case 2:
        placement = readPlacement(reader.message())
        break
      case 3:
        readSettingEdit(reader.message(), edits)
        continue
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('settings of a file', seen, fieldSet(1, 2))
  const problem = mapCommandProblem({ kind: 'scale', partitionCount, placement, stepCount: 0, sizeBytes: 0 })
  if (problem !== undefined || placement === undefined)
    throw new DecodeError(problem ?? 'settings of a file without a placement')
  return { partitionCount, placement, edits }
}

export function writeSettingsReply(writer: Writer, { id, epoch, refusal, requests }: SettingsReply): void {
  writer.uint(1, id).uint(2, epoch)
  writeTruncatedString(writer, 3, refusal, REASON_SIZE_BYTES_MAX)
  writeSettingRequests(writer, 4, requests)
}

export function readSettingsReply(reader: Reader): SettingsReply {
  const requests: SettingRequest[] = []
  let seen = 0
  let id = 0
  let epoch = 0
  let refusal = ''
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        id = reader.uint()
        break
      case 2:
        epoch = reader.uint()
        break
      case 3:
        refusal = reader.string(REASON_SIZE_BYTES_MAX)
        break
      case 4:
        readSettingRequest(reader.message(), requests)
        continue
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('settings reply', seen, fieldSet(1, 2, 3))
  return { kind: 'settings-reply', id, epoch: epochFrom(epoch), requests, refusal }
}
