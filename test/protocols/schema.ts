import type protobuf from 'protobufjs'
import type {
  ClusterMap,
  ClusterMessage,
  ClusterShape,
  Command,
  CommandEntry,
  ConfiguredPlacement,
  FileSettings,
  SettingRequest,
  GroupCopy,
  GroupPlacement,
  GroupRecovery,
  HardState,
  KvMessage,
  LogEntry,
  MapAdmission,
  MapCommand,
  MapPartition,
  MapToken,
  MemberRecord,
  MembershipMessage,
  MemberVersion,
  NodeHeartbeat,
  OriginCommands,
  PlanView,
  ProbeHeader,
  ReplicationMessage,
  ScalePlan,
  SliceCommand,
  SnapshotFrame
} from '../../protocols/index.js'
import { loadSchemas } from './generator/load.js'
import { queryPlain, queryResultPlain, storeResultPlain, transactionPlain } from './store-schema.js'
import { watchPlain } from './watch-schema.js'

/** A message as a plain object for protobufjs, with camel-case field names. */
export type Plain = Readonly<Record<string, unknown>>

/** The message type `name` in a protocol's schema, as protobufjs reads the `.proto` file. */
export function schemaType(protocol: string, name: string): protobuf.Type {
  return loadSchemas([protocol]).lookupType(`gokeydb.${protocol}.v1.${name}`)
}

export function schemaEncode(type: protobuf.Type, plain: Plain): Buffer {
  return Buffer.from(type.encode(type.fromObject(plain)).finish())
}

export function schemaDecode(type: protobuf.Type, bytes: Uint8Array): Plain {
  return type.toObject(type.decode(bytes), { longs: Number })
}

/** Repeated fields, which protobufjs leaves out if they are empty. */
const repeated = (name: string, values: readonly unknown[]): Plain => (values.length === 0 ? {} : { [name]: values })
/** Fields that are absent if they are undefined. */
const optional = (name: string, value: unknown): Plain => (value === undefined ? {} : { [name]: value })
/** Fields that are absent if they are 0. */
const unlessZero = (fields: Readonly<Record<string, number>>): Plain =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== 0))
/** The schema's name for a kind: `commitMerge` for `commit-merge`. */
const camelCase = (kind: string): string => kind.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())
const frameOf = (messages: readonly Plain[]): Plain => repeated('messages', messages)

const healthNumber = { alive: 1, suspect: 2, dead: 3, left: 4 }

function recordPlain(record: MemberRecord): Plain {
  const { multiaddrs, health, ...rest } = record
  return { ...rest, health: healthNumber[health], ...repeated('multiaddrs', multiaddrs) }
}

const versionPlain = ({ health, ...rest }: MemberVersion): Plain => ({ ...rest, health: healthNumber[health] })

function probePlain({ sequence, epoch, durableBatch, updates, askedMs, clock }: ProbeHeader): Plain {
  return {
    sequence,
    epoch,
    durableBatch,
    ...optional('askedMs', askedMs),
    ...optional('clock', clock && { ...clock }),
    ...repeated('updates', updates.map(recordPlain))
  }
}

export function membershipPlain(messages: readonly MembershipMessage[]): Plain {
  return frameOf(
    messages.map((message) => {
      switch (message.kind) {
        case 'ping':
          return { ping: probePlain(message) }
        case 'ack':
          return { ack: probePlain(message) }
        case 'ping-request':
          return { pingRequest: { ...probePlain(message), target: message.target } }
        case 'nack':
          return { nack: { ...probePlain(message), target: message.target } }
        case 'sync':
          return { sync: repeated('records', message.records.map(recordPlain)) }
        case 'digest':
          return {
            digest: {
              reply: message.reply,
              ...repeated('listed', message.listed.map(versionPlain)),
              ...repeated('remembered', message.remembered.map(versionPlain))
            }
          }
      }
    })
  )
}

const entryKindNumber = { noop: 1, commands: 2, map: 3, configuration: 4, slice: 5 }

