import { runCheck } from '../checks.js'
import { reportMoves } from './moves.js'

await runCheck('npm run suite -- moves [--partitions N] [--keys N] [--value-bytes N] [--rate N]', reportMoves)
