// Generated from the .proto files of this folder by `npm run suite -- messages`. Do not edit.
import {
  ACTIVITY_KEY_COUNT_MAX,
  ACTIVITY_LOAD_COUNT_MAX,
  BOOTSTRAP_NEIGHBOUR_COUNT_MAX,
  BOOTSTRAP_PROMISE_COUNT_MAX,
  BUCKET_HASHES_SIZE_BYTES_MAX,
  CLIENT_TEXT_SIZE_BYTES_MAX,
  CLUSTER_NAME_SIZE_BYTES_MAX,
  CONFIGURATION_SIZE_BYTES_MAX,
  FORWARD_MEMBER_COUNT_MAX,
  GROUP_MEMBER_COUNT_MAX,
  GROUP_VOTER_COUNT_MAX,
  INVITE_COUNT_MAX,
  INVITE_SECRET_SIZE_BYTES_MAX,
  INVITE_SEED_SIZE_BYTES,
  LATENCY_BOUNDS_MS,
  MAP_CHANGE_COUNT_MAX,
  MAP_GROUP_COUNT_MAX,
  MAP_MEMBER_COUNT_MAX,
  MAP_PARTITION_COUNT_MAX,
  NAMED_CLIENTS_SIZE_BYTES_MAX,
  NAMED_CLIENT_COUNT_MAX,
  PARTITION_REPLICA_COUNT_MAX,
  PLACEMENTS_PER_REPORT_MAX,
  PLAN_STAGE_COUNT_MAX,
  PLAN_STEP_COUNT_MAX,
  REVOKED_COUNT_MAX,
  SCRUB_FINDING_COUNT_MAX,
  SCRUB_RECORD_SIZE_BYTES_MAX,
  SCRUB_SOURCE_COUNT_MAX,
  SETTING_NAME_COUNT_MAX,
  SETTING_REQUEST_COUNT_MAX,
  SETTING_VALUE_SIZE_BYTES_MAX,
  SIGHTING_ADDRESS_COUNT_MAX,
  SIGHTING_COUNT_MAX,
  SURVEY_PARTITION_COUNT_MAX,
  SYSTEM_VOTER_COUNT_MAX,
  TOKEN_COUNT_MAX,
  TOKEN_DATABASE_COUNT_MAX,
  TOKEN_HASH_LENGTH,
  TOKEN_NAME_LENGTH_MAX,
  TOKEN_PATTERNS_SIZE_BYTES_MAX,
  TOKEN_PATTERN_COUNT_MAX,
  VERSION_SIZE_BYTES_MAX,
  WATCHED_COUNT_MAX
} from './limits.js'
import type {
  ActivityReply,
  ActivityRequest,
  AdmissionCommand,
  AdmitRequest,
  BootstrapAccept,
  BootstrapNeighbour,
  BootstrapPromise,
  BootstrapPropose,
  BootstrapStatus,
  BucketLoad,
  ChangeOutcomeCode,
  ChangeRequest,
  ClientsReply,
  ClientsRequest,
  ClusterMessage,
  ClusterShape,
  ClusterVersionReply,
  ClusterVersionRequest,
  CompareVerdict,
  CompareVote,
  CompareWanted,
  ConfiguredPlacement,
  DuplicateIdentity,
  EncodedChangeReply,
  EncodedClusterMap,
  EncodedMapPartition,
  FileSettings,
  FindingKind,
  FindingState,
  Forward,
  ForwardableMessage,
  FreeSpace,
  GroupPlacement,
  GroupRecovery,
  GroupReplica,
  Hello,
  HotKey,
  Invite,
  InviteCertificate,
  InviteProof,
  MapAddInvite,
  MapAddToken,
  MapAdmission,
  MapAttempt,
  MapBinding,
  MapCancelInvites,
  MapCancelling,
  MapChanges,
  MapCommand,
  MapCommitMerge,
  MapEntryRequests,
  MapFinish,
  MapInvite,
  MapInviteState,
  MapLeaving,
  MapMember,
  MapMembership,
  MapPlacement,
  MapRaise,
  MapRecovery,
  MapReplacement,
  MapRequest,
  MapRevokeNode,
  MapRevokeToken,
  MapScaling,
  MapSeal,
  MapSplit,
  MapToken,
  MapZones,
  Mark,
  MasteredPartition,
  MemberGroup,
  NameGroup,
  NamedClient,
  PartitionMerge,
  PlacementReport,
  PlanReply,
  PlanRequest,
  PlanStage,
  PlanStageState,
  PlanState,
  PlanStep,
  PlanStepKind,
  PlanView,
  RecoveredGroup,
  Rejection,
  RejectionCode,
  RelayedMember,
  ReplicaFaults,
  ReplicaTransfer,
  ReplicasReply,
  ReplicasRequest,
  ReportedMaster,
  RouteReport,
  ScalePlan,
  ScalePlanState,
  ScrubFinding,
  ScrubReply,
  ScrubRequest,
  ScrubSummary,
  SealPosition,
  SettingEdit,
  SettingName,
  SettingRequest,
  SettingSource,
  SettingState,
  SettingsReply,
  SettingsRequest,
  Sighting,
  Sightings,
  SliceReport,
  SlowKey,
  SurveyReply,
  SurveyRequest,
  VerdictState,
  WatchedKeys,
  WatchedReply,
  WatchedRequest,
  Welcome
} from './types.generated.js'
import { DATABASE_MAX, KEY_SIZE_BYTES_MAX } from '../kv/limits.js'
import { FORMATS } from '../formats.js'
import { LINEAGE_MARK_COUNT_MAX, LINEAGE_MARK_MAX } from '../types/index.js'
import { MULTIADDR_COUNT_MAX } from '../limits.js'
import { bool, bytes, checked, converted, enumeration, message, oneof, text, uint, unwrapped } from '../table-codec.js'
import {
  changeReplyConversion,
  clusterMapConversion,
  validateEdits,
  validateGroupPlacement,
  validatePlacement,
  validateTokenAddition,
  validateTokenRevocation
} from './rules.js'
import { clockReadingCodec } from '../membership/codecs.generated.js'
import { validateClusterMap } from './validate-map.js'

export const inviteCertificateCodec = message<InviteCertificate>('invite certificate', {
  fields: [
    { number: 1, name: 'key', codec: text(FORMATS.PeerId) },
    { number: 2, name: 'expiresAtMs', codec: uint() },
    { number: 3, name: 'epoch', codec: uint() },
    { number: 4, name: 'issuer', codec: text(FORMATS.PeerId) },
    { number: 5, name: 'signature', codec: bytes(FORMATS.Signature) }
  ]
})

export const inviteProofCodec = message<InviteProof>('invite proof', {
  fields: [
    { number: 1, name: 'certificate', codec: inviteCertificateCodec },
    { number: 2, name: 'signature', codec: bytes(FORMATS.Signature) }
  ]
})

export const helloCodec = message<Hello>('hello', {
  kind: 'hello',
  groups: [{ ...FORMATS.Lineage, name: 'lineage', absent: 'omitted' }],
  fields: [
    { number: 1, name: 'version', codec: uint() },
    { number: 2, name: 'clusterName', codec: text({ max: CLUSTER_NAME_SIZE_BYTES_MAX }) },
    { number: 3, name: 'clusterId', codec: text(FORMATS.ClusterId), absent: 'undefined' },
    { number: 4, name: 'name', codec: text(FORMATS.NodeName) },
    { number: 5, name: 'generation', codec: uint() },
    { number: 6, name: 'multiaddrs', codec: text(FORMATS.Multiaddr), list: 'repeated', countMax: MULTIADDR_COUNT_MAX },
    { number: 7, name: 'http', codec: text(FORMATS.HttpAddress) },
    { number: 8, name: 'epoch', codec: uint() },
    { number: 9, name: 'durableBatch', codec: uint() },
    { number: 10, name: 'heardBatch', codec: uint() },
    { number: 11, group: 'lineage', name: 'length', codec: uint() },
    {
      number: 12,
      group: 'lineage',
      name: 'marks',
      codec: uint({ max: LINEAGE_MARK_MAX - 1 }),
      list: 'packed',
      countMax: LINEAGE_MARK_COUNT_MAX
    },
    { number: 13, name: 'knownClusterVersion', codec: uint(), absent: 'omitted' },
    { number: 14, name: 'requestedMs', codec: uint(), absent: 'omitted' },
    { number: 15, name: 'invite', codec: inviteProofCodec, absent: 'omitted' },
    { number: 20, name: 'expected', codec: uint(), absent: 'omitted' },
    { number: 24, name: 'hasNoReplicas', codec: bool, absent: 'omitted', zeroIsNone: true },
    { number: 25, name: 'memberCount', codec: uint({ max: MAP_MEMBER_COUNT_MAX }), absent: 'omitted' },
    { number: 30, name: 'zone', codec: text(FORMATS.ZoneName), absent: 'omitted' },
    { number: 31, name: 'preferredZone', codec: text(FORMATS.ZoneName), absent: 'omitted' }
  ]
})

