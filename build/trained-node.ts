/**
 * Runs the `gokeydb` command from the bundle (the whole program in one file). On exit, saves V8's code cache, which holds the compiled code of every
 * function that has run. This is called training the bundle.
 */
import { writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { setFlagsFromString } from 'node:v8'
import { CODE_CACHE_PATH, openBundle } from '../src/bundle.js'

const bundle = openBundle()
if (bundle === undefined) throw new Error('there is no bundle to train')
process.on('exit', () => {
  // V8 accepts a code cache only with the flags that it was made with, so those that a node changes get their defaults back.
  setFlagsFromString('--semi-space-growth-factor=2 --heap-growing-percent=0 --parallel-scavenge --turbofan --concurrent-marking --no-expose-gc')
  writeFileSync(CODE_CACHE_PATH, bundle.codeCache())
})
await bundle.program.run(fileURLToPath(import.meta.url))
