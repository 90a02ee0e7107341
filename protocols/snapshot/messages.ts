export type { SnapshotFrame, SnapshotHeader, SnapshotRecord } from './types.generated.js'
