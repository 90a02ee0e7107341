/**
 * `npm run suite -- embedded`: tests the guarantees of `open` and `connect` with real processes that are killed, frozen
 * and blocked meanwhile. Each check has a cluster of its own. The last line is `N passed, N failed`.
 */
import { option, parseOptions } from '../../support/options.js'
import { runChecks } from '../checks.js'
import type { Check } from '../checks.js'
import { countThroughBlock, countThroughKills } from './applications.js'
import { countThroughOneAddress, writeSteadily } from '../../bench/targets/steady-writes.js'

const USAGE = `npm run suite -- embedded [kills] [block] [connect]    without a name: all
  --kills 6
npm run suite -- embedded --soak [MINUTES]             2,000 writes a second, by default for 15 minutes`

await runChecks(USAGE, () => {
  const args = process.argv.slice(2)
  const { minutes, killCount, words } = parseOptions(
    { minutes: option.number('--soak', 0, { min: 0.1, fractions: true }), killCount: option.number('--kills', 6) },
    { allowWords: true, args: args.at(-1) === '--soak' ? [...args, '15'] : args }
  )
  const checks: Record<string, Check> =
    minutes > 0
      ? { soak: ['a client makes 2,000 writes a second into database 1 without a 429', () => writeSteadily(minutes)] }
      : {
          kills: ['increments count exactly once while applications are killed', () => countThroughKills(killCount)],
          block: ['an application that blocks its event loop for 5 s disturbs no other', countThroughBlock],
          connect: ['a client with one address outlives that node', countThroughOneAddress]
        }
  return { checks, names: words }
})
