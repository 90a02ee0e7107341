import { createReadStream, writeFileSync } from 'node:fs'
import { Socket } from 'node:net'
import type { Readable, Writable } from 'node:stream'
import { escapeControls } from '../../base/index.ts'
import { printText } from './escapes.ts'

/** What the commands need of `process`. */
export interface Stdio {
  readonly stdin: Readable & { readonly isTTY?: boolean }
  readonly stdout: Writable & { readonly isTTY?: boolean; readonly fd?: number }
  readonly stderr: Writable
}

/** A file's path, or `-` for stdin. */
export interface Source {
  readonly file: string
}

export class CommandStreams {
  readonly #stdio: Stdio

  constructor(stdio: Stdio) {
    this.#stdio = stdio
    for (const stream of [stdio.stdout, stdio.stderr]) stream.on('error', () => {}) // `print` handles write errors
  }

  get isTerminal(): boolean {
    return this.#stdio.stdout.isTTY === true
  }

  /**
   * Writes to stdout, and waits until it has taken the data, so that a slow reader slows the command down. The
   * control characters of a string are escaped, and a Buffer is written as it is.
   * @returns false if the pipe is closed, as with `| head` @throws {Error} if the data cannot be written, as on a full
   * disk
   */
  print(given: string | Buffer): Promise<boolean> {
    const data = typeof given === 'string' ? escapeControls(given) : given
    return new Promise((resolve, reject) => {
      const { stdout } = this.#stdio
      const done = (error?: NodeJS.ErrnoException | null): void => {
        if (error == null || error.code === 'EPIPE') resolve(error == null)
        else reject(new Error(`the output cannot be written: ${error.message}`))
      }
      if (stdout.fd === undefined || stdout instanceof Socket) return void stdout.write(data, done)
      // Writes directly to a file or device. Node.js's stream reports success if a file takes only a part of the data,
      // and discards what goes to a block device.
      try {
        writeFileSync(stdout.fd, data)
        done()
      } catch (error) {
        done(error as NodeJS.ErrnoException)
      }
    })
  }

  /** Writes a message to stderr. The message may safely quote keys and values. */
  printMessage(sentence: string): void {
    printText(this.#stdio.stderr, `${sentence}\n`)
  }

  /**
   * Reads a whole file, or stdin.
   * @param what the name of the input in messages
   * @throws {Error} if the source cannot be read, or has more than `sizeBytesMax`
   */
  async read({ file }: Source, what: string, sizeBytesMax: number): Promise<Buffer> {
    const { stdin } = this.#stdio
    if (file === '-' && stdin.isTTY === true) this.printMessage(`reading ${what} from the terminal; Ctrl-D ends it`)
    const chunks: Buffer[] = []
    let sizeBytes = 0
    try {
      for await (const chunk of (file === '-' ? stdin : createReadStream(file)) as AsyncIterable<Buffer>) {
        sizeBytes += chunk.length
        if (sizeBytes > sizeBytesMax) break
        chunks.push(chunk)
      }
    } catch (cause) {
      throw new Error(
        `cannot read ${what} from ${file === '-' ? 'stdin' : `the file "${file}"`}: ${(cause as Error).message}`,
        { cause }
      )
    }
    if (sizeBytes > sizeBytesMax) throw new Error(`${what} has more than the ${sizeBytesMax} bytes that are allowed`)
    return Buffer.concat(chunks)
  }
}
