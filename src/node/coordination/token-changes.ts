import type { KvErrorDetail } from '../../base/index.js'
import { tokenProblem } from '../../../protocols/cluster/index.js'
import type { ClusterMap, MapCommand, MapToken } from '../../../protocols/cluster/index.js'
import { COMMAND_LEVEL } from '../../../protocols/kv/index.js'
import type { ChangeCallback, TokenChange } from '../../ports/index.js'
import type { Cluster } from '../cluster/cluster.js'
import type { MapWatches } from '../cluster/map-watches.js'
import type { CoordinatorClient } from './coordinator-client.js'

interface TokenParts {
  readonly cluster: Pick<Cluster, 'map' | 'level' | 'whyLevelIsLow'>
  readonly client: CoordinatorClient
  readonly watches: MapWatches
}

/**
 * Adds or revokes a token (`NodeApi.changeTokens`). The answer waits until this node's own map shows the change, but not beyond the timeout. So the
 * client's next request to this node already meets it.
 */
export function changeTokens ({ cluster, client, watches }: TokenParts, change: TokenChange, timeoutMs: number, nowMs: number, answer: ChangeCallback): void {
  const { map } = cluster
  if (map === undefined) return answer({ code: 'not_ready', reason: 'it belongs to no cluster yet' })
  if (cluster.level < COMMAND_LEVEL.tokens) return answer({ code: 'upgrade_pending', feature: 'a token', reason: cluster.whyLevelIsLow() })
  const command = change.kind === 'add' ? addition(map, change.token) : revocation(map, change.name)
  if ('code' in command) return answer(command)
  const hash = command.kind === 'add-token' ? command.token.hash : command.hash
  const answerWhenSeen = (): void => {
    const { tokens = [], epoch } = cluster.map ?? map
    if (tokens.some((token) => token.hash === hash) === (change.kind === 'add')) return answer(undefined)
    watches.watch(epoch, timeoutMs, nowMs, () => {
      if (cluster.map?.epoch === epoch) answer(undefined)
      else answerWhenSeen()
    })
  }
  client.change(command, timeoutMs, nowMs, (failure) => {
    if (failure === undefined) answerWhenSeen()
    else answer(failure)
  })
}

function addition ({ epoch }: ClusterMap, token: MapToken): (MapCommand & { readonly kind: 'add-token' }) | KvErrorDetail {
  const problem = tokenProblem(token)
  return problem === undefined ? { kind: 'add-token', token, epoch } : { code: 'bad_request', field: problem[0], reason: problem[1] }
}

function revocation ({ tokens = [] }: ClusterMap, name: string): (MapCommand & { readonly kind: 'revoke-token' }) | KvErrorDetail {
  const token = tokens.find((each) => each.name === name)
  return token === undefined ? { code: 'token_unknown' } : { kind: 'revoke-token', name, hash: token.hash }
}
