import { closeSync, constants, fstatSync, openSync, readdirSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { orElse, PRIVATE_FILE_MODE } from '../../base/index.ts'
import { DiskError } from '../../ports/index.ts'
import { hasCode } from './disk-errors.ts'

/** The file that a thread keeps open to claim the directory. It is empty, and is never deleted. */
const CLAIM_FILE = 'node.claim'
/**
 * A thread that wants exclusive use of the data directory polls at most this many times, `LOOK_EVERY_MS` ms apart,
 * while it waits for competing threads to give up.
 */
const POLL_COUNT_MAX = 50
const LOOK_EVERY_MS = 20
/**
 * A thread claims the data directory by holding a file open. To find another thread's claim where open file descriptors
 * cannot be listed (Windows), it tries descriptor numbers up to this far above its own.
 */
const TRIED_DESCRIPTORS = 4096

/**
 * Claims a directory among the threads of this process. LevelDB would reject a second open too, but would then close
 * its second descriptor of the LOCK file, which releases the POSIX lock that keeps other processes out
 * (`docs/internals/measurements.md`, "How LevelDB's lock is lost").
 *
 * A claim is an open descriptor of `CLAIM_FILE`: all threads and all copies of this package see the same descriptors,
 * and none outlives its process. A thread opens the file, and has won once it finds no other descriptor of it. Two
 * threads cannot both win, because the later one finds the earlier one's descriptor. If they find each other, only the
 * thread with the higher descriptor number withdraws.
 *
 * The claim must outlast LevelDB even if a worker thread dies, so the file is opened with `openSync`. Node.js then
 * awaits the thread's file operations, runs the cleanup hook that closes LevelDB, and only then closes such
 * descriptors. A `FileHandle` gives no such guarantee.
 * @returns `release`, to be called once, after LevelDB is closed
 * @throws {DiskError} `locked` if the directory is already claimed
 */
export async function claimDirectory(directory: string): Promise<{ readonly release: () => void }> {
  const own = openSync(join(directory, CLAIM_FILE), constants.O_RDONLY | constants.O_CREAT, PRIVATE_FILE_MODE)
  const release = (): void => {
    closeSync(own)
  }
  try {
    for (let count = 0; count < POLL_COUNT_MAX; count++) {
      const rivals = findCompetingDescriptors(own)
      if (rivals.length === 0) return { release }
      if (rivals.some((rival) => rival < own)) break
      await delay(LOOK_EVERY_MS)
    }
    throw new DiskError(
      'locked',
      `${directory} is already open in this process (${process.pid}): close it first, or use another directory`
    )
  } catch (error) {
    release()
    throw error
  }
}

/** Returns the other file descriptors of this process that refer to the same file as the descriptor `own`. */
function findCompetingDescriptors(own: number): number[] {
  const { dev, ino } = fstatSync(own, { bigint: true })
  return listDescriptors(own).filter((descriptor) => {
    // A descriptor may be closed by now, or of a kind that `fstat` rejects.
    const file = descriptor === own ? undefined : orElse(undefined, () => fstatSync(descriptor, { bigint: true }))
    return file?.ino === ino && file.dev === dev
  })
}

function listDescriptors(own: number): number[] {
  try {
    const listed = readdirSync(process.platform === 'linux' ? '/proc/self/fd' : '/dev/fd').map(Number)
    if (listed.includes(own)) return listed // FreeBSD lists only descriptors 0 to 2
  } catch (error) {
    if (hasCode(error, 'EMFILE')) throw error
  }
  return Array.from({ length: own + TRIED_DESCRIPTORS }, (_, descriptor) => descriptor)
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
  const pid = await findLiveHolder(directory)
  return pid === undefined ? 'another process' : `process ${pid}`
}

/** The id that another process has stored in the directory, if a process with that id is alive. */
export async function findLiveHolder(directory: string): Promise<number | undefined> {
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
