/** `CLUSTER`, and the other commands of Redis Cluster clients (`../CLUSTER.md`). */
import type { BucketRange } from '../../../base/index.ts'
import { slotOf } from '../../../core/placement/index.ts'
import { OK } from '../../../core/redis/index.ts'
import { SLOT_COUNT, SLOTS_PER_BUCKET } from '../cluster/slot-map.ts'
import type { ClusterNode, SlotMap } from '../cluster/slot-map.ts'
import { CommandError } from '../errors.ts'
import { mapReply, VerbatimReply } from '../resp/outgoing.ts'
import type { Reply } from '../resp/outgoing.ts'
import { subcommands, word } from './arguments.ts'
import type { Subcommands } from './arguments.ts'
import { connectionCommand, local } from './command.ts'
import type { Args, Command, Context } from './command.ts'
import { anyToken } from './permissions.ts'

const slotsOf = ({ first, last }: BucketRange): [number, number] => [
  first * SLOTS_PER_BUCKET,
  (last + 1) * SLOTS_PER_BUCKET - 1
]
const nodesOf = ({ shards }: SlotMap): ClusterNode[] => shards.flatMap(({ master, replicas }) => [master, ...replicas])

function slotsReply({ shards }: SlotMap): Reply {
  const ranges = shards.flatMap((shard) => shard.ranges.map((range) => ({ range, ...shard })))
  return ranges
    .sort((a, b) => a.range.first - b.range.first)
    .map(({ range, master, replicas }) => [
      ...slotsOf(range),
      ...[master, ...replicas].map(({ host, port, id }): Reply => [host, port, id, mapReply({})])
    ])
}

function shardsReply({ shards }: SlotMap): Reply {
  const describe = ({ id, host, port }: ClusterNode, position: number): Reply =>
    mapReply({
      id,
      port,
      ip: host,
      endpoint: host,
      role: position === 0 ? 'master' : 'replica',
      'replication-offset': 0,
      health: 'online'
    })
  return shards.map(({ ranges, master, replicas }) =>
    mapReply({ slots: ranges.flatMap(slotsOf), nodes: [master, ...replicas].map(describe) })
  )
}

function nodesReply({ shards, epoch }: SlotMap): Reply {
  const line = ({ id, host, port, isSelf }: ClusterNode, role: string, slots = ''): string =>
    `${id} ${host}:${port}@0 ${isSelf ? 'myself,' : ''}${role} 0 0 ${epoch} connected${slots}\n`
  const lines = shards.flatMap(({ master, ranges, replicas }) => [
    line(master, 'master -', ranges.map((range) => ` ${slotsOf(range).join('-')}`).join('')),
    ...replicas.map((replica) => line(replica, `slave ${master.id}`))
  ])
  return new VerbatimReply(lines.join(''))
}

function infoReply(map: SlotMap): Reply {
  const fields = {
    state: 'ok',
    slots_assigned: SLOT_COUNT,
    slots_ok: SLOT_COUNT,
    slots_pfail: 0,
    slots_fail: 0,
    known_nodes: nodesOf(map).length,
    size: map.shards.length,
    current_epoch: map.epoch,
    my_epoch: map.epoch
  }
  const lines = Object.entries(fields).map(([name, value]) => `cluster_${name}:${value}\r\n`)
  return new VerbatimReply(lines.join(''))
}

const fromMap = (reply: (map: SlotMap) => Reply): Subcommands[string] => [
  0,
  0,
  (_args, { server }) => {
    const map = server.slots.get()
    if (map.shards.length === 0) throw new CommandError('LOADING this node is starting')
    return reply(map)
  }
]

const clusterSubcommands = subcommands('cluster', {
  keyslot: [1, 1, ([key]) => slotOf(key!)],
  slots: fromMap(slotsReply),
  shards: fromMap(shardsReply),
  nodes: fromMap(nodesReply),
  info: fromMap(infoReply),
  myid: fromMap((map) => nodesOf(map).find(({ isSelf }) => isSelf)?.id ?? null)
})

function cluster(args: Args, context: Context): Reply {
  if (context.session.cluster !== undefined || word(args[0]) === 'keyslot') return clusterSubcommands(args, context)
  // Begins with Redis' wording, because clients match on it.
  throw new CommandError(
    'ERR This instance has cluster support disabled. Connect to this port as to a single Redis, or start the nodes with --redis-cluster-port for cluster clients. Here GoKeyDB has CLUSTER KEYSLOT.'
  )
}

export const CLUSTER_COMMAND: Command = {
  ...local(
    'CLUSTER KEYSLOT key|SLOTS|SHARDS|NODES|INFO|MYID',
    -2,
    "Returns a key's hash slot or, on the cluster port, the nodes and their slots",
    anyToken,
    cluster
  ),
  isCostly: ([subcommand]) => word(subcommand) !== 'keyslot'
}

const readMode = (name: string, summary: string, readsAnywhere: boolean): Command =>
  connectionCommand(name, 1, summary, anyToken, (_args, { session }) => {
    session.cluster!.readsAnywhere = readsAnywhere
    return OK
  })

export const CLUSTER_PORT_COMMANDS: readonly Command[] = [
  readMode('READONLY', 'Serves all reads at this node', true),
  readMode('READWRITE', 'Redirects reads to their masters again', false),
  local('ASKING', 1, 'Has no effect: no node sends ASK', anyToken, () => OK)
]
