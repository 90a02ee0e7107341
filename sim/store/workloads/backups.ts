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
  /** Set if all partitions were exported at one point in time: their exports, in bucket order. */
  readonly group?: readonly ReadExport[]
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
  const calledUs = actor.stage.world.events.nowUs
  sendRequest(actor, { step: 'hold', bucket }, (held) => {
    if (held?.kind !== 'held') return over()
    readExport(actor, held, pausesUs, broken, (keys) => {
      if (keys === undefined) over()
      else sendRequest(actor, { step: 'release', id: held.id }, () => over({ calledUs, bucket, held, keys }))
    })
  })
}

/** Like `backUp`, for all partitions at one point in time. `over` gets no exports if any is lost. */
function backUpAll(actor: SimulatedClient, broken: (text: string) => void, over: (group: ReadExport[]) => void): void {
  const calledUs = actor.stage.world.events.nowUs
  sendRequest(actor, { step: 'hold-all' }, (response) => {
    if (response?.kind !== 'held-all') return over([])
    const group: ReadExport[] = []
    const readNext = (bucket: number): void => {
      const held = response.exports[group.length]
      if (held === undefined) {
        if (bucket !== BUCKET_COUNT) broken(`a backup of all partitions ends before bucket ${bucket}`)
        for (const { id } of response.exports) sendRequest(actor, { step: 'release', id }, () => {})
        return over(group)
      }
      readExport(actor, held, [100, 50_000], broken, (keys) => {
        if (keys === undefined) return over([])
        group.push({ calledUs, bucket, held, keys, group })
        readNext(held.buckets.last + 1)
      })
    }
    readNext(0)
  })
}

function sendRequest(
  actor: SimulatedClient,
  request: ExportRequest,
  over: (response: ExportResponse | undefined) => void
): void {
  actor.withNode((node) => actor.stage.clients.export(node, request, actor.options(), ({ response }) => over(response)))
}

/** Reads all pages of an export. `over` gets undefined if it was lost. */
function readExport(
  actor: SimulatedClient,
  { id }: ReadExport['held'],
  pausesUs: readonly number[],
  broken: (text: string) => void,
  over: (keys?: SavedKey[]) => void
): void {
  const { stage } = actor
  const keys: SavedKey[] = []
  const read = (cursor: Uint8Array | undefined): void => {
    actor.after(stage.isClosing ? 1000 : actor.pick(pausesUs), () => {
      sendRequest(actor, { step: 'read', id, cursor }, (page) => {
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
        if (page.cursor === undefined) over(keys)
        else read(page.cursor)
      })
    })
  }
  read(undefined)
}

/**
 * Starts the workload `backups`. Each export (partition snapshot) that it reads completely is added to `readExports`.
 * @param broken called when a client sees something that the API does not allow
 */
export function runBackups(stage: WorkloadContext, readExports: ReadExport[], broken: (text: string) => void): void {
  const client = new SimulatedClient(stage, 'backup of all')
  if (client.usesUntaggedKeys)
    client.loop(1 / 3, (again) =>
      backUpAll(client, broken, (group) => {
        readExports.push(...group)
        again()
      })
    )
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
