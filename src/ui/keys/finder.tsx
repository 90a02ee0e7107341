/** The controls that choose which keys the tree shows. */
import type { JSX } from 'preact'
import type { TokenPermissions } from '../api/index.ts'
import { Button, useDebouncedInput, SelectField, TextField } from '../parts/index.ts'
import { type Bytes, KEY_BYTES_MAX, NO_BYTES, keyText, parseKey } from './bytes.ts'
import { KIND_TITLES } from './collections.ts'
import { DatabaseField, DatabaseList, type DatabaseSize, databaseOf } from './databases.tsx'
import type { KeyFilter } from './key-search.ts'
import { readsAll, scopesOf } from './permissions.ts'

/** The state of the keys view that is kept in the URL. */
export interface KeysLocation extends KeyFilter {
  readonly db: number
  readonly separators: string
  readonly key: Bytes | undefined
}

const DEFAULT_SEPARATORS = '/:'
const SEPARATORS = new Map([
  [DEFAULT_SEPARATORS, '/ and :'],
  ['/', '/'],
  [':', ':'],
  ['.', '.'],
  ['/:.-_', '/ : . - _'],
  ['', 'nothing']
])
const TYPES = new Map([['', 'Any'], ['string', 'String'], ...KIND_TITLES])
const ORDERS = new Map([
  ['asc', 'A to Z'],
  ['desc', 'Z to A']
])

/** Parses the URL's parameters. A missing database or prefix defaults to one that the token may read. */
export function parseLocation(parameters: URLSearchParams, permissions: TokenPermissions): KeysLocation {
  const bytesIn = (name: string): Bytes | undefined =>
    parameters.has(name) ? (parseKey(parameters.get(name) ?? '').slice(0, KEY_BYTES_MAX) as Bytes) : undefined
  const [widest = NO_BYTES] = scopesOf(permissions, 'read')
    .flatMap(({ kind, bytes }) => (kind === 'prefix' ? bytes : []))
    .sort((a, b) => a.length - b.length)
  const separators = parameters.get('folders') ?? DEFAULT_SEPARATORS
  const key = bytesIn('key')
  const type = parameters.get('type') ?? ''
  return {
    db: databaseOf(parameters, permissions),
    prefix: bytesIn('prefix') ?? widest,
    pattern: bytesIn('match') ?? NO_BYTES,
    type: type !== '' && TYPES.has(type) ? type : undefined,
    isReversed: parameters.get('order') === 'desc',
    separators: SEPARATORS.has(separators) ? separators : DEFAULT_SEPARATORS,
    key: key === '' ? undefined : key
  }
}

/** The inverse of `parseLocation`. Omits default values. */
export function parametersFor(
  { db, prefix, pattern, type, isReversed, separators, key }: KeysLocation,
  permissions: TokenPermissions
): Record<string, string> {
  const usual = parseLocation(new URLSearchParams(), permissions)
  return {
    ...((db !== 0 || usual.db !== 0) && { db: String(db) }),
    ...(prefix !== usual.prefix && { prefix: keyText(prefix) }),
    ...(pattern !== '' && { match: keyText(pattern) }),
    ...(type !== undefined && { type }),
    ...(isReversed && { order: 'desc' }),
    ...(separators !== usual.separators && { folders: separators }),
    ...(key !== undefined && { key: keyText(key) })
  }
}

interface SearchFieldProps {
  readonly label: string
  readonly example?: string
  readonly value: Bytes
  readonly onChange: (value: Bytes) => void
}

function SearchField({ label, value, onChange, example }: SearchFieldProps): JSX.Element {
  const input = useDebouncedInput(
    keyText(value),
    (text) => keyText(parseKey(text)),
    (text) => onChange(parseKey(text))
  )
  return (
    <TextField {...input} label={label} type="search" class="mono" placeholder={example} maxLength={KEY_BYTES_MAX} />
  )
}

export function Finder({
  place,
  permissions,
  databases,
  go
}: {
  readonly place: KeysLocation
  readonly permissions: TokenPermissions
  readonly databases: readonly DatabaseSize[]
  readonly go: (to: Partial<KeysLocation>) => void
}): JSX.Element {
  const scopes = scopesOf(permissions, 'read')
  const choice = { db: place.db, onChoose: (db: number) => go({ db, key: undefined }) }
  return (
    <div class="card keys-finder" role="search">
      <div class="keys-finder-fields">
        <SearchField label="Find by prefix" value={place.prefix} onChange={(prefix) => go({ prefix })} />
        <SearchField
          label="Find by pattern"
          example="e.g. user:*:cart"
          value={place.pattern}
          onChange={(pattern) => go({ pattern })}
        />
        <SelectField
          label="Key type"
          options={TYPES}
          value={place.type ?? ''}
          onChange={(type) => go({ type: type || undefined })}
        />
        <SelectField
          label="Key order"
          options={ORDERS}
          value={place.isReversed ? 'desc' : 'asc'}
          onChange={(order) => go({ isReversed: order === 'desc' })}
        />
        <DatabaseField {...choice} permissions={permissions} />
        <SelectField
          label="Folders end at"
          options={SEPARATORS}
          value={place.separators}
          onChange={(separators) => go({ separators })}
        />
      </div>
      <DatabaseList {...choice} databases={databases} />
      {!readsAll(permissions) && (
        <div class="row keys-scopes">
          <span class="muted">The token {permissions.name} may read</span>
          {scopes.map(({ kind, bytes }) => (
            <Button
              onClick={() => {
                go({ [kind]: bytes })
              }}
            >
              <bdi class="mono">
                {keyText(bytes)}
                {kind === 'prefix' && '*'}
              </bdi>
            </Button>
          ))}
        </div>
      )}
    </div>
  )
}
