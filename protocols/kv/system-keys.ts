/** The keys that backups and restores keep for themselves. They describe one cluster, so no backup has them. */
export const SYSTEM_DATABASE = 65_535
export const SYSTEM_PREFIX = 'gokeydb:'

export const SYSTEM_KEYS = {
  /** Exists from a restore's first change until its end. Its value describes the restore. */
  restoring: 'gokeydb:restore',
  /** Written before the keys of a restore into a new cluster: a `RestoreRecord` as JSON. */
  restored: 'gokeydb:restored',
  /** Written after each point of a continuous backup: a `BackupRecord` as JSON. */
  backup: 'gokeydb:backup',
  /** The locks with which one instance of an application at a time restores, or backs up into a directory. */
  restoreLock: 'gokeydb:restore-lock',
  backupLock: 'gokeydb:backup-lock:'
} as const

export interface RestoreRecord {
  /** The ids of the clusters whose backups were restored. */
  readonly from: readonly string[]
  readonly backupId: string
  /** When the restore began, by the cluster's clock, as Unix time in ms. */
  readonly timeMs: number
}

export interface BackupRecord {
  /** The newest point, by the cluster's clock, as Unix time in ms. */
  readonly timeMs: number
  /** The interval between two points. */
  readonly everyMs: number
}
