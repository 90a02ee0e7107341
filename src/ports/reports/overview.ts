/** The reports that `src/health` computes: `GET /v1/health` and `GET /v1/overview`. */
import { buckets, planState } from './cluster.ts'
import { briefMemberFields } from './members.ts'
import * as s from './shapes.ts'
import { machines, scrubFields, zones } from './status.ts'

const finding = s.object({
  code: s.string('Stable; docs/how-to/health-checks.md lists them.'),
  /** `warning`: all keys can be read and written. `critical`: some cannot, or it is not known whether they can. */
  severity: s.picklist('warning', 'critical'),
  what: s.string('What is wrong.'),
  next: s.string('What happens next, or what to do.')
})
export type Finding = s.Of<typeof finding>

export const healthSchema = s.named(
  'Health',
  s.object({
    status: s.picklist('ok', 'warning', 'critical'),
    summary: s.string('One line for people.'),
    findings: s.array(finding, 'The worst first.')
  })
)
export type Health = s.Of<typeof healthSchema>
export type Severity = Health['status']

const member = s.object({
  ...briefMemberFields,
  replicaTransfer: s.optional(
    s.object({ done: s.integer(), total: s.integer() }, 'In partitions, while it gets replicas.')
  ),
  scrub: s.optional(s.object(scrubFields, 'If it has responded. The age is in whole minutes.')),
  replicas: s.integer(),
  masters: s.integer()
})
export type OverviewMember = s.Of<typeof member>

const partition = s.object({
  partition: s.integer('The position in the key space, from 0.'),
  id: s.integer('It never changes.'),
  buckets,
  master: s.nullable(s.string('Null during an election, and while the last known master seems to be gone.')),
  slaves: s.array(s.string()),
  arriving: s.array(s.string(), 'Members that are to get a replica, and do not have all of it yet.'),
  term: s.nullable(s.integer())
})
export type OverviewPartition = s.Of<typeof partition>

export const overviewSchema = s.named(
  'Overview',
  s.object({
    node: s.string('The node that responds.'),
    version: s.string(),
    clusterName: s.string(),
    epoch: s.integer(),
    failureTolerance: s.nullable(s.integer('How many more nodes can fail.')),
    zones,
    machines,
    preferredZone: s.optional(s.string('Where the masters are kept.')),
    autoPartitions: s.boolean('Whether the cluster chooses the number of partitions.'),
    placementAdvice: s.optional(s.string('When new members will get data, or why they get none.')),
    health: healthSchema,
    members: s.array(member),
    withoutReplicas: s.optional(s.array(s.string(), 'The names of the members without replicas, if there are any.')),
    partitions: s.array(partition),
    /** The running or the last plan. `automatic` is set if the coordinator began it by itself. */
    plan: s.nullable(s.object({ state: planState, from: s.integer(), to: s.integer(), automatic: s.flag() }))
  })
)
export type Overview = s.Of<typeof overviewSchema>
