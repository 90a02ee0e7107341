/** `gokeydb/level`: one database of a cluster behind the interface of abstract-level. */
export { ClientError } from '../client/index.js'
export type { ClientCertificate } from '../client/index.js'
export { GoKeyDbLevel } from './gokeydb-level.js'
export type { GoKeyDbLevelOptions } from './gokeydb-level.js'
