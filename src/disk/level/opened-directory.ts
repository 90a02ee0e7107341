import type { CompactionBacklog } from './compaction-backlog.ts'
import type { CompactionSpaceEstimator } from './compaction-space-estimator.ts'
import type { FreeSpaceMeter } from './free-space.ts'
import type { Database } from './level-entries.ts'
import type { TableVerifier } from './table-verifier.ts'

/** The state that `openLevelDisk` sets up for a data directory, and that the classes behind `LevelDisk` share. */
export interface OpenedDirectory {
  readonly directory: string
  readonly database: Database
  readonly tables: TableVerifier
  readonly free: FreeSpaceMeter
  readonly compactionSpace: CompactionSpaceEstimator
  readonly backlog: CompactionBacklog
  readonly reclaimIntervalMs: number
  readonly batchBytesMax: number
  /**
   * Whether the marker file exists. That file records that the database contains data, so that a lost database can be
   * told from a new one.
   */
  readonly marked: boolean
  readonly release: () => void
}
