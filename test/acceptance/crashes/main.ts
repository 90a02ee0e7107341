import { option, parseOptions } from '../../support/options.js'
import { runCheck } from '../checks.js'
import { crash, HOT_KEYS } from './crashes.js'

const USAGE = `npm run suite -- crashes [--times 200] [--keys 20000] [--ready-ms 2000]    kill -9 of three real nodes at once, under load
  ends with 1 if an acknowledged write was lost, a node logged an error, or a start took longer than --ready-ms`

await runCheck(USAGE, async (say) => {
  const plan = parseOptions({
    times: option.number('--times', 200),
    keyCount: option.number('--keys', 20_000, { min: HOT_KEYS }),
    readyMsMax: option.number('--ready-ms', 2000)
  })
  const errors = await crash(plan, say)
  for (const error of errors.slice(0, 20)) say(`not as it should be: ${error}`)
  return errors.length === 0
})
