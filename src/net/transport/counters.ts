export const createCounters = () => ({
  framesSent: 0,
  framesReceived: 0,
  bytesSent: 0,
  bytesReceived: 0,
  /** Frames dropped before they were sent: because of a full queue, a failed dial or a lost connection. */
  framesDropped: 0,
  /** Streams reset because their peer announced a frame above the limit. */
  framesTooLong: 0,
  /** Outbound streams that ended for any reason, such as a reset by either side or a closed connection. */
  streamsLost: 0,
  /** How often a peer was disconnected, that is, the last open connection to it has ended. */
  disconnections: 0,
  dials: 0,
  dialsFailed: 0,
  snapshotsSent: 0,
  snapshotsReceived: 0,
  /** Snapshot streams in either direction that ended with an error. */
  snapshotsFailed: 0
})

export type Counters = ReturnType<typeof createCounters>

export type TransportCounters = Readonly<Counters>
