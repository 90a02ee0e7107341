/**
 * The kinds of client request, for metrics. Each operation of a transaction counts separately. `update` changes a
 * counter or an expiry, and `block` is a bulk write. A `program` is a batch of Redis commands, in which each command or
 * `MULTI` counts separately: as `read_program` if the whole batch only reads, or as `blocking` if it may wait.
 */
export const REQUEST_KINDS = [
  'get',
  'set',
  'delete',
  'update',
  'scan',
  'count',
  'clear',
  'block',
  'program',
  'read_program',
  'blocking'
] as const
export type RequestKind = (typeof REQUEST_KINDS)[number]

/**
 * How a client request ended, for metrics. `conflict`: a condition did not hold. `invalid`: the request is at fault.
 * The other three are failures of the cluster, and after `unknown` a write may have taken effect.
 */
export const REQUEST_OUTCOMES = ['ok', 'conflict', 'invalid', 'overloaded', 'unavailable', 'unknown'] as const
export type RequestOutcome = (typeof REQUEST_OUTCOMES)[number]
