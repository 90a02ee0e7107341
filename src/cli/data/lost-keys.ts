/** How `backup`, `verify`, `restore` and `export` name the keys whose values were lost. */
import { isUtf8 } from 'node:buffer'
import { keyName } from '../../client/backup/index.js'
import type { LostKeyList } from '../../client/backup/index.js'
import { countText } from '../output/text.js'

/** The output lines that report the keys whose values were lost. Empty if there are none. */
export function lostLines({ count, named }: LostKeyList, isIncremental: boolean, what = 'backup'): readonly string[] {
  if (count === 0) return []
  const outcome = isIncremental
    ? 'A restore gives each the older value from the bases, or leaves it out if they have none'
    : `The ${what} lacks them, so keep any older ${what} that has them`
  return [
    `the cluster had lost the values of ${countText(count, 'key')}. ${outcome}:`,
    ...named.map((name) => `  ${keyName(name)}`),
    ...(count > named.length ? [`  and ${count - named.length} more`] : [])
  ]
}

/** The lost keys as fields for `--json`. */
export const lostFacts = ({ count, named }: LostKeyList): object => ({
  lostCount: count,
  lost: named.map(({ database, key }) =>
    isUtf8(key)
      ? { db: database, key: Buffer.from(key).toString() }
      : { db: database, key: Buffer.from(key).toString('base64'), keyEncoding: 'base64' }
  )
})
