/** `GET /v1/rights`: what the user's token allows. */
export interface TokenPermissions {
  readonly name: string
  readonly admin: boolean
  /** Keys, and prefixes with `*` at their end. */
  readonly read: readonly string[]
  readonly write: readonly string[]
  /** Empty for all databases. */
  readonly db: readonly number[]
}
