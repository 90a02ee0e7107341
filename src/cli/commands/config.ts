import { isObject } from '../../client/http/index.ts'
import type { Json } from '../../health/index.ts'
import type { SettingsReport } from '../../ports/index.ts'
import { ONE_NODE_FLAGS, readNodes } from '../requests/addresses.ts'
import { jsonText, formatTable, UNKNOWN } from '../output/text.ts'
import { defineCommand } from '../parsing/command.ts'
import { JSON_FLAG } from '../parsing/flag.ts'

/** The response to `GET /v1/cluster/config`. */
export type Settings = Json<SettingsReport>

export const configCommand = defineCommand({
  usage: 'config [HOST:PORT]',
  summary: 'shows the settings that the cluster follows, and where they came from',
  details: `It also lists other requests (file edits and commands) with their outcomes, and says where the
queried node's file differs.`,
  flags: { ...ONE_NODE_FLAGS, json: JSON_FLAG },
  parse: (args) => ({ urls: readNodes(args), json: args.has('json') }),
  async run({ urls, json }, { connect }) {
    const node = await connect(urls, 'config', json ? ['--json'] : [])
    const body: unknown = await node.call('/v1/cluster/config?timeout=3000')
    if (!isSettings(body)) throw node.unexpectedResponse(200)
    return json ? jsonText(body) : renderConfig(body, node.url.replace('http://', ''))
  }
})

const isSettings = (body: unknown): body is Settings =>
  isObject(body) && Array.isArray(body['settings']) && Array.isArray(body['requests'])

/**
 * Renders three sections: the settings in effect, the requests that are not in effect (newest first), and notes for the
 * operator.
 * @param address the address of the node that was queried, as it is written on the command line
 */
export function renderConfig(report: Settings, address: string): string {
  const followed = report.settings.map(({ value, origin }) => [
    value,
    origin?.from ?? UNKNOWN,
    String(origin?.epoch ?? UNKNOWN)
  ])
  const others = report.requests
    .filter(({ state }) => state !== 'followed')
    .toReversed()
    .map(({ value, from, epoch, state }) => [value, from, String(epoch), state])
  const sections = [formatTable([['THE CLUSTER FOLLOWS', 'FROM', 'MAP VERSION'], ...followed])]
  if (others.length > 0) sections.push(formatTable([['OTHER REQUESTS', 'FROM', 'MAP VERSION', 'OUTCOME'], ...others]))
  const notes = [...listNotes(report, address)]
  if (notes.length > 0) sections.push(`${notes.join('\n')}\n`)
  return sections.join('\n')
}

function* listNotes({ node, confirmed, changing, settings, requests }: Settings, address: string): Generator<string> {
  if (!confirmed)
    yield `the coordinator did not respond, so these are the values known to ${node}; the coordinator may be lost: see "gokeydb members ${address}"`
  if (changing) yield `a plan is still in progress; "gokeydb scale ${address}" shows it`
  const waiting = requests.filter(({ state }) => state === 'waiting')
  for (const { value, from } of waiting) yield `"${value}" from ${from} has to wait; the log of that node says why`
  for (const { setting, value, file } of settings)
    if (file !== null && file !== value && !waiting.some((each) => each.setting === setting && each.value === file))
      yield `the file of ${node} said "${file}" when that node started; a node reads its file only when it starts, and requests only the settings that were edited since its previous start`
}
