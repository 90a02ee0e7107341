/**
 * GoKeyDB's wire protocols. Each has its own folder with an `index.ts`. The `.proto` files in these folders are the
 * authoritative schemas, and the types and codecs are generated from them (`options.proto`).
 */
export * from './cluster/index.js'
export { readRevokedEpoch } from './frames.js'
export * from './kv/index.js'
export * from './limits.js'
export * from './membership/index.js'
export * from './pubsub/index.js'
export * from './replication/index.js'
export * from './snapshot/index.js'
// Resolves a name clash: the cluster protocol also has a `FreeSpace`, with the same three values under other numbers.
export type { FreeSpace } from './replication/index.js'
