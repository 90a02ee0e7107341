import type { KvErrorDetail } from '../../base/index.js'
import type { ClusterMap, MapCommand } from '../../../protocols/cluster/index.js'
import type { ChangeCallback } from '../../ports/index.js'
import type { Cluster } from '../cluster/cluster.js'
import type { MapWatches } from '../cluster/map-watches.js'
import type { CoordinatorClient } from './coordinator-client.js'

export interface SeenChangeParts {
  readonly cluster: Pick<Cluster, 'map' | 'level' | 'whyLevelIsLow'>
  readonly client: CoordinatorClient
  readonly watches: MapWatches
}

/** A change of who may use the cluster. */
interface SeenChange<Command> {
  /** The level of commands that the cluster needs for it, and what the error calls the change if the level is lower. */
  readonly level: number
  readonly feature: string
  commandFor (map: ClusterMap): Command | KvErrorDetail
  /** Whether a map has the command's effect. */
  isSeen (map: ClusterMap, command: Command): boolean
}

/**
 * Asks the coordinator for a change. The answer waits until this node's own map shows the change, but not beyond the timeout. So the client's next
 * request to this node already meets it.
 */
export function changeAndSee<Command extends MapCommand> (
  { cluster, client, watches }: SeenChangeParts, change: SeenChange<Command>, { timeoutMs, nowMs }: { readonly timeoutMs: number, readonly nowMs: number }, answer: ChangeCallback
): void {
  const { map } = cluster
  if (map === undefined) return answer({ code: 'not_ready', reason: 'it belongs to no cluster yet' })
  if (cluster.level < change.level) return answer({ code: 'upgrade_pending', feature: change.feature, reason: cluster.whyLevelIsLow() })
  const command = change.commandFor(map)
  if ('code' in command) return answer(command)
  const answerWhenSeen = (): void => {
    const own = cluster.map ?? map
    if (change.isSeen(own, command)) return answer(undefined)
    watches.watch(own.epoch, timeoutMs, nowMs, () => {
      if (cluster.map?.epoch === own.epoch) answer(undefined)
      else answerWhenSeen()
    })
  }
  client.change(command, timeoutMs, nowMs, (failure) => {
    if (failure === undefined) answerWhenSeen()
    else answer(failure)
  })
}
