/**
 * The interfaces between a node and its surroundings. The node's driver uses a disk, a transport and a
 * scheduler. It calls them synchronously, and learns the outcome of writes and messages from later inputs or callbacks.
 * In production, they are implemented with LevelDB and libp2p, and in the simulator with a virtual disk and network.
 * The other files define a node's options and inputs, and the requests that it serves.
 */
export * from './activity.ts'
export * from './api-calls.ts'
export * from './budget.ts'
export * from './channel-limits.ts'
export * from './disk.ts'
export * from './client-limits.ts'
export * from './cluster-state.ts'
export type * from './map-changes.ts'
export * from './measurements.ts'
export * from './memory-budgets.ts'
export * from './node-api.ts'
export * from './node-effect.ts'
export * from './node-input.ts'
export * from './node-options.ts'
export * from './pubsub-api.ts'
export type * from './reports/index.ts'
export * from './requester.ts'
export * from './scheduler.ts'
export * from './scrub.ts'
export * from './segment-files.ts'
export type * from './redis-api.ts'
export * from './store-api.ts'
export * from './time-estimate.ts'
export * from './transaction-limits.ts'
export * from './transport.ts'
export * from './tuning.ts'
export * from './turn.ts'
export * from './system-records.ts'
