import { assert, DecodeError } from '../types/index.js'
import type { NodeName, Reader, Writer } from '../types/index.js'
import { epochFrom, fieldSet, markSeen, namesByNumber, readNodeName, requireFields } from '../fields.js'
import { SETTING_NAME_COUNT_MAX, SETTING_REQUEST_COUNT_MAX, SETTING_VALUE_SIZE_BYTES_MAX } from './limits.js'
import type { SettingEdit, SettingName, SettingRequest } from './settings-messages.js'

const numberBySetting = { partitions: 1, placement: 2 } as const satisfies Record<SettingName, number>
const numberBySource = { founding: 1, file: 2, command: 3, unknown: 4 } as const satisfies Record<
  SettingRequest['source'],
  number
>
const numberByState = { waiting: 1, accepted: 2, cancelled: 3, overruled: 4 } as const satisfies Record<
  SettingRequest['state'],
  number
>
const settingByNumber = namesByNumber(numberBySetting)
const sourceByNumber = namesByNumber(numberBySource)
const stateByNumber = namesByNumber(numberByState)

/** An upper bound of the bytes that these requests take when they are encoded. */
export const requestsSizeGuess = (requests: readonly SettingRequest[]): number =>
  requests.reduce(
    (size, { value, leaving, missing }) => size + 96 + value.length + 66 * (leaving.length + missing.length),
    0
  )

export function writeSettingRequests(writer: Writer, field: number, requests: readonly SettingRequest[]): void {
  assert(requests.length <= SETTING_REQUEST_COUNT_MAX, 'more requests for settings than a receiver accepts')
  for (const { setting, value, source, node, state, epoch, leaving, missing } of requests) {
    assert(
      Math.max(leaving.length, missing.length) <= SETTING_NAME_COUNT_MAX,
      'more names in a request than a receiver accepts'
    )
    const begun = writer.begin(field)
    writer
      .uint(1, numberBySetting[setting])
      .string(2, value)
      .uint(3, numberBySource[source])
      .uint(4, numberByState[state])
      .uint(5, epoch)
    if (node !== undefined) writer.string(6, node)
    for (const name of leaving) writer.string(7, name)
    for (const name of missing) writer.string(8, name)
    writer.end(begun)
  }
}

const REQUEST_REQUIRED = fieldSet(1, 2, 3, 4, 5)

/**
 * Reads a request to change a cluster setting, and adds it to `into`. The request is skipped if its setting, source or
 * state is unknown to this version of the program.
 * @throws {DecodeError}
 */
export function readSettingRequest(reader: Reader, into: SettingRequest[]): void {
  if (into.length === SETTING_REQUEST_COUNT_MAX) throw new DecodeError('too many requests for settings')
  const leaving: NodeName[] = []
  const missing: NodeName[] = []
  let seen = 0
  let setting: SettingName | undefined
  let value = ''
  let source: SettingRequest['source'] | undefined
  let state: SettingRequest['state'] | undefined
  let epoch = 0
  let node: NodeName | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    switch (field) {
      case 1:
        setting = settingByNumber[reader.uint()]
        break
      case 2:
        value = reader.string(SETTING_VALUE_SIZE_BYTES_MAX)
        break
      case 3:
        source = sourceByNumber[reader.uint()]
        break
      case 4:
        state = stateByNumber[reader.uint()]
        break
      case 5:
        epoch = reader.uint()
        break
      case 6:
        node = readNodeName(reader)
        break
      case 7:
        addLimited(leaving, readNodeName(reader))
        continue
      case 8:
        addLimited(missing, readNodeName(reader))
        continue
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('request for a setting', seen, REQUEST_REQUIRED)
  if (setting !== undefined && source !== undefined && state !== undefined)
    into.push({ setting, value, source, node, state, epoch: epochFrom(epoch), leaving, missing })
}

export function writeSettingEdits(writer: Writer, field: number, edits: readonly SettingEdit[]): void {
  for (const { setting, before } of edits) {
    assert(before.length <= SETTING_NAME_COUNT_MAX, 'more earlier values in an edit than a receiver accepts')
    const begun = writer.begin(field)
    writer.uint(1, numberBySetting[setting])
    for (const value of before) writer.string(2, value)
    writer.end(begun)
  }
}

/**
 * Reads an edit (a setting that was changed in a node's configuration file), and adds it to `into`. The edit is skipped
 * if its setting is unknown to this version of the program.
 * @throws {DecodeError}
 */
export function readSettingEdit(reader: Reader, into: SettingEdit[]): void {
  const before: string[] = []
  let seen = 0
  let setting: SettingName | undefined
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) {
      setting = settingByNumber[reader.uint()]
      seen = markSeen(seen, field)
    } else if (field === 2) addLimited(before, reader.string(SETTING_VALUE_SIZE_BYTES_MAX))
    else reader.skip()
  }
  requireFields('edit of a setting', seen, fieldSet(1))
  if (into.some((edit) => edit.setting === setting)) throw new DecodeError('two edits of the same setting')
  if (setting !== undefined) into.push({ setting, before })
}

function addLimited<Text extends string>(list: Text[], text: Text): void {
  if (list.length === SETTING_NAME_COUNT_MAX)
    throw new DecodeError(`more than ${SETTING_NAME_COUNT_MAX} names or earlier values for a setting`)
  list.push(text)
}
