import type { Connection } from '@libp2p/interface'
import type { Multiaddr as Libp2pMultiaddr } from '@multiformats/multiaddr'
import { Semaphore } from '../../base/index.ts'
import { bareText, peerOfMultiaddr, relayOfMultiaddr } from './addresses.ts'
import { AddressProber } from './address-prober.ts'
import type { Counters } from './counters.ts'
import { describeDialError, DialError, isWrongSecret } from './dial-errors.ts'
import { HANDSHAKE_STARTED } from './libp2p-node.ts'
import type { Node } from './libp2p-node.ts'
import { startLoopTimer, withLoopTimeout } from './loop-timeout.ts'
import type { TransportLimits } from './options.ts'

/** Called when TCP has connected to `address`. */
type OnHandshake = (address: Libp2pMultiaddr) => void

/**
 * Called once if a dial has no TCP connection after `SILENT_AFTER_MS`, or has had one for `dialTimeoutMs` without
 * finishing the handshake. The dial continues.
 */
export type OnSilent = (isHandshaking: boolean) => void

interface PendingDial {
  /** The peer id that the dial must reach, or undefined if any peer is acceptable. */
  readonly expectedPeer: string | undefined
  /** The addresses that are dialled, without `/p2p/…`. */
  readonly addresses: ReadonlySet<string>
  readonly connection: Promise<Connection>
}

/**
 * How long a peer's first address is tried alone, in ms, before its other addresses are tried too. The first address is
 * the one at which the peer was last reached.
 */
const HEAD_START_MS = 250

/** A peer counts as silent if none of its addresses has accepted a TCP connection after this many ms. */
const SILENT_AFTER_MS = 500

/** The failure that is reported for a dial that is aborted because this node is stopping. */
const STOPPING = { reason: 'this node is stopping', refused: false } as const

/** Dials a limited number of targets at a time. The timeout of a dial starts when the dial leaves the queue. */
export class Dialer {
  readonly #node: Node
  readonly #limits: TransportLimits
  readonly #counters: Counters
  readonly #hasFallbackSecret: boolean
  readonly #turns = new Semaphore((count) => this.#stopped || count < this.#limits.dialsMax)
  readonly #running = new Set<AbortController>()
  readonly #pending = new Set<PendingDial>()
  #stopped = false

  constructor(node: Node, limits: TransportLimits, counters: Counters, hasFallbackSecret: boolean) {
    this.#node = node
    this.#limits = limits
    this.#counters = counters
    this.#hasFallbackSecret = hasFallbackSecret
  }

