import { constants } from 'node:fs'
import { access, open, readdir, rm, stat, statfs } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { isOpenToOthers, PRIVATE_FILE_MODE } from '../../base/index.ts'
import type { Examination } from '../../ports/index.ts'
import { findLiveHolder } from './claim.ts'
import { describeCause, hasCode } from './disk-errors.ts'
import { measureSpace } from './free-space.ts'
import { examineLog } from './log-examination.ts'
import { databaseDirectory, FOREIGN_FORMAT, inspectDirectory, logDirectory } from './marker.ts'
import { defaultLevelDiskOptions } from './options.ts'
import { measureDatabaseBytes } from './replayed-logs.ts'

/** The disk latency probe makes this many small durable writes, but starts none after `PROBE_MS_MAX`. */
const PROBE_WRITES = 20
const PROBE_MS_MAX = 2000
const PROBE_BYTES = 4096
/** `f_type` of statfs(2) on Linux, for the file systems that do not suit a database. */
const FILE_SYSTEMS: ReadonlyMap<number, 'memory' | 'network'> = new Map([
  [0x01021994, 'memory'],
  [0x858458f6, 'memory'],
  [0x6969, 'network'],
  [0xff534d42, 'network'],
  [0xfe534d42, 'network']
])

/**
 * Examines a data directory, or the directory in which it would be created. A node may be using it: none of the
 * database's files is opened, since that could release its lock (`claim.ts`), and nothing is left behind.
 * @param keyFile the name of the file with the node's private key
 */
export async function examineDirectory(directory: string, keyFile: string): Promise<Examination> {
  try {
    const existing = await findExistingAncestor(directory)
    const exists = existing === directory
    await access(existing, constants.R_OK | constants.W_OK | constants.X_OK)
    const { marked, current, remains, isForeign } = await inspectDirectory(directory)
    if (isForeign) return FOREIGN_FORMAT
    if (current) await access(databaseDirectory(directory), constants.W_OK)
    const log = await examineLog(directory)
    if (log.fileCount > 0) await access(logDirectory(directory), constants.W_OK)
    const key = await stat(join(directory, keyFile)).catch(() => undefined)
    if (key !== undefined) await access(join(directory, keyFile), constants.R_OK)
    const space = await measureSpace(existing)
    if (space.capacityBytes === 0) return { unusable: 'its file system does not store files' }
    const { reserveBytes } = defaultLevelDiskOptions(space.capacityBytes, await measureDatabaseBytes(directory))
    return {
      ...space,
      exists,
      reserveBytes,
      holder: await findLiveHolder(directory),
      isLost: !current && (marked || remains || key !== undefined || log.fileCount > 0),
      log: current && marked ? log : undefined,
      isKeyExposed: process.platform !== 'win32' && key !== undefined && (key.mode & 0o004) !== 0,
      exposed: exists && process.platform !== 'win32' ? await findExposedEntries(directory) : [],
      fileSystem: process.platform === 'linux' ? FILE_SYSTEMS.get((await statfs(existing)).type >>> 0) : undefined,
      syncMs: space.availableBytes < reserveBytes ? [] : await timeSyncs(existing)
    }
  } catch (error) {
    return { unusable: describeCause(error) }
  }
}

/**
 * Lists the entries that other users can access. Not recursive: LevelDB's files get their modes from the umask, and are
 * protected by their folder.
 */
async function findExposedEntries(directory: string): Promise<string[]> {
  const names = ['.', ...(await readdir(directory)).sort()]
  // Ignore `stat` errors, because a running node may delete a file after it was listed.
  const areOpen = await Promise.all(names.map((name) => stat(join(directory, name)).then(isOpenToOthers, () => false)))
  return names.filter((_, index) => areOpen[index])
}

async function findExistingAncestor(path: string): Promise<string> {
  try {
    if ((await stat(path)).isDirectory()) return path
  } catch (error) {
    if (hasCode(error, 'ENOENT') && dirname(path) !== path) return await findExistingAncestor(dirname(path))
    throw error
  }
  throw new Error(`${path} is not a directory`)
}

async function timeSyncs(directory: string): Promise<number[]> {
  const path = join(directory, `.gokeydb-doctor-${process.pid}`)
  await using file = await open(path, 'wx', PRIVATE_FILE_MODE)
  await rm(path) // unlinked while open, so a killed process leaves no file
  const times: number[] = []
  for (const untilMs = performance.now() + PROBE_MS_MAX; times.length < PROBE_WRITES && performance.now() < untilMs;) {
    const beganMs = performance.now()
    await file.write(Buffer.alloc(PROBE_BYTES, 1))
    await file.datasync()
    times.push(performance.now() - beganMs)
  }
  return times.sort((a, b) => a - b)
}
