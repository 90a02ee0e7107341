/** What Deno and Bun run. It must end by itself, so a closed database may leave nothing behind. */
import { runCases } from './run-cases.js'

const failures = await runCases(process.argv[2] ?? '')
if (failures.length > 0) throw new Error(failures.join('\n'))
console.log('all cases hold')
