import { isLoopbackMultiaddr } from '../../base/index.ts'
import { ONE_NODE_FLAGS, readNodes, addressText } from '../requests/addresses.ts'
import type { NodeClient } from '../requests/node-client.ts'
import { buildAdvice, fullDiskAdvice, isUnreachable } from '../output/advice.ts'
import type { AdvisedStatus } from '../output/advice.ts'
import { formatDuration, jsonText, formatSize, formatTable, UNKNOWN } from '../output/text.ts'
import { defineCommand } from '../parsing/command.ts'
import { JSON_FLAG } from '../parsing/flag.ts'
import type { Member } from '../requests/responses.ts'

export const membersCommand = defineCommand({
  usage: 'members [HOST:PORT]',
  summary: 'lists the members as that running node sees them',
  details: `It also says how many members may be lost now, whether a machine may,
and what to do if some are.

The queried node is marked with *. SINCE is how long it has seen the member in that state, not the
uptime. The members of a GROUP share their partitions.
--json also has peer ids, multiaddrs, round trip times, and how often each member has started.`,
  flags: { ...ONE_NODE_FLAGS, json: JSON_FLAG },
  parse: (args) => ({ urls: readNodes(args), json: args.has('json') }),
  run: async ({ urls, json }, { connect }) =>
    fetchMembersText(await connect(urls, 'members', json ? ['--json'] : []), json)
})

/**
 * Queries the node for the members and its status, and renders them as a table with advice below, or as JSON.
 * @throws {Error} if the node does not respond, or its response is not that of a GoKeyDB node; the message says what to
 * do
 */
export async function fetchMembersText(node: NodeClient, json = false): Promise<string> {
  const members = await node.members('?verbose')
  const status = await node.status()
  const advice = [
    ...collectNotes(members),
    ...buildAdvice(members, status, node.url.replace('http://', '')),
    ...(await olderFileAdvice(node, status))
  ]
  if (json) return jsonText({ members, clusterVersion: status.clusterVersion, advice })
  return `${renderMembers(members)}${advice.length === 0 ? '' : `\n${advice.join('\n')}\n`}`
}

/**
 * Returns notes on the members other than the queried node: why details are missing for some that are running, and
 * which are low on disk space. `buildAdvice` covers the queried node's own disk.
 */
function* collectNotes(members: readonly Member[]): Generator<string> {
  const others = members.filter(
    ({ self, memberId, health }) => !self && typeof memberId === 'number' && !isUnreachable(health)
  )
  const silent = others.filter(({ response }) => response === 'silent').map(({ name }) => name)
  const unaskedCount = others.filter(({ response }) => response === 'not_queried').length
  if (silent.length > 0)
    yield `${silent.join(', ')} did not respond in time: ${silent.length === 1 ? 'it' : 'they'} may be busy or lost`
  if (unaskedCount > 0)
    yield `the node skipped ${unaskedCount} of the members to save connections and time: run this command again to query more of them`
  for (const { name, freeSpace } of others)
    if (freeSpace === 'short' || freeSpace === 'none') yield fullDiskAdvice(name)
}

/**
 * Returns advice on which member to restart if the queried node's configuration file assigns replicas to that node, but
 * the cluster still uses an older file. The advice is read from `/readyz`, because the node can be ready in this state,
 * and `/status` omits the advice for a ready node.
 */
async function olderFileAdvice(node: NodeClient, { failedChecks = [] }: AdvisedStatus): Promise<string[]> {
  if (failedChecks.some(({ cause }) => cause === 'older_file')) return []
  const check = (await node.readinessChecks()).find(({ cause }) => cause === 'older_file')
  return check === undefined ? [] : [check.detail]
}

function diskText({ freeSpace, freeBytes }: Member): string {
  if (typeof freeBytes !== 'number') return UNKNOWN
  return `${formatSize(freeBytes)}${freeSpace === 'none' ? ' (full)' : freeSpace === 'short' ? ' (nearly full)' : ''}`
}

function peerAddressText({ multiaddrs }: Member): string {
  const multiaddr = multiaddrs.find((each) => !isLoopbackMultiaddr(each)) ?? multiaddrs[0]
  return multiaddr === undefined ? '-' : addressText(multiaddr)
}

/** Renders one line per member. The queried node comes first, and is marked with `*`. */
export function renderMembers(members: readonly Member[]): string {
  const isMapKnown = members.some(({ memberId }) => typeof memberId === 'number')
  const stateText = ({ revoked, memberId, health, hasNoReplicas }: Member): string => {
    if (revoked) return 'revoked'
    if (isMapKnown && memberId === null && isUnreachable(health)) return 'gone'
    return hasNoReplicas === true ? `${health}, no replicas` : health
  }
  const hasMachines = new Set(members.flatMap(({ machine }) => machine ?? [])).size > 1
  const columns: Array<[title: string, cell: (member: Member) => string, isShown?: boolean]> = [
    ['NAME', ({ name, self }) => (self ? `${name} *` : name)],
    ['ZONE', ({ zone }) => zone ?? '-', members.some(({ zone }) => zone !== undefined)],
    ['GROUP', ({ group }) => String(group ?? '-'), members.some(({ group }) => group !== undefined)],
    ['STATE', stateText],
    ['SINCE', ({ sinceMs }) => formatDuration(sinceMs)],
    ['VERSION', ({ version }) => version ?? UNKNOWN],
    ['READY', ({ ready }) => (typeof ready !== 'boolean' ? UNKNOWN : ready ? 'yes' : 'no')],
    ['DISK FREE', diskText],
    ['CLIENT ADDRESS', ({ http }) => http.replace('http://', '') || '-'],
    ['PEER ADDRESS', peerAddressText],
    ['MACHINE', ({ machine }) => machine ?? '-', hasMachines]
  ]
  const shown = columns.filter(([, , isShown]) => isShown !== false)
  return formatTable([shown.map(([title]) => title), ...members.map((each) => shown.map(([, cell]) => cell(each)))])
}
