/** The reports under `GET /v1/cluster`: the plan, the settings and the map. */
import * as s from './shapes.ts'

export const planState = s.described(
  s.picklist('none', 'proposed', 'running', 'cancelling', 'done', 'cancelled'),
  '`none`: there has never been a plan. `proposed`: a preview. `cancelling`: completed steps are being reverted.'
)
export const buckets = s.object({ first: s.integer(), last: s.integer() })
const stepKind = s.picklist('split', 'move', 'merge')
const progress = s.object({ done: s.integer(), total: s.integer() })

const step = s.object({
  kind: stepKind,
  partition: s.integer('The position at the time of this step. For a merge, that of the left partition.'),
  from: s.array(s.string(), 'The members with its replicas before the step, the preferred master first.'),
  to: s.array(s.string(), 'The same after the step.'),
  bytes: s.integer('An estimate of the keys and values to transfer.')
})
export type PlanStep = s.Of<typeof step>

export const planSchema = s.named(
  'Plan',
  s.object({
    state: planState,
    partitions: s.object({ from: s.integer(), to: s.integer(), now: s.integer() }),
    auto: s.boolean('Whether the cluster splits by itself as members join.'),
    warning: s.string('In a preview: what clients would lose, so that the plan needs confirmation. Otherwise empty.'),
    stages: s.array(
      s.object({
        kind: stepKind,
        state: s.picklist('waiting', 'running', 'done'),
        deadlineMs: s.nullable(s.number()),
        retries: s.integer()
      })
    ),
    steps: progress,
    bytes: progress,
    waitingFor: s.string('Why the plan is stalled. Empty if it is making progress.'),
    reason: s.string('Why the plan was cancelled. Empty if it was not.'),
    left: s.array(step, 'The remaining steps, as far as they are known yet.')
  })
)
/** The progress of a plan, which changes the number of partitions. */
export type PlanReport = s.Of<typeof planSchema>

const setting = s.picklist('partitions', 'placement')

const request = s.named(
  'SettingRequest',
  s.object({
    setting,
    value: s.string('As in the configuration file, such as `nodes: 8`. A long list of groups is shortened.'),
    /** `start`: a node was started with a number, which replaced `auto`. `unknown`: the map records no request. */
    source: s.picklist('bootstrap', 'file', 'command', 'start', 'unknown'),
    node: s.nullable(s.string('The node whose file was edited, or through which the command was given.')),
    from: s.string('`source` and `node`, for people.'),
    epoch: s.integer('When the request was accepted, or else when it was recorded.'),
    /** `replaced`: was in effect until a newer request. `dropped`: superseded while it was `waiting`. */
    state: s.picklist('followed', 'replaced', 'waiting', 'dropped', 'cancelled')
  })
)
/** A request, made by a configuration file or a command, to give a cluster-wide setting a certain value. */
export type RequestReport = s.Of<typeof request>

export const settingsSchema = s.named(
  'Settings',
  s.object({
    node: s.string('The node that responds.'),
    epoch: s.integer(),
    confirmed: s.boolean("Whether the coordinator has responded. If not, the values are from this node's map."),
    changing: s.boolean('Whether a plan is in progress.'),
    settings: s.array(
      s.object({
        setting,
        value: s.string(),
        origin: s.nullable(request),
        file: s.nullable(s.string('The value in the file with which this node was started.'))
      })
    ),
    requests: s.array(request, 'The most recent, oldest first. Up to 16 for each setting.')
  })
)
export type SettingsReport = s.Of<typeof settingsSchema>

export const clusterMapSchema = s.named(
  'ClusterMap',
  s.object({
    epoch: s.integer('Each change raises it by one.'),
    clusterId: s.string(),
    clusterName: s.string(),
    systemVoters: s.array(s.string(), 'The members that should elect the coordinator.'),
    replicas: s.nullable(s.integer('For each partition. Null if `cluster.master_slaves` places them.')),
    members: s.array(
      s.object({
        name: s.string(),
        memberId: s.integer(),
        peer: s.nullable(s.string('Null if no process has joined with this name yet.')),
        leaving: s.boolean(),
        machine: s.optional(s.string()),
        zone: s.optional(s.string()),
        preferredZone: s.optional(s.string())
      })
    ),
    partitions: s.array(
      s.object({
        partition: s.integer('The position in the key space, from 0.'),
        id: s.integer('It never changes.'),
        buckets,
        replicas: s.array(s.string(), 'The members that should hold them, the preferred master first.'),
        merging: s.boolean('Whether it is being merged into the partition before it.'),
        /**
         * The last recovery after most of its replicas had been lost. The partition continued with the replica on
         * `member` or, if `empty`, without keys. `term` is different for each recovery.
         */
        recovery: s.nullable(s.object({ member: s.string(), term: s.integer(), empty: s.boolean() }))
      })
    ),
    /** The current or the last plan. */
    plan: s.nullable(
      s.object({
        epoch: s.integer('In which the plan began.'),
        state: planState,
        partitions: s.object({ from: s.integer(), to: s.integer() }),
        reason: s.string()
      })
    )
  })
)
/** The cluster map, with names for members. */
export type MapReport = s.Of<typeof clusterMapSchema>
