import type { KvErrorDetail } from '../../base/index.js'
import type { Turn } from '../../ports/index.js'
import type { Cluster } from '../cluster/cluster.js'
import type { DeferredAnswers } from '../requests/deferred-answers.js'
import type { Gateway } from '../requests/gateway.js'
import type { TracerParts } from '../requests/request-tracer.js'
import type { Listings } from './listings.js'
import type { NumberedPlaces } from './numbered-places.js'

/** The parts of the node with which clients' calls are carried out. */
export interface StoreParts {
  readonly cluster: Pick<Cluster, 'map' | 'selfMember' | 'memberOf' | 'clusterId'>
  readonly gateway: Pick<Gateway, 'get' | 'write' | 'command' | 'query'>
  readonly replicas: TracerParts['replicas']
  readonly answers: DeferredAnswers
  readonly places: NumberedPlaces
  readonly listings: Listings
  readonly turn: Turn
}

/** Why a node without a map takes no call. */
export const mapProblem = ({ map }: StoreParts['cluster']): KvErrorDetail | undefined =>
  map === undefined ? { code: 'not_ready', reason: 'it has not found its cluster yet' } : undefined
