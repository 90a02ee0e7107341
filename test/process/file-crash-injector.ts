import files from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { dirname, resolve } from 'node:path'
import { ClassicLevel } from 'classic-level'

/** How a process died. After a kill, everything it wrote remains. After a power failure, only synced data remains. */
export type CrashKind = 'killed' | 'without power'

/** Simulates the death of the process: thrown instead of applying a change to a file or database. */
export class SimulatedCrashError extends Error {}

/**
 * Counts the steps in which this process changes files and databases, and simulates a crash just before a chosen step:
 * from then on nothing is changed. Only one instance may be in use at a time.
 */
export class FileCrashInjector {
  readonly #original = { open: files.open, rename: files.rename, mkdir: files.mkdir, writeFile: files.writeFile }
  /**
   * Functions that undo changes that are not durable yet. Each change becomes durable when the file or directory in
   * `until` is synced.
   */
  readonly #unsynced: Array<{ readonly until: string; readonly undo: () => Promise<void> }> = []
  readonly #diesBefore: number
  #steps = 0

  /** @param diesBefore the number of the step before which the process dies, counted from 1 */
  constructor(diesBefore = Infinity) {
    this.#diesBefore = diesBefore
    const { rename, mkdir, writeFile } = this.#original
    Object.assign(files, {
      open: async (path: string, flags?: string, mode?: number) => await this.#open(path, flags, mode),
      rename: async (from: string, to: string) => {
        this.#step()
        await rename(from, to)
        this.#unsynced.push({ until: resolve(dirname(to)), undo: () => rename(to, from) })
      },
      mkdir: async (...given: Parameters<typeof mkdir>) => {
        this.#step()
        return await mkdir(...given)
      },
      writeFile: async (...given: Parameters<typeof writeFile>) => {
        this.#step()
        await writeFile(...given)
      }
    })
    syncBuiltinESMExports()
    const step = (): void => {
      this.#step()
    }
    const { prototype } = ClassicLevel as unknown as {
      prototype: { batch: (...given: unknown[]) => { write: (options: unknown) => Promise<void> } }
    }
    const inherited = prototype.batch
    Object.defineProperty(prototype, 'batch', {
      configurable: true,
      value(this: unknown, ...given: unknown[]) {
        const batch = inherited.apply(this, given)
        if (given.length > 0) return batch
        const write = batch.write.bind(batch)
        batch.write = async (options) => {
          step()
          await write(options)
        }
        return batch
      }
    })
  }

  get steps(): number {
    return this.#steps
  }

  #step(): void {
    if (++this.#steps >= this.#diesBefore) throw new SimulatedCrashError(`before step ${this.#diesBefore}`)
  }

  async #open(path: string, flags: string | undefined, mode: number | undefined): Promise<files.FileHandle> {
    const { open } = this.#original
    const writes = flags !== undefined && flags !== 'r'
    if (writes) this.#step()
    const handle = await open(path, flags, mode)
    if (writes) {
      this.#unsynced.push({ until: resolve(dirname(path)), undo: () => files.rm(path, { force: true }) })
      this.#unsynced.push({ until: resolve(path), undo: () => files.truncate(path, 7) })
    }
    const sync = handle.sync.bind(handle)
    handle.sync = async () => {
      this.#step()
      await sync()
      for (let at = this.#unsynced.length - 1; at >= 0; at--)
        if (this.#unsynced[at]?.until === resolve(path)) this.#unsynced.splice(at, 1)
    }
    return handle
  }

  /**
   * Ends the crash simulation. File operations work again, and the files contain what a new process would find after a
   * crash of the kind `death`.
   */
  async end(death: CrashKind): Promise<void> {
    Object.assign(files, this.#original)
    syncBuiltinESMExports()
    Reflect.deleteProperty(ClassicLevel.prototype, 'batch')
    if (death === 'killed') return
    for (const { undo } of this.#unsynced.reverse()) await undo()
  }
}
