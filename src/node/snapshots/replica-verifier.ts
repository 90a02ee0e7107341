import type { MemberId, Term } from '../../base/index.js'
import type { ClusterContext } from '../peers/cluster-context.js'
import type { Replica } from '../replicas/replica/replica.js'
import type { Scrubber } from '../scrub/scrubber.js'

/**
 * For this many ms after a master has verified its own replica, another replica may be deleted. That is long enough for
 * the deletions that were waiting for the result. A later deletion needs a new verification.
 */
const VALID_MS = 2000
/** A replica that was not intact is read again after this many ms, once its repairs have ended. */
const RETRY_MS = 5000

interface Verification {
  /** When the verification ended. Undefined while the replica is still being read. */
  endedMs: number | undefined
  isIntact: boolean
  /**
   * Whether the deletion of another replica has become due since this verification began, so that a new one is needed.
   */
  isOutdated: boolean
  onIntact: (() => void) | undefined
}

/**
 * Lets a master make sure that its own replica is intact, before another replica is deleted (`DESIGN.md`, "The last
 * intact replica"). Damage that the verification finds is repaired, from the other replica if need be. A lost value
 * does not count as damage: the other replica does not have it either.
 */
export class ReplicaVerifier {
  readonly #node: ClusterContext
  readonly #scrubber: Pick<Scrubber, 'verify'>
  readonly #last = new WeakMap<Replica, Verification>()
  /**
   * The members that have received a complete snapshot which began after the last `invalidate`, each with the
   * snapshot's term.
   */
  readonly #sent = new WeakMap<Replica, Map<MemberId, Term>>()

  constructor(node: ClusterContext, scrubber: Pick<Scrubber, 'verify'>) {
    this.#node = node
    this.#scrubber = scrubber
  }

  /**
   * Discards earlier verifications and snapshots as proof that this replica is intact. Called when the deletion of
   * another replica becomes due.
   */
  invalidate(replica: Replica): void {
    this.#sent.delete(replica)
    const last = this.#last.get(replica)
    if (last !== undefined) last.isOutdated = true
  }

  /** Called when a snapshot for `to` begins. @returns the function to call once that member has received all of it */
  beginSnapshot(replica: Replica, to: MemberId): () => void {
    const { term } = replica.group
    const sent = this.#sent.get(replica) ?? new Map<MemberId, Term>()
    this.#sent.set(replica, sent)
    return () => void sent.set(to, term)
  }

  /**
   * Whether this master has sent the member a complete snapshot in this term, which began after the last `invalidate`.
   */
  hasSent(replica: Replica, to: MemberId): boolean {
    return this.#sent.get(replica)?.get(to) === replica.group.term
  }

  /** Whether the replica has just been verified as intact. */
  isIntact(replica: Replica): boolean {
    const last = this.#last.get(replica)
    return last?.isIntact === true && !last.isOutdated && this.#node.turn.nowMs < (last.endedMs ?? 0) + VALID_MS
  }

  /**
   * Like `isIntact`, but also starts a verification if needed. The caller polls until the result is true.
   * @param onIntact called if that verification succeeds, in place of any earlier callback
   */
  ensure(replica: Replica, onIntact?: () => void): boolean {
    const { repairs, turn, log } = this.#node
    const { partition, machine } = replica
    const range = machine.slice?.range
    if (range === undefined || this.isIntact(replica)) return true
    const last = this.#last.get(replica)
    if (last !== undefined && last.endedMs === undefined) {
      last.onIntact = onIntact ?? last.onIntact
      return false
    }
    const isRepeated = last?.isIntact === false
    if (isRepeated && (turn.nowMs < (last.endedMs ?? 0) + RETRY_MS || repairs.openIn(range).length > 0)) return false
    const verification: Verification = { endedMs: undefined, isIntact: false, isOutdated: false, onIntact }
    this.#last.set(replica, verification)
    log.info('a master verifies its replica before another one is deleted', { partition })
    this.#scrubber.verify(partition, (outcome) => {
      verification.endedMs = turn.nowMs
      verification.isIntact = outcome === 'intact' || outcome === 'lost'
      if (verification.isIntact) verification.onIntact?.()
      else if (outcome === 'interrupted') this.#last.delete(replica)
      else {
        log.warn('a replica is not deleted yet, because that of its master is damaged', { partition })
        // The verification has failed twice and no record repair is pending. So treat this replica as unreadable, to
        // let another replica lead.
        if (isRepeated && repairs.openIn(range).length === 0) replica.readFailed('its verification has failed twice')
      }
    })
    return false
  }
}
