/**
 * `npm run suite -- zones`: tests the loss of a zone with real processes, and measures the numbers quoted in
 * docs/how-to/zones.md.
 */
import { option, parseOptions } from '../../support/options.js'
import { runChecks, type Check } from '../checks.js'
import { measureZoneLatency } from '../zone-latency/main.js'
import { loseZone } from './lost-zone.js'

const USAGE = `npm run suite -- zones [lost-zone] [distance]    without a name: all
  lost-zone: --screenshot FILE (needs chromium)    distance: --round-trips 2,20,150,600 (ms)`

await runChecks(USAGE, () => {
  const { screenshot, roundTripsMs, words } = parseOptions(
    { screenshot: option.text('--screenshot'), roundTripsMs: option.numbers('--round-trips', [2, 20, 150, 600]) },
    { allowWords: true }
  )
  const checks: Record<string, Check> = {
    'lost-zone': ['six nodes in three zones lose a zone under load', () => loseZone(screenshot)],
    distance: ['what the distance between zones costs, in the simulator', () => measureZoneLatency(roundTripsMs)]
  }
  return { checks, names: words }
})
