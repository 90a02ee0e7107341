import { isPeerId } from '../../base/index.ts'
import type { Logger, Multiaddr, NodeName, PeerId } from '../../base/index.ts'
import type { MapMember, RejectionCode } from '../../../protocols/cluster/index.ts'
import { LAN, WRONG_SECRET } from '../../ports/index.ts'
import type { AddressSource, NamedPeer, NodeOrigin } from '../../ports/index.ts'

/** For this many ms after startup, unreachable nodes are logged at level `info` instead of `warn`. */
const START_MS = 10_000
/** How many messages are remembered, so that they are not logged again. */
const LOGGED_MAX = 1000
/**
 * How many rejections of peers for their invite or version are logged one by one. After that, a line is logged only
 * when the count doubles, so that an outsider cannot flood the log by making up peer ids.
 */
const NON_MEMBERS_LOGGED_MAX = 32

const ONLY_JOINS = 'this node only joins: if there is no cluster yet, start the nodes with --expect COUNT'

/** The nodes that membership (gossip) lists, whether or not the cluster map does. */
export interface KnownNodes {
  members(): ReadonlyArray<{
    readonly record: { readonly name: string; readonly peer: string; readonly multiaddrs: readonly string[] }
  }>
}

/**
 * The name of the node with this peer id or address. Undefined if there is none, or if nodes with different names have
 * used the address.
 */
function nameAt(target: string, known: KnownNodes | undefined): string | undefined {
  const records = known?.members().map(({ record }) => record) ?? []
  const found = records.filter(({ peer, multiaddrs }) => target.endsWith(peer) || multiaddrs.includes(target))
  const names = new Set(found.map(({ name }) => name))
  return names.size === 1 ? [...names][0] : undefined
}

/**
 * Tells operators about problems with connecting to peers and joining the cluster. Each message is logged once, however
 * often the attempt is repeated. Until this node is a member, `/status` also shows the latest problem.
 */
export class ConnectionDiagnostics {
  readonly #log: Logger
  readonly #startedMs: number
  readonly #logged = new Set<string>()
  /** The nodes that the configuration file lists, in its order. */
  readonly #listed: readonly NamedPeer[]
  /** Why the last dial to each of the listed nodes failed, while this node has no cluster. */
  readonly #dialFailures = new Map<NodeName, string>()
  /** The names of the nodes whose last dial failed because their cluster secret differs from this node's. */
  readonly #withOtherSecret = new Set<string>()
  /** The last result of resolving each DNS name and the LAN, as text for operators. */
  readonly #resolutions = new Map<AddressSource, string>()
  readonly #onlyJoins: boolean
  #blocker: string | undefined
  /**
   * Why this node was rejected for lack of an invite. Peers with outdated maps give other reasons, which must not hide
   * this one.
   */
  #ownInviteError: string | undefined
  #nonMemberCount = 0

  constructor(log: Logger, origin: NodeOrigin, nowMs: number) {
    this.#log = log
    this.#listed = origin.kind === 'named' ? origin.peers : []
    this.#onlyJoins = origin.kind === 'joiner'
    this.#startedMs = nowMs
  }

