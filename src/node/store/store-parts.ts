import type { KvErrorDetail } from '../../base/index.js'
import { COMMAND_LEVEL } from '../../../protocols/kv/index.js'
import type { Turn } from '../../ports/index.js'
import type { Cluster } from '../cluster/cluster.js'
import type { DeferredAnswers } from '../requests/deferred-answers.js'
import type { Gateway } from '../requests/gateway.js'
import type { TracerParts } from '../requests/request-tracer.js'
import type { Listings } from './listings.js'
import type { NumberedPlaces } from './numbered-places.js'

/** The parts of the node with which clients' calls are carried out. */
export interface StoreParts {
  readonly cluster: Pick<Cluster, 'map' | 'selfMember' | 'memberOf' | 'clusterId' | 'level' | 'whyLevelIsLow'>
  readonly gateway: Pick<Gateway, 'get' | 'write' | 'command' | 'query'>
  readonly replicas: TracerParts['replicas']
  readonly answers: DeferredAnswers
  readonly places: NumberedPlaces
  readonly listings: Listings
  readonly turn: Turn
}

/** Why a feature beyond plain get, set and delete cannot be used now, or undefined if it can. */
export function levelProblem (cluster: StoreParts['cluster'], feature: string): KvErrorDetail | undefined {
  if (cluster.map === undefined) return { code: 'not_ready', reason: 'it has not found its cluster yet' }
  return cluster.level >= COMMAND_LEVEL.transactions ? undefined : { code: 'upgrade_pending', feature, reason: cluster.whyLevelIsLow() }
}
