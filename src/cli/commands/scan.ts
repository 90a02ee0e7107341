/** `scan` and `watch`, which print as they go: a table, or one line of JSON for each key or change. */
import { entryJson } from '../../client/http/index.js'
import type { Change, Entry, JsonObject, WatchEvent } from '../../client/http/index.js'
import { escapedText, jsonLine } from '../output/escapes.js'
import { EXIT } from '../data/exit-codes.js'
import type { DataAction } from '../data/read-command.js'
import type { Session } from '../data/session.js'
import { Table } from '../output/table.js'

/** A table shows this many characters of a value. */
const VALUE_LENGTH_MAX = 200

export async function scan(
  { client, database, json, streams }: Session,
  { request }: Extract<DataAction, { name: 'scan' }>
): Promise<number> {
  const table = new Table(['KEY', 'REVISION', 'EXPIRES', 'VALUE'])
  const textOf = (page: readonly Entry[]): string => {
    if (json) return page.map((entry) => jsonLine(entryJson(entry))).join('')
    if (!request.withValues) return page.map(({ key }) => `${escapedText(key)}\n`).join('')
    return table.text(
      page.map(({ key, revision, expiresAtMs, value }) => [
        escapedText(key),
        String(revision),
        timeCell(expiresAtMs),
        valueCell(value)
      ])
    )
  }
  let isEmpty = true
  for await (const page of client.scan({ ...request, database })) {
    isEmpty &&= page.length === 0
    if (!(await streams.print(textOf(page)))) break
  }
  if (isEmpty && request.prefix?.toString().includes('*') === true)
    streams.tell('no key begins with this prefix; a prefix is no pattern, so * stands for itself')
  return EXIT.done
}

export async function watch(
  { client, database, json, streams }: Session,
  { request, limit }: Extract<DataAction, { name: 'watch' }>
): Promise<number> {
  const table = new Table(
    ['REVISION', 'KIND', 'KEY', 'VALUE', ...(request.withPrevious === true ? ['PREVIOUS'] : [])],
    [0, 'expired'.length, 16]
  )
  const rowOf = ({ revision, kind, key, value, previous }: Change): string[] => [
    String(revision),
    kind,
    escapedText(key),
    valueCell(value),
    valueCell(previous)
  ]
  const folder = request.keys?.map((key) => escapedText(Buffer.from(key))).find((key) => /[/:*]$/.test(key))
  if (folder !== undefined)
    streams.tell(`watching the one key "${folder}"; --prefix watches all keys that begin with a text`)
  let left = limit
  for await (const event of client.watch({ ...request, database })) {
    if (event.kind === 'interrupted') {
      streams.tell(`${event.reason}; the watch goes on from where it was as soon as a node answers`)
      continue
    }
    const changes = event.kind === 'changes' ? event.changes : []
    const rows = event.kind === 'reset' || event.kind === 'current' ? [['-', event.kind]] : changes.map(rowOf)
    left -= changes.length
    if (!(await streams.print(json ? eventJson(event).map(jsonLine).join('') : table.text(rows))) || left <= 0) break
  }
  return EXIT.done
}

/** The position after a transaction comes with its last change. */
function eventJson(event: WatchEvent): readonly JsonObject[] {
  if (event.kind !== 'changes') return [event]
  return event.changes.map((change, index) => ({
    ...change.json,
    position: index === event.changes.length - 1 ? event.position : undefined
  }))
}

function valueCell(value: Buffer | undefined): string {
  const text = value === undefined ? '' : escapedText(value)
  return text.length > VALUE_LENGTH_MAX
    ? `${text.slice(0, VALUE_LENGTH_MAX).toWellFormed()}… (${value?.length} bytes)`
    : text
}

const timeCell = (ms: number | undefined): string =>
  ms === undefined ? '-' : new Date(ms).toISOString().replace(/\.\d+Z$/, 'Z')
