import { findResponsiveNode, ONE_NODE_FLAGS, readNodes } from '../requests/addresses.js'
import { NodeClient } from '../requests/node-client.js'
import type { ClientCredentials } from '../requests/node-client.js'
import { defineCommand } from '../parsing/command.js'

export const revokeCommand = defineCommand({
  usage: 'revoke NODE [HOST:PORT]',
  summary: 'shuts a stolen machine out, and places its replicas elsewhere',
  details: `NODE is a member's name, or a peer id. This cannot be undone: to retire a healthy node, use
"gokeydb leave".
It also cancels all unused invites, and only invited nodes are admitted from then on.`,
  flags: { force: { help: 'revokes the node even if partitions have no quorum without it' }, ...ONE_NODE_FLAGS },
  parse(args) {
    const [member, ...words] = args.words
    if (member === undefined)
      args.reject(
        'revoke',
        'needs the name of a node: gokeydb revoke NODE; for the token of a client: gokeydb token revoke NAME'
      )
    const urls = readNodes(args, words, '"revoke" takes one node and one address')
    return { member: member ?? '', urls, force: args.has('force') }
  },
  run: async ({ member, urls, force }, { getCredentials }) =>
    runRevoke(await findResponsiveNode(urls), member, { force, ...(await getCredentials()) })
})

/**
 * Revokes a node, and returns what the command prints.
 * @throws {Error} if the node rejects the request or does not respond; the message says what to do
 */
async function runRevoke(
  url: string,
  member: string,
  { force, ...credentials }: ClientCredentials & { readonly force: boolean }
): Promise<string> {
  const node = new NodeClient(url, `revoke ${member}`, force ? ['--force'] : [], credentials)
  await node.call(`/v1/cluster/revoke?member=${encodeURIComponent(member)}&force=${force}`, 'POST')
  return `${member} is revoked. Unused invites are cancelled, and only invited nodes are admitted from now on.
"gokeydb members" shows how its replicas are replaced; if that needs another machine, run "gokeydb invite".
If it was stolen, the thief has its data, the cluster's secret and its TLS key, and was an administrator until now:
look for unknown entries in "gokeydb members" and "gokeydb token list", then change the secret and the certificate (docs/reference/security.md).
`
}
