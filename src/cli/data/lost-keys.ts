/** How `backup`, `verify`, `restore` and `export` name the keys whose values were lost. */
import { countText } from '../../base/index.ts'
import { keyName } from '../../tools/backup/index.ts'
import type { LostKeyList } from '../../tools/backup/index.ts'
import { bytesJson } from '../../client/http/index.ts'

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

export const lostFacts = ({ count, named }: LostKeyList): object => ({
  lostCount: count,
  lost: named.map(({ database, key }) => ({ db: database, ...bytesJson('key', key) }))
})