export const rejectionCodeCodec = enumeration<RejectionCode>({
  version: 1,
  foreign_cluster: 2,
  configuration_differs: 3,
  bootstrap_rejected: 4,
  name_taken: 5,
  disk_rolled_back: 6,
  cluster_full: 7,
  unknown_member: 8,
  outdated: 9,
  placement_impossible: 10,
  identity_in_use: 11,
  bootstrap_withdrawn: 12,
  not_invited: 13,
  revoked: 14
})

export const rejectionCodec = message<Rejection>('rejection', {
  fields: [
    { number: 1, name: 'code', codec: rejectionCodeCodec },
    { number: 2, name: 'reason', codec: text(FORMATS.Reason) },
    { number: 3, name: 'clusterId', codec: text(FORMATS.ClusterId), absent: 'undefined' },
    { number: 4, name: 'mark', codec: uint(), absent: 'omitted' }
  ]
})

export const bootstrapProposeCodec = message<BootstrapPropose>('bootstrap propose', {
  kind: 'bootstrap-propose',
  fields: [
    { number: 1, name: 'clusterId', codec: text(FORMATS.ClusterId) },
    { number: 2, name: 'configuration', codec: text({ max: CONFIGURATION_SIZE_BYTES_MAX }) },
    { number: 3, name: 'supersedes', codec: text(FORMATS.ClusterId), absent: 'undefined' }
  ]
})

export const bootstrapAcceptCodec = message<BootstrapAccept>('bootstrap accept', {
  kind: 'bootstrap-accept',
  fields: [{ number: 1, name: 'clusterId', codec: text(FORMATS.ClusterId) }]
})

export const mapRequestCodec = message<MapRequest>('map request', {
  kind: 'map-request',
  fields: [
    { number: 1, name: 'epoch', codec: uint(), zeroIsNone: true },
    { number: 2, name: 'changesOnly', codec: bool, absent: 'zero' }
  ]
})

export const mapMemberCodec = message<MapMember>('map member', {
  fields: [
    { number: 1, name: 'id', codec: uint(FORMATS.MemberId) },
    { number: 2, name: 'name', codec: text(FORMATS.NodeName) },
    { number: 3, name: 'peer', codec: text(FORMATS.PeerId), absent: 'undefined' },
    { number: 4, name: 'leaving', codec: bool, absent: 'zero' },
    { number: 5, name: 'leavingProcess', codec: uint(), absent: 'omitted' },
    { number: 6, name: 'zone', codec: text(FORMATS.ZoneName), absent: 'omitted' },
    { number: 7, name: 'preferredZone', codec: text(FORMATS.ZoneName), absent: 'omitted' },
    { number: 8, name: 'replacedBy', codec: uint(FORMATS.MemberId), absent: 'omitted' }
  ]
})

export const sealPositionCodec = message<SealPosition>('seal position', {
  fields: [
    { number: 1, name: 'index', codec: uint({ min: 1 }) },
    { number: 2, name: 'term', codec: uint({ min: 1 }) }
  ]
})

export const partitionMergeCodec = message<PartitionMerge>('partition merge', {
  fields: [
    { number: 1, name: 'epoch', codec: uint() },
    { number: 2, name: 'sealedAt', codec: sealPositionCodec, absent: 'undefined' }
  ]
})

export const groupRecoveryCodec = message<GroupRecovery>('group recovery', {
  fields: [
    { number: 1, name: 'member', codec: uint(FORMATS.MemberId) },
    { number: 2, name: 'term', codec: uint({ min: 1 }) },
    { number: 3, name: 'isEmpty', codec: bool, absent: 'zero' },
    { number: 4, name: 'lastBucket', codec: uint(FORMATS.Bucket), absent: 'omitted' }
  ]
})

export const mapPartitionCodec = message<EncodedMapPartition>('map partition', {
  fields: [
    {
      number: 1,
      name: 'replicas',
      codec: uint(FORMATS.MemberId),
      list: 'packed',
      countMax: PARTITION_REPLICA_COUNT_MAX,
      absent: 'zero'
    },
    {
      number: 2,
      name: 'initialVoters',
      codec: uint(FORMATS.MemberId),
      list: 'packed',
      countMax: PARTITION_REPLICA_COUNT_MAX,
      absent: 'undefined'
    },
    { number: 3, name: 'id', codec: uint(FORMATS.PartitionId), absent: 'undefined' },
    { number: 4, name: 'bucketCount', codec: uint(), absent: 'undefined' },
    { number: 5, name: 'merge', codec: partitionMergeCodec, absent: 'undefined' },
    { number: 6, name: 'recovery', codec: groupRecoveryCodec, absent: 'omitted' }
  ]
})

export const scalePlanStateCodec = enumeration<ScalePlanState>({ running: 3, cancelling: 4, done: 5, cancelled: 6 })

export const memberGroupCodec = unwrapped<MemberGroup>(
  message('member group', {
    fields: [
      {
        number: 1,
        name: 'members',
        codec: uint(FORMATS.MemberId),
        list: 'packed',
        countMax: PARTITION_REPLICA_COUNT_MAX,
        absent: 'zero'
      }
    ]
  }),
  'members'
)

export const clusterShapeCodec = message<ClusterShape>('cluster shape', {
  fields: [
    { number: 1, name: 'partitionCount', codec: uint() },
    { number: 2, name: 'replicaCount', codec: uint() },
    { number: 3, name: 'groups', codec: memberGroupCodec, list: 'repeated', countMax: MAP_GROUP_COUNT_MAX }
  ]
})

export const scalePlanCodec = message<ScalePlan>('scale plan', {
  fields: [
    { number: 1, name: 'epoch', codec: uint() },
    { number: 2, name: 'state', codec: scalePlanStateCodec, newer: 'reject' },
    { number: 3, name: 'from', codec: clusterShapeCodec },
    { number: 4, name: 'to', codec: clusterShapeCodec },
    { number: 5, name: 'stepCount', codec: uint() },
    { number: 6, name: 'sizeBytes', codec: uint() },
    { number: 7, name: 'reason', codec: text(FORMATS.Reason) },
    { number: 8, name: 'cancelledByOperator', codec: bool, absent: 'omitted', zeroIsNone: true }
  ]
})

export const settingNameCodec = enumeration<SettingName>({ partitions: 1, placement: 2 })

export const settingSourceCodec = enumeration<SettingSource>({ bootstrap: 1, file: 2, command: 3, unknown: 4 })

export const settingStateCodec = enumeration<SettingState>({ waiting: 1, accepted: 2, cancelled: 3, overruled: 4 })

export const settingRequestCodec = message<SettingRequest>('setting request', {
  fields: [
    { number: 1, name: 'setting', codec: settingNameCodec },
    { number: 2, name: 'value', codec: text({ max: SETTING_VALUE_SIZE_BYTES_MAX }) },
    { number: 3, name: 'source', codec: settingSourceCodec },
    { number: 4, name: 'state', codec: settingStateCodec },
    { number: 5, name: 'epoch', codec: uint() },
    { number: 6, name: 'node', codec: text(FORMATS.NodeName), absent: 'undefined' },
    { number: 7, name: 'leaving', codec: text(FORMATS.NodeName), list: 'repeated', countMax: SETTING_NAME_COUNT_MAX },
    { number: 8, name: 'missing', codec: text(FORMATS.NodeName), list: 'repeated', countMax: SETTING_NAME_COUNT_MAX }
  ]
})

