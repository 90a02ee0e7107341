/** The fault lab: `GET /v1/lab`. Times are in ms since `gokeydb local` started. */
import * as v from 'valibot'
import * as s from './shapes.ts'

export const FAULT_KINDS = ['kill', 'freeze', 'cut'] as const
export type FaultKind = (typeof FAULT_KINDS)[number]

/** One fault of one node. A node has at most one at a time. */
const fault = s.object({
  kind: s.picklist(...FAULT_KINDS),
  node: s.string(),
  atMs: s.integer(),
  endedAtMs: v.nullable(s.integer('Null while the fault is active.')),
  dueAtMs: v.nullable(s.integer('When it ends by itself. Null if it lasts until it is repaired.')),
  pauseMs: v.nullable(s.integer('The longest that a write through the other nodes took, with its retries.'))
})
export type Fault = s.Of<typeof fault>

const nodeState = s.described(
  s.picklist('running', 'starting', 'killed', 'frozen', 'cut', 'stopped', 'by_hand'),
  '`stopped`: its process has ended, but the lab did not kill it. `by_hand`: a user has started its process.'
)
export type LabNodeState = s.Of<typeof nodeState>

const violations = s.object({
  lost: s.integer('An acknowledged write is gone.'),
  stale: s.integer('A read missed an earlier write.'),
  phantom: s.integer('A write that was rejected has taken effect.')
})
export type ViolationKind = keyof s.Of<typeof violations>

const checkCounts = {
  acknowledged: s.integer('Writes with this outcome, like `rejected` and `unknown`.'),
  rejected: s.integer(),
  unknown: s.integer(),
  reads: s.integer('Of a write that was acknowledged just before.'),
  foundAgain: s.integer('Acknowledged writes that were found some seconds later.'),
  stayedAbsent: s.integer('Rejected writes that were verified to be absent.'),
  unverified: s.integer('Writes that could not be read again before the check ended or their keys expired.'),
  violations,
  examples: s.array(s.string(), 'The first violations.')
}
export type CheckCounts = s.OfFields<typeof checkCounts>

/** The running consistency check, or else the last one. */
const check = s.object({
  state: s.described(
    s.picklist('running', 'finishing', 'cleaning', 'stopped'),
    '`finishing`: it reads its last writes back. `cleaning`: its counts are final, and it waits to delete its keys.'
  ),
  prefix: s.string('Of all its keys.'),
  ...checkCounts
})
export type CheckReport = s.Of<typeof check>

export const labSchema = s.named(
  'Lab',
  s.object({
    available: v.literal(true),
    node: s.string('The node that responds.'),
    nowMs: s.integer('Like all times here, since "gokeydb local" started.'),
    ownFaultSeconds: s.number('How long a kill or a freeze of this node lasts by default.'),
    nodes: s.array(
      s.object({
        name: s.string(),
        state: nodeState,
        note: v.nullable(
          s.string('Why it has stopped by itself, or what the lab can do with a node that was started by hand.')
        )
      })
    ),
    faults: s.array(fault, 'Oldest first.'),
    check: v.nullable(check),
    scenarioError: v.nullable(s.string('Why there is no scenario.'))
  })
)
export type LabReport = s.Of<typeof labSchema>

/** An unavailable lab is a normal response, not an error, so that the web UI can probe for it. */
export const labStatusSchema = v.union([
  labSchema,
  s.object({ available: v.literal(false), reason: s.picklist('not_local', 'needs_admin') })
])
export type LabStatus = s.Of<typeof labStatusSchema>
