/**
 * The permissions that a client needs for a command. Each command that is not `keyed` declares one of these, or it does
 * not compile. A `keyed` one needs permission to read all its keys, or to write them all if it writes any.
 */
import type { Principal, Permission } from '../../access/index.js'
import type { KvErrorDetail } from '../../../base/index.js'
import type { Action } from '../execution/action.js'

/**
 * The permission that a command needs. `nothing` requires no authentication. A function returns why an authenticated
 * client may not use these arguments, or undefined.
 */
export type PermissionCheck =
  | 'nothing'
  | ((principal: Principal, args: readonly Buffer[], database: number) => KvErrorDetail | undefined)

export const anyToken: PermissionCheck = () => undefined
export const admin: PermissionCheck = (principal) => principal.authorizeAdmin()
export const mayRunScripts: PermissionCheck = (principal) => principal.authorizeScripts()
export const entireDatabase =
  (right: Permission): PermissionCheck =>
  (principal, _args, database) =>
    principal.authorizePrefix(right, database)

export function authorizeKeys(
  principal: Principal,
  right: Permission,
  database: number,
  keys: readonly Uint8Array[]
): KvErrorDetail | undefined {
  let error: KvErrorDetail | undefined
  if (!principal.isAdmin) for (const key of keys) error ??= principal.authorizeKey(right, database, key)
  return error
}

export const authorizeAction = (principal: Principal, action: Action, database: number): KvErrorDetail | undefined =>
  authorizeKeys(principal, action.isWrite ? 'write' : 'read', database, action.keys)
