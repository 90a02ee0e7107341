#!/usr/bin/env node
import { fileURLToPath } from 'node:url'
import { openBundle, tuneEngine } from './bundle.js'

/** The `gokeydb` command. Runs the esbuild bundle, which loads faster, or the separate modules if the bundle is missing or out of date. */
const bundle = openBundle()
tuneEngine()
const { run } = bundle?.program ?? await import('./program.js')
await run(fileURLToPath(import.meta.url))