/**
 * Omits the term of an entry if the previous entry has the same one.
 * @param prevTerm the term of the entry before the first one; if undefined, every entry keeps its term
 */
function entriesPlain(entries: readonly LogEntry[], prevTerm: number | undefined): Plain[] {
  return entries.map(({ term, kind, payload }, place) => {
    const before = place === 0 ? prevTerm : entries[place - 1]?.term
    const repeats = prevTerm !== undefined && before === term
    return {
      ...optional('term', repeats ? undefined : term),
      kind: entryKindNumber[kind],
      ...optional('payload', payload.length === 0 ? undefined : payload)
    }
  })
}

/** @param compact whether an entry omits its term if the entry before has the same one, as the encoder does */
export function replicationPlain(messages: ReadonlyArray<ReplicationMessage | NodeHeartbeat>, compact: boolean): Plain {
  return frameOf(
    messages.map((message) => {
      const { kind, ...rest } = message
      switch (message.kind) {
        case 'append': {
          const { entries, quiesceSession: session, heardRound, quorumAgeMs, kind: _, ...numbers } = message
          return {
            append: {
              ...numbers,
              ...unlessZero({ quiesceSession: session, heardRound, quorumAgeMs }),
              ...repeated('entries', entriesPlain(entries, compact ? message.prevTerm : undefined))
            }
          }
        }
        case 'append-reply': {
          const { quiesceSession: session, promiseMs, unfit, room, logFull, kind: _, ...numbers } = message
          return {
            appendReply: {
              ...numbers,
              ...optional('quiesceSession', session === 0 ? undefined : session),
              ...optional('promiseMs', promiseMs === 0 ? undefined : promiseMs),
              ...optional('unfit', unfit || undefined),
              ...optional('room', room === 'ample' ? undefined : room === 'short' ? 1 : 2),
              ...optional('logFull', logFull || undefined)
            }
          }
        }
        case 'node-heartbeat': {
          const { woken, kind: _, ...numbers } = message
          return { nodeHeartbeat: { ...numbers, ...repeated('woken', woken) } }
        }
        default:
          return { [camelCase(kind)]: rest }
      }
    })
  )
}

export function logRunPlain(entries: readonly LogEntry[]): Plain {
  return { firstIndex: entries[0]?.index, entries: entriesPlain(entries, 0) }
}

export const hardStatePlain = (state: HardState): Plain => ({ ...state, vote: state.vote ?? 0 })

export function snapshotPlain(frame: SnapshotFrame): Plain {
  switch (frame.kind) {
    case 'header': {
      const {
        configuration: { index, voters, learners },
        slice,
        ...rest
      } = frame.header
      return {
        header: {
          ...rest,
          voters,
          ...repeated('learners', learners),
          configurationIndex: index,
          ...optional(
            'slice',
            slice === undefined
              ? undefined
              : { ...slice.range, sizeBytes: slice.sizeBytes, sealed: slice.sealed ?? 0, mapEpoch: slice.mapEpoch ?? 0 }
          )
        }
      }
    }
    case 'records':
      return { records: repeated('records', frame.records) }
    case 'end':
      return { end: { recordCount: frame.recordCount } }
  }
}

function commandPlain({ sequence, write }: Command): Plain {
  switch (write.op) {
    case 'set':
      return { sequence, op: 1, key: write.key, value: write.value }
    case 'delete':
      return { sequence, op: 2, key: write.key }
    case 'transaction':
      return { sequence, op: 3, transaction: transactionPlain(write.transaction) }
    case 'clear':
      return {
        sequence,
        op: 4,
        firstBucket: write.buckets.first,
        lastBucket: write.buckets.last,
        ...(write.database === 'all' ? {} : { database: write.database })
      }
    case 'time':
      return { sequence, op: 5, firstBucket: write.bucket }
  }
}

const failureNumber = {
  not_master: 1,
  misrouted: 2,
  mastership_lost: 3,
  overloaded: 4,
  disk_full: 5,
  storage_failed: 6,
  read_timeout: 8,
  stopping: 9
}

