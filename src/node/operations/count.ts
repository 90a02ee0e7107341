import { validateDatabase } from '../../ports/index.js'
import type { CountResponse, StoreOptions } from '../../ports/index.js'
import { bucketsOf, Deadline, failure, inParallel, checkMapKnown, splitByPartition, restOf } from './bucket-requests.js'
import type { StoreContext } from './bucket-requests.js'

/**
 * How many partitions are queried at a time. Querying all 1,024 at once would use up much of the node's limit on
 * concurrent requests.
 */
const QUERY_COUNT_MAX = 64

/**
 * Executes `StoreApi.count`: adds up the counts that the partitions keep. Each partition is counted at a different
 * point in time.
 */
export function count(
  node: StoreContext,
  database: number,
  options: StoreOptions,
  callback: (response: CountResponse) => void
): void {
  const error = validateDatabase(database) ?? checkMapKnown(node.cluster)
  if (error !== undefined) {
    callback(failure(error))
    return
  }
  const deadline = new Deadline(node, options)
  node.listings.run<CountResponse>(deadline, { buckets: bucketsOf(database), keyCount: 0 }, callback, (done) => {
    addUp(node, database, deadline, done)
  })
}

function addUp(
  node: StoreContext,
  database: number,
  deadline: Deadline,
  callback: (response: CountResponse) => void
): void {
  const subranges = splitByPartition(node, bucketsOf(database))
  const sum = { kind: 'count' as const, keyCount: 0, sizeBytes: 0 }
  inParallel(
    subranges,
    QUERY_COUNT_MAX,
    (buckets, done) => {
      deadline.query({ kind: 'count', database, buckets }, (result) => {
        if (result.kind === 'count') {
          sum.keyCount += result.keyCount
          sum.sizeBytes += result.sizeBytes
          const rest = restOf(buckets, result.last)
          if (rest !== undefined) subranges.push(rest)
        }
        done(result.kind === 'failed' ? result.detail : undefined)
      })
    },
    ([first]) => {
      callback(first === undefined ? sum : failure(first))
    }
  )
}
