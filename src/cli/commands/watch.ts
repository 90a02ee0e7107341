import { followChanges } from '../../client/database/index.ts'
import type { FollowedEvent, StoredChange } from '../../client/database/index.ts'
import { bytesJson } from '../../client/http/index.ts'
import type { JsonObject } from '../../client/http/index.ts'
import { defineDataCommand, ESCAPED_FLAG, readKey } from '../data/data-command.ts'
import { EXIT } from '../data/exit-codes.ts'
import { escapeBytes, jsonLine } from '../output/escapes.ts'
import { Table } from '../output/table.ts'
import type { Cell } from '../output/table.ts'

export const watchCommand = defineDataCommand({
  usage: 'watch [KEY…]',
  summary: 'prints every change of keys, of prefixes, or of a whole database',
  details: `If its node fails, the watch continues where it was. If the cluster no longer has that history, it
prints "reset" (forget what you know), the present state, and "current". With --json, lines have a
"position", from which --since lets a later watch continue.`,
  flags: {
    prefix: { value: 'PREFIX', repeatable: true, help: 'watches all keys that begin with this; repeatable' },
    limit: { value: 'COUNT', help: 'ends with the transaction that makes this many changes' },
    since: {
      value: 'POSITION',
      choices: ['start'],
      help: 'continues after this position; "start" prints the present state first (from now on)'
    },
    previous: { help: 'also prints the value before each change' },
    latest: { help: 'if the output is read too slowly, prints only the newest change of each key' },
    escaped: ESCAPED_FLAG,
    json: { help: 'prints a line of JSON for each change and each mark' }
  },
  wordCountMax: Infinity,
  parse(args) {
    const keys = args.words.map((word) => readKey(args, word))
    const prefixes = keys.length === 0 && !args.has('prefix') ? [''] : args.allBytes('prefix')
    const request = {
      keys,
      prefixes,
      since: args.texts('since')[0],
      withPrevious: args.has('previous'),
      latestOnly: args.has('latest')
    }
    return { request, limit: args.integer('limit', 1) ?? Infinity }
  },
  async run({ request, limit }, { backend, database, json, streams }) {
    const table = new Table(
      ['REVISION', 'KIND', 'KEY', 'VALUE', ...(request.withPrevious ? ['PREVIOUS'] : [])],
      [0, 'expired'.length, 16]
    )
    const rowOf = ({ revision, kind, key, value, type, previous }: StoredChange): Cell[] => [
      String(revision),
      kind,
      escapeBytes(Buffer.from(key)),
      type === undefined ? Buffer.from(value ?? '') : `(${type})`,
      ...(request.withPrevious ? [Buffer.from(previous ?? '')] : [])
    ]
    const folder = request.keys.map((key) => escapeBytes(Buffer.from(key))).find((key) => /[/:*]$/.test(key))
    if (folder !== undefined)
      streams.printMessage(`watching the one key "${folder}"; --prefix watches all keys that begin with a text`)
    let left = limit
    for await (const event of followChanges(backend, { ...request, database }, new AbortController().signal)) {
      if (event.kind === 'interrupted') {
        streams.printMessage(`${event.reason}; the watch continues from where it was as soon as a node responds`)
        continue
      }
      const changes = event.kind === 'changes' ? event.changes : []
      const rows = event.kind === 'reset' || event.kind === 'current' ? [['-', event.kind]] : changes.map(rowOf)
      left -= changes.length
      const text = json ? eventJson(event, database).map(jsonLine).join('') : table.text(rows)
      if (!(await streams.print(text)) || left <= 0) break
    }
    return EXIT.done
  }
})

/** Formats changes as the HTTP API does. Only a transaction's last change carries the resume position. */
function eventJson(event: FollowedEvent, database: number): readonly JsonObject[] {
  if (event.kind !== 'changes') return [{ ...event }]
  return event.changes.map((change, index) => ({
    ...bytesJson('key', change.key),
    kind: change.kind,
    ...bytesJson('value', change.value),
    type: change.type,
    revision: change.revision,
    expiresAt: change.expiresAtMs,
    ...bytesJson('previous', change.previous),
    previousOmitted: change.isPreviousOmitted,
    buckets: change.buckets,
    db: database === 0 ? undefined : database,
    position: index === event.changes.length - 1 ? event.position : undefined
  }))
}
