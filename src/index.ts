/**
 * Runs GoKeyDB in your own process: `startNode(settings, logger, fatal)` starts a node, as the command `gokeydb start`
 * does. The node's `api` takes the same requests as its HTTP port.
 */
export { describeKvError, KvError, outcomeByCode, silentLogger } from './base/index.js'
export type { KvErrorCode, KvErrorDetail, LogFields, Logger, Outcome } from './base/index.js'
export { parseCommandLine, resolveStart } from './cli/index.js'
export type { StartSettings } from './cli/index.js'
export type {
  KvAnswer,
  MapAnswer,
  MapChange,
  MapReport,
  MasterState,
  MemberReport,
  NodeApi,
  NodeCounts,
  PartitionReport,
  PlanAnswer,
  PlanReport,
  PlanStage,
  PlanStep,
  ReadinessReport,
  StatusReport,
  SurveyedMember,
  SurveyedPartition
} from './ports/index.js'
export { createLogger, stderrStream } from './runtime/index.js'
export { startNode } from './program/start-node.js'
export type { RunningNode } from './program/start-node.js'
