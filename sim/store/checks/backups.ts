/** Checks the exports of backups against the model. */
import { visible } from '../model/timelines.js'
import { nameOf, show, textOf } from '../text.js'
import type { ReadExport } from '../workloads/backups.js'
import type { Evidence } from './evidence.js'

/**
 * An export has exactly the keys that were visible after the log entry that it names, in order, and is no older than
 * any earlier answer.
 */
export function checkExport(
  { model, floors, report, totals }: Evidence,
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
  // The run has checked that these values were destroyed.
  const lost = new Set(keys.flatMap(({ database, key, value }) => (value ? [] : nameOf(database, textOf(key)))))
  const expected = timelines.flatMap((timeline) => {
    const item = visible(timeline.at(position.step))
    const value = lost.has(nameOf(timeline.database, timeline.key)) ? undefined : item?.value
    return item === undefined
      ? []
      : JSON.stringify([timeline.bucket, timeline.database, timeline.key, value, item.expiresAtMs])
  })
  const found = keys.map(({ bucket, database, key, value, expiresAtMs }) =>
    JSON.stringify([bucket, database, textOf(key), value && textOf(value), expiresAtMs])
  )
  const wrong = (found.length > expected.length ? found : expected).findIndex((_, at) => found[at] !== expected[at])
  if (wrong !== -1) fail(`has ${show(found[wrong])} instead of ${show(expected[wrong])}`)
  const stale = timelines.find((timeline) =>
    timeline.versions.some(({ step }) => step > position.step && step <= floors.before(timeline.bucket, calledUs))
  )
  if (stale !== undefined) fail(`lacks a change of ${show(stale.key)} that a client had seen before`)
  const unlisted = keys.find(({ database }) => !held.databases.includes(database))
  if (unlisted !== undefined) fail(`does not list database ${unlisted.database}`)
  totals.addAll({ 'backups: exports': 1, 'backups: keys': keys.length })
}
