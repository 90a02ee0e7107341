import type { AvailabilityTracker, MemberHealth } from '../../cluster/index.ts'
import type { AvoidedMembers } from './avoided-members.ts'
import type { MasterReportStore } from './master-report-store.ts'

/** What the coordinator knows about members and replicas. Its policies decide from this and the map. */
export interface Facts {
  readonly health: MemberHealth
  readonly availability: AvailabilityTracker
  readonly reports: MasterReportStore
  readonly avoided: AvoidedMembers
}
