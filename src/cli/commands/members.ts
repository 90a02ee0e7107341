import { endpointText, isLoopbackMultiaddr } from '../../base/index.ts'
import { parseEndpoint, ONE_NODE_FLAGS, readNodes } from '../requests/addresses.ts'
import type { NodeClient } from '../requests/node-client.ts'
import { buildAdvice, fullDiskAdvice, isUnreachable } from '../output/advice.ts'
import type { AdvisedStatus } from '../output/advice.ts'
import { formatDuration, jsonText, formatSize, formatTable, UNKNOWN } from '../output/text.ts'
import { defineCommand } from '../parsing/command.ts'
import { JSON_FLAG } from '../parsing/flag.ts'
import type { Member } from '../requests/responses.ts'

const COLUMN_NAMES = [
  'NAME',
  'ZONE',
  'GROUP',
  'STATE',
  'SINCE',
  'VERSION',
  'READY',
  'DISK FREE',
  'CLIENT ADDRESS',
  'PEER ADDRESS',
  'MACHINE'
] as const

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
function collectNotes(members: readonly Member[]): string[] {
  const others = members.filter(
    ({ self, memberId, health }) => !self && typeof memberId === 'number' && !isUnreachable(health)
  )
  const silent = others.filter(({ response }) => response === 'silent').map(({ name }) => name)
  const unaskedCount = others.filter(({ response }) => response === 'not_queried').length
  return [
    ...(silent.length === 0
      ? []
      : [`${silent.join(', ')} did not respond in time: ${silent.length === 1 ? 'it' : 'they'} may be busy or lost`]),
    ...(unaskedCount === 0
      ? []
      : [
          `the node skipped ${unaskedCount} of the members to save connections and time: run this command again to query more of them`
        ]),
    ...others
      .filter(({ freeSpace }) => freeSpace === 'short' || freeSpace === 'none')
      .map(({ name }) => fullDiskAdvice(name))
  ]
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

/** The member's address, in the form that `--join` accepts. */
function peerAddressText({ multiaddrs }: Member): string {
  const multiaddr = multiaddrs.find((each) => !isLoopbackMultiaddr(each)) ?? multiaddrs[0]
  return multiaddr === undefined ? '-' : endpointText(parseEndpoint(multiaddr))
}

/** Renders one line per member. The queried node comes first, and is marked with `*`. */
export function renderMembers(members: readonly Member[]): string {
  const isMapKnown = members.some(({ memberId }) => typeof memberId === 'number')
  const hasZones = members.some(({ zone }) => zone !== undefined)
  const hasMachines = new Set(members.flatMap(({ machine }) => machine ?? [])).size > 1
  const hasGroups = members.some(({ group }) => group !== undefined)
  const rows = members.map((member) => [
    `${member.name}${member.self ? ' *' : ''}`,
    ...(hasZones ? [member.zone ?? '-'] : []),
    ...(hasGroups ? [String(member.group ?? '-')] : []),
    member.revoked
      ? 'revoked'
      : isMapKnown && member.memberId === null && isUnreachable(member.health)
        ? 'gone'
        : `${member.health}${member.hasNoReplicas === true ? ', no replicas' : ''}`,
    formatDuration(member.sinceMs),
    member.version ?? UNKNOWN,
    typeof member.ready !== 'boolean' ? UNKNOWN : member.ready ? 'yes' : 'no',
    diskText(member),
    member.http === '' ? '-' : member.http.replace('http://', ''),
    peerAddressText(member),
    ...(hasMachines ? [member.machine ?? '-'] : [])
  ])
  const isShown: Record<string, boolean> = { ZONE: hasZones, MACHINE: hasMachines, GROUP: hasGroups }
  const names = COLUMN_NAMES.filter((name) => isShown[name] !== false)
  return formatTable([names, ...rows])
}
