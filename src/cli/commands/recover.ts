import { countText } from '../../base/index.ts'
import type { Json } from '../../health/index.ts'
import type { MapReport } from '../../ports/index.ts'
import { ONE_NODE_FLAGS, readNodes } from '../requests/addresses.ts'
import type { NodeClient } from '../requests/node-client.ts'
import type { LeaveIo } from './leave.ts'
import { EXIT } from '../data/exit-codes.ts'
import { Terminal } from '../output/terminal.ts'
import { defineCommand } from '../parsing/command.ts'
import { splitList } from '../parsing/argument-reader.ts'

const POLL_INTERVAL_MS = 500
const WAIT_TIMEOUT_MS = 60_000
/**
 * How long to wait for the cluster to decide on the recovery, in ms. The cluster must first learn who is unreachable
 * and which replicas remain.
 */
const DECISION_MS_MAX = 30_000
/** How long to wait for the recovery to appear in the queried node's cluster map, in ms. */
const MAP_UPDATE_MS_MAX = 5000

/** The cluster map, or an error, which has none of its fields. */
type ClusterMap = Partial<Json<MapReport>>

export const recoverCommand = defineCommand({
  usage: 'recover [HOST:PORT] [--lost NAMES]',
  summary: 'the last resort when too many nodes are permanently lost',
  details: `Use it if the named nodes are lost with their disks, and too few replicas are left for a majority.
The cluster continues with the remaining replicas; the newest writes may be missing.
Without --lost, all nodes must run: partitions that damage has stopped continue in the same way.`,
  flags: {
    lost: { value: 'NAMES', help: 'the nodes that are permanently lost, with their disks, separated by commas' },
    ...ONE_NODE_FLAGS
  },
  parse(args) {
    const urls = readNodes(args, args.words, '"recover" takes one address; names go after --lost, separated by commas')
    const lost = splitList(args.texts('lost')[0] ?? '')
    if (lost.length === 0 && args.texts('lost').length > 0)
      args.reject(
        '--lost',
        'must name the nodes that are permanently lost, disks and all: gokeydb recover HOST:PORT --lost NAMES'
      )
    return { urls, lost }
  },
  async run({ urls, lost }, { stdio, connect }) {
    const node = await connect(urls, 'recover', lost.length === 0 ? [] : [`--lost ${lost.join(',')}`])
    await recoverCluster(node, lost, new Terminal(stdio.stdout))
    return EXIT.done
  }
})

/**
 * Declares the members in `lost`, if any, permanently lost. Then waits until the partitions that lost their quorum
 * accept writes again.
 * @throws {Error} if the cluster rejects the request, or partitions still have no master after `WAIT_TIMEOUT_MS`; the
 * message says why, and what to do
 */
export async function recoverCluster(node: NodeClient, lost: readonly string[], io: LeaveIo): Promise<void> {
  const fetchMap = async (): Promise<ClusterMap> => (await node.request('/v1/cluster/map')).body ?? {}
  const before = await fetchMap()
  const { status, body } = await node.request(
    `/v1/cluster/recover?timeout=${DECISION_MS_MAX}${lost.length === 0 ? '' : `&lost=${encodeURIComponent(lost.join(','))}`}`,
    'POST',
    2 * DECISION_MS_MAX
  )
  if (status !== 200) throw node.errorOf({ status, body })
  if (lost.length > 0)
    io.say(
      `${lost.join(', ')} ${lost.length > 1 ? 'are' : 'is'} declared lost: the cluster continues without ${lost.length > 1 ? 'them' : 'it'}`
    )
  // Waits for the new map, because the queried node may be the last to learn of the decision.
  await node.request(`/v1/cluster/map?after=${before.epoch ?? 0}&timeout=${MAP_UPDATE_MS_MAX}`)
  for (const line of formatSummary(before, await fetchMap(), lost.length > 0)) io.say(line)
  for (let waitedMs = 0; waitedMs < WAIT_TIMEOUT_MS; waitedMs += POLL_INTERVAL_MS) {
    if ((await node.status()).partitions?.masterless === 0) return io.say('every partition takes writes again')
    await io.wait(POLL_INTERVAL_MS)
  }
  throw new Error('some partitions still have no master; "gokeydb members" shows what to do')
}

/** Describes the recoveries that `after` records, and `before` does not. */
function* formatSummary(before: ClusterMap, after: ClusterMap, hasLost: boolean): Generator<string> {
  // Each recovery has a different Raft term.
  const terms = new Map(before.partitions?.map(({ id, recovery }) => [id, recovery?.term]))
  const recovered = (after.partitions ?? []).flatMap(({ id, recovery }) =>
    recovery && recovery.term !== terms.get(id) ? recovery : []
  )
  const empty = recovered.filter((each) => each.empty).length
  const kept = recovered.length - empty
  if (!hasLost && recovered.length === 0) yield 'no partition needs a recovery'
  if (kept > 0) {
    yield `${countText(kept, 'partition')} had ${hasLost ? 'lost most replicas' : 'stopped'}, and ${kept > 1 ? 'continue' : 'continues'} with the newest ${hasLost ? 'one' : 'replica'} that is left`
    yield hasLost
      ? 'run "gokeydb scrub": it lists the keys whose last good copy was on a lost node'
      : 'the logs of the nodes say which writes were left out, and "gokeydb scrub" lists lost values'
  }
  if (empty > 0) yield `${countText(empty, 'partition')} had no replica left, and ${empty > 1 ? 'are' : 'is'} empty now`
  if (recovered.length > 0) yield 'if writes were lost, half of a transaction across partitions may remain'
}
