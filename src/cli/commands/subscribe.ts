import { followMessages } from '../../client/database/index.ts'
import { bytesJson } from '../../client/http/index.ts'
import { defineDataCommand, ESCAPED_FLAG } from '../data/data-command.ts'
import { EXIT } from '../data/exit-codes.ts'
import { escapeBytes, jsonLine } from '../output/escapes.ts'
import { Table } from '../output/table.ts'

export const subscribeCommand = defineDataCommand({
  usage: 'subscribe [CHANNEL…]',
  summary: 'prints the messages of channels, or of patterns of channels',
  details: `It says on stderr when the subscription is confirmed. If its node fails, it subscribes again at
another, and says so: messages in between are lost. Long messages are complete only with --json.`,
  notes: `Exit codes: ${EXIT.done} done, ${EXIT.failed} failed, 2 bad usage.`,
  flags: {
    pattern: { value: 'PATTERN', repeatable: true, help: "all channels that match, such as 'news.*'; repeatable" },
    limit: { value: 'COUNT', help: 'ends after this many messages' },
    escaped: ESCAPED_FLAG,
    json: { help: 'prints a line of JSON for each message, and for each confirmation' }
  },
  hasDatabase: false,
  wordCountMax: Infinity,
  parse(args) {
    const request = {
      channels: args.words.map((word) => args.bytes('CHANNEL', word)),
      patterns: args.allBytes('pattern')
    }
    if (args.words.length === 0 && !args.has('pattern'))
      args.reject(args.command, `needs a channel or --pattern; ${args.usage}`)
    return { request, limit: args.integer('limit', 1) ?? Infinity }
  },
  async run({ request, limit }, { backend, json, streams }) {
    const table = new Table(['CHANNEL', 'MESSAGE'], [16])
    const starred = request.channels.map((name) => escapeBytes(Buffer.from(name))).find((name) => name.includes('*'))
    if (starred !== undefined) streams.printMessage(`"${starred}" is taken as one channel; --pattern matches many`)
    let left = limit
    let hasBegun = false
    for await (const event of followMessages(backend, request, new AbortController().signal)) {
      if (event.kind === 'interrupted') {
        streams.printMessage(`${event.reason}; subscribing again as soon as a node responds`)
      } else if (event.kind === 'subscribed') {
        streams.printMessage(hasBegun ? 'subscribed again; messages may have been missed' : 'subscribed')
        if (json && !(await streams.print(jsonLine({ kind: hasBegun ? 'gap' : 'subscribed' })))) break
        hasBegun = true
      } else if (event.kind === 'gap') {
        streams.printMessage('messages may have been missed')
        if (json && !(await streams.print(jsonLine(event)))) break
      } else {
        const { kind, channel, pattern, value } = event
        const text = json
          ? jsonLine({
              kind,
              ...bytesJson('channel', channel),
              ...bytesJson('pattern', pattern),
              ...bytesJson('value', value)
            })
          : table.text([[escapeBytes(Buffer.from(channel)), Buffer.from(value)]])
        if (!(await streams.print(text)) || --left === 0) break
      }
    }
    return EXIT.done
  }
})
