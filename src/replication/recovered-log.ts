import { toLogIndex, toTerm } from '../base/index.js'
import type { LogIndex, Term } from '../base/index.js'
import type { LogPosition } from './log.js'
import { ReplicaState } from './replica-state.js'

/**
 * When a group is recovered after the permanent loss of its quorum, its log starts again at an index that is the recovery's term times this number.
 */
const INDEXES_PER_TERM = 4096
/**
 * A recovery skips this many terms, and thus 2^32 log indexes. Members that were declared lost never hold that many elections, and never append that
 * many entries. So neither their terms nor their log indexes reach those of the recovered group.
 */
const TERMS_AHEAD = 2 ** 20

/**
 * The term in which a group continues after its quorum was permanently lost.
 * @param copies the replicas that are left
 * @param earlier the term of the group's last recovery, or 0 if there was none
 */
export function recoveryTerm (copies: ReadonlyArray<{ readonly term: Term, readonly lastIndex: LogIndex }>, earlier: Term): Term {
  const reached = [earlier, ...copies.map(({ term, lastIndex }) => Math.max(term, Math.ceil(lastIndex / INDEXES_PER_TERM)))]
  return toTerm(Math.max(0, ...reached.filter((term) => term <= ReplicaState.termMax)) + TERMS_AHEAD) // only a faulty member reports a higher term
}

/** Whether `recoveryTerm` can return this term. If a faulty member names a higher one, no log can start in it (`recoveredStart`). */
export const isRecoveryTerm = (term: Term): boolean => term <= ReplicaState.termMax + TERMS_AHEAD

/**
 * The position at which the log starts again when a group continues after its quorum was permanently lost. No earlier replica has acknowledged
 * anything at or after this position. So a replica with an older log has to install a snapshot. Its log then reaches every vote floor
 * (`GroupBoot.voteFloor`, the index that a replica must reach before it votes), and the replica may vote.
 * @param term the result of `recoveryTerm`
 */
export const recoveredStart = (term: Term): LogPosition => ({ index: toLogIndex(term * INDEXES_PER_TERM), term })

/**
 * The term of the last recovery before this log index, plus 1 for every `INDEXES_PER_TERM` entries since then. Returns 0 if there was no recovery.
 */
export const recoveredTermAt = (index: LogIndex): Term => toTerm(index < TERMS_AHEAD * INDEXES_PER_TERM ? 0 : Math.floor(index / INDEXES_PER_TERM))
