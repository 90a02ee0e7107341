/**
 * What the user's token allows, so that the web UI offers only that. The node enforces the permissions
 * (`src/server/access/principal.ts`).
 */
import type { TokenPermissions } from '../api/index.ts'
import { type Bytes, fromText } from './bytes.ts'

/** One key, or all keys with a prefix. */
export interface Scope {
  readonly kind: 'key' | 'prefix'
  readonly bytes: Bytes
}

export function scopesOf({ admin, read, write }: TokenPermissions, permission: 'read' | 'write'): Scope[] {
  const patterns = admin ? ['*'] : permission === 'read' ? new Set([...write, ...read]) : write
  return [...patterns].map((pattern) =>
    pattern.endsWith('*')
      ? { kind: 'prefix', bytes: fromText(pattern.slice(0, -1)) }
      : { kind: 'key', bytes: fromText(pattern) }
  )
}

/** Whether the token may read every key of the databases that it may use. */
export const readsAll = (permissions: TokenPermissions): boolean =>
  scopesOf(permissions, 'read').some(({ kind, bytes }) => kind === 'prefix' && bytes === '')

export function allows(
  permissions: TokenPermissions,
  permission: 'read' | 'write',
  db: number,
  { kind, bytes }: Scope
): boolean {
  if (permissions.db.length > 0 && !permissions.db.includes(db)) return false
  return scopesOf(permissions, permission).some((scope) =>
    scope.kind === 'prefix' ? bytes.startsWith(scope.bytes) : kind === 'key' && bytes === scope.bytes
  )
}
