/** Opens, spools and replaces backup files. They are unencrypted, so only their owner may read them. */
import { randomUUID } from 'node:crypto'
import { open, readlink, realpath, rename, stat, unlink } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { messageOf, PRIVATE_FILE_MODE } from '../../base/index.ts'
import { BackupError } from './errors.ts'

export const isMissing = (error: unknown): boolean => (error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT'

const unlessMissing = (error: unknown): undefined => {
  if (!isMissing(error)) throw error
}

export interface OpenFile {
  readonly name: string
  readonly file: FileHandle
  /** Without symbolic links, since one such as `latest` may change. Undefined for a pipe. */
  readonly path: string | undefined
}

/** The files of one command, which are closed together. */
export class BackupFileManager implements AsyncDisposable {
  readonly #open: FileHandle[] = []
  readonly #stdin: AsyncIterable<Buffer> | undefined

  constructor(stdin?: AsyncIterable<Buffer>) {
    this.#stdin = stdin
  }

  /** Opens an unlinked temporary file, so that nothing is left behind however the process ends. */
  async temporary(): Promise<FileHandle> {
    const path = join(tmpdir(), `gokeydb-${randomUUID()}`)
    const file = await this.#openFile(path, 'wx+')
    await unlink(path)
    return file
  }

  /** Opens a backup for reading; `-` is stdin. A pipe is copied first, since a backup is read more than once. */
  async input(path: string): Promise<OpenFile> {
    const name = path === '-' ? 'stdin' : path
    try {
      const file = path === '-' ? undefined : await this.#openFile(path, 'r')
      if (file !== undefined && (await file.stat()).isFile())
        return { name, file, path: await realpath(path).catch(unlessMissing) }
      const copy = await this.temporary()
      const pipe = file?.createReadStream({ autoClose: false }) ?? this.#stdin
      for await (const chunk of pipe ?? []) await copy.appendFile(chunk as Buffer)
      return { name, file: copy, path: undefined }
    } catch (cause) {
      throw new BackupError(`${name} cannot be read: ${withSpaceAdvice(cause)}`, { cause })
    }
  }

  /** Opens the file at `path`, if there is one. */
  async existing(path: string): Promise<FileHandle | undefined> {
    return (await stat(path).catch(unlessMissing))?.isFile() === true
      ? await this.#openFile(path, 'r').catch(unlessMissing)
      : undefined
  }

  /** Creates the file of an incomplete backup. It is always new, so two runs never write to one. */
  async partial({ partialPath }: Pick<Target, 'partialPath'>): Promise<FileHandle> {
    await unlink(partialPath).catch(unlessMissing)
    return await this.#openFile(partialPath, 'wx+').catch((cause: unknown) => {
      throw new BackupError(
        `the file cannot be written in ${dirname(partialPath)}: ${isMissing(cause) ? 'there is no such directory' : messageOf(cause)}`,
        { cause }
      )
    })
  }

  async #openFile(path: string, flags: string): Promise<FileHandle> {
    const file = await open(path, flags, PRIVATE_FILE_MODE)
    this.#open.push(file)
    return file
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#open.splice(0).map((file) => file.close()))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

export const withSpaceAdvice = (error: unknown): string =>
  `${messageOf(error)}${(error as NodeJS.ErrnoException).code === 'ENOSPC' ? `; if ${tmpdir()} is full, set TMPDIR to a directory with more free space` : ''}`

export interface Target {
  readonly path: string
  readonly partialPath: string
}

/** Where a backup is written, after symbolic links. @throws {BackupError} if that is not a file */
export async function resolveTarget(given: string): Promise<Target> {
  if ((await stat(given).catch(unlessMissing))?.isFile() === false)
    throw new BackupError(
      `${given} is not a file; name a file, add --every for a continuous backup, or write to stdout with "-"`
    )
  const real = await realpath(given).catch(unlessMissing)
  const dangling = real === undefined ? await readlink(given).catch(unlessMissing) : undefined
  if (dangling !== undefined) return await resolveTarget(resolve(await realpath(dirname(given)), dangling))
  const path = real ?? given
  return { path, partialPath: `${path}.partial` }
}

export async function isSameFile(file: FileHandle | string, path: string): Promise<boolean> {
  const own = await (typeof file === 'string' ? stat(file, { bigint: true }) : file.stat({ bigint: true }))
  const named = await stat(path, { bigint: true }).catch(unlessMissing)
  // On Windows, file ids have 64 bits, and `stat` and `fstat` may report different devices for one file.
  return own.ino === named?.ino && (own.dev === named.dev || process.platform === 'win32')
}

/** Deletes the partial file, unless it belongs to a concurrent backup by now. */
export async function discard(file: FileHandle, { partialPath }: Pick<Target, 'partialPath'>): Promise<void> {
  if (await isSameFile(file, partialPath)) await unlink(partialPath).catch(unlessMissing)
}

/** Renames the finished backup to its final path. Until then, an older file at that path is untouched. */
export async function publish(file: FileHandle, { path, partialPath }: Target): Promise<void> {
  await file.sync()
  const replaced = new BackupError(
    `${partialPath} was removed or replaced, perhaps by another command that writes the same file`
  )
  if (!(await isSameFile(file, partialPath))) throw replaced
  // A concurrent backup may replace the partial file at any moment, so check again under a unique name.
  const ownPath = join(dirname(path), `gokeydb-${randomUUID()}.partial`)
  await rename(partialPath, ownPath)
  const isOwn = await isSameFile(file, ownPath)
  try {
    if (!isOwn) throw replaced
    await rename(ownPath, path)
  } catch (error) {
    await rename(ownPath, partialPath) // under its random name, no later run would remove it
    throw error
  }
}

/** A directory cannot be fsynced if it is not readable, on Windows, and on some network file systems. */
const CANNOT_SYNC: readonly unknown[] = ['EACCES', 'EPERM', 'EISDIR', 'EINVAL', 'ENOTSUP', 'EBADF']

/** Fsyncs the backup's directory, where possible, so that the rename is durable. @throws {BackupError} */
export async function syncName({ path }: Pick<Target, 'path'>): Promise<void> {
  try {
    await using directory = await open(dirname(path), 'r')
    await directory.sync()
  } catch (cause) {
    if (CANNOT_SYNC.includes((cause as NodeJS.ErrnoException).code)) return
    throw new BackupError(
      `${path} is complete and has replaced any older file, but may not survive a crash: its directory cannot be synced: ${messageOf(cause)}`,
      { cause }
    )
  }
}
