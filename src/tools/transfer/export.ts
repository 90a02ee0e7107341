import {
  BackupError,
  isLost,
  LostKeyList,
  publish,
  readKeys,
  syncName,
  resolveTarget,
  valueLostError,
  discard
} from '../backup/index.ts'
import type { Cluster, BackupFileManager, KeySelection, ProgressObserver } from '../backup/index.ts'
import type { Entry } from './import-batch.ts'
import { formatLine } from './ndjson.ts'

type Sink = (bytes: Buffer) => Promise<void>

export interface ExportRequest extends KeySelection {
  /** Where the exported lines are written: the path of a file, or a `Sink`. */
  readonly to: string | Sink
  /** Whether the export skips the keys whose values the cluster has lost. Otherwise it fails. */
  readonly skipLost: boolean
}

export interface ExportResult {
  readonly keyCount: number
  readonly sizeBytes: number
  readonly lost: LostKeyList
}

/** Writes a line of JSON for each key or part. A file gets its final name only once it is complete. */
export async function exportKeys(
  cluster: Cluster,
  files: BackupFileManager,
  request: ExportRequest,
  observer: ProgressObserver
): Promise<ExportResult> {
  const result = { keyCount: 0, sizeBytes: 0, lost: new LostKeyList() }
  const writeTo =
    (sink: Sink): Parameters<typeof readKeys>[2] =>
    async (keys) => {
      let text = ''
      for (const saved of keys) {
        if (!isLost(saved)) {
          text += formatLine(saved as Entry)
          if (saved.part?.isLast !== false) result.keyCount++
        } else if (request.skipLost) result.lost.add([saved])
        else throw valueLostError(saved)
      }
      const bytes = Buffer.from(text)
      result.sizeBytes += bytes.length
      if (bytes.length > 0) await sink(bytes)
    }
  const { to } = request
  if (typeof to !== 'string') {
    await readKeys(cluster, request, writeTo(to), observer)
    return result
  }
  const target = await resolveTarget(to)
  const file = await files.partial(target)
  const append = writeTo((bytes) => file.appendFile(bytes))
  try {
    await readKeys(cluster, request, append, observer)
    await publish(file, target)
  } catch (cause) {
    await discard(file, target)
    throw new BackupError(`${(cause as Error).message}\nNothing was exported, and an older ${to} is untouched.`, {
      cause
    })
  }
  await syncName(target)
  return result
}
