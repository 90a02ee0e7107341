/** `gokeydb invite` and `gokeydb revoke` (`docs/reference/security.md`, "Nodes"). */
import { NodeClient } from '../asking/ask-node.js'
import type { WithToken } from '../asking/ask-node.js'
import { COMMANDS } from './index.js'
import { timeText } from './token.js'
import { alignedText, jsonText } from '../output/text.js'
import { Arguments } from '../parsing/arguments.js'

export type InviteAction =
  | { readonly kind: 'create'; readonly ttlMs: number | undefined }
  | { readonly kind: (typeof COMMANDS.invite.words)[number] }

/** `GET /v1/invites` */
interface Listed {
  readonly required: boolean
  readonly invites: ReadonlyArray<{ readonly key: string; readonly expiresAt: number; readonly state: string }>
  readonly revoked: readonly string[]
}

/** Takes the action's word, if there is one, from the front of `words`. */
export function readInviteAction(args: Arguments, words: string[]): InviteAction {
  const kind = COMMANDS.invite.words.find((word) => word === words[0])
  if (kind === undefined) return { kind: 'create', ttlMs: args.ms('ttl', 1) }
  if (args.has('ttl')) args.refuse('--ttl', `belongs to a new invite, not to "invite ${kind}"`)
  words.shift()
  return { kind }
}

/**
 * Returns what the command prints on stdout. For a new invite that is the invite alone, so that a script can capture
 * it.
 * @param note gets what is meant for a person
 * @throws {Error} if the node refuses or does not answer; the message says what to do
 */
export async function inviteOutput(
  url: string,
  action: InviteAction,
  { json, note, ...presented }: WithToken & { readonly json: boolean; readonly note: (line: string) => void }
): Promise<string> {
  const node = new NodeClient(url, action.kind === 'create' ? 'invite' : `invite ${action.kind}`, [], presented)
  if (action.kind === 'cancel' || action.kind === 'off') {
    const body = await node.call(`/v1/invites?required=${action.kind === 'cancel'}`, 'DELETE')
    return json
      ? jsonText(body)
      : `all unused invites are cancelled${action.kind === 'off' ? '; ANY node that knows cluster.secret may join now, or any node at all if there is no secret' : ''}\n`
  }
  const listed = (await node.call('/v1/invites')) as unknown as Listed
  if (action.kind !== 'create') return json ? jsonText(listed) : listText(listed)
  const body = await node.call(`/v1/invites${action.ttlMs === undefined ? '' : `?ttl=${action.ttlMs / 1000}`}`, 'POST')
  if (!listed.required)
    note(
      'From now on, the cluster admits only invited nodes, also if they are in its configuration file. "gokeydb invite off" ends that.'
    )
  return json ? jsonText(body) : `${String(body['invite'])}\n`
}

function listText({ required, invites, revoked }: Listed): string {
  const rows = invites.map(({ key, state, expiresAt }) => [key, state, timeText(expiresAt)])
  return (
    `${required ? 'only invited nodes are admitted' : 'nodes need no invite'}\n${rows.length === 0 ? '' : alignedText([['INVITE', 'STATE', 'EXPIRES'], ...rows])}` +
    revoked.map((peer) => `revoked: ${peer}\n`).join('')
  )
}

/**
 * Shuts a node out, and returns what the command prints.
 * @throws {Error} if the node refuses or does not answer; the message says what to do
 */
export async function revokeOutput(
  url: string,
  member: string,
  { force, ...presented }: WithToken & { readonly force: boolean }
): Promise<string> {
  const node = new NodeClient(url, `revoke ${member}`, force ? ['--force'] : [], presented)
  await node.call(`/v1/cluster/revoke?member=${encodeURIComponent(member)}&force=${force}`, 'POST')
  return `${member} is revoked. Unused invites are cancelled, and only invited nodes are admitted from now on.
"gokeydb members" shows how its copies are replaced; if that needs another machine, run "gokeydb invite".
If it was stolen, the thief has its data, the cluster's secret and its TLS key, and was an administrator until now:
look for strangers in "gokeydb members" and "gokeydb token list", then change the secret and the certificate (docs/reference/security.md).
`
}
