import { type KvErrorDetail, NO_CLUSTER_MAP } from '../../../base/index.ts'
import { type NodeApi, parseSystemRecord } from '../../../ports/index.ts'
import { SYSTEM_DATABASE, SYSTEM_KEYS } from '../../../../protocols/kv/index.ts'
import { quote } from '../request/request-error.ts'
import type { ArrivingRequest, Middleware } from './hooks.ts'

/** Rejected requests need no token, so they share reads. A result is valid for longer than a client's backoff. */
const RESTORE_READ = { everyMs: 250, validMs: 2500, timeoutMs: 1000 }

/**
 * Rejects a request whose `X-Cluster-Id` names another cluster, as after this node has taken over an address. A client
 * that knows no id yet sends `*`, and gets the id with the response. A rejection tells whether this cluster was restored
 * from the named one (`docs/internals/client-formats.md`, "Cluster id").
 */
export function clusterGuard(api: NodeApi, nowMs = (): number => 0): Middleware {
  /** Cached, because the map's report is costly, and a node never changes its cluster. */
  let own: string | undefined
  /** The fields of `gokeydb:restored`. No `record` if the cluster is empty, being restored, or cannot be read. */
  let restored: { readonly record?: Readonly<Record<string, unknown>>; readonly atMs: number } = { atMs: -Infinity }
  let nextReadMs = 0

  function onRequest(request: ArrivingRequest): KvErrorDetail | undefined {
    const wanted = request.header('x-cluster-id')
    if (wanted === undefined || wanted === own) return undefined
    own ??= api.map()?.clusterId
    if (wanted === '*') {
      if (own !== undefined) request.addHeader('X-Cluster-Id', own)
      return undefined
    }
    if (own === undefined) return NO_CLUSTER_MAP
    if (wanted === own) return undefined
    if (performance.now() >= nextReadMs) readRestored()
    const { record, atMs } = restored
    const { from, timeMs } = record ?? {}
    if (record === undefined || performance.now() > atMs + RESTORE_READ.validMs)
      request.addHeader('X-Cluster-Restore', 'pending')
    else if (Array.isArray(from) && from.includes(wanted) && typeof timeMs === 'number' && timeMs <= nowMs())
      request.addHeader('X-Cluster-Restore', `${own} ${Math.ceil(nowMs() - timeMs)}`)
    return { code: 'wrong_cluster', own, wanted: quote(wanted) }
  }

  /** Counts the keys first: if a restore has written any of them, the later read finds its mark or its record. */
  function readRestored(): void {
    const options = { timeoutMs: RESTORE_READ.timeoutMs }
    const keys = [SYSTEM_KEYS.restoring, SYSTEM_KEYS.restored]
    const operations = keys.map((key) => ({ op: 'get', key: Buffer.from(key) }) as const)
    const transaction = { database: SYSTEM_DATABASE, checks: [], operations, onFailure: 'abort' } as const
    nextReadMs = Infinity
    api.keyspace(options, (counted) => {
      // A restore takes its lock, in the system database, before it sets its mark.
      const hasData = counted.kind !== 'failed' && counted.databases.some((each) => each.database !== SYSTEM_DATABASE)
      api.store.transact(transaction, options, (read) => {
        const [mark, found] = (read.kind === 'committed' && read.results) || []
        const record = found?.kind === 'value' ? parseSystemRecord(found.value) : hasData ? {} : undefined
        restored = { atMs: performance.now(), ...(mark?.kind === 'missing' && record && { record }) }
        nextReadMs = restored.atMs + RESTORE_READ.everyMs
      })
    })
  }

  return { onRequest }
}