export function kvPlain(messages: readonly KvMessage[]): Plain {
  return frameOf(
    messages.map((message) => {
      if (message.kind === 'request') {
        const { request } = message
        const { op: _, ...fields } = request
        if (request.op === 'get') return { get: { ...fields, consistency: request.consistency === 'local' ? 2 : 1 } }
        if (request.op === 'query')
          return {
            query: { ...fields, consistency: request.consistency === 'local' ? 2 : 1, query: queryPlain(request.query) }
          }
        return { write: { ...fields, command: commandPlain(request.command) } }
      }
      if (message.kind === 'inquiry') return { inquiry: repeated('ids', message.ids) }
      if (message.kind === 'inquiry-reply') return { inquiryReply: repeated('ids', message.ids) }
      if (message.kind !== 'response') return watchPlain(message)
      const { response } = message
      const { id } = response
      const trace = optional('trace', response.trace && { ...response.trace, master: response.trace.master ?? 0 })
      switch (response.kind) {
        case 'value':
          return {
            value: {
              id,
              revision: response.revision,
              ageMsMax: response.ageMsMax,
              value: response.value,
              ...optional('expiresAtMs', response.expiresAtMs)
            }
          }
        case 'query':
          return {
            queryResult: { id, ageMsMax: response.ageMsMax, result: queryResultPlain(response.result), ...trace }
          }
        case 'missing':
          return { missing: { id, revision: response.revision, ageMsMax: response.ageMsMax } }
        case 'failed':
          return {
            failed: { id, code: failureNumber[response.code], master: response.master ?? 0, reason: response.reason }
          }
        case 'result': {
          const { result } = response
          if (result.kind !== 'set' && result.kind !== 'delete' && result.kind !== 'expired')
            return { storeResult: { id, result: storeResultPlain(result), ...trace } }
          const { kind, ...fields } = result
          return { [kind === 'expired' ? kind : `${kind}Result`]: { id, ...fields } }
        }
      }
    })
  )
}

export function originCommandsPlain(origins: readonly OriginCommands[]): Plain {
  return repeated(
    'origins',
    origins.map(({ peer, generation, floor, commands }) => ({
      peer,
      generation,
      floor,
      ...repeated('commands', commands.map(commandPlain))
    }))
  )
}

export const commandEntryPlain = ({ origins, removals = [], ...times }: CommandEntry): Plain => ({
  ...originCommandsPlain(origins),
  ...times,
  ...repeated('removals', removals)
})

export const sliceCommandPlain = ({ kind, ...rest }: SliceCommand): Plain => ({ [kind]: rest })

const shapePlain = ({ groups, ...rest }: ClusterShape): Plain => ({
  ...rest,
  ...repeated(
    'groups',
    groups.map((members) => ({ members }))
  )
})
const stateNumber = { none: 1, proposed: 2, running: 3, cancelling: 4, done: 5, cancelled: 6 }
const scalePlanPlain = ({ state, from, to, ...rest }: ScalePlan): Plain => ({
  ...rest,
  state: stateNumber[state],
  from: shapePlain(from),
  to: shapePlain(to)
})

const recoveryPlain = ({ isEmpty, ...rest }: GroupRecovery): Plain => ({
  ...rest,
  ...optional('isEmpty', isEmpty || undefined)
})

/**
 * Omits a partition's id if it equals the position in the list, and its bucket count if the partition has an equal
 * share of the buckets.
 */
function mapPartitionPlain(
  { id, range: { first, last }, replicas, initialVoters, merge, recovery }: MapPartition,
  place: number,
  count: number
): Plain {
  const bucketCount = last - first + 1
  return {
    replicas,
    initialVoters,
    ...optional('id', id === place ? undefined : id),
    ...optional('bucketCount', bucketCount === 1024 / count ? undefined : bucketCount),
    ...optional(
      'merge',
      merge === undefined ? undefined : { epoch: merge.epoch, ...optional('sealedAt', merge.sealedAt) }
    ),
    ...optional('recovery', recovery === undefined ? undefined : recoveryPlain(recovery))
  }
}

