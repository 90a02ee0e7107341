import { Options, UsageError } from '../../support/options.js'
import { crash, HOT_KEYS } from './crashes.js'

const USAGE = `npm run suite -- crashes [--times 200] [--keys 20000] [--ready-ms 2000]    kill -9 of three real nodes at once, under load
  ends with 1 if an acknowledged write was lost, a node logged an error, or a start took longer than --ready-ms`

try {
  const options = new Options(process.argv.slice(2))
  const plan = {
    times: options.number('--times', 200),
    keyCount: options.number('--keys', 20_000, { min: HOT_KEYS }),
    readyMsMax: options.number('--ready-ms', 2000)
  }
  options.end()
  const problems = await crash(plan, (line) => {
    console.log(line)
  })
  for (const problem of problems.slice(0, 20)) console.log(`not as it should be: ${problem}`)
  console.log(problems.length === 0 ? '1 passed, 0 failed' : '0 passed, 1 failed')
  process.exit(problems.length === 0 ? 0 : 1)
} catch (error) {
  if (!(error instanceof UsageError)) throw error
  console.error(`${error.message}\n\n${USAGE}`)
  process.exit(2)
}
