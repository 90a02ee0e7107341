/** Checks the keys that simulated backups have read against the reference model of the store. */
import type { SavedKey } from '../../../protocols/kv/index.js'
import { bucketFor } from '../model/buckets.js'
import type { Content } from '../model/commands.js'
import { appendPart } from '../model/parts.js'
import { visible } from '../model/timelines.js'
import { nameOf, show, textOf } from '../text.js'
import { lostNames, savedName } from '../workloads/backups.js'
import type { ReadExport } from '../workloads/backups.js'
import type { CheckContext } from './check-context.js'

/** A collection in a form that can be compared. A hash or a set may have any order. */
const describeCollection = ({ type, pairs, lastId, groups }: Content): unknown => [
  type,
  lastId,
  groups,
  type === 'hash' || type === 'set' ? pairs.toSorted(([a], [b]) => (a < b ? -1 : 1)) : pairs
]

/** Serializes each backed-up key for comparison. A collection saved in several parts becomes one string. */
function describeKeys(keys: readonly SavedKey[]): string[] {
  let content: Content | undefined
  return keys.flatMap((saved) => {
    const { bucket, database, key, value, expiresAtMs, part } = saved
    content = part && value && appendPart(part.number === 0 ? undefined : content, saved)
    if (part?.isLast === false) return []
    const described = content === undefined ? value && textOf(value) : describeCollection(content)
    return JSON.stringify([bucket, database, textOf(key), described, expiresAtMs])
  })
}

/**
 * Checks that a partition's backup export has exactly the keys that were visible at its stated log index, in order. It
 * must not show an older state than any earlier response did.
 */
export function checkExport(
  { model, floors, report, totals }: CheckContext,
  { calledUs, bucket: first, held, keys }: ReadExport
): void {
  const fail = (text: string): void => {
    report('backup', calledUs, `the export of partition ${held.partition} at index ${held.index} ${text}`)
  }
  const position = model.position(held.partition, held.index)
  if (position === undefined) return fail('names no committed entry')
  if (held.buckets.first !== first || first < position.first || held.buckets.last !== position.last)
    return fail(`has the buckets ${show(held.buckets)} of ${show(position)}`)
  const timelines = model.timelines.all
    .filter(({ bucket }) => bucket >= first && bucket <= position.last)
    .sort((a, b) => a.bucket - b.bucket || a.database - b.database || (a.key < b.key ? -1 : 1))
  // Keys that the export reports as lost are accepted here: the simulator has already checked that injected damage
  // really destroyed their values.
  const lost = lostNames(keys)
  const expected = timelines.flatMap((timeline) => {
    const item = visible(timeline.at(position.step))
    const stored =
      item?.content === undefined || item.content.type === 'string' ? item?.value : describeCollection(item.content)
    const value = lost.has(nameOf(timeline.database, timeline.key)) ? undefined : stored
    return item === undefined
      ? []
      : JSON.stringify([timeline.bucket, timeline.database, timeline.key, value, item.expiresAtMs])
  })
  const found = describeKeys(keys)
  const wrong = (found.length > expected.length ? found : expected).findIndex((_, at) => found[at] !== expected[at])
  if (wrong !== -1) fail(`has ${show(found[wrong])} instead of ${show(expected[wrong])}`)
  const stale = timelines.find((timeline) =>
    timeline.versions.some(({ step }) => step > position.step && step <= floors.before(timeline, calledUs))
  )
  if (stale !== undefined) fail(`lacks a change of ${show(stale.key)} that a client had seen before`)
  const unlisted = keys.find(({ database }) => !held.databases.includes(database))
  if (unlisted !== undefined) fail(`does not list database ${unlisted.database}`)
  totals.addAll({ 'backups: exports': 1, 'backups: keys': keys.length })
}

/**
 * Checks that a backup of all partitions has each transaction across partitions wholly or not at all. A single export
 * that has a part of one must say so, because `gokeydb backup` otherwise takes no locks.
 */
export function checkAtomicity({ model, report, totals }: CheckContext, exported: ReadExport): void {
  const { calledUs, held, group } = exported
  if (group === undefined ? held.hasCoordinatedWrites === true : group[0] !== exported) return
  const stepOf = (bucket: number): number => {
    const part = (group ?? [exported])
      .map((each) => each.held)
      .find(({ buckets }) => bucket >= buckets.first && bucket <= buckets.last)
    return (part && model.position(part.partition, part.index))?.step ?? 0
  }
  for (const batch of model.batches)
    for (const [at, { items, revision }] of batch.writes.entries()) {
      const included = [...items.keys()].filter((key) => {
        const bucket = bucketFor(0, key)
        return (batch.lockOf(bucket)?.commitSteps[at] ?? Infinity) <= stepOf(bucket)
      })
      if (included.length > 0 && included.length < items.size)
        return report(
          'backup',
          calledUs,
          `a backup has only ${show(included)} of the transaction with revision ${revision}`
        )
    }
  if (group !== undefined && group.length > 1) totals.add('across partitions: backups')
}

/**
 * Checks that the data read back after a restore equals the backup byte for byte, including how collections are divided
 * into parts. A key may be missing only if it has expired, or if all databases were cleared meanwhile.
 */
export function checkRestore(
  { model, report, totals }: CheckContext,
  { calledUs, held, keys, restored }: ReadExport
): void {
  if (restored === undefined) return
  const partName = (saved: SavedKey): string => `part ${saved.part?.number ?? 0} of ${show(savedName(saved))}`
  const describe = ({ value, part, expiresAtMs }: SavedKey): string =>
    JSON.stringify([part, expiresAtMs !== undefined, value && textOf(value)])
  const readBack = new Map(keys.map((saved) => [partName(saved), describe(saved)]))
  const isCleared = model.clears.some(({ database, loggedUs }) => database === 'all' && loggedUs >= restored.beganUs)
  for (const saved of restored.keys) {
    const found = readBack.get(partName(saved))
    if (found === undefined && (isCleared || (saved.expiresAtMs ?? Infinity) <= held.timeMs)) continue
    if (found !== describe(saved))
      return report(
        'backup',
        calledUs,
        `${partName(saved)} is restored as ${show(found)}, not as ${show(describe(saved))}`
      )
    totals.add(
      `restores: ${saved.part === undefined ? 'strings' : saved.part.number === 0 ? 'collections' : 'later parts'} compared`
    )
  }
  totals.add('restores: read back')
}
