import { outcomeByCode } from '../../base/index.ts'
import type { KvErrorCode, KvErrorDetail, Logger, PeerId, Signatures } from '../../base/index.ts'
import type { NodeApi } from '../../ports/index.ts'
import { certificateError, certifiedName, InProcessSocket } from '../../net/sockets/index.ts'
import type { MapToken } from '../../../protocols/cluster/index.ts'
import type { Caller } from './caller.ts'
import { ClientLimiter } from './limits.ts'
import { ADMIN_PERMISSIONS, Principal } from './principal.ts'
import { RateLimitedLogger } from './rate-limited-logger.ts'
import { hashSecret, isOwnSecret, parseProof, redactSecrets } from './secrets.ts'
import type { Proof } from './secrets.ts'

/**
 * In place of a token, a client may present a timestamp signed with a member's private key (a proof). It is valid for
 * this many ms before and after that timestamp, because the signer's clock may differ from the cluster's.
 */
const PROOF_MS = 60_000
/** How often long-lived requests are checked for a revoked or expired token, in ms. */
const RECHECK_MS = 250

const HOW =
  'make one on a member\'s machine with "gokeydb token create NAME --write \'*\'" (to monitor: --read none; to back up or administer: --admin), and send it as "Authorization: Bearer TOKEN", with AUTH, or in GOKEYDB_TOKEN'
const unauthorized = (reason: string): KvErrorDetail => ({ code: 'unauthorized', reason })
const REMOTE_NEEDS_TOKEN = unauthorized(`clients on other machines or behind a proxy need a token; ${HOW}`)
const LOCAL_HOW = `${HOW}; the command line needs none if its user may read the node's data directory, or another member's with --data DIR`
const ALL_NEED_TOKEN = unauthorized(`this node requires a token from every client; ${LOCAL_HOW}`)
const LOCAL_NEEDS_TOKEN = unauthorized(
  `since the cluster's first token or revocation, clients on a node's own machine need a token too; ${LOCAL_HOW}`
)
const UNKNOWN = unauthorized('the token is wrong, or was revoked; "gokeydb token list" shows the valid ones')
const OTHER_USER = unauthorized('the user name must be the name of the token, or "default"')
const UNKNOWN_CERTIFICATE = unauthorized(
  'no token has the name (CN) in the client\'s certificate; "gokeydb token create NAME" gives that name its permissions'
)
const ENDED_CERTIFICATE = unauthorized("the client's certificate has expired; connect again with a new one")
const FALSE_PROOF = unauthorized('the key in that data directory is not that of a member of this cluster')
const OLD_PROOF = unauthorized(
  `the proof of a member's key is too old, or the clocks of this machine and the cluster differ by more than ${PROOF_MS / 1000} s`
)
const NO_MAP: KvErrorDetail = { code: 'not_ready', reason: 'it belongs to no cluster yet, so it knows no tokens' }

const LOCAL = new Principal('(local)', ADMIN_PERMISSIONS)
const INSECURE = new Principal('(insecure)', ADMIN_PERMISSIONS)
const NO_TOKENS: readonly MapToken[] = []

export interface AuthenticatorOptions {
  /**
   * Which clients are administrators without a token: local ones until the cluster's `first-token` (the default),
   * `local` ones or `none` (`network.require_token`), or `all` (`--insecure`).
   */
  readonly trusts?: 'first-token' | 'local' | 'none' | 'all'
  /** This node, and its machine's Unix time in ms. A proof of its own key is accepted even while it is no member. */
  readonly own?: { readonly peer: PeerId; readonly wallMs: () => number } | undefined
  /** The cluster's time, as Unix time in ms. Without it, tokens that expire count as expired. */
  readonly timeMs?: () => number
  /** Verifies signatures. If unset, no proof of a member's key is accepted. */
  readonly verify?: Signatures['verify']
  /** If unset, clients have no quota. */
  readonly limits?: ClientLimiter
}

export interface PresentedCredentials {
  readonly secret?: string | undefined
  /** The user name. Only the Redis protocol has one. */
  readonly user?: string | undefined
  /** Whether a proxy has passed the request on. */
  readonly isForwarded?: boolean
}

