/**
 * What the user's token allows, so that the web UI offers only that. The node enforces the permissions
 * (`src/server/access/principal.ts`).
 */
import type { Rights } from '../api/index.js'
import { type Bytes, fromText } from './bytes.js'

/** One key, or all keys with a prefix. */
export interface Scope {
  readonly kind: 'key' | 'prefix'
  readonly bytes: Bytes
}

export function scopesOf({ admin, read, write }: Rights, right: 'read' | 'write'): Scope[] {
  const patterns = admin ? ['*'] : right === 'read' ? new Set([...write, ...read]) : write
  return [...patterns].map((pattern) =>
    pattern.endsWith('*')
      ? { kind: 'prefix', bytes: fromText(pattern.slice(0, -1)) }
      : { kind: 'key', bytes: fromText(pattern) }
  )
}

export function allows(rights: Rights, right: 'read' | 'write', db: number, { kind, bytes }: Scope): boolean {
  if (rights.db.length > 0 && !rights.db.includes(db)) return false
  return scopesOf(rights, right).some((scope) =>
    scope.kind === 'prefix' ? bytes.startsWith(scope.bytes) : kind === 'key' && bytes === scope.bytes
  )
}