export const mapTokenCodec = message<MapToken>('map token', {
  fields: [
    { number: 1, name: 'name', codec: text({ max: TOKEN_NAME_LENGTH_MAX }) },
    { number: 2, name: 'hash', codec: text({ max: TOKEN_HASH_LENGTH }) },
    { number: 3, name: 'createdAtMs', codec: uint() },
    { number: 4, name: 'expiresAtMs', codec: uint(), absent: 'undefined' },
    { number: 5, name: 'isAdmin', codec: bool },
    {
      number: 6,
      name: 'read',
      codec: text({ max: TOKEN_PATTERNS_SIZE_BYTES_MAX }),
      list: 'repeated',
      countMax: TOKEN_PATTERN_COUNT_MAX
    },
    {
      number: 7,
      name: 'write',
      codec: text({ max: TOKEN_PATTERNS_SIZE_BYTES_MAX }),
      list: 'repeated',
      countMax: TOKEN_PATTERN_COUNT_MAX
    },
    { number: 8, name: 'databases', codec: uint(), list: 'repeated', countMax: TOKEN_DATABASE_COUNT_MAX },
    { number: 9, name: 'mayRunScripts', codec: bool, absent: 'omitted', zeroIsNone: true }
  ]
})

export const mapInviteStateCodec = enumeration<MapInviteState>({ unused: 1, used: 2, cancelled: 3 })

export const mapInviteCodec = message<MapInvite>('map invite', {
  fields: [
    { number: 1, name: 'key', codec: text(FORMATS.PeerId) },
    { number: 2, name: 'expiresAtMs', codec: uint() },
    { number: 3, name: 'state', codec: mapInviteStateCodec, newer: 'reject' }
  ]
})

export const mapAdmissionCodec = message<MapAdmission>('map admission', {
  fields: [
    { number: 1, name: 'closedEpoch', codec: uint(), absent: 'undefined', zeroIsNone: true },
    { number: 2, name: 'invites', codec: mapInviteCodec, list: 'repeated', countMax: INVITE_COUNT_MAX },
    { number: 3, name: 'revoked', codec: text(FORMATS.PeerId), list: 'repeated', countMax: REVOKED_COUNT_MAX }
  ]
})

export const clusterMapCodec = checked(
  converted(
    message<EncodedClusterMap>('cluster map', {
      fields: [
        { number: 1, name: 'clusterId', codec: text(FORMATS.ClusterId) },
        { number: 2, name: 'clusterName', codec: text({ max: CLUSTER_NAME_SIZE_BYTES_MAX }) },
        { number: 3, name: 'epoch', codec: uint() },
        { number: 4, name: 'members', codec: mapMemberCodec, list: 'repeated', countMax: MAP_MEMBER_COUNT_MAX },
        {
          number: 5,
          name: 'systemVoters',
          codec: uint(FORMATS.MemberId),
          list: 'packed',
          countMax: SYSTEM_VOTER_COUNT_MAX
        },
        {
          number: 6,
          name: 'partitions',
          codec: mapPartitionCodec,
          list: 'repeated',
          countMax: MAP_PARTITION_COUNT_MAX
        },
        { number: 7, name: 'replicaCount', codec: uint(), absent: 'undefined' },
        {
          number: 8,
          name: 'systemInitialVoters',
          codec: uint(FORMATS.MemberId),
          list: 'packed',
          countMax: SYSTEM_VOTER_COUNT_MAX,
          absent: 'undefined'
        },
        { number: 9, name: 'memberIdMax', codec: uint(FORMATS.MemberId), absent: 'undefined', zeroIsNone: true },
        { number: 10, name: 'partitionIdMax', codec: uint(FORMATS.PartitionId), absent: 'undefined' },
        { number: 11, name: 'initialPartitionCount', codec: uint(), absent: 'undefined' },
        { number: 12, name: 'plan', codec: scalePlanCodec, absent: 'undefined' },
        {
          number: 13,
          name: 'requests',
          codec: settingRequestCodec,
          list: 'repeated',
          countMax: SETTING_REQUEST_COUNT_MAX,
          absent: 'omitted',
          newer: 'skip-item'
        },
        { number: 14, name: 'clusterVersion', codec: uint(), absent: 'omitted' },
        {
          number: 15,
          name: 'tokens',
          codec: mapTokenCodec,
          list: 'repeated',
          countMax: TOKEN_COUNT_MAX,
          absent: 'omitted'
        },
        { number: 16, name: 'revokedEpoch', codec: uint(), absent: 'omitted', zeroIsNone: true },
        { number: 17, name: 'admission', codec: mapAdmissionCodec, absent: 'omitted' }
      ]
    }),
    clusterMapConversion
  ),
  validateClusterMap
)

export const admitRequestCodec = message<AdmitRequest>('admit request', {
  kind: 'admit-request',
  fields: [{ number: 1, name: 'name', codec: text(FORMATS.NodeName) }]
})

export const sliceReportCodec = message<SliceReport>('slice report', {
  groups: [
    { ...FORMATS.BucketRange, name: 'range' },
    { name: 'seal', absent: 'undefined' }
  ],
  fields: [
    { number: 1, group: 'range', name: 'first', codec: uint(FORMATS.Bucket) },
    { number: 2, group: 'range', name: 'last', codec: uint(FORMATS.Bucket) },
    { number: 3, name: 'keyCount', codec: uint() },
    { number: 4, name: 'sizeBytes', codec: uint() },
    { number: 5, group: 'seal', name: 'epoch', codec: uint({ min: 1 }) },
    { number: 6, group: 'seal', name: 'at', codec: sealPositionCodec },
    {
      number: 7,
      group: 'seal',
      name: 'unconfirmed',
      codec: uint(FORMATS.MemberId),
      list: 'packed',
      countMax: GROUP_MEMBER_COUNT_MAX,
      absent: 'zero'
    }
  ]
})

export const groupPlacementCodec = checked(
  message<GroupPlacement>('group placement', {
    fields: [
      { number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) },
      { number: 2, name: 'term', codec: uint() },
      { number: 3, name: 'index', codec: uint() },
      {
        number: 4,
        name: 'voters',
        codec: uint(FORMATS.MemberId),
        list: 'packed',
        countMin: 1,
        countMax: GROUP_VOTER_COUNT_MAX
      },
      {
        number: 5,
        name: 'learners',
        codec: uint(FORMATS.MemberId),
        list: 'packed',
        countMax: PARTITION_REPLICA_COUNT_MAX,
        absent: 'zero'
      },
      { number: 6, name: 'slice', codec: sliceReportCodec, absent: 'undefined' },
      { number: 7, name: 'mapEpoch', codec: uint(), absent: 'zero' },
      {
        number: 8,
        name: 'full',
        codec: uint(FORMATS.MemberId),
        list: 'packed',
        countMax: GROUP_MEMBER_COUNT_MAX,
        absent: 'omitted'
      },
      {
        number: 9,
        name: 'silent',
        codec: uint(FORMATS.MemberId),
        list: 'packed',
        countMax: GROUP_MEMBER_COUNT_MAX,
        absent: 'omitted'
      },
      {
        number: 10,
        name: 'unavailable',
        codec: uint(FORMATS.MemberId),
        list: 'packed',
        countMax: GROUP_MEMBER_COUNT_MAX,
        absent: 'omitted'
      },
      {
        number: 11,
        name: 'unusable',
        codec: uint(FORMATS.MemberId),
        list: 'packed',
        countMax: GROUP_MEMBER_COUNT_MAX,
        absent: 'omitted'
      },
      {
        number: 12,
        name: 'incomplete',
        codec: uint(FORMATS.MemberId),
        list: 'packed',
        countMax: PARTITION_REPLICA_COUNT_MAX,
        absent: 'omitted'
      }
    ]
  }),
  validateGroupPlacement
)

export const replicaFaultsCodec = message<ReplicaFaults>('replica faults', {
  fields: [
    {
      number: 1,
      name: 'damaged',
      codec: uint(FORMATS.PartitionId),
      list: 'packed',
      countMax: MAP_PARTITION_COUNT_MAX,
      absent: 'zero'
    },
    {
      number: 2,
      name: 'lost',
      codec: uint(FORMATS.PartitionId),
      list: 'packed',
      countMax: MAP_PARTITION_COUNT_MAX,
      absent: 'zero'
    },
    {
      number: 3,
      name: 'differing',
      codec: uint(FORMATS.PartitionId),
      list: 'packed',
      countMax: MAP_PARTITION_COUNT_MAX,
      absent: 'zero'
    }
  ]
})

