/** `npm run suite -- record-costs`: rewrites the recorded costs, and prints those that had left their bounds. */
import { readFileSync, writeFileSync } from 'node:fs'
import { measureCosts } from './measure.js'
import { compareCosts, formatTable, parseTable, RECORDED_PATH } from './table.js'

const measured = await measureCosts()
for (const change of compareCosts(measured, parseTable(readFileSync(RECORDED_PATH, 'utf8')))) console.log(change)
writeFileSync(RECORDED_PATH, formatTable(measured))
console.log(`wrote ${RECORDED_PATH}`)
