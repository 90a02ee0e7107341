/** Counters since the transport started. */
export interface TransportCounters {
  readonly framesSent: number
  readonly framesReceived: number
  readonly bytesSent: number
  readonly bytesReceived: number
  /** Frames dropped before they were sent: because of a full queue, a failed dial or a lost connection. */
  readonly framesDropped: number
  /** Streams reset because their peer announced a frame above the limit. */
  readonly framesTooLong: number
  /** Outbound streams that ended for any reason, such as a reset by either side or a closed connection. */
  readonly streamsLost: number
  /** How often a peer was disconnected, that is, the last open connection to it has ended. */
  readonly disconnections: number
  readonly dials: number
  readonly dialsFailed: number
  readonly snapshotsSent: number
  readonly snapshotsReceived: number
  /** Snapshot streams in either direction that ended with an error. */
  readonly snapshotsFailed: number
}

/** The transport's own, writable counters. */
export type Counters = { -readonly [Name in keyof TransportCounters]: number }

export const createCounters = (): Counters => ({
  framesSent: 0,
  framesReceived: 0,
  bytesSent: 0,
  bytesReceived: 0,
  framesDropped: 0,
  framesTooLong: 0,
  streamsLost: 0,
  disconnections: 0,
  dials: 0,
  dialsFailed: 0,
  snapshotsSent: 0,
  snapshotsReceived: 0,
  snapshotsFailed: 0
})
