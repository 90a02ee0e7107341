import { writeFileSync } from 'node:fs'
import { generateReference, REFERENCE } from './reference.js'

writeFileSync(REFERENCE, await generateReference())
console.log(`wrote ${REFERENCE}`)
