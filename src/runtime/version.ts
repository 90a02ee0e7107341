import { createRequire } from 'node:module'

/** The version in package.json, which is found by name because this file also runs inside the bundle. */
export const { version: VERSION } = createRequire(import.meta.url)('gokeydb/package.json') as { version: string }
