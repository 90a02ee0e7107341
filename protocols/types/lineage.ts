/**
 * A lineage identifies a node's disk by random marks, which the node adds when it starts. Only this many of the newest
 * marks are stored and sent. If a peer has missed more than this many starts of a node, it cannot tell the node's disk
 * from a copy.
 */
export const LINEAGE_MARK_COUNT_MAX = 32
/**
 * The exclusive upper bound of a lineage mark: a 6-byte random number that a node writes to its disk at startup, so
 * that peers can tell the disk from copies of it.
 */
export const LINEAGE_MARK_MAX = 2 ** 48

/**
 * Distinguishes a disk from its copies and from its own older states. When a process starts, it adds a mark to its disk
 * before it sends anything. All marks of a disk, in order, are its lineage. So the lineages of a disk and its copy
 * diverge when a process next starts on either of them. There is one exception: after a start has added a mark, later
 * starts add none until a peer has accepted a process that runs on this disk.
 *
 * A peer stores the newest mark of each disk that it accepts, and later compares the node's lineage with that mark
 * (`compareLineage`). It does not store the mark of a copy that it rejects. Otherwise that copy would match the stored
 * mark at its next start and be accepted.
 */
export interface Lineage {
  /**
   * How many marks the node has added to its disk at startup, in order to tell the disk from its copies. Includes those
   * no longer stored.
   */
  readonly length: number
  /**
   * The newest of the marks that the node adds to its disk at startup, in order to tell the disk from its copies.
   * Oldest first. At most `LINEAGE_MARK_COUNT_MAX` are kept.
   */
  readonly marks: readonly number[]
}

/** One of the marks that a node adds to its disk at startup, and its position among all marks of that disk, from 1. */
export interface LineageMark {
  readonly position: number
  readonly mark: number
}

export const noLineage: Lineage = { length: 0, marks: [] }

export const extendLineage = ({ length, marks }: Lineage, mark: number): Lineage => ({
  length: length + 1,
  marks: [...marks, mark].slice(-LINEAGE_MARK_COUNT_MAX)
})

export function newestMark({ length, marks }: Lineage): LineageMark | undefined {
  const mark = marks[marks.length - 1]
  return mark === undefined ? undefined : { position: length, mark }
}

/**
 * A lineage is the list of marks that a node has added to its disk, one at each start. Compares the disk with this
 * lineage to a disk that a peer accepted earlier, whose newest mark was `seen`.
 * - `descends`: this disk is the accepted disk, perhaps in a later state.
 * - `behind`: this disk is an earlier state of the accepted disk, or a copy of an earlier state.
 * - `forked`: one of the two disks is a copy of the other, and both were used after the copy was made.
 * - `unknown`: the lineage no longer contains the mark at the position of `seen`, because too many marks were added
 * later.
 */
export function compareLineage(
  { length, marks }: Lineage,
  seen: LineageMark
): 'descends' | 'behind' | 'forked' | 'unknown' {
  if (seen.position > length) return 'behind'
  const mark = marks[marks.length - 1 - (length - seen.position)]
  if (mark === undefined) return 'unknown'
  return mark === seen.mark ? 'descends' : 'forked'
}
