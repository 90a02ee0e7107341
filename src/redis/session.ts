import type { Check } from '../../protocols/kv/index.js'
import type { Action } from './execution/action.js'
import type { Protocol, Reply } from './resp/reply.js'

/** The commands since `MULTI`. */
export interface Queued {
  /** A function stands for a command that needs no keys. It is called once the transaction is committed. */
  readonly entries: Array<Action | (() => Reply)>
  /** How many of the commands have no keys. */
  localCount: number
  sizeBytes: number
  /** Whether a command was refused, so that `EXEC` will be too. */
  isAborted: boolean
}

/** The keys since `WATCH`. */
export interface Watched {
  readonly database: number
  /** By key, in Latin-1. */
  readonly checks: Map<string, Check>
  /** About the memory of `checks`. */
  sizeBytes: number
  hasFailed: boolean
}

/** What a connection's commands have set for its later ones. */
export class Session {
  readonly id: number
  /** The client's `HOST:PORT`. */
  readonly address: string
  /** By `performance.now()`. */
  readonly sinceMs = performance.now()
  readonly library = { name: '', version: '' }
  readonly #firstDatabase: number
  protocol: Protocol = 2
  database: number
  name = ''
  queued: Queued | undefined
  watched: Watched | undefined
  /** No further command is read. The connection is closed after the last reply. */
  isEnding = false

  constructor (id: number, address: string, database: number) {
    this.id = id
    this.address = address
    this.#firstDatabase = database
    this.database = database
  }

  /** The memory of the watched keys and the queued commands, in bytes. */
  get transactionBytes (): number {
    return (this.watched?.sizeBytes ?? 0) + (this.queued?.sizeBytes ?? 0)
  }

  /** Whether `WATCH` or `MULTI` has begun something that `EXEC` has not ended. */
  get isInTransaction (): boolean {
    return this.queued !== undefined || this.watched !== undefined
  }

  beginWatching (): Watched {
    return this.watched ??= { database: this.database, checks: new Map(), sizeBytes: 0, hasFailed: false }
  }

  endTransaction (): void {
    this.queued = undefined
    this.watched = undefined
  }

  reset (): void {
    this.endTransaction()
    this.protocol = 2
    this.database = this.#firstDatabase
    this.name = ''
  }
}
