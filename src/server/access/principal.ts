import { createHash } from 'node:crypto'
import { isReservedChannel, keyText } from '../../base/index.ts'
import type { KvErrorDetail } from '../../base/index.ts'
import { isSentinelEvent, readableKey } from '../../ports/index.ts'
import type { Topic } from '../../ports/index.ts'
import type { MapToken } from '../../../protocols/cluster/index.ts'
import type { ScriptPermissions } from '../../../protocols/kv/index.ts'

/** `write` includes `read`: conditions, increments and `GETSET` would tell a writer the values anyway. */
export type Permission = 'read' | 'write'

export type Permissions = Pick<MapToken, 'isAdmin' | 'read' | 'write' | 'databases' | 'mayRunScripts'>

interface Pattern {
  readonly bytes: Uint8Array
  readonly isPrefix: boolean
}

const NAMES_WITHOUT_CREDENTIALS = ['(local)', '(insecure)', '(anonymous)']
const NO_BYTES = new Uint8Array(0)

/**
 * The channel prefixes of keyspace notifications, which reveal key names: the first in its channel names, the second in
 * its messages.
 */
const NOTIFICATION_STARTS = ['__keyspace@', '__keyevent@']
const NOTIFICATION = /^__key(space|event)@(\d{1,10})__:/

const patternOf = (text: string): Pattern =>
  text.endsWith('*')
    ? { bytes: Buffer.from(text.slice(0, -1)), isPrefix: true }
    : { bytes: Buffer.from(text), isPrefix: false }

function beginsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  for (let at = 0; at < prefix.length; at++) if (key[at] !== prefix[at]) return false
  return true
}

/**
 * An authenticated client and its permissions. Each check method returns the error for the client, or undefined if
 * access is allowed.
 */
export class Principal {
  /** The token's name. Other principals have a name in brackets, which no token can have. */
  readonly name: string
  readonly isAdmin: boolean
  /** The permissions as granted, for showing them to the client. */
  readonly permissions: Permissions
  /** Returns an error once the permissions have ended, as by a revocation. Undefined if they cannot end. */
  readonly invalidation: (() => KvErrorDetail | undefined) | undefined
  readonly #readable: readonly Pattern[]
  readonly #writable: readonly Pattern[]
  readonly #databases: readonly number[]
  /** A canonical form of the permissions, equal for all principals that may read and write the same keys. */
  readonly #permissionsText: string

  constructor(name: string, permissions: Permissions, invalidation?: () => KvErrorDetail | undefined) {
    const { isAdmin, read, write, databases, mayRunScripts } = permissions
    this.name = name
    this.isAdmin = isAdmin
    this.permissions = { isAdmin, read, write, databases, ...(mayRunScripts && { mayRunScripts }) }
    this.invalidation = invalidation
    this.#writable = write.map(patternOf)
    this.#readable = [...this.#writable, ...read.map(patternOf)]
    this.#databases = databases
    this.#permissionsText = JSON.stringify([read.toSorted(), write.toSorted()])
  }

  /** False for a client that is trusted, or rejected, because of its address alone. */
  get hasCredentials(): boolean {
    return !NAMES_WITHOUT_CREDENTIALS.includes(this.name)
  }

