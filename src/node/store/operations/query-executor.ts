import { toBucket } from '../../../base/index.ts'
import { recoveryCountOf } from '../../../core/cluster-map/index.ts'
import { valueBytesOf } from '../../../core/kv/index.ts'
import type { Host } from '../../../core/redis/index.ts'
import type { CountQuery, Query, Transaction } from '../../../../protocols/kv/index.ts'
import type { StoreContext } from '../context.ts'
import { failed } from '../../partitions/index.ts'
import type { PendingRead, ReadMoment, RequestQueue } from '../../partitions/index.ts'
import type { ExportRegistry } from './exports/export-registry.ts'
import type { ListingCache } from './scans/listing-cache.ts'
import { endWait, readKeyStates, readProgram } from './programs/program-reads.ts'
import { ReadKeyspaceCache } from './programs/read-keyspace-cache.ts'
import { ReplicaScanServer } from './scans/replica-scan-server.ts'

/**
 * Serves queries at a replica that has the query's bucket, and whose state is as new as the query's consistency needs.
 */
export class QueryExecutor {
  readonly scans: ReplicaScanServer
  readonly #exportRegistry: ExportRegistry
  readonly #node: StoreContext
  readonly #host: Host
  readonly #keyspaces = new ReadKeyspaceCache()

  constructor(node: StoreContext, listings: ListingCache, exportRegistry: ExportRegistry, host: Host) {
    this.#node = node
    this.#host = host
    this.#exportRegistry = exportRegistry
    this.scans = new ReplicaScanServer(node, listings)
  }

  /**
   * Executes a query, and must respond to it by calling `work.settle`, now or later.
   * @throws {DiskError | DecodeError} if the state cannot be read; the caller then settles `work`
   */
  respond(queue: RequestQueue, work: PendingRead, query: Query, moment: ReadMoment): void {
    switch (query.kind) {
      case 'head':
        work.settle({
          kind: 'query',
          result: { kind: 'head', range: queue.machine.slice.range, revision: queue.machine.revision },
          ageMsMax: moment.ageMsMax
        })
        return
      case 'transaction':
        this.#read(queue, work, query.transaction, moment)
        return
      case 'program':
        readProgram(queue, work, query.program, this.#host, this.#keyspaces, moment)
        return
      case 'keys': {
        const { map } = this.#node.cluster
        readKeyStates(queue, work, query, moment, map === undefined ? 0 : recoveryCountOf(map))
        return
      }
      case 'wait':
        endWait(queue, work, query)
        return
      case 'scan':
        this.scans.respond({ queue, work, query, moment })
        return
      case 'count':
        this.#count(queue, work, query, moment)
        return
      case 'hold': {
        const result = this.#exportRegistry.hold(queue, work.bucket)
        work.settle(result.kind === 'failed' ? result : { kind: 'query', result, ageMsMax: 0 })
        return
      }
      case 'claims':
      case 'export-page':
      case 'place':
        work.settle(failed('misrouted', 'a replica keeps no cursors'))
    }
  }

  #count(
    { machine: { counts }, reads, timeMs }: RequestQueue,
    work: PendingRead,
    { database, buckets, listsDatabases }: CountQuery,
    { isLocal, ageMsMax }: ReadMoment
  ): void {
    // Counts go by the logged time, which a test clock may just have left far behind.
    if (!isLocal && this.#node.time.testTimeMs !== undefined && reads.pageWaitsForTime(work, counts.timeMs + 1)) return
    work.settle({
      kind: 'query',
      result: {
        kind: 'count',
        last: toBucket(Math.min(buckets.last, counts.last)),
        ...counts.liveAmountOf(database, buckets),
        ...(listsDatabases === true && { databases: counts.summarizeDatabases(buckets, timeMs) })
      },
      ageMsMax
    })
  }

  #read(queue: RequestQueue, work: PendingRead, transaction: Transaction, { isLocal, ageMsMax }: ReadMoment): void {
    const { result, keys } = queue.machine.evaluate(transaction, work.bucket, isLocal ? queue.timeMs : undefined)
    let readBytes = 0
    for (const { stored } of keys) {
      if (!isLocal && queue.reads.waitsForTime(work, stored?.expiresAtMs)) return
      readBytes += valueBytesOf(stored)
    }
    queue.countRead(readBytes)
    work.settle({ kind: 'query', result: { kind: 'transaction', result }, ageMsMax })
  }
}
