/** What operators see of a cluster: the JSON that the web UI, `gokeydb check` and `gokeydb top` share. */
export type {
  ActiveKey,
  Activity,
  Finding,
  Health,
  Latency,
  Overview,
  OverviewMember,
  OverviewPartition,
  Rates,
  Severity
} from '../ports/index.ts'
export { withBackupAge } from './backup-findings.ts'
export * from './election-tracker.ts'
export type * from './facts.ts'
export * from './remote-master-cache.ts'
export * from './evaluate.ts'
export { TRANSFER_IDLE_MS_MAX, surveyedFacts } from './facts.ts'
export { formatList } from './words.ts'

/** A report as it arrives in JSON, where `undefined` has become `null`. */
export type Json<Report> = Report extends undefined
  ? null
  : Report extends object
    ? { readonly [Field in keyof Report]: Json<Report[Field]> }
    : Report
