import { readFile, rm, writeFile } from 'node:fs/promises'
import { realpathSync } from 'node:fs'
import { join } from 'node:path'
import { PRIVATE_FILE_MODE } from '../../base/index.js'
import { DiskError } from '../../ports/index.js'

/**
 * The directories that this process has open. A second attempt to open such a directory is refused here, before LevelDB
 * touches its LOCK file. LevelDB would refuse the attempt too. But it would then close its second descriptor of the
 * LOCK file, which also releases the POSIX lock taken through the first descriptor. Another process could then open the
 * same database (`docs/internals/measured.md`, "How LevelDB's lock is lost").
 */
const claimed = new Set<string>()

/** Claims a directory for this process. @throws {DiskError} `locked` if it is already claimed */
export function claimDirectory(directory: string): { readonly release: () => void } {
  const path = realpathSync(directory)
  if (claimed.has(path)) throw new DiskError('locked', `${directory} is already open in this process (${process.pid})`)
  claimed.add(path)
  return {
    release: () => {
      claimed.delete(path)
    }
  }
}

const pidFile = (directory: string): string => join(directory, 'node.pid')

/**
 * Stores this process's id, so that other processes can name it in their error messages. This file locks nothing: the
 * lock is LevelDB's LOCK file.
 */
export async function writePid(directory: string): Promise<void> {
  await writeFile(pidFile(directory), `${process.pid}\n`, { mode: PRIVATE_FILE_MODE })
}

export async function removePid(directory: string): Promise<void> {
  await rm(pidFile(directory), { force: true })
}

/**
 * Names the process that has the directory open, for an error message. Returns `another process` if its id is unknown
 * or no such process is alive.
 */
export async function describeHolder(directory: string): Promise<string> {
  const pid = await livingHolder(directory)
  return pid === undefined ? 'another process' : `process ${pid}`
}

/** The id that another process has stored in the directory, if a process with that id is alive. */
export async function livingHolder(directory: string): Promise<number | undefined> {
  const text = await readFile(pidFile(directory), 'utf8').catch(() => '')
  const pid = Number(text.trim())
  return !Number.isSafeInteger(pid) || pid < 1 || pid === process.pid || !isAlive(pid) ? undefined : pid
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    // The process is alive, and belongs to another user.
    return error instanceof Error && 'code' in error && error.code === 'EPERM'
  }
}
