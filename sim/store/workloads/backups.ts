/**
 * The workload `backups`: clients slowly read backup exports of partitions, each page through a different node, while
 * the other workloads change the keys.
 */
import { BUCKET_COUNT, toBucket } from '../../../src/base/index.js'
import type { Bucket } from '../../../src/base/index.js'
import type { ExportResponse, ExportRequest } from '../../../src/ports/index.js'
import { decodeSavedKeys } from '../../../protocols/kv/index.js'
import type { SavedKey } from '../../../protocols/kv/index.js'
import { nameOf, textOf } from '../text.js'
import { SimulatedClient } from './simulated-client.js'
import type { WorkloadContext } from './simulated-client.js'

/** An export (partition snapshot) that was read completely. */
export interface ReadExport {
  readonly calledUs: number
  readonly bucket: number
  readonly held: ExportResponse & { readonly kind: 'held' }
  readonly keys: readonly SavedKey[]
  /**
   * Set if this backup was read in order to verify a restore: the keys that were restored, and when the restore began,
   * in virtual µs.
   */
  readonly restored?: { readonly keys: readonly SavedKey[]; readonly beganUs: number }
}

export const savedName = ({ database, key }: SavedKey): string => nameOf(database, textOf(key))

/**
 * The names of the keys in a backup whose value is lost, wholly or (for a collection saved in several parts) in part.
 */
export const lostNames = (keys: readonly SavedKey[]): Set<string> =>
  new Set(keys.filter(({ value }) => value === undefined).map(savedName))

/**
 * Reads an export (partition snapshot) from `bucket` on. Pauses randomly before each page, with a mean taken from
 * `pausesUs`.
 * @param over called with the result, or with undefined if the export could not be opened or was lost
 */
export function backUp(
  actor: SimulatedClient,
  { bucket, pausesUs }: { readonly bucket: Bucket; readonly pausesUs: readonly number[] },
  broken: (text: string) => void,
  over: (exported?: ReadExport) => void
): void {
  const { stage } = actor
  const sendRequest = (request: ExportRequest, responded: (response: ExportResponse | undefined) => void): void => {
    actor.withNode((node) => {
      stage.clients.export(node, request, actor.options(), ({ response }) => {
        responded(response)
      })
    })
  }
  const calledUs = stage.world.events.nowUs
  sendRequest({ step: 'hold', bucket }, (held) => {
    if (held?.kind !== 'held') return over()
    const keys: SavedKey[] = []
    const read = (cursor: Uint8Array | undefined): void => {
      actor.after(stage.isClosing ? 1000 : actor.pick(pausesUs), () => {
        sendRequest({ step: 'read', id: held.id, cursor }, (page) => {
          if (page?.kind === 'failed' && page.detail.code === 'export_gone') {
            if (page.detail.reason.includes('keys of bucket'))
              broken(`an export does not match its counts: ${page.detail.reason}`)
            stage.totals.add('backups: exports lost')
            return over()
          }
          if (page?.kind !== 'page') return stage.isClosing ? over() : read(cursor)
          const saved = decodeSavedKeys(page.keys)
          for (const { key, value } of saved) if (value === undefined) stage.world.onValueLost(textOf(key))
          keys.push(...saved)
          if (page.cursor !== undefined) return read(page.cursor)
          sendRequest({ step: 'release', id: held.id }, () => over({ calledUs, bucket, held, keys }))
        })
      })
    }
    read(undefined)
  })
}

/**
 * Starts the workload `backups`. Each export (partition snapshot) that it reads completely is added to `readExports`.
 * @param broken called when a client sees something that the API does not allow
 */
export function runBackups(stage: WorkloadContext, readExports: ReadExport[], broken: (text: string) => void): void {
  for (const name of ['backup1', 'backup2']) {
    const actor = new SimulatedClient(stage, name)
    actor.loop(1 / 10, (again) => {
      const bucket = toBucket(actor.pick([0, 0, BUCKET_COUNT / 2, actor.random.below(BUCKET_COUNT)]))
      backUp(actor, { bucket, pausesUs: [100, 50_000, 500_000] }, broken, (exported) => {
        if (exported !== undefined) readExports.push(exported)
        again()
      })
    })
  }
}
