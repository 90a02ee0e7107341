/**
 * The permissions that a client needs for a command. Each command that is not `keyed` declares one of these, or it does
 * not compile. A `keyed` one needs permission to read all its keys, or to write them all if it writes any.
 */
import type { Principal, Right } from '../../access/index.js'
import type { KvErrorDetail } from '../../../base/index.js'
import type { Action } from '../execution/action.js'

/**
 * `nothing`: not even a token. A function says why a known client may not use these arguments, or returns undefined.
 */
export type Need =
  | 'nothing'
  | ((principal: Principal, args: readonly Buffer[], database: number) => KvErrorDetail | undefined)

export const anyToken: Need = () => undefined
export const admin: Need = (principal) => principal.adminProblem()
export const mayRunScripts: Need = (principal) => principal.scriptProblem()
export const wholeDatabase =
  (right: Right): Need =>
  (principal, _args, database) =>
    principal.prefixProblem(right, database)

export function rightsProblem(
  principal: Principal,
  right: Right,
  database: number,
  keys: readonly Uint8Array[]
): KvErrorDetail | undefined {
  let problem: KvErrorDetail | undefined
  if (!principal.isAdmin) for (const key of keys) problem ??= principal.keyProblem(right, database, key)
  return problem
}

export const actionProblem = (principal: Principal, action: Action, database: number): KvErrorDetail | undefined =>
  rightsProblem(principal, action.isWrite ? 'write' : 'read', database, action.keys)
