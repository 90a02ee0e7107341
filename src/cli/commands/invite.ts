/** `gokeydb invite` (`docs/reference/security.md`, "Nodes"). */
import { ONE_NODE_FLAGS, readNodes } from '../requests/addresses.ts'
import { jsonText, formatTable, timeText } from '../output/text.ts'
import { defineCommand } from '../parsing/command.ts'
import { JSON_FLAG } from '../parsing/flag.ts'
import { printText } from '../output/escapes.ts'

const ACTIONS = ['list', 'cancel', 'off'] as const
const FIRST_INVITE_NOTE =
  'From now on, the cluster admits only invited nodes, also if they are in its configuration file. "gokeydb invite off" ends that.'
const OPEN_NOTE = "ANY node that knows cluster.secret may join now, or without a secret any node on a member's machine"

/** The response to `GET /v1/invites`. */
interface Listed {
  readonly required: boolean
  readonly invites: ReadonlyArray<{ readonly key: string; readonly expiresAt: number; readonly state: string }>
  readonly revoked: readonly string[]
}

export const inviteCommand = defineCommand({
  usage: 'invite [list|cancel|off] [HOST:PORT]',
  summary: 'prints all that one new node needs to join',
  details: `  gokeydb invite --ttl 1h
      prints an invite for "gokeydb join". It admits one node, and contains the cluster's secret
  gokeydb invite list
      shows whether invites are needed, those that have not expired, and the revoked nodes
  gokeydb invite cancel
      cancels all unused invites
  gokeydb invite off
      does so too, and admits nodes without an invite again

From the first invite on, only invited nodes are admitted. The secret alone is then not enough.
See docs/reference/security.md.`,
  words: ACTIONS,
  flags: {
    ttl: { value: 'TIME', help: 'the invite expires after this time, at most 30d (10m)' },
    ...ONE_NODE_FLAGS,
    json: JSON_FLAG
  },
  parse(args) {
    // Without an action, a new invite is made.
    const action = ACTIONS.find((word) => word === args.words[0])
    const ttlMs = action === undefined ? args.ms('ttl', 1) : undefined
    if (action !== undefined && args.has('ttl'))
      args.reject('--ttl', `belongs to a new invite, not to "invite ${action}"`)
    const urls = readNodes(args, args.words.slice(action === undefined ? 0 : 1))
    return { action, ttlMs, urls, json: args.has('json') }
  },
  async run({ action, ttlMs, urls, json }, { stdio, connect }) {
    const node = await connect(urls, action === undefined ? 'invite' : `invite ${action}`, [])
    if (action === 'cancel' || action === 'off') {
      const body = await node.call(`/v1/invites?required=${action === 'cancel'}`, 'DELETE')
      return json ? jsonText(body) : `all unused invites are cancelled${action === 'off' ? `; ${OPEN_NOTE}` : ''}\n`
    }
    const listed = (await node.call('/v1/invites')) as unknown as Listed
    if (action === 'list') return json ? jsonText(listed) : listText(listed)
    const body = await node.call(`/v1/invites${ttlMs === undefined ? '' : `?ttl=${ttlMs / 1000}`}`, 'POST')
    if (!listed.required) printText(stdio.stderr, `${FIRST_INVITE_NOTE}\n`)
    // Stdout gets the invite alone, so that a script can capture it.
    return json ? jsonText(body) : `${String(body['invite'])}\n`
  }
})

function listText({ required, invites, revoked }: Listed): string {
  const rows = invites.map(({ key, state, expiresAt }) => [key, state, timeText(expiresAt)])
  return (
    `${required ? 'only invited nodes are admitted' : 'nodes need no invite'}\n${rows.length === 0 ? '' : formatTable([['INVITE', 'STATE', 'EXPIRES'], ...rows])}` +
    revoked.map((peer) => `revoked: ${peer}\n`).join('')
  )
}
