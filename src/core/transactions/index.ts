/** Executes a batch of requests on the locked buckets of several partitions, and divides its effects among them. */
export { BatchExecutor, type BatchRequest, type Outcome } from './batch-executor.js'
export { ABSENT_RECORD } from './batch-state.js'
export { footprintOf, isReadRequest, type Footprint } from './footprint.js'
export { ParticipantSet } from './participant-set.js'
export { RecordCache } from './record-cache.js'