export const placementReportCodec = message<PlacementReport>('placement report', {
  kind: 'placement-report',
  fields: [
    {
      number: 1,
      name: 'placements',
      codec: groupPlacementCodec,
      list: 'repeated',
      countMax: PLACEMENTS_PER_REPORT_MAX
    },
    { number: 2, name: 'diskHangsMs', codec: uint(), absent: 'omitted', zeroIsNone: true },
    { number: 3, name: 'faults', codec: replicaFaultsCodec, absent: 'omitted' }
  ]
})

export const mapBindingCodec = message<MapBinding>('map binding', {
  fields: [
    { number: 1, name: 'name', codec: text(FORMATS.NodeName) },
    { number: 2, name: 'peer', codec: text(FORMATS.PeerId) },
    { number: 3, name: 'invite', codec: text(FORMATS.PeerId), absent: 'omitted' },
    { number: 4, name: 'zone', codec: text(FORMATS.ZoneName), absent: 'omitted' },
    { number: 5, name: 'preferredZone', codec: text(FORMATS.ZoneName), absent: 'omitted' }
  ]
})

export const mapPlacementCodec = message<MapPlacement>('map placement', {
  kind: 'place',
  fields: [
    { number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) },
    {
      number: 2,
      name: 'from',
      codec: uint(FORMATS.MemberId),
      list: 'packed',
      countMin: 1,
      countMax: PARTITION_REPLICA_COUNT_MAX
    },
    {
      number: 3,
      name: 'to',
      codec: uint(FORMATS.MemberId),
      list: 'packed',
      countMin: 1,
      countMax: PARTITION_REPLICA_COUNT_MAX
    }
  ]
})

export const mapLeavingCodec = message<MapLeaving>('map leaving', {
  kind: 'leave',
  fields: [
    { number: 1, name: 'member', codec: uint(FORMATS.MemberId) },
    { number: 2, name: 'generation', codec: uint(), absent: 'omitted', zeroIsNone: true }
  ]
})

export const mapMembershipCodec = message<MapMembership>('map membership', {
  fields: [{ number: 1, name: 'member', codec: uint(FORMATS.MemberId) }]
})

export const nameGroupCodec = unwrapped<NameGroup>(
  message('name group', {
    fields: [
      {
        number: 1,
        name: 'positions',
        codec: uint(),
        list: 'packed',
        countMax: PARTITION_REPLICA_COUNT_MAX,
        absent: 'zero'
      }
    ]
  }),
  'positions'
)

export const configuredPlacementCodec = checked(
  message<ConfiguredPlacement>('configured placement', {
    fields: [
      { number: 1, name: 'replicaCount', codec: uint() },
      { number: 2, name: 'names', codec: text(FORMATS.NodeName), list: 'repeated', countMax: MAP_MEMBER_COUNT_MAX },
      { number: 3, name: 'groups', codec: nameGroupCodec, list: 'repeated', countMax: MAP_GROUP_COUNT_MAX }
    ]
  }),
  validatePlacement
)

export const mapScalingCodec = message<MapScaling>('map scaling', {
  kind: 'scale',
  fields: [
    { number: 1, name: 'partitionCount', codec: uint(FORMATS.PartitionCount) },
    { number: 2, name: 'stepCount', codec: uint() },
    { number: 3, name: 'sizeBytes', codec: uint() },
    { number: 4, name: 'placement', codec: configuredPlacementCodec, absent: 'undefined' }
  ]
})

export const mapCancellingCodec = message<MapCancelling>('map cancelling', {
  kind: 'cancel',
  fields: [
    { number: 1, name: 'epoch', codec: uint(), zeroIsNone: true },
    { number: 2, name: 'reason', codec: text(FORMATS.Reason) },
    { number: 3, name: 'byOperator', codec: bool, absent: 'omitted', zeroIsNone: true }
  ]
})

export const mapFinishCodec = message<MapFinish>('map finish', {
  kind: 'finish',
  fields: [{ number: 1, name: 'epoch', codec: uint({ min: 1 }) }]
})

export const mapSplitCodec = message<MapSplit>('map split', {
  kind: 'split',
  fields: [{ number: 1, name: 'partitionCount', codec: uint(FORMATS.PartitionCount) }]
})

export const mapSealCodec = message<MapSeal>('map seal', {
  kind: 'seal',
  fields: [{ number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) }]
})

export const mapCommitMergeCodec = message<MapCommitMerge>('map commit merge', {
  kind: 'commit-merge',
  fields: [
    { number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) },
    { number: 2, name: 'epoch', codec: uint({ min: 1 }) },
    { number: 3, name: 'sealedAt', codec: sealPositionCodec }
  ]
})

export const mapAttemptCodec = message<MapAttempt>('map attempt', {
  fields: [
    { number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) },
    { number: 2, name: 'epoch', codec: uint({ min: 1 }) }
  ]
})

export const recoveredGroupCodec = message<RecoveredGroup>('recovered group', {
  fields: [
    { number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) },
    { number: 2, name: 'recovery', codec: groupRecoveryCodec }
  ]
})

export const mapRecoveryCodec = message<MapRecovery>('map recovery', {
  kind: 'recover',
  fields: [
    { number: 1, name: 'lost', codec: uint(FORMATS.MemberId), list: 'packed', countMax: MAP_MEMBER_COUNT_MAX },
    { number: 2, name: 'groups', codec: recoveredGroupCodec, list: 'repeated', countMax: MAP_PARTITION_COUNT_MAX }
  ]
})

export const mapRaiseCodec = message<MapRaise>('map raise', {
  kind: 'raise',
  fields: [
    { number: 1, name: 'clusterVersion', codec: uint() },
    { number: 2, name: 'epoch', codec: uint() }
  ]
})

export const mapAddTokenCodec = checked(
  message<MapAddToken>('map add token', {
    kind: 'add-token',
    fields: [
      { number: 1, name: 'token', codec: mapTokenCodec },
      { number: 2, name: 'epoch', codec: uint() }
    ]
  }),
  validateTokenAddition
)

export const mapRevokeTokenCodec = checked(
  message<MapRevokeToken>('map revoke token', {
    kind: 'revoke-token',
    fields: [
      { number: 1, name: 'name', codec: text({ max: TOKEN_NAME_LENGTH_MAX }) },
      { number: 2, name: 'hash', codec: text({ max: TOKEN_HASH_LENGTH }) }
    ]
  }),
  validateTokenRevocation
)

export const mapAddInviteCodec = message<MapAddInvite>('map add invite', {
  kind: 'add-invite',
  fields: [
    { number: 1, name: 'key', codec: text(FORMATS.PeerId) },
    { number: 2, name: 'expiresAtMs', codec: uint() },
    { number: 3, name: 'createdAtMs', codec: uint() }
  ]
})

export const mapCancelInvitesCodec = message<MapCancelInvites>('map cancel invites', {
  kind: 'cancel-invites',
  fields: [
    { number: 1, name: 'epoch', codec: uint() },
    { number: 2, name: 'reopens', codec: bool }
  ]
})

export const mapRevokeNodeCodec = message<MapRevokeNode>('map revoke node', {
  kind: 'revoke-node',
  fields: [
    { number: 1, name: 'peer', codec: text(FORMATS.PeerId) },
    { number: 2, name: 'force', codec: bool }
  ]
})

export const mapZonesCodec = message<MapZones>('map zones', {
  kind: 'zone',
  fields: [
    { number: 1, name: 'peer', codec: text(FORMATS.PeerId) },
    { number: 2, name: 'zone', codec: text(FORMATS.ZoneName), absent: 'omitted' },
    { number: 3, name: 'preferredZone', codec: text(FORMATS.ZoneName), absent: 'omitted' }
  ]
})

export const mapReplacementCodec = message<MapReplacement>('map replacement', {
  kind: 'replace',
  fields: [
    { number: 1, name: 'member', codec: uint(FORMATS.MemberId) },
    { number: 2, name: 'by', codec: uint(FORMATS.MemberId), absent: 'omitted' }
  ]
})

