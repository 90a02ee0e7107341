import { closeSync, openSync } from 'node:fs'

export interface OpenFile {
  readonly descriptor: number
  /** To be called once, when the descriptor is no longer used. */
  readonly release: () => void
}

/**
 * A cache of the descriptors of numbered files, which evicts the one that was opened first. A descriptor is never closed while it is in use, because its number could then
 * mean another file.
 */
export class FileDescriptorCache {
  readonly #flags: number
  readonly #countMax: number
  readonly #pathOf: (number: number) => string
  /** The open files. Being in this map counts as one user in `userCount`. */
  readonly #kept = new Map<number, OpenFile & { userCount: number }>()

  /**
   * @param flags the flags with which files are opened, as for open(2)
   * @param countMax how many files stay open while nothing uses them
   */
  constructor(pathOf: (number: number) => string, flags: number, countMax: number) {
    this.#pathOf = pathOf
    this.#flags = flags
    this.#countMax = countMax
  }

  /**
   * Returns the file's cached descriptor, or opens it. The caller must release it.
   * @throws the error of open(2)
   */
  use(number: number): OpenFile {
    const file = this.#kept.get(number) ?? this.#open(number)
    file.userCount++
    return file
  }

  #open(number: number): OpenFile & { userCount: number } {
    const file = {
      descriptor: openSync(this.#pathOf(number), this.#flags),
      userCount: 1,
      release: (): void => {
        if (--file.userCount === 0) closeSync(file.descriptor)
      }
    }
    if (this.#kept.size === this.#countMax) this.forget(this.#kept.keys().next().value!)
    this.#kept.set(number, file)
    return file
  }

  forget(number: number): void {
    this.#kept.get(number)?.release()
    this.#kept.delete(number)
  }

  forgetAll(): void {
    for (const number of this.#kept.keys()) this.forget(number)
  }
}
