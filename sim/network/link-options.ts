/**
 * How long Linux retransmits without an acknowledgement before it drops a connection (`tcp_retries2`), in virtual µs.
 */
export const TCP_TIMEOUT_US = 924_600_000

/**
 * The behaviour of one direction of a link. Times are integer microseconds; `…OneIn: n` means one frame in n, and 0
 * means none.
 */
export interface LinkOptions {
  /** The minimum one-way delay of a frame, in µs. */
  readonly delayUs: number
  /**
   * The mean of a frame's random extra delay on top of `delayUs`, in µs. The extra delay is exponentially distributed.
   */
  readonly jitterUs: number
  /** One in this many frames has a much longer, heavy-tailed delay of up to `tailUs`. */
  readonly tailOneIn: number
  readonly tailUs: number
  /**
   * One in this many frames is lost, and its connection breaks, because an ordered stream cannot deliver anything after
   * a lost frame.
   */
  readonly lossOneIn: number
  /**
   * One in this many frames is dropped, while its connection continues. TCP never loses single frames, but a full queue
   * may drop one.
   */
  readonly dropOneIn: number
  /**
   * One in this many frames is delivered a second time, a while later. Only for the replication, membership and pub/sub
   * channels (`isRepeatable`).
   */
  readonly duplicateOneIn: number
  /**
   * One in this many frames is delayed, so that later frames overtake it. Only for the replication, membership and
   * pub/sub channels (`isRepeatable`).
   */
  readonly reorderOneIn: number
  /**
   * One in this many frames has a bit flipped. The encryption (libp2p's noise) detects this, and the connection is
   * closed.
   */
  readonly corruptOneIn: number
  /** Bytes per second, or 0 for no limit. */
  readonly bandwidth: number
  /** How long a process takes to notice that a connection is dead after the link was cut, in µs. */
  readonly cutNoticedUs: number
}

export const calmLink: LinkOptions = {
  delayUs: 100,
  jitterUs: 150,
  tailOneIn: 0,
  tailUs: 0,
  lossOneIn: 0,
  dropOneIn: 0,
  duplicateOneIn: 0,
  reorderOneIn: 0,
  corruptOneIn: 0,
  bandwidth: 0,
  cutNoticedUs: 3_000_000
}

/** A real network does not report a cut: a node has to find out by itself that a connection is dead. */
export const productionLink: LinkOptions = { ...calmLink, cutNoticedUs: TCP_TIMEOUT_US }
