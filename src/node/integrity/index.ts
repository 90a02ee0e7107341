/** Keeps the replicas' data intact: repairs, scrubs and snapshots. */
import { isDataKey, parseDataKey } from '../../core/disk-format/index.ts'
import type { Damage } from '../../ports/index.ts'
import type { ClusterParts } from '../cluster/index.ts'
import type { RepairContext } from './context.ts'
import { integrityFigures } from './figures.ts'
import type { IntegrityFigures } from './figures.ts'
import { LogRepairer } from './repair/log-repairer.ts'
import { RecordRepairer } from './repair/record-repairer.ts'
import { repairMetadataRecord } from './scrub/repair-metadata.ts'
import type { RecordOwners } from './scrub/repair-metadata.ts'
import { ScrubRunService } from './scrub/scrub-run-service.ts'
import { Scrubber } from './scrub/scrubber.ts'
import { ReplicaVerifier } from './snapshots/replica-verifier.ts'
import { SnapshotReceiver } from './snapshots/snapshot-receiver.ts'
import { SnapshotSender } from './snapshots/snapshot-sender.ts'

export type { Scrubber } from './scrub/scrubber.ts'
export type { ReplicaVerifier } from './snapshots/replica-verifier.ts'
export type { SnapshotReceiver } from './snapshots/snapshot-receiver.ts'

export interface IntegrityParts {
  readonly repairs: RecordRepairer
  readonly logRepairs: LogRepairer
  readonly scrubber: Scrubber
  readonly scrubRuns: ScrubRunService
  readonly verifier: ReplicaVerifier
  readonly snapshots: SnapshotReceiver
  readonly snapshotSender: SnapshotSender
  readonly integrityFigures: () => IntegrityFigures
  /** Passes a damaged disk record to the part that can repair it, or can drop it safely. */
  onDamage(damage: Damage): void
}

/** @param watches the owner of the change history, whose damaged records are dropped */
export function createIntegrity(
  needs: RepairContext & Pick<ClusterParts, 'calls' | 'peerManager'>,
  watches: RecordOwners['watches']
): IntegrityParts {
  const repairs = new RecordRepairer(needs)
  const context = { ...needs, repairs }
  const repair = (key: Uint8Array, reason: string): boolean => repairMetadataRecord({ ...needs, watches }, key, reason)
  const scrubber = new Scrubber(context, needs.calls, repair)
  const verifier = new ReplicaVerifier(context, scrubber)
  const snapshots = new SnapshotReceiver(context)
  const reporting = { ...context, scrubber, snapshots }
  return {
    repairs,
    logRepairs: new LogRepairer(needs),
    scrubber,
    scrubRuns: new ScrubRunService(context, needs.calls, scrubber),
    verifier,
    snapshots,
    snapshotSender: new SnapshotSender(context, verifier, scrubber),
    integrityFigures: () => integrityFigures(reporting),
    onDamage({ key, reason }) {
      if (isDataKey(key)) {
        const record = parseDataKey(key)
        // Only the active side holds a bucket's data. A record on the inactive side is about to be deleted, or is
        // checked again when it is read.
        if (needs.doubleBuffer.dataKey(record.bucket, record.key).equals(key))
          repairs.reportDamage(record.bucket, record.key, reason, 'disk')
      } else repair(key, reason)
    }
  }
}