  /** Whether it has the permission for any key at all. */
  hasPermission(permission: Permission): boolean {
    return this.isAdmin || (permission === 'read' ? this.#readable : this.#writable).length > 0
  }

  may(permission: Permission, database: number, key: Uint8Array): boolean {
    if (this.isAdmin) return true
    return this.#coversDatabase(database) && this.#hasName(permission, key)
  }

  authorizeKey(permission: Permission, database: number, key: Uint8Array): KvErrorDetail | undefined {
    return this.may(permission, database, key)
      ? undefined
      : this.forbidden(`${permission} the key ${readableKey(key)} in database ${database}`)
  }

  /**
   * Checks the permission for every possible key that begins with `prefix`, whether it exists or not. A single prefix
   * of the token must cover them all.
   */
  authorizePrefix(
    permission: Permission,
    database: number | 'all',
    prefix: Uint8Array = NO_BYTES
  ): KvErrorDetail | undefined {
    if (this.#coversPrefix(permission, database, prefix)) return undefined
    return this.forbidden(
      `${permission} all keys${prefix.length === 0 ? '' : ` with the prefix ${readableKey(prefix)}`} in ${database === 'all' ? 'all databases' : `database ${database}`}`
    )
  }

  /**
   * Checks the permission for a pub/sub topic: `read` to subscribe, and `write` to publish. Channel names are matched
   * against the token's keys and prefixes, regardless of database. For a pattern, the token must cover the whole prefix
   * before the first special character. Keyspace notifications need permission for the keys that they may name.
   */
  authorizeTopic(permission: Permission, { kind, name }: Topic): KvErrorDetail | undefined {
    if (this.isAdmin) return undefined
    const text = keyText(name)
    if (permission === 'write' && isReservedChannel(text))
      return this.forbidden(`publish to the reserved channel ${readableKey(name)}`)
    if (isSentinelEvent({ kind, name })) return undefined
    const end = kind === 'pattern' ? text.search(/[*?[\\]/) : -1
    const isExact = end < 0
    const [fixed, start] = isExact ? [name, text] : [name.subarray(0, end), text.slice(0, end)]
    const notification = NOTIFICATION.exec(start)
    if (notification !== null) {
      const [database, key] = [Number(notification[2]), fixed.subarray(notification[0].length)]
      if (notification[1] === 'event') return this.authorizePrefix(permission, database)
      return isExact ? this.authorizeKey(permission, database, key) : this.authorizePrefix(permission, database, key)
    }
    if (!(isExact ? this.#hasName(permission, fixed) : this.#hasPrefix(permission, fixed))) {
      const what = kind === 'pattern' ? 'all channels that match' : 'the channel'
      return this.forbidden(`${permission === 'read' ? 'subscribe' : 'publish'} to ${what} ${readableKey(name)}`)
    }
    const reachesNotifications =
      !isExact && NOTIFICATION_STARTS.some((each) => each.startsWith(start) || start.startsWith(each))
    return reachesNotifications ? this.authorizePrefix(permission, 'all') : undefined
  }

  /**
   * Scopes an idempotency key to the principal's permissions. With unscoped keys, a client could fetch the response to
   * another's request, values included, or block that request. The scope ignores the token's name, so that a retry may
   * use a replacement token.
   */
  scopeIdempotencyKey(database: number, key: Uint8Array): Uint8Array {
    return this.#coversPrefix('write', database, NO_BYTES)
      ? key
      : createHash('sha256').update(this.#permissionsText).update(key).digest()
  }

  /**
   * Returns an error unless the principal may run scripts. Scripts need their own permission: a script can keep a
   * master busy, and a flaw in the interpreter would show it what other scripts have read.
   */
  authorizeScripts(): KvErrorDetail | undefined {
    return this.isAdmin || this.permissions.mayRunScripts === true
      ? undefined
      : this.forbidden('run scripts; that needs a token made with --scripts')
  }

  /** See `Requester.restrictedToken`. */
  get restrictedToken(): string | undefined {
    return this.authorizeScripts() === undefined ? undefined : this.name
  }

  /** The keys that the principal's scripts may access, for the node that runs them. Undefined if unrestricted. */
  scriptPermissions(database: number): ScriptPermissions | undefined {
    if (this.isAdmin) return undefined
    const latin1 = (text: string): string => Buffer.from(text).toString('latin1')
    const granted = (patterns: readonly string[]): string[] =>
      this.#coversDatabase(database) ? patterns.map(latin1) : []
    const { read, write } = this.permissions
    return { who: latin1(this.name), read: granted(read), write: granted(write), publish: write.map(latin1) }
  }

  authorizeAdmin(): KvErrorDetail | undefined {
    return this.isAdmin ? undefined : this.forbidden('do what only administrators may')
  }

  forbidden(what: string): KvErrorDetail {
    return { code: 'forbidden', reason: `the token ${this.name} may not ${what}` }
  }

  #coversPrefix(permission: Permission, database: number | 'all', prefix: Uint8Array): boolean {
    return this.isAdmin || (this.#coversDatabase(database) && this.#hasPrefix(permission, prefix))
  }

  #hasName(permission: Permission, name: Uint8Array): boolean {
    for (const { bytes, isPrefix } of permission === 'read' ? this.#readable : this.#writable) {
      if ((isPrefix || name.length === bytes.length) && beginsWith(name, bytes)) return true
    }
    return false
  }

  #hasPrefix(permission: Permission, prefix: Uint8Array): boolean {
    const patterns = permission === 'read' ? this.#readable : this.#writable
    return patterns.some(({ bytes, isPrefix }) => isPrefix && beginsWith(prefix, bytes))
  }

  #coversDatabase(database: number | 'all'): boolean {
    return this.#databases.length === 0 || (database !== 'all' && this.#databases.includes(database))
  }
}

export const ADMIN_PERMISSIONS: Permissions = { isAdmin: true, read: [], write: [], databases: [] }

/** A client that has not been admitted. It has no permissions. */
export const ANONYMOUS = new Principal('(anonymous)', { ...ADMIN_PERMISSIONS, isAdmin: false })
