/** The fields of the form for a new token, as typed. */
export interface TokenForm {
  readonly name: string
  readonly isAdmin: boolean
  /** The keys and prefixes that the token may read, one per line. */
  readonly read: string
  readonly write: string
  readonly mayRunScripts: boolean
  /** The database numbers that the token may access, separated by commas or spaces. */
  readonly databases: string
}

const linesOf = (text: string): string[] =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '')

/**
 * Builds the body of `POST /v1/tokens` from the form's inputs. Only the database numbers are validated here; the node
 * validates the rest.
 * @throws {Error} if a database is not a number, so that a typo cannot grant access to all databases
 */
export function tokenRequest(
  { name, isAdmin, read, write, mayRunScripts, databases }: TokenForm,
  ttlSeconds: number | undefined
): object {
  const common = { name: name.trim(), ...(ttlSeconds !== undefined && { ttl: ttlSeconds }) }
  if (isAdmin) return { ...common, admin: true }
  if (!/^\s*(\d+([\s,]+\d+)*\s*)?$/.test(databases))
    throw new Error(`Databases must be numbers with commas between them, not "${databases}".`)
  const db = databases.match(/\d+/g)?.map(Number)
  return {
    ...common,
    read: linesOf(read),
    write: linesOf(write),
    ...(mayRunScripts && { scripts: true }),
    ...(db !== undefined && { db })
  }
}
