/**
 * Clients of the store, and a model that checks their responses against the committed logs. `../README.md`, "The
 * store", says how.
 */
export { StoreRun } from './store-run.js'
export { EventCounters } from './event-counters.js'
export { readReplicas } from './checks/disks.js'
export { ORDERLY_ACTIONS } from './workloads/queues.js'
export { outcomeOf, RecordingStoreClient } from './clients.js'
export { LogEntryArchive } from './log-entry-archive.js'
export { bucketFor } from './model/buckets.js'
export { packScript } from './model/scripts.js'
export { bytesOf, show, textOf } from './text.js'
export { requestOf, stepOf, UNTAGGED_SPACE } from './workloads/collections.js'
export { SimulatedClient, type WorkloadContext } from './workloads/simulated-client.js'
