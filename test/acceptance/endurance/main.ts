import { runCheck } from '../checks.js'
import { measureEndurance } from '../matrix/workloads/saturation.js'

const USAGE = `npm run suite -- endurance    sets at full load: disk, memory and latency stay flat, and nothing stalls
  --minutes 60  --interval 30 (seconds)  --value-bytes 100  --connections 64  --via master|other`

await runCheck(USAGE, measureEndurance)