export function clusterMapPlain(map: ClusterMap): Plain {
  const count = map.partitions.length
  return {
    clusterId: map.clusterId,
    clusterName: map.clusterName,
    epoch: map.epoch,
    members: map.members.map(({ id, name, peer, leaving, leavingProcess }) => ({
      id,
      name,
      ...optional('peer', peer),
      ...optional('leaving', leaving || undefined),
      ...optional('leavingProcess', leavingProcess)
    })),
    systemVoters: map.systemVoters,
    partitions: map.partitions.map((partition, place) => mapPartitionPlain(partition, place, count)),
    replicaCount: map.replicaCount,
    systemInitialVoters: map.systemInitialVoters,
    memberIdMax: map.memberIdMax,
    ...optional('partitionIdMax', map.partitionIdMax === count - 1 ? undefined : map.partitionIdMax),
    ...optional(
      'foundingPartitionCount',
      map.foundingPartitionCount === count ? undefined : map.foundingPartitionCount
    ),
    ...optional('plan', map.plan === undefined ? undefined : scalePlanPlain(map.plan)),
    ...requestsPlain(map.requests ?? []),
    ...optional('level', map.level),
    ...repeated('tokens', (map.tokens ?? []).map(tokenPlain)),
    ...optional('revokedEpoch', map.revokedEpoch),
    ...optional('admission', map.admission && admissionPlain(map.admission))
  }
}

const settingNumber = { partitions: 1, placement: 2 }

const requestsPlain = (requests: readonly SettingRequest[]): Plain =>
  repeated(
    'requests',
    requests.map(({ setting, value, source, state, epoch, node, leaving, missing }) => ({
      setting: settingNumber[setting],
      value,
      source: { founding: 1, file: 2, command: 3, unknown: 4 }[source],
      state: { waiting: 1, accepted: 2, cancelled: 3, overruled: 4 }[state],
      epoch,
      ...optional('node', node),
      ...repeated('leaving', leaving),
      ...repeated('missing', missing)
    }))
  )

const filePlain = ({ partitionCount, placement, edits }: FileSettings): Plain => ({
  partitionCount,
  placement: placementPlain(placement),
  ...repeated(
    'edits',
    edits.map(({ setting, before }) => ({ setting: settingNumber[setting], ...repeated('before', before) }))
  )
})

const placementPlain = ({ replicaCount, names, groups }: ConfiguredPlacement): Plain => ({
  replicaCount,
  ...repeated('names', names),
  ...repeated(
    'groups',
    groups.map((positions) => ({ positions }))
  )
})

const inviteStateNumber = { unused: 1, used: 2, cancelled: 3 }

const admissionPlain = ({ closedEpoch, invites, revoked }: MapAdmission): Plain => ({
  ...optional('closedEpoch', closedEpoch),
  ...repeated(
    'invites',
    invites.map((invite) => ({ ...invite, state: inviteStateNumber[invite.state] }))
  ),
  ...repeated('revoked', revoked)
})

const tokenPlain = ({ expiresAtMs, read, write, databases, ...rest }: MapToken): Plain => ({
  ...rest,
  ...optional('expiresAtMs', expiresAtMs),
  ...repeated('read', read),
  ...repeated('write', write),
  ...repeated('databases', databases)
})

