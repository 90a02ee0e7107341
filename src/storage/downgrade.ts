import { rm } from 'node:fs/promises'
import { DiskError } from '../ports/index.js'
import type { DiskDone, DiskOperation } from '../ports/index.js'
import { handBackSteps, isReference, REFERRERS_RANGE } from '../segment-log/index.js'
import { syncDirectory } from './durable-file.js'
import { LAST_KEY } from './garbage.js'
import { inspectDirectory, logDirectory } from './marker.js'
import { openNodeDisk } from './node-disk.js'
import type { NodeDisk } from './node-disk.js'

const BATCH_BYTES = 1024 * 1024

const durably = (change: (done: DiskDone) => void): Promise<void> => new Promise((resolve, reject) => { change((error) => { if (error === undefined) resolve(); else reject(error) }) })

/**
 * Moves everything from the log's files into the database, where versions without such files expect it. The node must be stopped. If this is
 * interrupted, it can be repeated, and this version can still start.
 * @returns how many bytes were moved
 * @throws {DiskError} with a message for the operator
 */
export async function downgradeDirectory (directory: string): Promise<number> {
  if (!(await inspectDirectory(directory)).current) throw new DiskError('lost', `${directory} has no database: name the data directory of one node, which contains its identity.key`)
  const disk = await openNodeDisk(directory)
  const { database } = disk
  try {
    await durably((done) => { disk.write([], done) })
    await durably((done) => { disk.finish(new DiskError('closed', 'the log is being removed'), done) })
    const movedBytes = await replaceReferences(disk, directory)
    await durably((done) => { database.write([handBackSteps.disown], done) })
    await rm(logDirectory(directory), { recursive: true })
    await syncDirectory(directory)
    await durably((done) => { database.clear(REFERRERS_RANGE, done, () => true) })
    await durably((done) => { database.write([handBackSteps.finish], done) })
    return movedBytes
  } finally {
    await disk.close()
  }
}

async function replaceReferences (disk: NodeDisk, directory: string): Promise<number> {
  const snapshot = disk.snapshot()
  const batch: DiskOperation[] = []
  let [readBytes, movedBytes] = [0, 0]
  const flush = async (): Promise<void> => {
    if (disk.room() === 'none') throw new DiskError('full', `${directory} needs up to three times as much free space as ${logDirectory(directory)} takes. Nothing is lost: make room, and try again`)
    await durably((done) => { disk.database.write(batch.splice(0), done) })
    movedBytes = readBytes
  }
  try {
    for await (const chunk of snapshot.storedRange({ from: Buffer.alloc(0), to: LAST_KEY }, BATCH_BYTES)) {
      for (const { key } of chunk.filter(({ value }) => isReference(value))) {
        const value = snapshot.get(key) as Uint8Array
        batch.push({ kind: 'put', key, value })
        readBytes += value.length
        if (readBytes - movedBytes >= BATCH_BYTES) await flush()
      }
    }
    await flush()
    return movedBytes
  } finally {
    snapshot.close()
  }
}
