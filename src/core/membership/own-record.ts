import { assert, toIncarnation } from '../../base/index.ts'
import type { Generation, Multiaddr, NodeName, PeerId, Signatures } from '../../base/index.ts'
import type { MemberRecord } from '../../../protocols/membership/index.ts'
import { INCARNATION_LEAP_MAX, announceable, isPlausible } from './limits.ts'
import { compareStatements, isSameAnnouncement, isSameContent } from './precedence.ts'
import { signRecord } from './signatures.ts'

/** This node's identity and addresses at the start of its process. */
export interface MembershipSelf {
  readonly peer: PeerId
  readonly name: NodeName
  /**
   * The generation counts the starts of this node's process. It must be on disk before this object is created, and
   * higher than the generation of any earlier process.
   */
  readonly generation: Generation
  /** This node's libp2p addresses. Only the first 16 that fit the wire format are announced. */
  readonly multiaddrs: readonly Multiaddr[]
  readonly http: string
  readonly redisCluster?: string | undefined
}

/**
 * How this node classifies a statement about itself. A statement is a member record received by gossip. An announcement
 * is a version of this node's own record that it has signed and published.
 * - `stale`: this node has made a newer announcement, which the sender lacks.
 * - `accused`: this node has to refute the statement with a higher incarnation.
 * - `later-generation` and `same-generation`: the statement is about an announcement that this process never made.
 * - `nothing`: the statement agrees with this node's own record, or names an incarnation too high to be true.
 */
export type SelfVerdict = 'nothing' | 'stale' | 'accused' | 'later-generation' | 'same-generation'

/**
 * This node's own record. Only this node changes it, and signs each change. New addresses and refutations raise the
 * incarnation.
 */
export class OwnMemberRecord {
  readonly #signatures: Signatures
  #record: MemberRecord

  constructor(self: MembershipSelf, signatures: Signatures) {
    this.#signatures = signatures
    this.#record = signRecord(
      {
        peer: self.peer,
        name: self.name,
        generation: self.generation,
        incarnation: toIncarnation(0),
        health: 'alive',
        multiaddrs: announceable(self.multiaddrs),
        http: self.http,
        ...(self.redisCluster !== undefined && { redisCluster: self.redisCluster })
      },
      signatures
    )
    assert(isPlausible(this.#record), "this node's own record must keep the limits of the wire format")
  }

  get record(): MemberRecord {
    return this.#record
  }

  get leaving(): boolean {
    return this.#record.health === 'left'
  }

  classify(statement: MemberRecord): SelfVerdict {
    const own = this.#record
    if (statement.generation > own.generation) return 'later-generation'
    if (statement.generation < own.generation) return 'stale'
    if (statement.incarnation > own.incarnation + INCARNATION_LEAP_MAX) return 'nothing'
    if (statement.health === 'alive') {
      if (statement.incarnation > own.incarnation) return 'same-generation'
      return statement.incarnation === own.incarnation && !isSameContent(statement, own) ? 'same-generation' : 'nothing'
    }
    const order = compareStatements(statement, own)
    if (order === 0) return 'nothing'
    return order < 0 ? 'stale' : 'accused'
  }

  /**
   * Whether gossip that calls this node `suspect`, `dead` or `left` counts only if it carries this node's signature.
   * False for `suspect` and `dead` about the current version of this node's record, which any member may claim.
   */
  needsOwnSignature(statement: MemberRecord): boolean {
    return statement.health === 'left' || !isSameAnnouncement(statement, this.#record)
  }

  /**
   * Refutes an accusation by raising the incarnation to max(this node's, the accusation's) + 1, like `refute` in
   * HashiCorp's memberlist library.
   */
  refute(accusation: MemberRecord): void {
    this.#raise(accusation.incarnation, {})
  }

  /** Announces new addresses. Returns false if nothing changes. */
  change(content: { readonly multiaddrs?: readonly Multiaddr[]; readonly http?: string }): boolean {
    const multiaddrs = announceable(content.multiaddrs ?? this.#record.multiaddrs)
    const changed = { ...this.#record, multiaddrs, http: content.http ?? this.#record.http }
    if (isSameContent(changed, this.#record)) return false
    this.#raise(0, changed)
    return true
  }

  /**
   * Raises the generation in this node's own record. Needed when other members have accepted a record from another
   * process that uses this node's private key: the higher generation makes this node's record the newer one.
   */
  supersede(generation: Generation): void {
    assert(generation > this.#record.generation, 'generations only rise')
    this.#record = signRecord({ ...this.#record, generation, incarnation: toIncarnation(0) }, this.#signatures)
  }

  /**
   * Announces that this node is leaving. The announcement applies only to the current generation, so the node can join
   * again after a restart.
   */
  leave(): void {
    this.#record = signRecord({ ...this.#record, health: 'left' }, this.#signatures)
  }

  #raise(accused: number, change: Partial<MemberRecord>): void {
    const own = this.#record
    this.#record = signRecord(
      { ...own, ...change, incarnation: toIncarnation(Math.max(own.incarnation, accused) + 1) },
      this.#signatures
    )
    assert(isPlausible(this.#record), "this node's own record must keep the limits of the wire format")
  }
}
