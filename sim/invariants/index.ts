/** The invariants of every run. They are checked after every event, using what the observer in `sim/observe` sees. */
export { INVARIANTS, INVARIANT_NAMES, RUN_GUARANTEES, STORE_GUARANTEES } from './names.js'
export type { InvariantName } from './names.js'
export { compareReplicas } from './replicas-equal.js'
export type { ReadDisk, ReplicaDifference } from './replicas-equal.js'
