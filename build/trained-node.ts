/**
 * Runs the `gokeydb` command from the bundle (the whole program in one file). On exit, saves V8's code cache, which holds the compiled code of every
 * function that has run. This is called training the bundle.
 */
import { writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { CODE_CACHE_PATH, openBundle } from '../src/bundle.js'

const bundle = openBundle()
if (bundle === undefined) throw new Error('there is no bundle to train')
process.on('exit', () => { writeFileSync(CODE_CACHE_PATH, bundle.codeCache()) })
await bundle.program.run(fileURLToPath(import.meta.url))