export const mapCommandCodec = oneof<MapCommand>('map command', [
  { number: 1, kind: 'bind', codec: mapBindingCodec },
  { number: 2, kind: 'admit', codec: mapBindingCodec },
  { number: 3, kind: 'place', codec: mapPlacementCodec },
  { number: 4, kind: 'leave', codec: mapLeavingCodec },
  { number: 5, kind: 'stay', codec: mapMembershipCodec },
  { number: 6, kind: 'remove', codec: mapMembershipCodec },
  { number: 7, kind: 'scale', codec: mapScalingCodec },
  { number: 8, kind: 'cancel', codec: mapCancellingCodec },
  { number: 9, kind: 'finish', codec: mapFinishCodec },
  { number: 10, kind: 'split', codec: mapSplitCodec },
  { number: 11, kind: 'seal', codec: mapSealCodec },
  { number: 12, kind: 'commit-merge', codec: mapCommitMergeCodec },
  { number: 13, kind: 'unseal', codec: mapAttemptCodec },
  { number: 14, kind: 'merged', codec: mapAttemptCodec },
  { number: 15, kind: 'lose', codec: mapMembershipCodec },
  { number: 16, kind: 'recover', codec: mapRecoveryCodec },
  { number: 17, kind: 'raise', codec: mapRaiseCodec },
  { number: 18, kind: 'add-token', codec: mapAddTokenCodec },
  { number: 19, kind: 'revoke-token', codec: mapRevokeTokenCodec },
  { number: 20, kind: 'add-invite', codec: mapAddInviteCodec },
  { number: 21, kind: 'cancel-invites', codec: mapCancelInvitesCodec },
  { number: 22, kind: 'revoke-node', codec: mapRevokeNodeCodec },
  { number: 24, kind: 'zone', codec: mapZonesCodec },
  { number: 25, kind: 'replace', codec: mapReplacementCodec }
])

export const changeRequestCodec = message<ChangeRequest>('change request', {
  kind: 'change-request',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'command', codec: mapCommandCodec, newer: 'reject' },
    { number: 3, name: 'revokedEpoch', codec: uint(), absent: 'omitted', zeroIsNone: true }
  ]
})

export const changeOutcomeCodeCodec = enumeration<ChangeOutcomeCode>({ done: 1, not_coordinator: 2, rejected: 3 })

export const changeReplyCodec = converted(
  message<EncodedChangeReply>('change reply', {
    kind: 'change-reply',
    fields: [
      { number: 1, name: 'id', codec: uint() },
      { number: 2, name: 'outcome', codec: changeOutcomeCodeCodec },
      { number: 3, name: 'rejection', codec: rejectionCodec, absent: 'omitted' }
    ]
  }),
  changeReplyConversion
)

export const planRequestCodec = message<PlanRequest>('plan request', {
  kind: 'plan-request',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'partitionCount', codec: uint(FORMATS.PartitionCount), zeroIsNone: true },
    { number: 3, name: 'isJoining', codec: bool, absent: 'omitted', zeroIsNone: true }
  ]
})

export const planStateCodec = enumeration<PlanState>({
  none: 1,
  proposed: 2,
  running: 3,
  cancelling: 4,
  done: 5,
  cancelled: 6
})

export const planStepKindCodec = enumeration<PlanStepKind>({ split: 1, move: 2, merge: 3 })

export const planStageStateCodec = enumeration<PlanStageState>({ waiting: 1, running: 2, done: 3 })

export const planStageCodec = message<PlanStage>('plan stage', {
  fields: [
    { number: 1, name: 'kind', codec: planStepKindCodec },
    { number: 2, name: 'state', codec: planStageStateCodec },
    { number: 3, name: 'retries', codec: uint() },
    { number: 4, name: 'deadlineMs', codec: uint(), absent: 'undefined' }
  ]
})

export const planStepCodec = message<PlanStep>('plan step', {
  fields: [
    { number: 1, name: 'kind', codec: planStepKindCodec },
    { number: 2, name: 'partition', codec: uint() },
    { number: 3, name: 'bytes', codec: uint() },
    {
      number: 4,
      name: 'from',
      codec: uint(FORMATS.MemberId),
      list: 'packed',
      countMin: 1,
      countMax: PARTITION_REPLICA_COUNT_MAX
    },
    {
      number: 5,
      name: 'to',
      codec: uint(FORMATS.MemberId),
      list: 'packed',
      countMin: 1,
      countMax: PARTITION_REPLICA_COUNT_MAX
    }
  ]
})

export const planViewCodec = message<PlanView>('plan view', {
  fields: [
    { number: 1, name: 'state', codec: planStateCodec },
    { number: 2, name: 'from', codec: uint() },
    { number: 3, name: 'to', codec: uint() },
    { number: 4, name: 'now', codec: uint() },
    { number: 5, name: 'stepsDone', codec: uint() },
    { number: 6, name: 'stepsTotal', codec: uint() },
    { number: 7, name: 'bytesDone', codec: uint() },
    { number: 8, name: 'bytesTotal', codec: uint() },
    { number: 9, name: 'waitingFor', codec: text(FORMATS.Reason) },
    { number: 10, name: 'reason', codec: text(FORMATS.Reason) },
    { number: 11, name: 'stages', codec: planStageCodec, list: 'repeated', countMax: PLAN_STAGE_COUNT_MAX },
    { number: 12, name: 'left', codec: planStepCodec, list: 'repeated', countMax: PLAN_STEP_COUNT_MAX }
  ]
})

export const planReplyCodec = message<PlanReply>('plan reply', {
  kind: 'plan-reply',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'plan', codec: planViewCodec },
    { number: 3, name: 'underReplicatedCount', codec: uint(), absent: 'omitted' },
    { number: 4, name: 'tolerance', codec: uint(), absent: 'omitted' },
    {
      number: 8,
      name: 'neededZones',
      codec: text(FORMATS.ZoneName),
      list: 'repeated',
      countMax: MAP_MEMBER_COUNT_MAX,
      absent: 'omitted'
    }
  ]
})

export const mapChangesCodec = message<MapChanges>('map changes', {
  kind: 'map-changes',
  fields: [
    { number: 1, name: 'after', codec: uint() },
    {
      number: 2,
      name: 'commands',
      codec: mapCommandCodec,
      list: 'repeated',
      countMax: MAP_CHANGE_COUNT_MAX,
      newer: 'end-list'
    }
  ]
})

export const welcomeCodec = message<Welcome>('welcome', {
  kind: 'welcome',
  fields: [{ number: 1, name: 'clock', codec: clockReadingCodec, absent: 'omitted' }]
})

export const duplicateIdentityCodec = message<DuplicateIdentity>('duplicate identity', {
  kind: 'duplicate-identity',
  fields: [{ number: 1, name: 'multiaddr', codec: text(FORMATS.Multiaddr) }]
})

export const markCodec = message<Mark>('mark', {
  kind: 'mark',
  groups: [{ name: 'mark' }],
  fields: [
    { number: 1, name: 'peer', codec: text(FORMATS.PeerId) },
    { number: 2, group: 'mark', name: 'position', codec: uint({ min: 1 }) },
    { number: 3, group: 'mark', name: 'mark', codec: uint({ max: LINEAGE_MARK_MAX - 1 }) }
  ]
})

export const replicasRequestCodec = message<ReplicasRequest>('replicas request', {
  kind: 'replicas-request',
  fields: [{ number: 1, name: 'id', codec: uint() }]
})

export const groupReplicaCodec = message<GroupReplica>('group replica', {
  groups: [{ ...FORMATS.BucketRange, name: 'range', absent: 'undefined' }],
  fields: [
    { number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) },
    { number: 2, name: 'term', codec: uint() },
    { number: 3, name: 'lastTerm', codec: uint() },
    { number: 4, name: 'lastIndex', codec: uint() },
    { number: 5, name: 'hasState', codec: bool, absent: 'zero' },
    {
      number: 6,
      name: 'voters',
      codec: uint(FORMATS.MemberId),
      list: 'packed',
      countMax: GROUP_VOTER_COUNT_MAX,
      absent: 'zero'
    },
    { number: 7, group: 'range', name: 'first', codec: uint(FORMATS.Bucket) },
    { number: 8, group: 'range', name: 'last', codec: uint(FORMATS.Bucket) },
    { number: 9, name: 'isMaster', codec: bool, absent: 'zero' },
    { number: 10, name: 'isBarred', codec: bool, absent: 'zero' },
    { number: 11, name: 'mapEpoch', codec: uint(), absent: 'undefined', zeroIsNone: true }
  ]
})

export const replicasReplyCodec = message<ReplicasReply>('replicas reply', {
  kind: 'replicas-reply',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'replicas', codec: groupReplicaCodec, list: 'repeated', countMax: PLACEMENTS_PER_REPORT_MAX },
    { number: 3, name: 'epoch', codec: uint() }
  ]
})

