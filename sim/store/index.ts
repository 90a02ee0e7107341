/**
 * Clients of the store, and a model that checks their responses against the committed logs. `../README.md`, "The
 * store", says how.
 */
export { StoreRun } from './store-run.js'
export { EventCounters } from './event-counters.js'
export { readReplicas } from './checks/disks.js'
export { ORDERLY_ACTIONS } from './workloads/queues.js'
