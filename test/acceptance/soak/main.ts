import { option, parseOptions } from '../../support/options.js'
import { runCheck } from '../checks.js'
import { restart } from './restarts.js'
import { soak } from './soak.js'

const USAGE = `npm run suite -- soak [--minutes 10]    real nodes under load, of which every few minutes one is permanently lost and replaced
npm run suite -- soak --restarts 150    two nodes, of which one is killed and restarted that often
  ends with the totals, and with 1 where a request failed twice, a write was lost or something grows`

await runCheck(USAGE, async (say) => {
  const { minutes, restarts } = parseOptions({
    minutes: option.number('--minutes', 10),
    restarts: option.number('--restarts', 0)
  })
  const errors = restarts > 0 ? await restart(restarts, say) : await soak(minutes, say)
  for (const error of errors) console.log(`not as it should be: ${error}`)
  return errors.length === 0
})
