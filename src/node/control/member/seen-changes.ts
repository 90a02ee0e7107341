import { describeCause } from '../../../base/index.ts'
import type { KvErrorDetail } from '../../../base/index.ts'
import type { ClusterMap, MapCommand, MapPartition } from '../../../../protocols/cluster/index.ts'
import type { CallOptions, ChangeCallback, Turn } from '../../../ports/index.ts'
import type { Cluster, MapWatchRegistry } from '../../cluster/index.ts'
import type { Gateway } from '../../store/index.ts'
import { inParallel } from '../../store/index.ts'
import type { CoordinatorClient } from './coordinator-client.ts'
import { NO_CLUSTER } from './coordinator-client.ts'

/** How many partitions at a time commit the log entry that confirms the revocation of a token or node. */
const CONFIRMING_COUNT_MAX = 64

export interface SeenChangeParts {
  readonly cluster: Cluster
  readonly client: CoordinatorClient
  readonly watches: MapWatchRegistry
  readonly gateway: Gateway
  readonly turn: Turn
}

/**
 * A change of the cluster's tokens, invites, revocations or scripts, whose response waits until this node has seen the
 * change in its own cluster map.
 */
interface SeenChange<Command> {
  /** Whether the response to the client waits until every partition has confirmed this change of the cluster map. */
  readonly needsConfirmation: boolean
  commandFor(map: ClusterMap): Command | KvErrorDetail
  /** Whether the cluster map `map` already shows the change that `command` makes. */
  isSeen(map: ClusterMap, command: Command): boolean
}

/**
 * Requests a change from the coordinator. The response waits until this node's own map shows the change, but not beyond
 * the timeout. So the client's next request to this node already observes the change.
 */
export function changeAndAwaitMap<Command extends MapCommand>(
  parts: SeenChangeParts,
  change: SeenChange<Command>,
  options: CallOptions,
  callback: ChangeCallback
): void {
  const { cluster, client, watches, turn } = parts
  const { map } = cluster
  if (map === undefined) return callback(NO_CLUSTER)
  const deadlineMs = turn.nowMs + options.timeoutMs
  const command = change.commandFor(map)
  if ('code' in command) return callback(command)
  const respondWhenSeen = (): void => {
    const own = cluster.map ?? map
    if (change.isSeen(own, command))
      return change.needsConfirmation ? confirmRevocations(parts, own, deadlineMs, callback) : callback(undefined)
    watches.watch(own.epoch, deadlineMs - turn.nowMs, turn.nowMs, () => {
      if (cluster.map?.epoch !== own.epoch) respondWhenSeen()
      else if (!change.needsConfirmation) callback(undefined)
      else callback({ code: 'revocation_unconfirmed', reason: 'this node has not got the new map in time' })
    })
  }
  client.change(command, options, turn.nowMs, (failure) => {
    if (failure === undefined) respondWhenSeen()
    else callback(failure)
  })
}

/**
 * Makes revocations of access take effect everywhere, by committing a log entry in each partition. A node accepts the
 * entry only once it knows all revocations that this node knows. So afterwards the revocations are on the disks of a
 * majority, and every later master knows them (`../../DESIGN.md`, "Revoking permissions"). A partition that is split off
 * later gets them with the entry that splits it.
 */
function confirmRevocations(
  { gateway, turn }: SeenChangeParts,
  map: ClusterMap,
  deadlineMs: number,
  callback: ChangeCallback
): void {
  const confirm = ([position, { range }]: [number, MapPartition], done: ChangeCallback): void => {
    const timeoutMs = Math.max(1, Math.ceil(deadlineMs - turn.nowMs))
    const onLogged: Parameters<Gateway['command']>[3] = (logged) => {
      if (logged.kind !== 'failed') return done(undefined)
      const reason = `partition ${position} has not confirmed it (${describeCause(logged.detail)})`
      done({ code: 'revocation_unconfirmed', reason })
    }
    gateway.command(range.first, { op: 'time', bucket: range.first }, { timeoutMs }, onLogged, turn.nowMs)
  }
  inParallel([...map.partitions.entries()], CONFIRMING_COUNT_MAX, confirm, ([failure]) => callback(failure))
}