export function mapCommandPlain(command: MapCommand): Plain {
  const { kind, ...rest } = command
  if (command.kind === 'recover')
    return {
      recover: {
        lost: command.lost,
        ...repeated(
          'groups',
          command.groups.map(({ partition, recovery }) => ({ partition, recovery: recoveryPlain(recovery) }))
        )
      }
    }
  if (command.kind === 'cancel')
    return {
      cancel: { epoch: command.epoch ?? 0, reason: command.reason, ...optional('byOperator', command.byOperator) }
    }
  if (command.kind === 'add-token') return { addToken: { token: tokenPlain(command.token), epoch: command.epoch } }
  if (command.kind !== 'scale') return { [camelCase(kind)]: rest }
  const { partitionCount, stepCount, sizeBytes, placement } = command
  return {
    scale: {
      partitionCount,
      stepCount,
      sizeBytes,
      ...optional('placement', placement === undefined ? undefined : placementPlain(placement))
    }
  }
}

function groupPlacementPlain({ learners, slice, mapEpoch, ...others }: GroupPlacement): Plain {
  const rest = { ...others, ...optional('mapEpoch', mapEpoch === 0 ? undefined : mapEpoch) }
  if (slice === undefined) return { ...rest, ...repeated('learners', learners) }
  const { range, keyCount, sizeBytes, seal } = slice
  return {
    ...rest,
    ...repeated('learners', learners),
    slice: {
      ...range,
      keyCount,
      sizeBytes,
      ...optional('sealEpoch', seal?.epoch),
      ...optional('sealedAt', seal?.at),
      ...repeated('unconfirmed', seal?.unconfirmed ?? [])
    }
  }
}

const groupCopyPlain = ({ hasState, isMaster, isBarred, voters, range, mapEpoch, ...rest }: GroupCopy): Plain => ({
  ...rest,
  ...optional('hasState', hasState || undefined),
  ...optional('isMaster', isMaster || undefined),
  ...optional('isBarred', isBarred || undefined),
  ...repeated('voters', voters),
  ...range,
  ...optional('mapEpoch', mapEpoch)
})

const stepKindNumber = { split: 1, move: 2, merge: 3 }
const stageStateNumber = { waiting: 1, running: 2, done: 3 }

function planViewPlain({ state, stages, left, ...rest }: PlanView): Plain {
  return {
    ...rest,
    state: stateNumber[state],
    ...repeated(
      'stages',
      stages.map(({ kind, state, retries, deadlineMs }) => ({
        kind: stepKindNumber[kind],
        state: stageStateNumber[state],
        retries,
        ...optional('deadlineMs', deadlineMs)
      }))
    ),
    ...repeated(
      'left',
      left.map(({ kind, ...step }) => ({ ...step, kind: stepKindNumber[kind] }))
    )
  }
}

const refusalNumber = {
  version: 1,
  foreign_cluster: 2,
  configuration_differs: 3,
  founding_refused: 4,
  name_taken: 5,
  disk_rolled_back: 6,
  cluster_full: 7,
  unknown_member: 8,
  outdated: 9,
  placement_impossible: 10,
  identity_in_use: 11,
  founding_withdrawn: 12,
  not_invited: 13,
  revoked: 14
}
const outcomeNumber = { done: 1, 'not-coordinator': 2, refused: 3 }

export const clusterPlain = (messages: readonly ClusterMessage[]): Plain => frameOf(messages.map(clusterMessagePlain))

