import { ONE_NODE_FLAGS, readNodes } from '../requests/addresses.ts'
import type { NodeClient } from '../requests/node-client.ts'
import { jsonText, formatTable, UNKNOWN } from '../output/text.ts'
import { defineCommand } from '../parsing/command.ts'
import { JSON_FLAG } from '../parsing/flag.ts'
import type { Partition } from '../requests/responses.ts'

const COLUMN_NAMES = ['PARTITION', 'MASTER', 'SLAVES', 'PREFERRED MASTER', 'REVISION', 'KEYS'] as const

export const partitionsCommand = defineCommand({
  usage: 'partitions [HOST:PORT]',
  summary: 'lists all partitions with their masters and slaves',
  flags: { ...ONE_NODE_FLAGS, json: JSON_FLAG },
  parse: (args) => ({ urls: readNodes(args), json: args.has('json') }),
  run: async ({ urls, json }, { connect }) =>
    fetchPartitionsText(await connect(urls, 'partitions', json ? ['--json'] : []), json)
})

/**
 * Queries the node for the partitions, and renders them as a table with explanations below, or as JSON.
 * @throws {Error} if the node does not respond, or its response is not that of a GoKeyDB node; the message says what to
 * do
 */
export async function fetchPartitionsText(node: NodeClient, json = false): Promise<string> {
  const { partitions } = await node.call('/v1/partitions')
  if (!Array.isArray(partitions)) throw node.unexpectedResponse(200)
  return json ? jsonText({ partitions }) : renderPartitions(partitions as Partition[], node.url.replace('http://', ''))
}

/**
 * Renders one line per partition, followed by notes if any partition's master is unconfirmed, missing or unknown.
 * @param address the address of the queried node, as it is written on the command line
 */
export function renderPartitions(partitions: readonly Partition[], address: string): string {
  const seeMembers = `"gokeydb members ${address}" shows why`
  if (partitions.length === 0)
    return `this node knows no partitions, because it belongs to no cluster yet; ${seeMembers}\n`
  const rows = partitions.map((each) => [
    String(each.partition),
    masterText(each),
    each.slaves.join(',') || '-',
    each.preferred ?? '-',
    ...[each.revision, each.keyCount].map((figure) => String(figure ?? UNKNOWN))
  ])
  const notes = Object.entries({
    unconfirmed:
      'the node marked with ? is the last known master, but has not confirmed that it still is the master; it may be busy or lost',
    none: 'none of the replicas is the master now; an election takes a few seconds',
    unknown: `the master is unknown, because some replicas did not respond; ${seeMembers}`
  }).flatMap(([state, text]) => {
    const count = partitions.filter(({ masterState }) => masterState === state).length
    return count === 0 ? [] : `${count} of ${partitions.length} partitions: ${text}\n`
  })
  return `${formatTable([COLUMN_NAMES, ...rows])}${notes.length === 0 ? '' : '\n'}${notes.join('')}`
}

function masterText({ master, masterState }: Partition): string {
  if (master === null) return masterState === 'none' ? 'none' : UNKNOWN
  return masterState === 'unconfirmed' ? `${master} ?` : master
}
