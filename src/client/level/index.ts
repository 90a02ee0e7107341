/** `gokeydb/level`: one database of a cluster behind the interface of abstract-level. */
export { GoKeyDbError } from '../database/index.js'
export type { ClientCertificate } from '../http/index.js'
export { GoKeyDbLevel } from './gokeydb-level.js'
export type { GoKeyDbLevelOptions } from './gokeydb-level.js'
