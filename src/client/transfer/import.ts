import { BlockWriter } from '../backup/index.js'
import type { Cluster, KeyName, Observer } from '../backup/index.js'
import type { Reason, Refusal } from './batch.js'
import type { Batches } from './sources/source.js'

export interface ImportRequest {
  /** Undefined for a dry run, which only reads the source. */
  readonly cluster: Cluster | undefined
  /** Whether keys that the cluster has are overwritten. */
  readonly replace: boolean
  readonly onRefusal: (refusal: Refusal) => void
}

export interface ImportResult {
  /** The number of accepted keys. Unless it is a dry run or has failed, the next three add up to this. */
  readonly readCount: number
  readonly writtenCount: number
  readonly keptCount: number
  readonly expiredCount: number
  readonly vanishedCount: number
  readonly rejectedCounts: Readonly<Partial<Record<Reason, number>>>
  /** Why the import has stopped before the end of its source. */
  readonly failure?: { readonly side: 'source' | 'cluster'; readonly error: unknown }
}

/** Reads a source into a cluster. A failure is part of the result, because the counts matter then too. */
export async function importKeys(
  batches: Batches,
  { cluster, replace, onRefusal }: ImportRequest,
  observer: Observer
): Promise<ImportResult> {
  const rejectedCounts: Partial<Record<Reason, number>> = {}
  let [readCount, vanishedCount, seenCount] = [0, 0, 0]
  const report = (refusal: Refusal): void => {
    rejectedCounts[refusal.reason] = (rejectedCounts[refusal.reason] ?? 0) + 1
    onRefusal(refusal)
  }
  const onRejected = ({ database, key }: KeyName, problem: string): void => {
    readCount--
    // Copied, because the key is a view of its block.
    report({ database, key: Buffer.from(key), reason: 'rejected', problem })
  }
  const writer = cluster && new BlockWriter(cluster, { replace, onRejected })
  let side: 'source' | 'cluster' = 'source'
  const result = (): ImportResult => {
    const { writtenCount = 0, keptCount = 0, expiredCount = 0 } = writer?.totals ?? {}
    return { readCount, writtenCount, keptCount, expiredCount, vanishedCount, rejectedCounts }
  }
  try {
    for await (const { entries, refusals, share, inside, vanishedCount: count } of batches) {
      for (const refusal of refusals) report(refusal)
      const keyCount = entries.filter(({ part }) => part?.isLast !== false).length
      readCount += keyCount
      vanishedCount += count
      seenCount += keyCount + refusals.length + count
      side = 'cluster'
      await writer?.add(entries)
      side = 'source'
      const step = writer ? 'importing' : 'reading'
      if (inside !== undefined) observer.progress(`${step} ${inside.name}`, inside.doneCount, inside.count, 'elements')
      else observer.progress(step, seenCount, share ? seenCount / share : Infinity, 'keys')
    }
    side = 'cluster'
    await writer?.end()
    return result()
  } catch (error) {
    await writer?.abort()
    return { ...result(), failure: { side, error } }
  }
}
