/**
 * The workload `backups`: clients read exports of partitions slowly, each page through another node, while the other
 * workloads change the keys.
 */
import { BUCKET_COUNT, toBucket } from '../../../src/base/index.js'
import type { ExportAnswer, ExportRequest } from '../../../src/ports/index.js'
import { decodeSavedKeys } from '../../../protocols/kv/index.js'
import type { SavedKey } from '../../../protocols/kv/index.js'
import { textOf } from '../text.js'
import { Actor } from './actor.js'
import type { Stage } from './actor.js'

/** An export that was read to its end. */
export interface ReadExport {
  readonly calledUs: number
  readonly bucket: number
  readonly held: ExportAnswer & { readonly kind: 'held' }
  readonly keys: readonly SavedKey[]
}

function backUp(actor: Actor, readExports: ReadExport[], broken: (text: string) => void, over: () => void): void {
  const { stage } = actor
  const ask = (request: ExportRequest, answered: (answer: ExportAnswer | undefined) => void): void => {
    actor.withNode((node) => {
      stage.clients.export(node, request, actor.options(), ({ answer }) => {
        answered(answer)
      })
    })
  }
  const calledUs = stage.world.events.nowUs
  const bucket = toBucket(actor.pick([0, 0, BUCKET_COUNT / 2, actor.random.below(BUCKET_COUNT)]))
  ask({ step: 'hold', bucket }, (held) => {
    if (held?.kind !== 'held') return over()
    const keys: SavedKey[] = []
    const read = (cursor: Uint8Array | undefined): void => {
      actor.after(stage.isClosing ? 1000 : actor.pick([100, 50_000, 500_000]), () => {
        ask({ step: 'read', id: held.id, cursor }, (page) => {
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
          readExports.push({ calledUs, bucket, held, keys })
          ask({ step: 'release', id: held.id }, over)
        })
      })
    }
    read(undefined)
  })
}

/** @returns the list to which the exports are added */
export function runBackups(stage: Stage, broken: (text: string) => void): readonly ReadExport[] {
  const readExports: ReadExport[] = []
  for (const name of ['backup1', 'backup2']) {
    const actor = new Actor(stage, name)
    actor.loop(1 / 10, (again) => {
      backUp(actor, readExports, broken, again)
    })
  }
  return readExports
}
