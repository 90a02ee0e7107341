import type { MemberId, Term } from '../../../base/index.ts'
import type { IntegrityContext } from '../context.ts'
import type { Replica } from '../../partitions/index.ts'
import type { Scrubber } from '../scrub/scrubber.ts'

/**
 * How long a successful verification of the master's own replica stays valid, in ms. Deleting another member's replica
 * requires a valid one, so that the last intact copy is never deleted.
 */
const VALID_MS = 2000
/** A verification that found damage is repeated after this many ms, but not before the repairs have ended. */
const RETRY_MS = 5000

interface Verification {
  /** When the verification ended. Undefined while the replica is still being read. */
  endedMs: number | undefined
  isIntact: boolean
  /**
   * Whether this verification is too old to allow deleting another member's replica, because it began before that
   * deletion became due.
   */
  isOutdated: boolean
  onIntact: (() => void) | undefined
}

/**
 * Lets a master make sure that its own replica is intact, before another replica is deleted (`DESIGN.md`, "The last
 * intact replica"). Damage that the verification finds is repaired, from the other replica if need be. A value that is
 * already known to be lost on all replicas does not count as damage.
 */
export class ReplicaVerifier {
  readonly #node: IntegrityContext
  readonly #scrubber: Pick<Scrubber, 'verify'>
  readonly #last = new WeakMap<Replica, Verification>()
  /**
   * For each local replica, the members that have received a complete snapshot of it, each with the snapshot's term.
   * Only snapshots that began after the last `invalidate` count: reading them has shown that the replica is intact.
   */
  readonly #sent = new WeakMap<Replica, Map<MemberId, Term>>()

  constructor(node: IntegrityContext, scrubber: Pick<Scrubber, 'verify'>) {
    this.#node = node
    this.#scrubber = scrubber
  }

  /**
   * Forgets the evidence that this replica is intact: its earlier verification, and the snapshots that were read from
   * it and sent. Called when another member's replica becomes due for deletion, which needs fresh evidence.
   */
  invalidate(replica: Replica): void {
    this.#sent.delete(replica)
    const last = this.#last.get(replica)
    if (last !== undefined) last.isOutdated = true
  }

  /** Called when a snapshot for `to` begins. @returns the function to call once that member has received all of it */
  beginSnapshot(replica: Replica, to: MemberId): () => void {
    const { term } = replica.group
    const sent = this.#sent.getOrInsert(replica, new Map())
    return () => void sent.set(to, term)
  }

  /**
   * Whether this master has sent the member `to` a complete snapshot in the current term. Snapshots that began before
   * the last call of `invalidate` do not count.
   */
  hasSent(replica: Replica, to: MemberId): boolean {
    return this.#sent.get(replica)?.get(to) === replica.group.term
  }

  /** Whether the replica's last verification found no damage, is not outdated, and ended less than `VALID_MS` ago. */
  isIntact(replica: Replica): boolean {
    const last = this.#last.get(replica)
    return last?.isIntact === true && !last.isOutdated && this.#node.turn.nowMs < (last.endedMs ?? 0) + VALID_MS
  }

  /**
   * Returns whether the replica's data is known to be intact. If not, starts a verification of that data when one is
   * due. The caller polls until the result is true.
   * @param onIntact called if that verification succeeds. It replaces the callback of an earlier call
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
