/** The controls that choose which keys the tree shows. */
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { TokenPermissions } from '../api/index.js'
import { Button, Field } from '../parts/index.js'
import { type Bytes, KEY_BYTES_MAX, NO_BYTES, keyText, parseKey } from './bytes.js'
import { scopesOf } from './permissions.js'

/** The state of the keys view that is kept in the URL. */
export interface KeysLocation {
  readonly db: number
  readonly prefix: Bytes
  readonly separators: string
  readonly key: Bytes | undefined
}

const DATABASE_MAX = 65_535
const TYPING_MS = 250
const DEFAULT_SEPARATORS = '/:'
const SEPARATORS = new Map([
  [DEFAULT_SEPARATORS, '/ and :'],
  ['/', '/'],
  [':', ':'],
  ['.', '.'],
  ['/:.-_', '/ : . - _'],
  ['', 'nothing']
])

const parseDatabase = (text: string): number | undefined =>
  /^\d{1,5}$/.test(text) && Number(text) <= DATABASE_MAX ? Number(text) : undefined

/** Parses the URL's parameters. A missing database or prefix defaults to one that the token may read. */
export function parseLocation(parameters: URLSearchParams, permissions: TokenPermissions): KeysLocation {
  const bytesIn = (name: string): Bytes | undefined =>
    parameters.has(name) ? (parseKey(parameters.get(name) ?? '').slice(0, KEY_BYTES_MAX) as Bytes) : undefined
  const [widest = NO_BYTES] = scopesOf(permissions, 'read')
    .flatMap(({ kind, bytes }) => (kind === 'prefix' ? bytes : []))
    .sort((a, b) => a.length - b.length)
  const separators = parameters.get('folders') ?? DEFAULT_SEPARATORS
  const key = bytesIn('key')
  return {
    db: parseDatabase(parameters.get('db') ?? '') ?? permissions.db[0] ?? 0,
    prefix: bytesIn('prefix') ?? widest,
    separators: SEPARATORS.has(separators) ? separators : DEFAULT_SEPARATORS,
    key: key === '' ? undefined : key
  }
}

/** The inverse of `parseLocation`. Omits default values. */
export function parametersFor(
  { db, prefix, separators, key }: KeysLocation,
  permissions: TokenPermissions
): Record<string, string> {
  const usual = parseLocation(new URLSearchParams(), permissions)
  return {
    ...((db !== 0 || usual.db !== 0) && { db: String(db) }),
    ...(prefix !== usual.prefix && { prefix: keyText(prefix) }),
    ...(separators !== usual.separators && { folders: separators }),
    ...(key !== undefined && { key: keyText(key) })
  }
}

/**
 * Debounces a text input: `take` gets the text once the user pauses typing. If `shown` changes for another reason, it
 * replaces the text.
 */
function useDebouncedInput(
  shown: string,
  means: (text: string) => string,
  take: (text: string) => void
): { value: string; onInput: (event: { currentTarget: HTMLInputElement }) => void } {
  const [text, setText] = useState(shown)
  const latest = useRef({ take, taken: shown })
  latest.current.take = take
  useEffect(() => {
    if (shown !== latest.current.taken) setText((latest.current.taken = shown))
  }, [shown])
  useEffect(() => {
    if (means(text) === shown) return undefined
    const timer = setTimeout(() => {
      latest.current.taken = means(text)
      latest.current.take(text)
    }, TYPING_MS)
    return () => {
      clearTimeout(timer)
    }
  }, [text])
  return {
    value: text,
    onInput: (event) => {
      setText(event.currentTarget.value)
    }
  }
}

export function Finder({
  place,
  permissions,
  go
}: {
  readonly place: KeysLocation
  readonly permissions: TokenPermissions
  readonly go: (to: Partial<KeysLocation>) => void
}): JSX.Element {
  const db = useDebouncedInput(
    String(place.db),
    (text) => String(parseDatabase(text) ?? place.db),
    (text) => {
      go({ db: parseDatabase(text) ?? place.db, key: undefined })
    }
  )
  const prefix = useDebouncedInput(
    keyText(place.prefix),
    (text) => keyText(parseKey(text)),
    (text) => {
      go({ prefix: parseKey(text) })
    }
  )
  const scopes = scopesOf(permissions, 'read')
  const databases = [...new Set([...permissions.db, place.db])]
  return (
    <div class="card keys-finder" role="search">
      <div class="keys-finder-fields">
        <Field label="Find by prefix">
          {(control) => (
            <input
              {...control}
              {...prefix}
              type="search"
              class="mono"
              maxLength={KEY_BYTES_MAX}
              autocomplete="off"
              autocapitalize="off"
              spellcheck={false}
            />
          )}
        </Field>
        <Field label="Database" error={parseDatabase(db.value) === undefined ? '0 to 65,535' : undefined}>
          {(control) =>
            permissions.db.length === 0 ? (
              <input {...control} {...db} type="number" min={0} max={DATABASE_MAX} />
            ) : (
              <select
                {...control}
                value={place.db}
                onChange={(event) => {
                  go({ db: Number(event.currentTarget.value), key: undefined })
                }}
              >
                {databases.map((each) => (
                  <option value={each}>{each}</option>
                ))}
              </select>
            )
          }
        </Field>
        <Field label="Folders end at">
          {(control) => (
            <select
              {...control}
              value={place.separators}
              onChange={(event) => {
                go({ separators: event.currentTarget.value })
              }}
            >
              {[...SEPARATORS].map(([separators, name]) => (
                <option value={separators}>{name}</option>
              ))}
            </select>
          )}
        </Field>
      </div>
      {!scopes.some(({ kind, bytes }) => kind === 'prefix' && bytes === '') && (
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