export const surveyRequestCodec = message<SurveyRequest>('survey request', {
  kind: 'survey-request',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'wantsReported', codec: bool }
  ]
})

export const freeSpaceCodec = enumeration<FreeSpace>({ ample: 1, short: 2, none: 3 })

export const masteredPartitionCodec = message<MasteredPartition>('mastered partition', {
  fields: [
    { number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) },
    { number: 2, name: 'term', codec: uint() },
    { number: 3, name: 'commitIndex', codec: uint() },
    { number: 4, name: 'appliedIndex', codec: uint() },
    { number: 5, name: 'revision', codec: uint() },
    { number: 6, name: 'keyCount', codec: uint() }
  ]
})

export const reportedMasterCodec = message<ReportedMaster>('reported master', {
  fields: [
    { number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) },
    { number: 2, name: 'term', codec: uint() },
    { number: 3, name: 'master', codec: uint(FORMATS.MemberId) },
    {
      number: 4,
      name: 'arriving',
      codec: uint(FORMATS.MemberId),
      list: 'packed',
      countMax: PARTITION_REPLICA_COUNT_MAX,
      absent: 'omitted'
    }
  ]
})

export const replicaTransferCodec = message<ReplicaTransfer>('replica transfer', {
  fields: [
    { number: 1, name: 'done', codec: uint() },
    { number: 2, name: 'total', codec: uint() },
    { number: 3, name: 'idleMs', codec: uint() }
  ]
})

export const scrubSummaryCodec = message<ScrubSummary>('scrub summary', {
  fields: [
    { number: 1, name: 'intervalMs', codec: uint() },
    { number: 2, name: 'ageMs', codec: uint() },
    { number: 3, name: 'found', codec: uint() },
    { number: 4, name: 'repaired', codec: uint() },
    { number: 5, name: 'lostValues', codec: uint() },
    { number: 6, name: 'differingBuckets', codec: uint() },
    { number: 7, name: 'hasOwnDamage', codec: bool, absent: 'zero' }
  ]
})

export const surveyReplyCodec = message<SurveyReply>('survey reply', {
  kind: 'survey-reply',
  groups: [{ name: 'condition' }],
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, group: 'condition', name: 'version', codec: text({ max: VERSION_SIZE_BYTES_MAX, cut: true }) },
    { number: 3, group: 'condition', name: 'isReady', codec: bool },
    { number: 4, group: 'condition', name: 'localHealth', codec: uint() },
    { number: 5, group: 'condition', name: 'freeSpace', codec: freeSpaceCodec },
    { number: 6, group: 'condition', name: 'freeBytes', codec: uint() },
    {
      number: 7,
      name: 'mastered',
      codec: masteredPartitionCodec,
      list: 'repeated',
      countMax: SURVEY_PARTITION_COUNT_MAX
    },
    { number: 8, name: 'reported', codec: reportedMasterCodec, list: 'repeated', countMax: SURVEY_PARTITION_COUNT_MAX },
    {
      number: 9,
      group: 'condition',
      name: 'unreached',
      codec: uint(FORMATS.MemberId),
      list: 'packed',
      countMax: MAP_MEMBER_COUNT_MAX,
      absent: 'zero'
    },
    { number: 10, group: 'condition', name: 'isNew', codec: bool, absent: 'omitted', zeroIsNone: true },
    { number: 11, group: 'condition', name: 'replicaTransfer', codec: replicaTransferCodec, absent: 'omitted' },
    { number: 12, group: 'condition', name: 'faults', codec: replicaFaultsCodec, absent: 'omitted' },
    { number: 13, group: 'condition', name: 'scrub', codec: scrubSummaryCodec, absent: 'omitted' },
    { number: 14, group: 'condition', name: 'isStopping', codec: bool, absent: 'omitted', zeroIsNone: true }
  ]
})

export const settingEditCodec = message<SettingEdit>('setting edit', {
  fields: [
    { number: 1, name: 'setting', codec: settingNameCodec },
    {
      number: 2,
      name: 'before',
      codec: text({ max: SETTING_VALUE_SIZE_BYTES_MAX }),
      list: 'repeated',
      countMax: SETTING_NAME_COUNT_MAX
    }
  ]
})

export const fileSettingsCodec = checked(
  message<FileSettings>('file settings', {
    fields: [
      { number: 1, name: 'partitionCount', codec: uint(FORMATS.PartitionCount) },
      { number: 2, name: 'placement', codec: configuredPlacementCodec },
      {
        number: 3,
        name: 'edits',
        codec: settingEditCodec,
        list: 'repeated',
        countMax: SETTING_REQUEST_COUNT_MAX,
        newer: 'skip-item'
      }
    ]
  }),
  validateEdits
)

export const settingsRequestCodec = message<SettingsRequest>('settings request', {
  kind: 'settings-request',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'file', codec: fileSettingsCodec, absent: 'undefined' }
  ]
})

export const settingsReplyCodec = message<SettingsReply>('settings reply', {
  kind: 'settings-reply',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'epoch', codec: uint() },
    { number: 3, name: 'rejection', codec: text(FORMATS.Reason) },
    {
      number: 4,
      name: 'requests',
      codec: settingRequestCodec,
      list: 'repeated',
      countMax: SETTING_REQUEST_COUNT_MAX,
      newer: 'skip-item'
    }
  ]
})

export const clusterVersionRequestCodec = message<ClusterVersionRequest>('cluster version request', {
  kind: 'cluster-version-request',
  fields: [{ number: 1, name: 'promise', codec: uint() }]
})

export const clusterVersionReplyCodec = message<ClusterVersionReply>('cluster version reply', {
  kind: 'cluster-version-reply',
  fields: [
    { number: 1, name: 'known', codec: uint() },
    { number: 2, name: 'promised', codec: uint() }
  ]
})

export const activityRequestCodec = message<ActivityRequest>('activity request', {
  kind: 'activity-request',
  fields: [{ number: 1, name: 'id', codec: uint() }]
})

export const hotKeyCodec = message<HotKey>('hot key', {
  fields: [
    { number: 1, name: 'database', codec: uint({ max: DATABASE_MAX }) },
    { number: 2, name: 'key', codec: bytes({ max: KEY_SIZE_BYTES_MAX }) },
    { number: 3, name: 'count', codec: uint() }
  ]
})

export const slowKeyCodec = message<SlowKey>('slow key', {
  fields: [
    { number: 1, name: 'database', codec: uint({ max: DATABASE_MAX }) },
    { number: 2, name: 'key', codec: bytes({ max: KEY_SIZE_BYTES_MAX }) },
    { number: 3, name: 'micros', codec: uint() },
    { number: 4, name: 'agoMs', codec: uint() },
    { number: 5, name: 'isWrite', codec: bool }
  ]
})

export const bucketLoadCodec = message<BucketLoad>('bucket load', {
  fields: [
    { number: 1, name: 'bucket', codec: uint(FORMATS.Bucket) },
    { number: 2, name: 'count', codec: uint() },
    { number: 3, name: 'meanMicros', codec: uint() },
    { number: 4, name: 'maxMicros', codec: uint() }
  ]
})

export const activityReplyCodec = message<ActivityReply>('activity reply', {
  kind: 'activity-reply',
  groups: [{ name: 'activity' }],
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, group: 'activity', name: 'ratesMs', codec: uint() },
    { number: 3, group: 'activity', name: 'failures', codec: uint() },
    {
      number: 4,
      group: 'activity',
      name: 'reads',
      codec: uint(),
      list: 'packed',
      countMax: LATENCY_BOUNDS_MS.length + 1,
      absent: 'zero'
    },
    {
      number: 5,
      group: 'activity',
      name: 'writes',
      codec: uint(),
      list: 'packed',
      countMax: LATENCY_BOUNDS_MS.length + 1,
      absent: 'zero'
    },
    { number: 6, group: 'activity', name: 'windowMs', codec: uint() },
    {
      number: 7,
      group: 'activity',
      name: 'hotKeys',
      codec: hotKeyCodec,
      list: 'repeated',
      countMax: ACTIVITY_KEY_COUNT_MAX
    },
    {
      number: 8,
      group: 'activity',
      name: 'slowKeys',
      codec: slowKeyCodec,
      list: 'repeated',
      countMax: ACTIVITY_KEY_COUNT_MAX
    },
    {
      number: 9,
      group: 'activity',
      name: 'loads',
      codec: bucketLoadCodec,
      list: 'repeated',
      countMax: ACTIVITY_LOAD_COUNT_MAX
    }
  ]
})

