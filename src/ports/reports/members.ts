/** The reports on members and partitions: `GET /v1/members` and `GET /v1/partitions`. */
import type { PartitionId } from '../../base/index.ts'
import * as s from './shapes.ts'
import { freeSpace, replicaTransfer, scrubFields } from './status.ts'

const relayedPeer = s.object({ to: s.string(), through: s.nullable(s.string()) })
/** A `RelayedLink` as seen from one end. */
export type RelayedPeer = s.Of<typeof relayedPeer>

/** The fields that the overview has too. */
export const briefMemberFields = {
  name: s.string(),
  health: s.picklist('alive', 'suspect', 'dead', 'left', 'unknown'),
  http: s.string(),
  self: s.boolean(),
  leaving: s.boolean('Its replicas are moved to other members, and it is removed once it has none.'),
  revoked: s.boolean('Its `health` is then `dead`, even if it runs.'),
  relayed: s.array(relayedPeer, 'The members to which it has no direct way, each with the member that relays.'),
  machine: s.optional(s.string('Detected, or its `--machine`.')),
  zone: s.optional(s.string('Absent if it has none.')),
  group: s.optional(s.integer('Its replica group, from 1. Absent without replicas, or if there is only one group.'))
}
export type BriefMember = s.OfFields<typeof briefMemberFields>

const memberFields = {
  ...briefMemberFields,
  peer: s.string(),
  memberId: s.nullable(s.integer()),
  sinceMs: s.number('Since this node last saw its health or generation change.'),
  generation: s.integer(),
  incarnation: s.integer(),
  multiaddrs: s.array(s.string()),
  redisCluster: s.optional(s.string('`redis://HOST:PORT` of its port for Redis Cluster clients, if it has one.')),
  reached: s.nullable(s.boolean('Whether this node is connected to it. Null beyond 200 members, without a mesh.')),
  isDown: s.flag('Only if its machine refused the last attempt to connect.'),
  rttMs: s.nullable(s.number('Smoothed. Null for this node, and until the member has responded to a probe.')),
  localHealth: s.nullable(s.integer('From 0 (healthy) to 8 (busy, or a bad network). For others only with `verbose`.')),
  replicas: s.nullable(s.integer('According to the cluster map. Null until this node has one.')),
  hasNoReplicas: s.flag('Only for a member without replicas, which is listed while it is connected.')
}
export type MemberReport = s.OfFields<typeof memberFields>

/** What a member has reported on itself. The fields have no value unless `response` is `given`. */
const surveyedFields = {
  /**
   * A `silent` member did not respond in time. A member is `not_queried` if it is known to have died or left, if it is
   * not in the cluster map, or if the survey had already opened as many connections as it may.
   */
  response: s.picklist('given', 'silent', 'not_queried'),
  version: s.nullable(s.string()),
  ready: s.nullable(s.boolean()),
  isNew: s.flag('It is not ready only because it is new, and replicas are still missing.'),
  replicaTransfer,
  faults: s.optional(
    s.object(
      { damaged: s.array(s.integer()), lost: s.array(s.integer()), differing: s.array(s.integer()) },
      'The ids of the partitions whose replicas there are not intact. Absent if all are.'
    )
  ),
  scrub: s.optional(s.object(scrubFields)),
  limitErrors: s.optional(s.integer('The LIMIT errors of its Redis clients in the last ten minutes, if any.')),
  stalledLocks: s.optional(
    s.array(s.integer(), 'The ids of the partitions whose master it is, and which stay locked too long, if any.')
  ),
  timeAheadSeconds: s.optional(s.integer("How far the time of any of its replicas is ahead of the cluster's.")),
  backup: s.optional(s.object({ ageMs: s.integer(), everyMs: s.integer() }, 'Its newest backup point.')),
  freeSpace: s.nullable(freeSpace),
  freeBytes: s.nullable(s.number()),
  cannotReach: s.nullable(s.array(s.string(), 'The running members that it has failed to connect to for ten seconds.'))
}
export type SurveyedMember = MemberReport & s.OfFields<typeof surveyedFields>

export const memberSchema = s.named(
  'Member',
  s.object({ ...memberFields, ...s.partial(surveyedFields) }, 'The fields from `response` on come only with `verbose`.')
)

export const partitionSchema = s.named(
  'Partition',
  s.object({
    partition: s.integer('The position in the key space, from 0.'),
    id: s.integer('It never changes, whereas positions change with splits and merges.') as s.Shape<PartitionId>,
    master: s.nullable(s.string()),
    slaves: s.array(s.string()),
    preferred: s.nullable(s.string('The member that should be the master.')),
    /** Of this node's replica, like the next five fields. With `none`, a survey takes those from the confirmed master. */
    role: s.picklist('master', 'slave', 'candidate', 'installing', 'failed', 'none'),
    term: s.nullable(s.integer()),
    commitIndex: s.nullable(s.integer()),
    appliedIndex: s.nullable(s.integer()),
    revision: s.nullable(s.integer()),
    keyCount: s.nullable(s.integer()),
    /**
     * `confirmed`: the master has just said so, and no newer one is known. `unconfirmed`: the last known master did not
     * respond, or was not queried. `none`: all members with a replica have responded, and none is the master.
     * `unknown`: nobody has named a master, but some of them have not responded.
     */
    masterState: s.picklist('confirmed', 'unconfirmed', 'none', 'unknown')
  })
)
export type SurveyedPartition = s.Of<typeof partitionSchema>
export type PartitionReport = Omit<SurveyedPartition, 'masterState'>
export type ReplicaRole = Exclude<PartitionReport['role'], 'none'>
