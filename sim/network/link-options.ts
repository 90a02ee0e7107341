/**
 * The behaviour of one direction of a link. Times are integer microseconds; `…OneIn: n` means one frame in n, and 0
 * means none.
 */
export interface LinkOptions {
  /** The minimum delay. */
  readonly delayUs: number
  /** Mean of the additional, exponentially distributed delay. */
  readonly jitterUs: number
  /** One in this many frames has a much longer, heavy-tailed delay of up to `tailUs`. */
  readonly tailOneIn: number
  readonly tailUs: number
  /**
   * The frame is lost, and the connection breaks, because an ordered stream cannot deliver anything after a lost frame.
   */
  readonly lossOneIn: number
  /**
   * Only this frame is lost, and the connection continues. TCP never loses single frames, but a full queue may drop
   * one.
   */
  readonly dropOneIn: number
  /** The frame is delivered a second time, a while later. Only for the replication and membership channels. */
  readonly duplicateOneIn: number
  /** The frame is delayed, so that later frames overtake it. Only for the replication and membership channels. */
  readonly reorderOneIn: number
  /** A bit of the frame flips. The encryption (libp2p's noise) detects this, and the connection is closed. */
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