export const compareWantedCodec = message<CompareWanted>('compare wanted', {
  kind: 'compare-wanted',
  groups: [{ ...FORMATS.BucketRange, name: 'range' }],
  fields: [
    { number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) },
    { number: 2, group: 'range', name: 'first', codec: uint(FORMATS.Bucket) },
    { number: 3, group: 'range', name: 'last', codec: uint(FORMATS.Bucket) },
    { number: 4, name: 'appliedIndex', codec: uint() },
    { number: 5, name: 'isExpedited', codec: bool, absent: 'zero' }
  ]
})

export const compareVoteCodec = message<CompareVote>('compare vote', {
  kind: 'compare-vote',
  fields: [
    { number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) },
    { number: 2, name: 'term', codec: uint() },
    { number: 3, name: 'index', codec: uint() },
    { number: 4, name: 'hashes', codec: bytes({ max: BUCKET_HASHES_SIZE_BYTES_MAX }), absent: 'undefined' }
  ]
})

export const verdictStateCodec = enumeration<VerdictState>({ pending: 1, given: 2, forgotten: 3 })

export const compareVerdictCodec = message<CompareVerdict>('compare verdict', {
  kind: 'compare-verdict',
  fields: [
    { number: 1, name: 'partition', codec: uint(FORMATS.PartitionId) },
    { number: 2, name: 'term', codec: uint() },
    { number: 3, name: 'index', codec: uint() },
    { number: 4, name: 'state', codec: verdictStateCodec },
    { number: 5, name: 'outcomes', codec: bytes({ max: BUCKET_HASHES_SIZE_BYTES_MAX }) },
    { number: 6, name: 'sources', codec: uint(FORMATS.MemberId), list: 'packed', countMax: SCRUB_SOURCE_COUNT_MAX }
  ]
})

export const scrubRequestCodec = message<ScrubRequest>('scrub request', {
  kind: 'scrub-request',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'run', codec: uint() },
    { number: 3, name: 'ageMs', codec: uint() }
  ]
})

export const findingKindCodec = enumeration<FindingKind>({ damaged: 1, differing: 2 })

export const findingStateCodec = enumeration<FindingState>({ open: 1, repaired: 2, lost: 3 })

export const scrubFindingCodec = message<ScrubFinding>('scrub finding', {
  fields: [
    { number: 1, name: 'kind', codec: findingKindCodec },
    { number: 2, name: 'state', codec: findingStateCodec },
    { number: 3, name: 'bucket', codec: uint(FORMATS.Bucket), absent: 'undefined' },
    { number: 4, name: 'record', codec: bytes({ max: SCRUB_RECORD_SIZE_BYTES_MAX }), absent: 'undefined' },
    { number: 5, name: 'reason', codec: text(FORMATS.Reason) }
  ]
})

export const scrubReplyCodec = message<ScrubReply>('scrub reply', {
  kind: 'scrub-reply',
  groups: [{ name: 'progress' }],
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, group: 'progress', name: 'totalBytes', codec: uint() },
    { number: 3, group: 'progress', name: 'leftBytes', codec: uint() },
    { number: 4, group: 'progress', name: 'readBytes', codec: uint() },
    { number: 5, group: 'progress', name: 'leftCount', codec: uint() },
    { number: 6, group: 'progress', name: 'waitingCount', codec: uint() },
    { number: 7, group: 'progress', name: 'uncomparedCount', codec: uint() },
    { number: 8, group: 'progress', name: 'damagedCount', codec: uint() },
    { number: 9, group: 'progress', name: 'differingCount', codec: uint() },
    {
      number: 10,
      group: 'progress',
      name: 'findings',
      codec: scrubFindingCodec,
      list: 'repeated',
      countMax: SCRUB_FINDING_COUNT_MAX
    },
    { number: 11, group: 'progress', name: 'omittedCount', codec: uint() }
  ]
})

export const watchedRequestCodec = message<WatchedRequest>('watched request', {
  kind: 'watched-request',
  fields: [{ number: 1, name: 'id', codec: uint() }]
})

export const watchedKeysCodec = message<WatchedKeys>('watched keys', {
  fields: [
    { number: 1, name: 'database', codec: uint({ max: DATABASE_MAX }) },
    { number: 2, name: 'key', codec: bytes({ max: KEY_SIZE_BYTES_MAX }) },
    { number: 3, name: 'isPrefix', codec: bool }
  ]
})

export const watchedReplyCodec = message<WatchedReply>('watched reply', {
  kind: 'watched-reply',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'watched', codec: watchedKeysCodec, list: 'repeated', countMax: WATCHED_COUNT_MAX }
  ]
})

export const clientsRequestCodec = message<ClientsRequest>('clients request', {
  kind: 'clients-request',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'bytesMax', codec: uint({ max: NAMED_CLIENTS_SIZE_BYTES_MAX }) }
  ]
})

export const namedClientCodec = message<NamedClient>('named client', {
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'address', codec: text({ max: CLIENT_TEXT_SIZE_BYTES_MAX }) },
    { number: 3, name: 'name', codec: text({ max: CLIENT_TEXT_SIZE_BYTES_MAX }) },
    { number: 4, name: 'database', codec: uint({ max: DATABASE_MAX }) },
    { number: 5, name: 'user', codec: text({ max: CLIENT_TEXT_SIZE_BYTES_MAX }) },
    { number: 6, name: 'details', codec: text({ max: CLIENT_TEXT_SIZE_BYTES_MAX }) }
  ]
})

export const clientsReplyCodec = message<ClientsReply>('clients reply', {
  kind: 'clients-reply',
  fields: [
    { number: 1, name: 'id', codec: uint() },
    { number: 2, name: 'clients', codec: namedClientCodec, list: 'repeated', countMax: NAMED_CLIENT_COUNT_MAX }
  ]
})

export const relayedMemberCodec = message<RelayedMember>('relayed member', {
  fields: [
    { number: 1, name: 'member', codec: uint(FORMATS.MemberId) },
    { number: 2, name: 'relay', codec: uint(FORMATS.MemberId), absent: 'undefined' }
  ]
})

export const routeReportCodec = message<RouteReport>('route report', {
  kind: 'route-report',
  fields: [
    {
      number: 1,
      name: 'direct',
      codec: uint(FORMATS.MemberId),
      list: 'packed',
      countMax: MAP_MEMBER_COUNT_MAX,
      absent: 'zero'
    },
    { number: 2, name: 'relayed', codec: relayedMemberCodec, list: 'repeated', countMax: MAP_MEMBER_COUNT_MAX }
  ]
})

export const sightingCodec = message<Sighting>('sighting', {
  fields: [
    { number: 1, name: 'peer', codec: text(FORMATS.PeerId) },
    { number: 2, name: 'clusterId', codec: text(FORMATS.ClusterId) },
    { number: 3, name: 'name', codec: text(FORMATS.NodeName) },
    {
      number: 4,
      name: 'multiaddrs',
      codec: text(FORMATS.Multiaddr),
      list: 'repeated',
      countMax: SIGHTING_ADDRESS_COUNT_MAX
    },
    { number: 5, name: 'memberCount', codec: uint({ max: MAP_MEMBER_COUNT_MAX }) },
    { number: 6, name: 'agoMs', codec: uint() }
  ]
})

export const sightingsCodec = message<Sightings>('sightings', {
  kind: 'sightings',
  fields: [{ number: 1, name: 'sightings', codec: sightingCodec, list: 'repeated', countMax: SIGHTING_COUNT_MAX }]
})

