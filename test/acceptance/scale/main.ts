import { runCheck } from '../checks.js'
import { reportScaling } from './scale.js'

await runCheck(
  'npm run suite -- scale [--nodes N] [--keys N] [--rate N] [--seconds N] [--ratio N] [--timeout SECONDS]',
  reportScaling
)
