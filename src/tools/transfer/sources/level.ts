/** Imports from a LevelDB directory written by `level`. Reads a copy, because opening a LevelDB modifies its files. */
import { constants, existsSync, rmSync } from 'node:fs'
import { access, copyFile, mkdir, mkdtemp, readdir, readFile, rm, stat, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { prefixEnd } from '../../../base/index.ts'
import { withSpaceAdvice } from '../../backup/index.ts'
import { ImportBatch } from '../import-batch.ts'
import type { Batches, SourceOptions } from './source.ts'

const BATCH_KEY_COUNT = 2000
const BATCH_BYTES = 1024 * 1024
const DATA_FILE = /^(CURRENT|MANIFEST-\d+|\d+\.(ldb|sst|log))$/
const IN_USE = 'another process has it open; stop that process first'
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
/** A key that sorts after every key that GoKeyDB can store. */
const LAST_KEY = Buffer.alloc(2048, 0xff)

export async function* read(path: string, options: SourceOptions): Batches {
  const names = await readdir(path)
  if (names.some((name) => name.startsWith('OPTIONS-'))) throw new Error('it is a RocksDB or a Pebble, not a LevelDB')
  if (!names.includes('CURRENT')) throw new Error('it has no file CURRENT, so it is not the directory of a LevelDB')
  if (existsSync(join(path, '..', 'database-exists.json')))
    throw new Error('it belongs to a node of GoKeyDB; start that node, and use "gokeydb export"')
  const scratch = await mkdtemp(join(tmpdir(), 'gokeydb-import-'))
  const onSignal = (signal: NodeJS.Signals): void => {
    rmSync(scratch, { recursive: true, force: true, maxRetries: 3 })
    process.kill(process.pid, signal)
  }
  for (const signal of SIGNALS) process.once(signal, onSignal)
  try {
    yield* readBatches(await copyDatabase(path, scratch), options)
  } catch (cause) {
    // The `level` package wraps LevelDB's own error message in `cause`, so report that.
    throw new Error(withSpaceAdvice((cause as Error).cause ?? cause).replaceAll(join(scratch, 'copy'), path), { cause })
  } finally {
    await rm(scratch, { recursive: true, force: true })
    for (const signal of SIGNALS) process.off(signal, onSignal)
  }
}

/** Lists the data files of a LevelDB directory, with their sizes and modification times. */
async function listFiles(path: string): Promise<Array<readonly [name: string, size?: number, changedMs?: number]>> {
  const files = []
  for (const name of (await readdir(path)).filter((each) => DATA_FILE.test(each)).sort()) {
    const { size, mtimeMs } = await stat(join(path, name))
    files.push([name, size, mtimeMs] as const)
  }
  return files
}

/** Copies the files. Links would be faster, but LevelDB overwrites the tables that a crash has left. */
async function copyDatabase(path: string, scratch: string): Promise<string> {
  const copy = join(scratch, 'copy')
  await mkdir(copy)
  await using _lock = await lockSource(path, join(scratch, 'lock'))
  const files = await listFiles(path)
  for (const [name] of files) await copyFile(join(path, name), join(copy, name), constants.COPYFILE_FICLONE)
  // LevelDB's lock does not rule out a change: it may be missing, and other ports lock differently.
  if (String(await listFiles(path)) !== String(files)) throw new Error(IN_USE)
  return copy
}

/**
 * Locks the source's LevelDB without opening it: opens an empty database in `empty`, whose `LOCK` file is a symlink to
 * the source's. Returns undefined if this user cannot lock the source, as on a read-only disk.
 */
async function lockSource(path: string, empty: string): Promise<ClassicLevel | undefined> {
  await mkdir(empty)
  try {
    await access(join(path, 'LOCK'), constants.W_OK)
    await symlink(resolve(path, 'LOCK'), join(empty, 'LOCK'))
  } catch {
    return undefined
  }
  const lock = new ClassicLevel(empty)
  await lock.open().catch((error: unknown) => {
    throw (error as { cause?: { code?: string } }).cause?.code === 'LEVEL_LOCKED' ? new Error(IN_USE) : error
  })
  return lock
}

async function* readBatches(copy: string, options: SourceOptions): Batches {
  await using level = new ClassicLevel<Buffer, Buffer>(copy, {
    createIfMissing: false,
    keyEncoding: 'buffer',
    valueEncoding: 'buffer'
  })
  await level.open()
  const { prefix } = options
  const endBytes = prefixEnd(prefix)
  const end = endBytes && Buffer.from(endBytes)
  const sizeBytes = await level.approximateSize(prefix, end ?? LAST_KEY)
  const iterator = level.iterator({
    ...(prefix.length > 0 && { gte: prefix }),
    ...(end && { lt: end }),
    highWaterMarkBytes: BATCH_BYTES
  })
  let batch = new ImportBatch(options)
  // Searches LevelDB's `LOG` file, the only place where it reports skipping damage in its write-ahead log.
  for (const [, name, bytes] of (await readFile(join(copy, 'LOG'), 'latin1')).matchAll(
    /(\d+\.log): dropping (\d+) bytes/g
  ))
    batch.reject({}, 'malformed', `${bytes} bytes of ${name} are damaged, and their writes are missing`)
  for (let found; (found = await iterator.nextv(BATCH_KEY_COUNT)).length > 0; batch = new ImportBatch(options)) {
    for (const [key, value] of found) batch.add({ database: 0, key, value, expiresAtMs: undefined })
    for (const [key] of found.filter(([each]) => each.length > 0 && each.every((byte) => byte === 0)))
      options.note(
        `gokeydb/level looks for the key 0x${key.toString('hex')} under one more zero byte; if you use it, put that key again`
      )
    const [last] = found.at(-1)!
    batch.share = (await level.approximateSize(prefix, last)) / Math.max(1, sizeBytes)
    yield batch
  }
  yield batch
}