  /**
   * The known reasons why this node is not a member. Only one unreachable node is reported: the first in the
   * configuration file's order, because the file's first node bootstraps the cluster. A node with the wrong secret
   * takes priority, since waiting will not fix that.
   */
  blockers(connected: readonly NodeName[]): string[] {
    if (this.#ownInviteError !== undefined) return [this.#ownInviteError]
    const unreached = this.#listed.filter(({ name }) => this.#dialFailures.has(name) && !connected.includes(name))
    const named = unreached.find(({ name }) => this.#dialFailures.get(name) === WRONG_SECRET) ?? unreached[0]
    const failure =
      named && `${named.name} cannot be reached at ${named.multiaddr}: ${this.#dialFailures.get(named.name)}`
    return [failure, this.#blocker].filter((text) => text !== undefined)
  }

  /** The addresses that the DNS names and the LAN resolve to, as text for operators. */
  get resolutions(): string[] {
    return [...this.#resolutions.values(), ...(this.#onlyJoins && this.#resolutions.size > 0 ? [ONLY_JOINS] : [])]
  }

  /** Called when the first lookup of an address source (a DNS name, or mDNS on the LAN) has started. */
  onSourceQueried(source: AddressSource, hasCluster: boolean): void {
    if (this.#onlyJoins && !hasCluster && source === LAN) this.#log.info(ONLY_JOINS)
    this.#resolutions.set(source, source === LAN ? 'mDNS has not responded yet' : `${source} is not resolved yet`)
  }

  /** Logs the result of resolving an address source, if it differs from the previous one. */
  onSourceResolved(source: AddressSource, response: string, isError: boolean): void {
    if (this.#resolutions.get(source) === response) return
    this.#resolutions.set(source, response)
    if (isError) this.#log.warn('cannot look for other nodes', { source, reason: response })
    else if (this.#isNew(response)) this.#log.info('looked for other nodes', { source, result: response })
  }

  /** Whether this node is no member, and was told that it needs an invite. */
  get lacksInvite(): boolean {
    return this.#ownInviteError !== undefined
  }

  /** Whether one of these nodes, or by default of all that were dialled by name, has a different cluster secret. */
  hasOtherSecret(names: readonly string[] = [...this.#withOtherSecret]): boolean {
    return names.some((name) => this.#withOtherSecret.has(name))
  }

  /** Returns a message that these nodes cannot be reached. It says so if one has a different cluster secret. */
  unreachedText(names: readonly string[]): string {
    return `${names.join(', ')} cannot be reached${this.hasOtherSecret(names) ? `: ${WRONG_SECRET}` : ''}`
  }

  /** Forgets the recorded reasons why this node could not join a cluster. To be called once they no longer apply. */
  clearBlocker(): void {
    this.#blocker = undefined
    this.#ownInviteError = undefined
    this.#dialFailures.clear()
  }

  /**
   * Logs a failed dial, and remembers its reason while this node belongs to no cluster.
   * @param target a peer id, or an address, which may end with a peer id
   * @param members the cluster's members; undefined if this node belongs to no cluster yet
   */
  onDialFailed(
    target: string,
    reason: string,
    members: ReadonlyArray<Pick<MapMember, 'name' | 'peer'>> | undefined,
    nowMs: number,
    known?: KnownNodes
  ): void {
    const listed = this.#listed.find(({ multiaddr }) => multiaddr === target)
    if (members === undefined) {
      if (listed === undefined) this.#blocker = `${target} cannot be reached: ${reason}`
      else this.#dialFailures.set(listed.name, reason)
    }
    const name = (members?.find(({ peer }) => peer !== undefined && target.endsWith(peer)) ?? listed)?.name
    if (name !== undefined && reason === WRONG_SECRET) this.#withOtherSecret.add(name)
    else if (name !== undefined) this.#withOtherSecret.delete(name)
    // Log expected failures as `info`: just after startup, other nodes may not run yet, and former members are still
    // dialled for a while. A wrong secret is always a warning.
    const isOutsider = members !== undefined && name === undefined && (isPeerId(target) || target.includes('/p2p/'))
    const level = (isOutsider || nowMs - this.#startedMs < START_MS) && reason !== WRONG_SECRET ? 'info' : 'warn'
    if (!this.#isNew(`${target} ${reason} ${level}`)) return
    const shown = name ?? nameAt(target, known)
    this.#log[level](isOutsider ? 'a node that is not a member cannot be reached' : 'a node cannot be reached', {
      ...(shown === undefined ? {} : { name: shown }),
      target,
      reason
    })
  }

  /** This node rejects a peer. The peer logs the reason as well, so either log explains why the two do not connect. */
  onRejectingPeer(
    peer: PeerId,
    name: NodeName | undefined,
    code: RejectionCode,
    reason: string,
    hasNoCluster: boolean
  ): void {
    if (hasNoCluster) this.#blocker = `${name ?? peer} was rejected: ${reason}`
    if (!this.#isNew(`reject ${peer} ${code} ${reason}`)) return
    const count = code === 'not_invited' || code === 'version' ? ++this.#nonMemberCount : 0
    const fields = { name, peer, code, reason }
    if (count <= NON_MEMBERS_LOGGED_MAX) this.#log.warn('rejected a peer', fields)
    else if (Number.isInteger(Math.log2(count)))
      this.#log.warn('rejected many peers for their invite or version; this is the last one', {
        ...fields,
        sinceStart: count
      })
  }

  /** A peer rejects this node. */
  onRejectedByPeer(by: PeerId, name: NodeName, code: RejectionCode, reason: string, isMember: boolean): void {
    if (code === 'not_invited' && !isMember) this.#ownInviteError = `${name} rejected this node: ${reason}`
    else if (code === 'name_taken') {
      this.#blocker = `this node is no member and holds no data, because its name is bound to another peer id: ${reason}`
    } else if (!isMember) this.#blocker = `${name} rejected this node: ${reason}`
    if (!this.#isNew(`refused ${by} ${code} ${reason}`)) return
    this.#log.warn('this node was rejected', { by: name, peer: by, code, reason })
  }

  /** A second process with a member's identity connected to this node. */
  onMemberDuplicated(peer: PeerId, name: NodeName | undefined, copy: Multiaddr): void {
    if (!this.#isNew(`doubled ${peer} ${copy}`)) return
    this.#log.warn(
      "a second process has the identity of a member that is alive: it runs on a copy of that member's data directory, and is rejected; stop the copy, or keep it from reaching this cluster",
      { name, peer, duplicate: copy }
    )
  }

  /** A second process with this node's identity connected to another node. */
  onSelfDuplicated(by: string, copy: Multiaddr): void {
    if (!this.#isNew(`copy ${copy}`)) return
    this.#log.warn(
      "a second process has the identity of this node: it runs on a copy of this node's data directory, and members that know the original reject it; stop the copy, or keep it from reaching this cluster",
      { duplicate: copy, by }
    )
  }

  /**
   * Warns once that this node's cluster map is outdated: an unknown peer has a newer map of the same cluster, and none
   * of the members that this node knows is connected.
   */
  onOutdatedMap(peer: PeerId, name: NodeName | undefined): void {
    if (!this.#isNew(`outdated ${peer}`)) return
    this.#log.warn(
      'a peer that joined while this node was away has a newer map of this cluster, and no member that this node knows can be reached. If this node was declared lost, its own data is outdated: in that case, stop this node, move its data directory away, and start it again',
      { name, peer, warningCode: 'GOKEYDB_OUTDATED_MAP' }
    )
  }

  /** Whether the message with this key has not been logged yet. From now on, it counts as logged. */
  #isNew(key: string): boolean {
    if (this.#logged.has(key)) return false
    if (this.#logged.size > LOGGED_MAX) this.#logged.clear()
    this.#logged.add(key)
    return true
  }
}
