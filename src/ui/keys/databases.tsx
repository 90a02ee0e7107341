/** The choice of a database, which the keys, the queues and the console share. */
import type { FunctionComponent, JSX } from 'preact'
import { type Loaded, type TokenPermissions, useJson } from '../api/index.ts'
import {
  Button,
  ErrorNotice,
  formatCount,
  pluralize,
  useDebouncedInput,
  SelectField,
  TextField
} from '../parts/index.ts'

export interface DatabaseSize {
  readonly db: number
  readonly keys: number
}

interface Choice {
  readonly db: number
  readonly onChoose: (db: number) => void
}

const DATABASE_MAX = 65_535
const LISTED_COUNT_MAX = 32
const POLL_MS = 5000

export const parseDatabase = (text: string): number | undefined =>
  /^\d{1,5}$/.test(text) && Number(text) <= DATABASE_MAX ? Number(text) : undefined

/** The database in the URL, or else the first that the token may use. */
export const databaseOf = (parameters: URLSearchParams, permissions: TokenPermissions): number =>
  parseDatabase(parameters.get('db') ?? '') ?? permissions.db[0] ?? 0

export const usePermissions = (): Loaded<TokenPermissions> => useJson('/v1/rights', 30_000)

/** Makes a view that renders `Content` once the token's permissions are known. */
export const withPermissions = (Content: FunctionComponent<{ permissions: TokenPermissions }>) => (): JSX.Element => {
  const { data: permissions, error } = usePermissions()
  return permissions === undefined ? <ErrorNotice error={error} /> : <Content permissions={permissions} />
}

/** Polls the databases that have keys, and of which the token may read all. */
export function useDatabases(isPaused = false): { databases: readonly DatabaseSize[]; reload: () => void } {
  const { data, error, reload } = useJson<{ databases: DatabaseSize[] }>('/v1/databases', isPaused ? Infinity : POLL_MS)
  return { databases: (error === undefined && data?.databases) || [], reload }
}

/** A sentence that names the other databases with keys. Empty if there are none. */
export function describeOtherDatabases(databases: readonly DatabaseSize[], current: number): string {
  const [first, ...rest] = databases.filter(({ db }) => db !== current)
  if (first === undefined) return ''
  return `There are keys in database ${first.db}${rest.length > 0 ? ` and ${pluralize(rest.length, 'other')}` : ''}.`
}

export function DatabaseField({ db, permissions, onChoose }: Choice & { permissions: TokenPermissions }): JSX.Element {
  const input = useDebouncedInput(
    String(db),
    (text) => String(parseDatabase(text) ?? db),
    (text) => onChoose(parseDatabase(text) ?? db)
  )
  if (permissions.db.length > 0) {
    const options = [...new Set([...permissions.db, db])].map((each) => [`${each}`, `${each}`] as const)
    return (
      <SelectField label="Database" options={options} value={String(db)} onChange={(text) => onChoose(Number(text))} />
    )
  }
  const error = parseDatabase(input.value) === undefined ? '0 to 65,535' : undefined
  return <TextField {...input} label="Database" error={error} type="number" min={0} max={DATABASE_MAX} />
}

export function DatabaseList({
  db,
  databases,
  onChoose
}: Choice & { databases: readonly DatabaseSize[] }): JSX.Element | null {
  if (databases.length === 0) return null
  // A long list is cut to the neighbours of the current database, so that each can be reached.
  const below = databases.filter((each) => each.db < db).length
  const first = Math.max(0, Math.min(below - LISTED_COUNT_MAX / 2, databases.length - LISTED_COUNT_MAX))
  return (
    <div class="row keys-scopes">
      <span class="muted">Databases with keys</span>
      {databases.slice(first, first + LISTED_COUNT_MAX).map((each) => (
        <Button key={each.db} aria-current={each.db === db} onClick={() => onChoose(each.db)}>
          db {each.db} <small class="muted">({pluralize(each.keys, 'key')})</small>
        </Button>
      ))}
      {databases.length > LISTED_COUNT_MAX && (
        <small class="muted">and {formatCount(databases.length - LISTED_COUNT_MAX)} more</small>
      )}
    </div>
  )
}

/** A card with both the field and the list. */
export function DatabasePicker(
  props: Choice & { permissions: TokenPermissions; databases: readonly DatabaseSize[] }
): JSX.Element {
  return (
    <div class="card keys-databases">
      <DatabaseField {...props} />
      <DatabaseList {...props} />
    </div>
  )
}