/** Authenticates clients against the tokens in this node's copy of the cluster map, without contacting other nodes. */
export class Authenticator {
  readonly limits: ClientLimiter
  /** The rate-limited logger for all lines that clients can trigger. */
  readonly log: RateLimitedLogger
  readonly #node: Pick<NodeApi, 'accessList'>
  readonly #options: Required<Omit<AuthenticatorOptions, 'limits'>>
  /** A local client under the default rule. Its open connections and requests end with the first token. */
  readonly #untilFirstToken = new Principal(LOCAL.name, ADMIN_PERMISSIONS, () => {
    const list = this.#node.accessList()
    // The last token leaves only `revokedEpoch` behind, which the revocation of a node sets too.
    return list?.tokens === undefined && list?.revokedEpoch === undefined ? undefined : LOCAL_NEEDS_TOKEN
  })
  #tokens = NO_TOKENS
  #byHash = new Map<string, Principal>()
  /** Caches the principal of each valid secret, so that requests need no hashing. At most one entry for each token. */
  readonly #bySecret = new Map<string, Principal>()
  /** The principals of connections with a certificate. Each becomes invalid when its token or certificate does. */
  readonly #certified = new WeakMap<Caller, Principal>()
  readonly #longLived = new Set<() => void>()
  #timer: NodeJS.Timeout | undefined

  constructor(
    node: Pick<NodeApi, 'accessList'>,
    log: Logger,
    {
      trusts = 'first-token',
      own,
      timeMs = () => Infinity,
      verify = () => false,
      limits = new ClientLimiter()
    }: AuthenticatorOptions = {}
  ) {
    this.limits = limits
    this.#node = node
    this.log = new RateLimitedLogger(log)
    this.#options = { trusts, own, timeMs, verify }
  }

  get hasTokens(): boolean {
    return (this.#node.accessList()?.tokens?.length ?? 0) > 0
  }

  /**
   * Returns the client's principal, or the reason for rejecting it. A token takes precedence over a certificate. Both
   * apply even where none is required, so that their restrictions can be tested locally.
   */
  identify(caller: Caller, { secret, user, isForwarded = false }: PresentedCredentials): Principal | KvErrorDetail {
    if (secret !== undefined && isOwnSecret(secret)) return this.#authenticateSecret(secret, user)
    if (caller.socket instanceof InProcessSocket) return LOCAL
    const name = certifiedName(caller.socket)
    if (name !== undefined) return this.#authenticateCertificate(caller, name)
    const { trusts } = this.#options
    const isLocal = caller.isLocal && !isForwarded
    if (isLocal && trusts === 'local') return LOCAL
    if (isLocal && trusts === 'first-token' && this.#untilFirstToken.invalidation?.() === undefined)
      return this.#untilFirstToken
    if (trusts === 'all') return INSECURE
    const error = certificateError(caller.socket)
    if (error !== undefined)
      return unauthorized(
        `the client's certificate is not accepted (${error}); present a valid one of an authority in network.tls.ca, or a token`
      )
    if (secret !== undefined) return UNKNOWN
    return trusts === 'none' ? ALL_NEED_TOKEN : isLocal ? LOCAL_NEEDS_TOKEN : REMOTE_NEEDS_TOKEN
  }

  /** Calls `end` once, soon after the principal has become invalid. @returns a function that cancels this */
  whenInvalidated({ invalidation }: Principal, end: (detail: KvErrorDetail) => void): () => void {
    if (invalidation === undefined) return () => {}
    const cancel = (): void => {
      this.#longLived.delete(check)
      if (this.#longLived.size > 0) return
      clearInterval(this.#timer)
      this.#timer = undefined
    }
    const check = (): void => {
      const detail = invalidation()
      if (detail === undefined) return
      cancel()
      end(detail)
    }
    this.#longLived.add(check)
    this.#timer ??= setInterval(() => {
      for (const each of this.#longLived) each()
    }, RECHECK_MS).unref()
    return cancel
  }

  /**
   * Writes an audit line. Actions that an administrator has executed are never suppressed by rate limiting.
   * @param outcome `done`, or the code of the error
   */
  audit(principal: Principal, address: string | undefined, act: string, outcome: string): void {
    const who = principal.name
    const mayHaveChanged = principal.isAdmin && outcomeByCode[outcome as KvErrorCode] !== 'unchanged'
    this.log.write(
      'info',
      'audit',
      { who, clientAddress: address, act: redactSecrets(act), outcome },
      `${who} ${outcome} ${mayHaveChanged ? act : ''}`
    )
  }

  /**
   * Logs that a client was rejected. Nothing is logged without an address: such a client has already disconnected, and
   * may have been a local one that needs no token.
   */
  recordRejection(address: string | undefined): void {
    if (address !== undefined)
      this.log.warn('a client without a valid token was rejected (docs/reference/security.md)', {
        clientAddress: address
      })
  }

  #authenticateSecret(secret: string, user: string | undefined): Principal | KvErrorDetail {
    const hasMap = this.#refresh()
    const found = this.#bySecret.get(secret) ?? this.#find(secret)
    if (!hasMap && !(found instanceof Principal)) return NO_MAP
    if (!(found instanceof Principal)) return found
    return user !== undefined && user !== 'default' && user !== found.name
      ? OTHER_USER
      : (found.invalidation?.() ?? found)
  }

  #find(secret: string): Principal | KvErrorDetail {
    const proof = parseProof(secret)
    if (proof !== undefined) return this.#authenticateProof(proof)
    const found = this.#byHash.get(hashSecret(secret))
    if (found !== undefined) this.#bySecret.set(secret, found)
    return found ?? UNKNOWN
  }

  #authenticateCertificate(caller: Caller, name: string): Principal | KvErrorDetail {
    const known = this.#certified.get(caller)
    if (known !== undefined && known.invalidation?.() === undefined) return known
    if (!this.#refresh()) return NO_MAP
    const token = this.#tokens.find((each) => each.name === name)
    if (token === undefined) return UNKNOWN_CERTIFICATE
    const found = new Principal(
      name,
      token,
      () =>
        this.#checkTokenValidity(token) ?? (certifiedName(caller.socket) === undefined ? ENDED_CERTIFICATE : undefined)
    )
    this.#certified.set(caller, found)
    return found.invalidation?.() ?? found
  }

  #authenticateProof({ peer, signedAtMs, statement, signature }: Proof): Principal | KvErrorDetail {
    const member = (): { readonly name: string } | undefined => {
      const list = this.#node.accessList()
      return list?.admission?.revoked.includes(peer) === true
        ? undefined
        : list?.members.find((each) => each.peer === peer)
    }
    const isRecent = (): boolean => Math.abs(this.#options.timeMs() - signedAtMs) <= PROOF_MS
    const name = member()?.name
    const { own } = this.#options
    const isOwn = peer === own?.peer
    // This node's key signs by this machine's clock, and its operator must get in even if that clock is wrong.
    if (!isRecent() && !(isOwn && Math.abs(own.wallMs() - signedAtMs) <= PROOF_MS)) return OLD_PROOF
    if ((name === undefined && !isOwn) || !this.#options.verify(peer, statement, signature)) return FALSE_PROOF
    // The command line signs with this key by default, so a long request of it must not end after a minute.
    if (isOwn) return new Principal(`(key of ${name ?? 'this node'})`, ADMIN_PERMISSIONS)
    return new Principal(`(key of ${name})`, ADMIN_PERMISSIONS, () =>
      member() === undefined ? FALSE_PROOF : isRecent() ? undefined : OLD_PROOF
    )
  }

  /**
   * Reloads the tokens from the cluster map. A token that is still there keeps its principal. @returns false if there
   * is no map
   */
  #refresh(): boolean {
    const list = this.#node.accessList()
    const tokens = list?.tokens ?? NO_TOKENS
    if (tokens !== this.#tokens) {
      this.#tokens = tokens
      this.#byHash = new Map(
        tokens.map((token) => [
          token.hash,
          this.#byHash.get(token.hash) ?? new Principal(token.name, token, () => this.#checkTokenValidity(token))
        ])
      )
      this.#bySecret.clear()
    }
    return list !== undefined
  }

  #checkTokenValidity({ name, hash, expiresAtMs }: MapToken): KvErrorDetail | undefined {
    this.#refresh()
    if (!this.#byHash.has(hash)) return UNKNOWN
    return expiresAtMs === undefined || this.#options.timeMs() < expiresAtMs
      ? undefined
      : unauthorized(`the token ${name} has expired; revoke it, and make a new one`)
  }
}
