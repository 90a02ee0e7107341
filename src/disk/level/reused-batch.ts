import type { DiskOperation } from '../../ports/index.js'
import type { Database } from './level-entries.js'

/**
 * The methods that abstract-level asks of an implementation's chained batch. In classic-level, each is one call of
 * LevelDB's `WriteBatch`.
 */
interface NativeBatch {
  _put(key: Uint8Array, value: Uint8Array): void
  _del(key: Uint8Array): void
  _clear(): void
  _write(options: { sync: boolean }): Promise<void>
}

/** A batch keeps the memory of its largest content, so it is given up after this many bytes. */
const KEPT_BYTES_MAX = 2 * 1024 * 1024

/**
 * Writes one batch after another through the same native one. With the public methods, each needs a new one, whose
 * memory stays until the next full garbage collection, and each operation is copied to an object first.
 */
export class ReusedBatch {
  readonly #database: Database
  #kept: ReturnType<Database['batch']> | undefined

  constructor(database: Database) {
    this.#database = database
    database.on('closing', () => {
      this.#kept = undefined
    })
  }

  /** Resolves once the operations are synced. @throws what `level` throws, also if the database is not open */
  async write(operations: readonly DiskOperation[], sizeBytes: number): Promise<void> {
    const batch = this.#kept ?? this.#database.batch()
    const native = batch as unknown as NativeBatch
    this.#kept = undefined
    for (const operation of operations) {
      if (operation.kind === 'put') native._put(operation.key, operation.value)
      else native._del(operation.key)
    }
    await native._write({ sync: true })
    native._clear()
    if (sizeBytes <= KEPT_BYTES_MAX && this.#database.status === 'open') this.#kept = batch
    else await batch.close()
  }
}
