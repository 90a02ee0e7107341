import { closeSync, openSync } from 'node:fs'

export interface OpenFile {
  readonly descriptor: number
  /** To be called once, when the descriptor is no longer used. */
  readonly release: () => void
}

/**
 * An LRU cache of open file descriptors. A descriptor is never closed while it is in use, because its number could then
 * mean another file.
 */
export class FileDescriptorCache {
  readonly #flags: number
  readonly #countMax: number
  /** The open files by path, the least recently used first. Being in this map counts as one user in `userCount`. */
  readonly #kept = new Map<string, OpenFile & { userCount: number }>()

  /**
   * @param flags the flags with which files are opened, as for open(2)
   * @param countMax how many files stay open while nothing uses them
   */
  constructor(flags: number, countMax: number) {
    this.#flags = flags
    this.#countMax = countMax
  }

  /**
   * Returns the file's cached descriptor, or opens it. The caller must release it.
   * @throws the error of open(2)
   */
  use(path: string): OpenFile {
    const file = this.#kept.get(path) ?? this.#open(path)
    file.userCount++
    this.#kept.delete(path)
    this.#kept.set(path, file)
    if (this.#kept.size > this.#countMax) this.forget(this.#kept.keys().next().value!)
    return file
  }

  #open(path: string): OpenFile & { userCount: number } {
    const file = {
      descriptor: openSync(path, this.#flags),
      userCount: 1,
      release: (): void => {
        if (--file.userCount === 0) closeSync(file.descriptor)
      }
    }
    return file
  }

  forget(path: string): void {
    this.#kept.get(path)?.release()
    this.#kept.delete(path)
  }

  forgetAll(): void {
    for (const path of this.#kept.keys()) this.forget(path)
  }
}
