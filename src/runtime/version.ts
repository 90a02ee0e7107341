import { createRequire } from 'node:module'

/**
 * The version in package.json. That file is loaded by package name, not by relative path, because this module also runs
 * inside the bundle.
 */
export const { version: VERSION } = createRequire(import.meta.url)('gokeydb/package.json') as { version: string }