function clusterMessagePlain(message: ClusterMessage): Plain {
  switch (message.kind) {
    case 'hello': {
      const { kind: _, clusterId, multiaddrs, lineage, ...rest } = message
      return {
        hello: {
          ...rest,
          ...optional('clusterId', clusterId),
          ...repeated('multiaddrs', multiaddrs),
          ...optional('lineageLength', lineage?.length),
          ...repeated('lineage', lineage?.marks ?? [])
        }
      }
    }
    case 'refuse': {
      const { code, reason, clusterId, mark } = message
      return {
        refuse: { code: refusalNumber[code], reason, ...optional('clusterId', clusterId), ...optional('mark', mark) }
      }
    }
    case 'found-propose':
      return {
        foundPropose: {
          clusterId: message.clusterId,
          configuration: message.configuration,
          ...(message.supersedes === undefined ? {} : { supersedes: message.supersedes })
        }
      }
    case 'found-accept':
      return { foundAccept: { clusterId: message.clusterId } }
    case 'map-request':
      return { mapRequest: { epoch: message.epoch ?? 0, ...optional('changesOnly', message.changesOnly || undefined) } }
    case 'map':
      return { map: clusterMapPlain(message.map) }
    case 'admit-request':
      return { admitRequest: { name: message.name } }
    case 'placement-report':
      return {
        placementReport: {
          ...repeated('placements', message.placements.map(groupPlacementPlain)),
          ...optional('diskHangsMs', message.diskHangsMs)
        }
      }
    case 'change-request':
      return {
        changeRequest: {
          id: message.id,
          command: mapCommandPlain(message.command),
          ...optional('revokedEpoch', message.revokedEpoch)
        }
      }
    case 'change-reply': {
      const { id, outcome } = message
      return {
        changeReply: {
          id,
          outcome: outcomeNumber[outcome.kind],
          ...optional(
            'refusal',
            outcome.kind === 'refused' ? { code: refusalNumber[outcome.code], reason: outcome.reason } : undefined
          )
        }
      }
    }
    case 'plan-request':
      return { planRequest: { id: message.id, partitionCount: message.partitionCount ?? 0 } }
    case 'plan-reply':
      return {
        planReply: {
          id: message.id,
          plan: planViewPlain(message.plan),
          ...(message.underReplicatedCount === undefined ? {} : { underReplicatedCount: message.underReplicatedCount }),
          ...(message.tolerance === undefined ? {} : { tolerance: message.tolerance })
        }
      }
    case 'copies-request':
      return { copiesRequest: { id: message.id } }
    case 'copies-reply':
      return {
        copiesReply: { id: message.id, epoch: message.epoch, ...repeated('copies', message.copies.map(groupCopyPlain)) }
      }
    case 'settings-request':
      return { settingsRequest: { id: message.id, ...optional('file', message.file && filePlain(message.file)) } }
    case 'settings-reply':
      return {
        settingsReply: {
          id: message.id,
          epoch: message.epoch,
          refusal: message.refusal,
          ...requestsPlain(message.requests)
        }
      }
    case 'level-request':
      return { levelRequest: { promise: message.promise } }
    case 'level-reply':
      return { levelReply: { known: message.known, promised: message.promised } }
    case 'activity-request':
      return { activityRequest: { id: message.id } }
    case 'activity-reply': {
      const { reads, writes, hotKeys, slowKeys, loads, ...numbers } = message.activity
      const lists = Object.entries({ hotKeys, slowKeys, loads }).map(([name, list]) =>
        repeated(
          name,
          list.map((each) => ({ ...each }))
        )
      )
      return {
        activityReply: Object.assign(
          { id: message.id, ...numbers },
          repeated('reads', reads),
          repeated('writes', writes),
          ...lists
        ) as Plain
      }
    }
    case 'survey-request':
      return { surveyRequest: { id: message.id, wantsReported: message.wantsReported } }
    case 'survey-reply': {
      const {
        id,
        condition: { unreached, ...condition },
        mastered,
        reported
      } = message
      const room = { ample: 1, short: 2, none: 3 }[condition.room]
      return {
        surveyReply: {
          id,
          ...condition,
          room,
          ...repeated('unreached', unreached),
          ...repeated(
            'mastered',
            mastered.map((each) => ({ ...each }))
          ),
          ...repeated(
            'reported',
            reported.map((each) => ({ ...each }))
          )
        }
      }
    }
    case 'welcome':
      return { welcome: optional('clock', message.clock && { ...message.clock }) }
    case 'mark':
      return { mark: { peer: message.peer, position: message.mark.position, mark: message.mark.mark } }
    case 'doubled':
      return { doubled: { multiaddr: message.multiaddr } }
    case 'map-changes':
      return { mapChanges: { after: message.after, ...repeated('commands', message.commands.map(mapCommandPlain)) } }
    case 'forward':
      return { forward: { to: message.to, from: message.from, message: clusterMessagePlain(message.message) } }
  }
}
