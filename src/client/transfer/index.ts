/** Brings keys from other stores into a cluster, and out of it as NDJSON (`DESIGN.md`). */
export { REASONS } from './batch.js'
export type { Reason, Refusal } from './batch.js'
export { exportKeys } from './export.js'
export { importKeys } from './import.js'
export type { ImportResult } from './import.js'
export { parseSource } from './sources/index.js'
export type { Source } from './sources/index.js'
export { PASSWORD_VARIABLE } from './sources/source.js'
