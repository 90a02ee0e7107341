import { option, parseOptions } from '../../support/options.js'
import { runCheck } from '../checks.js'
import { restart } from './restarts.js'
import { soak } from './soak.js'

const PLOT_DEFAULT = 'soak.svg'
const USAGE = `npm run suite -- soak [--minutes 90]    strings, queues, scripts, watches and pub/sub, with a fault every minute
  [--plot ${PLOT_DEFAULT}]                  where memory, descriptors and disk space are plotted
npm run suite -- soak --restarts 150    two nodes, of which one is killed and restarted that often
  ends with the totals, and with 1 where a request failed twice, a write was lost or something grows`

await runCheck(USAGE, async (say) => {
  const {
    minutes,
    restarts,
    plot = PLOT_DEFAULT
  } = parseOptions({
    minutes: option.number('--minutes', 90),
    plot: option.text('--plot'),
    restarts: option.number('--restarts', 0)
  })
  const errors = restarts > 0 ? await restart(restarts, say) : await soak(minutes, plot, say)
  for (const error of errors) console.log(`not as it should be: ${error}`)
  return errors.length === 0
})