export const forwardableMessageCodec = oneof<ForwardableMessage>('forwardable message', [
  { number: 8, kind: 'placement-report', codec: placementReportCodec },
  { number: 9, kind: 'change-request', codec: changeRequestCodec },
  { number: 10, kind: 'change-reply', codec: changeReplyCodec },
  { number: 11, kind: 'plan-request', codec: planRequestCodec },
  { number: 12, kind: 'plan-reply', codec: planReplyCodec },
  { number: 18, kind: 'replicas-request', codec: replicasRequestCodec },
  { number: 19, kind: 'replicas-reply', codec: replicasReplyCodec },
  { number: 20, kind: 'survey-request', codec: surveyRequestCodec },
  { number: 21, kind: 'survey-reply', codec: surveyReplyCodec },
  { number: 22, kind: 'settings-request', codec: settingsRequestCodec },
  { number: 23, kind: 'settings-reply', codec: settingsReplyCodec },
  { number: 24, kind: 'cluster-version-request', codec: clusterVersionRequestCodec },
  { number: 25, kind: 'cluster-version-reply', codec: clusterVersionReplyCodec },
  { number: 26, kind: 'activity-request', codec: activityRequestCodec },
  { number: 27, kind: 'activity-reply', codec: activityReplyCodec },
  { number: 60, kind: 'compare-wanted', codec: compareWantedCodec },
  { number: 61, kind: 'compare-vote', codec: compareVoteCodec },
  { number: 62, kind: 'compare-verdict', codec: compareVerdictCodec },
  { number: 63, kind: 'scrub-request', codec: scrubRequestCodec },
  { number: 64, kind: 'scrub-reply', codec: scrubReplyCodec },
  { number: 70, kind: 'watched-request', codec: watchedRequestCodec },
  { number: 71, kind: 'watched-reply', codec: watchedReplyCodec },
  { number: 72, kind: 'clients-request', codec: clientsRequestCodec },
  { number: 73, kind: 'clients-reply', codec: clientsReplyCodec },
  { number: 40, kind: 'route-report', codec: routeReportCodec },
  { number: 41, kind: 'sightings', codec: sightingsCodec }
])

export const forwardCodec = message<Forward>('forward', {
  kind: 'forward',
  fields: [
    {
      number: 1,
      name: 'to',
      codec: uint(FORMATS.MemberId),
      list: 'packed',
      countMin: 1,
      countMax: FORWARD_MEMBER_COUNT_MAX
    },
    { number: 2, name: 'from', codec: uint(FORMATS.MemberId) },
    { number: 3, name: 'message', codec: forwardableMessageCodec }
  ]
})

export const bootstrapPromiseCodec = message<BootstrapPromise>('bootstrap promise', {
  fields: [
    { number: 1, name: 'proposer', codec: text(FORMATS.PeerId) },
    { number: 2, name: 'round', codec: uint() }
  ]
})

export const bootstrapNeighbourCodec = message<BootstrapNeighbour>('bootstrap neighbour', {
  fields: [
    { number: 1, name: 'peer', codec: text(FORMATS.PeerId) },
    { number: 2, name: 'multiaddrs', codec: text(FORMATS.Multiaddr), list: 'repeated', countMax: MULTIADDR_COUNT_MAX }
  ]
})

export const bootstrapStatusCodec = message<BootstrapStatus>('bootstrap status', {
  kind: 'bootstrap-status',
  fields: [
    { number: 1, name: 'configuration', codec: text(FORMATS.Reason) },
    { number: 2, name: 'blocker', codec: text(FORMATS.Reason) },
    { number: 3, name: 'round', codec: uint() },
    { number: 4, name: 'proposal', codec: clusterMapCodec, absent: 'undefined' },
    { number: 5, name: 'promised', codec: text(FORMATS.ClusterId), absent: 'undefined' },
    {
      number: 6,
      name: 'promises',
      codec: bootstrapPromiseCodec,
      list: 'repeated',
      countMax: BOOTSTRAP_PROMISE_COUNT_MAX
    },
    { number: 7, name: 'isStranded', codec: bool },
    { number: 8, name: 'isCandidate', codec: bool },
    { number: 9, name: 'favourite', codec: text(FORMATS.PeerId), absent: 'undefined' },
    {
      number: 10,
      name: 'neighbours',
      codec: bootstrapNeighbourCodec,
      list: 'repeated',
      countMax: BOOTSTRAP_NEIGHBOUR_COUNT_MAX
    }
  ]
})

export const clusterMessageCodec = oneof<ClusterMessage>('cluster message', [
  { number: 1, kind: 'hello', codec: helloCodec },
  { number: 2, kind: 'refuse', codec: rejectionCodec },
  { number: 3, kind: 'bootstrap-propose', codec: bootstrapProposeCodec },
  { number: 4, kind: 'bootstrap-accept', codec: bootstrapAcceptCodec },
  { number: 5, kind: 'map-request', codec: mapRequestCodec },
  { number: 6, kind: 'map', codec: clusterMapCodec, name: 'map' },
  { number: 7, kind: 'admit-request', codec: admitRequestCodec },
  { number: 8, kind: 'placement-report', codec: placementReportCodec },
  { number: 9, kind: 'change-request', codec: changeRequestCodec },
  { number: 10, kind: 'change-reply', codec: changeReplyCodec },
  { number: 11, kind: 'plan-request', codec: planRequestCodec },
  { number: 12, kind: 'plan-reply', codec: planReplyCodec },
  { number: 13, kind: 'map-changes', codec: mapChangesCodec },
  { number: 14, kind: 'welcome', codec: welcomeCodec },
  { number: 15, kind: 'duplicate-identity', codec: duplicateIdentityCodec },
  { number: 16, kind: 'mark', codec: markCodec },
  { number: 17, kind: 'forward', codec: forwardCodec },
  { number: 18, kind: 'replicas-request', codec: replicasRequestCodec },
  { number: 19, kind: 'replicas-reply', codec: replicasReplyCodec },
  { number: 20, kind: 'survey-request', codec: surveyRequestCodec },
  { number: 21, kind: 'survey-reply', codec: surveyReplyCodec },
  { number: 22, kind: 'settings-request', codec: settingsRequestCodec },
  { number: 23, kind: 'settings-reply', codec: settingsReplyCodec },
  { number: 24, kind: 'cluster-version-request', codec: clusterVersionRequestCodec },
  { number: 25, kind: 'cluster-version-reply', codec: clusterVersionReplyCodec },
  { number: 26, kind: 'activity-request', codec: activityRequestCodec },
  { number: 27, kind: 'activity-reply', codec: activityReplyCodec },
  { number: 60, kind: 'compare-wanted', codec: compareWantedCodec },
  { number: 61, kind: 'compare-vote', codec: compareVoteCodec },
  { number: 62, kind: 'compare-verdict', codec: compareVerdictCodec },
  { number: 63, kind: 'scrub-request', codec: scrubRequestCodec },
  { number: 64, kind: 'scrub-reply', codec: scrubReplyCodec },
  { number: 70, kind: 'watched-request', codec: watchedRequestCodec },
  { number: 71, kind: 'watched-reply', codec: watchedReplyCodec },
  { number: 72, kind: 'clients-request', codec: clientsRequestCodec },
  { number: 73, kind: 'clients-reply', codec: clientsReplyCodec },
  { number: 40, kind: 'route-report', codec: routeReportCodec },
  { number: 30, kind: 'bootstrap-status', codec: bootstrapStatusCodec },
  { number: 41, kind: 'sightings', codec: sightingsCodec }
])

export const inviteCodec = message<Invite>('invite', {
  fields: [
    { number: 1, name: 'clusterId', codec: text(FORMATS.ClusterId) },
    {
      number: 2,
      name: 'multiaddrs',
      codec: text(FORMATS.Multiaddr),
      list: 'repeated',
      countMin: 1,
      countMax: MULTIADDR_COUNT_MAX
    },
    { number: 3, name: 'certificate', codec: inviteCertificateCodec },
    { number: 4, name: 'seed', codec: bytes({ min: INVITE_SEED_SIZE_BYTES, max: INVITE_SEED_SIZE_BYTES }) },
    { number: 5, name: 'secret', codec: text({ max: INVITE_SECRET_SIZE_BYTES_MAX }), absent: 'undefined' }
  ]
})

export const admissionCommandCodec = oneof<AdmissionCommand>('admission command', [
  { number: 20, kind: 'add-invite', codec: mapAddInviteCodec },
  { number: 21, kind: 'cancel-invites', codec: mapCancelInvitesCodec },
  { number: 22, kind: 'revoke-node', codec: mapRevokeNodeCodec }
])

export const mapEntryRequestsCodec = message<MapEntryRequests>('map entry requests', {
  fields: [
    {
      number: 30,
      name: 'requests',
      codec: settingRequestCodec,
      list: 'repeated',
      countMax: SETTING_REQUEST_COUNT_MAX,
      newer: 'skip-item'
    }
  ]
})
