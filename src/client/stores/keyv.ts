/** `gokeydb/keyv`: a storage adapter for https://keyv.org, versions 5 and 6. */
import type { Database } from '../database/index.js'

/**
 * Keeps the values of a Keyv: `new Keyv(new KeyvStore(db))`. Its calls reject with the errors of the database, which
 * stays open when Keyv disconnects.
 */
export class KeyvStore {
  /** Set by Keyv. Version 6 sets it only for a store that has all the methods below. Each namespace has a prefix of its own, so each Keyv needs its own store. */
  namespace?: string | undefined
  /** Keyv 5 iterates only over the stores whose dialect it knows. */
  readonly opts = { dialect: 'redis', url: '' }
  readonly #root: Database

  /** The default prefix is `keyv:`. @throws {GoKeyDbError} `invalid_argument` for an invalid or undefined one */
  constructor(db: Database, options?: { readonly prefix?: string }) {
    this.#root = db.prefix({ prefix: 'keyv:', ...options }.prefix)
  }

  get #view(): Database {
    return this.#root.prefix(`${encodeURIComponent(this.namespace ?? '')}:`)
  }

  /** The value as Keyv has serialized it, or undefined. */
  async get<Value>(key: string): Promise<Value | undefined> {
    return (await this.#view.get(key)) as Value | undefined
  }

  /** Like `get` for each key. */
  async getMany<Value>(keys: string[]): Promise<Array<Value | undefined>> {
    return (await this.#view.getMany(keys)) as Array<Value | undefined>
  }

  /** Stores a serialized value, for `ttl` ms if that is given. */
  async set(key: string, value: string, ttl?: number): Promise<boolean> {
    await this.#view.set(key, value, { ttl: Number.isFinite(ttl) ? Math.max(1, Math.ceil(ttl!)) : undefined })
    return true
  }

  /** Like `set` for each entry. */
  async setMany(entries: Array<{ key: string; value: unknown; ttl?: number }>): Promise<boolean[]> {
    return Promise.all(entries.map(({ key, value, ttl }) => this.set(key, value as string, ttl)))
  }

  /** Whether a key exists. */
  async has(key: string): Promise<boolean> {
    return this.#view.has(key)
  }

  /** Like `has` for each key. */
  async hasMany(keys: string[]): Promise<boolean[]> {
    return Promise.all(keys.map((key) => this.has(key)))
  }

  /** Deletes keys. @returns whether all of them existed */
  async deleteMany(keys: string[]): Promise<boolean> {
    return (await this.#view.deleteMany(keys)) === keys.length
  }

  /** Deletes a key. @returns whether it existed */
  async delete(key: string): Promise<boolean> {
    return this.#view.delete(key)
  }

  /** Deletes the keys of the namespace. */
  async clear(): Promise<void> {
    await this.#view.clear()
  }

  /** The keys of the namespace, with their serialized values. */
  async *iterator<Value>(): AsyncGenerator<Array<string | Awaited<Value> | undefined>, void> {
    for await (const { key, value } of this.#view.list()) yield [key, value]
  }

  /** Keyv subscribes to errors. This store emits none, since its calls reject. */
  on(): this {
    return this
  }
}
