import type { Bucket, BucketRange } from '../../base/index.js'
import { parseDataKey } from '../../core/disk-format/index.js'
import type { Damage } from '../../ports/index.js'
import type { Fetched, Finder, RecordName, RecordRepairs } from '../context/record-repairs.js'
import type { ClusterContext } from '../peers/cluster-context.js'

/** Takes the reports of damaged records. So far, each costs its replica a refill. */
export class Repairs implements RecordRepairs {
  readonly counts = { found: 0, repaired: 0, fetchedBytes: 0, lost: 0 }
  readonly overflowed = new Set<Bucket>()
  readonly #node: ClusterContext

  constructor(node: ClusterContext) {
    this.#node = node
  }

  found(bucket: Bucket, _key: Uint8Array, reason: string, _finder: Finder): void {
    this.counts.found++
    this.#node.replicas.queueAt(bucket)?.replica.readFailed(reason)
  }

  fetch({ key: storageKey, reason }: Damage, finder: Finder, done: (fetched: Fetched) => void): void {
    const { bucket, key } = parseDataKey(storageKey)
    this.#node.commit.afterUrgentFlush(() => {
      this.found(bucket, key, reason, finder)
      done({ kind: 'unknown', reason })
    })
  }

  openIn(_buckets: BucketRange): Bucket[] {
    return []
  }

  lostIn(_buckets: BucketRange): RecordName[] {
    return []
  }

  rescanned(bucket: Bucket): void {
    this.overflowed.delete(bucket)
  }
}