  /**
   * Connects to a peer at the first address that responds. If a dial to one of these addresses is already in progress
   * and may lead to the same peer, this call waits for that dial. If it did not wait, libp2p would open a second
   * connection, and might then close the first one although it still has unsent frames.
   * @throws {DialError}
   */
  async dial(addresses: Libp2pMultiaddr[], onSilent?: OnSilent): Promise<Connection> {
    const expectedPeer = addresses.map(peerOfMultiaddr).find((peer) => peer !== undefined)
    const texts = new Set(addresses.map(bareText))
    for (
      let other = this.#pendingTo(expectedPeer, texts);
      other !== undefined;
      other = this.#pendingTo(expectedPeer, texts)
    ) {
      const connection = await other.connection.catch(() => undefined)
      if (
        connection?.status === 'open' &&
        (expectedPeer === undefined || expectedPeer === connection.remotePeer.toString())
      )
        return connection
    }
    const dial: PendingDial = { expectedPeer, addresses: texts, connection: this.#enqueue(addresses, onSilent) }
    this.#pending.add(dial)
    try {
      return await dial.connection
    } finally {
      this.#pending.delete(dial)
    }
  }

  /** Aborts running dials and rejects waiting ones. */
  stop(): void {
    this.#stopped = true
    this.#turns.wake()
    for (const controller of this.#running) controller.abort()
  }

  /**
   * A dial in progress that may lead to the same peer. Dials that expect a different peer do not count, because
   * different machines can have the same address (such as Docker's 172.17.0.1).
   */
  #pendingTo(expectedPeer: string | undefined, addresses: ReadonlySet<string>): PendingDial | undefined {
    const mayBeSame = ({ expectedPeer: other }: PendingDial): boolean =>
      other === undefined || expectedPeer === undefined || other === expectedPeer
    return this.#pending.values().find((dial) => mayBeSame(dial) && !dial.addresses.isDisjointFrom(addresses))
  }

  async #enqueue(addresses: Libp2pMultiaddr[], onSilent?: OnSilent): Promise<Connection> {
    const { waitingCount } = this.#turns
    if (waitingCount >= this.#limits.dialsWaitingMax)
      throw new DialError({ reason: `${waitingCount} dials are waiting already`, refused: false })
    await new Promise<void>((resolve) => this.#turns.acquire(1, { resume: resolve }))
    try {
      return await this.#run(addresses, onSilent)
    } finally {
      this.#turns.release(1)
    }
  }

  async #run(addresses: Libp2pMultiaddr[], onSilent?: OnSilent): Promise<Connection> {
    if (this.#stopped) throw new DialError(STOPPING)
    const controller = new AbortController()
    this.#running.add(controller)
    this.#counters.dials++
    let timeoutMs = this.#limits.dialTimeoutMs
    let isHandshaking = false
    const silence = onSilent && startLoopTimer(SILENT_AFTER_MS, () => onSilent(isHandshaking))
    try {
      // without its own signal, a dial may stay in libp2p's queue for ever (js-libp2p #3289)
      return await withLoopTimeout(timeoutMs, (timeout, restart) => {
        timeout.addEventListener('abort', () => controller.abort())
        return this.#connect(addresses, controller.signal, (address) => {
          isHandshaking = true
          silence?.restart(this.#limits.dialTimeoutMs)
          // A peer that accepts the connection is probably just slow, and repeated handshakes would keep it so.
          if (peerOfMultiaddr(address) !== undefined) restart((timeoutMs = this.#limits.handshakeTimeoutMs))
        })
      })
    } catch (error) {
      this.#counters.dialsFailed++
      throw new DialError(
        this.#stopped
          ? STOPPING
          : describeDialError(error, controller.signal.aborted ? timeoutMs : this.#limits.addressDialTimeoutMs),
        { cause: error }
      )
    } finally {
      silence?.cancel()
      this.#running.delete(controller)
    }
  }

  /**
   * Dials the first address. If that takes too long, the other addresses are probed with plain TCP connections
   * (`AddressProber`). When one of them accepts, the dial to the first address is aborted and the reachable
   * address is dialled. The addresses are not passed to libp2p in one call, because libp2p would try them one by one.
   */
  async #connect(
    [first, ...others]: readonly Libp2pMultiaddr[],
    signal: AbortSignal,
    onHandshake: OnHandshake
  ): Promise<Connection> {
    if (first === undefined) throw new Error('there is no address to dial')
    if (others.length === 0) return await this.#dialAddress(first, signal, onHandshake)
    const headStart = new AbortController()
    let reachable: AddressProber | undefined
    const tryOthers = (): AddressProber =>
      (reachable ??= new AddressProber(others, () => {
        headStart.abort()
      }))
    const timer = setTimeout(tryOthers, HEAD_START_MS)
    const stop = (): void => {
      reachable?.end()
    }
    signal.addEventListener('abort', stop)
    const errors: unknown[] = []
    const attempt = async (address: Libp2pMultiaddr, until: AbortSignal): Promise<Connection | undefined> =>
      await this.#dialAddress(address, until, onHandshake).catch((error: unknown) => {
        errors.push(error)
        return undefined
      })
    try {
      let connection = await attempt(first, AbortSignal.any([signal, headStart.signal]))
      if (connection !== undefined) return connection
      const found = tryOthers()
      while (connection === undefined) {
        const address = await found.next()
        if (address === undefined) break
        connection = await attempt(address, signal)
      }
      // The dial to the first address was aborted because other addresses were reachable. None of those led to the
      // peer, so the first address is dialled again.
      if (connection === undefined && headStart.signal.aborted && !signal.aborted)
        connection = await attempt(first, signal)
      if (connection === undefined)
        throw new AggregateError([...errors, ...found.errors], 'no address leads to the peer')
      return connection
    } finally {
      clearTimeout(timer)
      signal.removeEventListener('abort', stop)
      reachable?.end()
    }
  }

  /**
   * If the peer rejects the cluster secret and this node has a fallback secret, redials immediately. The handshake
   * (`encrypter.ts`) switches to the other secret by itself.
   */
  async #dialAddress(address: Libp2pMultiaddr, signal: AbortSignal, onHandshake: OnHandshake): Promise<Connection> {
    const onProgress = ({ type }: { type: string }): void => {
      if (type === HANDSHAKE_STARTED) onHandshake(address)
    }
    const dial = async (): Promise<Connection> =>
      relayOfMultiaddr(address) === undefined
        ? await this.#node.dial(address, { signal, onProgress })
        : await this.#node.services.relay.dial(address, signal)
    try {
      return await dial()
    } catch (error) {
      if (!this.#hasFallbackSecret || !isWrongSecret(error)) throw error
      return await dial()
    }
  }
}
