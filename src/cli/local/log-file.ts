import { closeSync, existsSync, fstatSync, mkdirSync, openSync, renameSync, writeSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { escapeControls, messageOf, PRIVATE_DIRECTORY_MODE, PRIVATE_FILE_MODE } from '../../base/index.ts'

/** A log file that would exceed this size is renamed to `log.1.jsonl`, replacing the previous one. */
export const LOG_SIZE_BYTES_MAX = 10 * 1024 * 1024

export interface LogFile {
  append(line: string): void
  close(): void
}

/**
 * Appends lines to `log.jsonl` in a directory, which is created when the first line is written. Keeps at most two files
 * of `sizeBytesMax` each. After a failed write (reported once) nothing more is written: a full disk must not stop the
 * nodes.
 */
export class RotatingLogFile implements LogFile {
  readonly #directory: string
  readonly #sizeBytesMax: number
  readonly #onError: (reason: string) => void
  #descriptor: number | undefined
  #sizeBytes = 0
  #closed = false

  constructor(directory: string, onError: (reason: string) => void, sizeBytesMax = LOG_SIZE_BYTES_MAX) {
    this.#directory = directory
    this.#onError = onError
    this.#sizeBytesMax = sizeBytesMax
  }

  append(line: string): void {
    if (this.#closed) return
    try {
      const bytes = Buffer.from(`${escapeControls(line)}\n`)
      let descriptor = this.#descriptor ?? this.#open()
      if (this.#sizeBytes > 0 && this.#sizeBytes + bytes.length > this.#sizeBytesMax) {
        closeSync(descriptor)
        this.#descriptor = undefined
        renameSync(join(this.#directory, 'log.jsonl'), join(this.#directory, 'log.1.jsonl'))
        descriptor = this.#open()
      }
      this.#sizeBytes += writeSync(descriptor, bytes)
    } catch (error) {
      this.close()
      this.#onError(messageOf(error))
    }
  }

  close(): void {
    this.#closed = true
    if (this.#descriptor !== undefined) closeSync(this.#descriptor)
    this.#descriptor = undefined
  }

  #open(): number {
    makeDirectory(resolve(this.#directory))
    const descriptor = openSync(join(this.#directory, 'log.jsonl'), 'a', PRIVATE_FILE_MODE)
    this.#descriptor = descriptor
    this.#sizeBytes = fstatSync(descriptor).size
    return descriptor
  }
}

/**
 * Creates a private directory and its missing parents. The recursive `mkdirSync` of Node.js would never return for a
 * path under /proc.
 */
function makeDirectory(path: string): void {
  if (existsSync(path)) return
  if (dirname(path) !== path) makeDirectory(dirname(path))
  try {
    mkdirSync(path, PRIVATE_DIRECTORY_MODE)
  } catch (error) {
    if (!existsSync(path)) throw error // otherwise a node has just created it
  }
}
