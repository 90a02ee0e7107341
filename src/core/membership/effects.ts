import type { BatchNumber, Epoch, PeerId } from '../../base/index.ts'
import type { MemberRecord, MembershipMessage } from '../../../protocols/membership/index.ts'
import { asRemembered } from './address-book.ts'
import { isPresent, isSameContent } from './precedence.ts'

/**
 * `joined`: the member is listed for the first time, or again after its removal from the list. `restarted`: it has a
 * higher generation, so its old process has ended, even if no node noticed that. `recovered`: a member that was
 * `suspect`, `dead` or `left` is alive again in the same generation. `changed`: only its addresses or name have
 * changed.
 */
export type MembershipEventKind = 'joined' | 'changed' | 'suspected' | 'recovered' | 'died' | 'left' | 'restarted'

export interface MembershipEvent {
  readonly kind: MembershipEventKind
  readonly record: MemberRecord
  /** The previous record, or undefined if the member was not listed before. */
  readonly previous: MemberRecord | undefined
}

/**
 * A peer has sent a member record about this node that is signed with this node's key, but was not made by this
 * process. The record has a later generation, or the same generation with contents that this process never announced.
 * Either another process runs with the same peer id, or the stored generation was lost. The record is not accepted. The
 * caller should stop the node and report the reason.
 */
export interface IdentityConflict {
  readonly kind: 'later-generation' | 'same-generation'
  readonly record: MemberRecord
  readonly from: PeerId
}

/** The work for the caller, to be done in the order of the fields. Each list may be empty. */
export interface MembershipEffects {
  readonly sends: ReadonlyArray<{ readonly to: PeerId; readonly message: MembershipMessage }>
  readonly events: readonly MembershipEvent[]
  /**
   * The state that peers reported in probes and responses: the epoch of their cluster map, and their newest durable
   * disk batch.
   */
  readonly peerReports: ReadonlyArray<{
    readonly peer: PeerId
    readonly epoch: Epoch
    readonly durableBatch: BatchNumber
  }>
  /** Records to be stored on disk under their peer ids. Their addresses should also be passed to the transport. */
  readonly remember: readonly MemberRecord[]
  /** Peers to delete from disk, because they were evicted from the address book. */
  readonly forget: readonly PeerId[]
  /** Peers that did not ack this node's direct ping, but acked an indirect probe. */
  readonly reachedIndirectly: readonly PeerId[]
  readonly conflict: IdentityConflict | undefined
}

/** `take` returns this object if there are no effects, so callers can compare by identity. */
export const noMembershipEffects: MembershipEffects = Object.freeze({
  sends: [],
  events: [],
  peerReports: [],
  remember: [],
  forget: [],
  reachedIndirectly: [],
  conflict: undefined
})

const emptyCollection = () => ({
  sends: new Array<MembershipEffects['sends'][number]>(),
  events: new Array<MembershipEvent>(),
  peerReports: new Array<MembershipEffects['peerReports'][number]>(),
  remember: new Map<PeerId, MemberRecord>(),
  forget: new Set<PeerId>(),
  reachedIndirectly: new Array<PeerId>(),
  conflict: undefined as IdentityConflict | undefined
})

/** Collects effects between two calls of `take`. */
export class MembershipEffectCollector {
  /** Undefined while there are none. */
  #collected: ReturnType<typeof emptyCollection> | undefined

  get #open(): ReturnType<typeof emptyCollection> {
    return (this.#collected ??= emptyCollection())
  }

  send(to: PeerId, message: MembershipMessage): void {
    this.#open.sends.push({ to, message })
  }

  event(kind: MembershipEventKind, record: MemberRecord, previous: MemberRecord | undefined): void {
    this.#open.events.push({ kind, record, previous })
  }

  peerReport(peer: PeerId, epoch: Epoch, durableBatch: BatchNumber): void {
    this.#open.peerReports.push({ peer, epoch, durableBatch })
  }

  remember(record: MemberRecord): void {
    this.#open.forget.delete(record.peer)
    this.#open.remember.set(record.peer, asRemembered(record))
  }

  forget(peer: PeerId): void {
    this.#open.remember.delete(peer)
    this.#open.forget.add(peer)
  }

  reachedIndirectly(peer: PeerId): void {
    this.#open.reachedIndirectly.push(peer)
  }

  conflict(conflict: IdentityConflict): void {
    this.#open.conflict ??= conflict
  }

  take(): MembershipEffects {
    const collected = this.#collected
    if (collected === undefined) return noMembershipEffects
    this.#collected = undefined
    return { ...collected, remember: [...collected.remember.values()], forget: [...collected.forget] }
  }
}

/**
 * The events caused by a change from `previous` to `record`. There can be several, if this node missed a step in
 * between: for example, a member that is already `suspect` when it is first listed causes both `joined` and
 * `suspected`.
 */
export function eventsOfChange(
  previous: MemberRecord | undefined,
  record: MemberRecord
): readonly MembershipEventKind[] {
  const kinds: MembershipEventKind[] = []
  const present = isPresent(record.health)
  if (previous === undefined) kinds.push('joined')
  else if (present && record.generation !== previous.generation) kinds.push('restarted')
  else if (present && !isPresent(previous.health)) kinds.push('recovered')
  else if (record.health === 'alive' && previous.health === 'suspect') kinds.push('recovered')
  else if (record.health === previous.health && !isSameContent(record, previous)) kinds.push('changed')

  const before =
    previous === undefined || kinds.includes('restarted') || kinds.includes('recovered') ? 'alive' : previous.health
  if (record.health === before) return kinds
  if (record.health === 'suspect') kinds.push('suspected')
  if (record.health === 'dead') kinds.push('died')
  if (record.health === 'left') kinds.push('left')
  return kinds
}
