/**
 * `npm run suite -- backup`: tests the guarantees of docs/how-to/backup.md with real processes. Linux only, because of
 * the memory measurements. The last line is `N passed, N failed`.
 */
import { option, parseOptions, UsageError } from '../../support/options.js'
import { restoreCollections } from './collections.js'
import { followBackupGuide } from './guide.js'
import { backUpManyKeys } from './many-keys.js'
import { backUpThroughFaults, restoreThroughFaults } from './faults.js'

const USAGE =
  'npm run suite -- backup [page] [moment] [restore] [collections] [many] [--keys 1000000] [--elements 20000]    without a name: all'

function readChecks(): Array<readonly [claim: string, run: () => Promise<string>]> {
  const {
    keyCount,
    elementCount,
    words: names
  } = parseOptions(
    { keyCount: option.number('--keys', 1_000_000), elementCount: option.number('--elements', 20_000) },
    { allowWords: true }
  )
  const checks = new Map<string, readonly [string, () => Promise<string>]>([
    ['page', ['the commands of docs/how-to/backup.md work, with TLS and a token', followBackupGuide]],
    [
      'moment',
      ['each partition is saved at one moment, while nodes are killed and partitions split', backUpThroughFaults]
    ],
    [
      'restore',
      ['a restore survives the death of its master, and one that is killed can be repeated', restoreThroughFaults]
    ],
    [
      'collections',
      ['collections are saved at one moment, and restored while a master dies', () => restoreCollections(elementCount)]
    ],
    [
      'many',
      [
        `${keyCount} keys are backed up under load and restored into another size, with flat memory`,
        () => backUpManyKeys(keyCount)
      ]
    ]
  ])
  return (names.length > 0 ? names : [...checks.keys()]).map((name) => {
    const check = checks.get(name)
    if (check === undefined) throw new UsageError(`there is no check "${name}"`)
    return check
  })
}

try {
  const checks = readChecks()
  let failed = 0
  for (const [claim, run] of checks) {
    try {
      console.log(`ok      ${claim}: ${await run()}`)
    } catch (error) {
      failed++
      const { stack, details = '' } = error as Error & { details?: unknown }
      console.log(`FAILED  ${claim}: ${stack}\n${String(details).slice(0, 2000)}`)
    }
  }
  console.log(`${checks.length - failed} passed, ${failed} failed`)
  process.exit(failed === 0 ? 0 : 1)
} catch (error) {
  if (!(error instanceof UsageError)) throw error
  console.error(`${error.message}\n\n${USAGE}`)
  process.exit(2)
}
