/**
 * The cluster map: how it is bootstrapped, the commands that change it, and lookups. One Raft group, the system
 * partition, replicates it.
 */
export {
  BOOTSTRAP_GRACE_MS,
  PROPOSAL_RETRY_MS,
  type BootstrapPeer,
  type BootstrapEffect,
  type BootstrapInput,
  type BootstrapRecord,
  type BootstrapRole,
  type BootstrapSetup,
  type BootstrapState,
  type BootstrapStep,
  type ExpectingInput,
  type OwnStatus
} from './bootstrap-types.js'
export {
  autoPartitionCount,
  autoSplitTarget,
  slowsUntaggedTransactions,
  UNTAGGED_WARNING,
  UNTAGGED_COST_TEXT
} from './auto-partitions.js'
export { ownStatus } from './bootstrap-expected.js'
export { describeBootstrap } from './bootstrap-report.js'
export { startBootstrap, stepBootstrap } from './bootstrap.js'
export { recoveryCountOf, remainingMembers } from './lost-members.js'
export { validateInvite, NEW_INVITE_ADVICE, NO_INVITE_TEXT, REVOKED_TEXT } from './admission-commands.js'
export {
  isClosed,
  isMergedAway,
  isRevoked,
  clusterVersionOf,
  memberById,
  memberByName,
  memberByPeer,
  membersSharingGroups,
  partitionAt,
  partitionById,
  holdersOf,
  type PlacedPartition
} from './lookup.js'
export { validateClusterMap as findMapError } from '../../../protocols/cluster/index.js'
export { createInitialMap, type BootstrapPlan } from './map.js'
export { applyMapCommand, isSystemVoter, placedByFileText } from './map-commands.js'
export type { MapOutcome } from './map-step.js'
export { stayingMembers, zonesOf } from './member-steps.js'
export { desiredShapeOf, goalOf, isInConfiguredGroup, partitionCountFor, runningPlan } from './plan-commands.js'
export { decideOnFile, decideOnStart, recordScale } from './setting-decisions.js'
export {
  describeRequest,
  describeSource,
  editTo,
  fileShapeOf,
  followedRequest,
  fullValuesOf,
  namedShapeOf,
  newestRequest,
  placementOf,
  requestsOf,
  SETTING_NAMES,
  valuesOf,
  type SettingValues
} from './settings.js'
export {
  hasDesiredRole,
  hasSameReplicas,
  hasSameRoles,
  isSameList,
  rolesOf,
  type GroupRoles,
  SAFE_VOTER_COUNT
} from './group-roles.js'
export { bucketCountOf, isMerging, mergeTarget, nextPartitionId } from './slice-commands.js'
export { hasSameZones, preferredZoneOf, zonesIn } from './zones.js'
export { fitScriptLimits } from './script-commands.js'
