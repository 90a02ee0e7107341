import { parentPort, workerData } from 'node:worker_threads'
import { openNodeDisk } from '../../../src/disk/level/index.js'
import type { NodeDisk } from '../../../src/disk/level/index.js'
import { DiskError } from '../../../src/ports/index.js'

/**
 * A worker thread for claim.test.ts. It posts `loaded`, executes each `WorkerCommand`, and responds with `open` or the error.
 */
export type WorkerCommand = 'open' | 'close' | 'write' | 'work' | 'overflow' | 'exit'

const { directory, arrivals } = workerData as { directory: string; arrivals?: Int32Array }
const ALL = { from: Buffer.alloc(0), to: Buffer.alloc(1, 0xff) }
let disk: NodeDisk | undefined

/** Keeps the disk busy with writes and compactions, and also with iterators if `reads` is set. */
function work(opened: NodeDisk, reads: boolean): void {
  const write = (): void => {
    const key = Buffer.from(String(Math.floor(Math.random() * 500)))
    opened.write([{ kind: 'put', key, value: Buffer.alloc(300, 1) }], write)
  }
  const fill = (): void => {
    const keys = Array.from({ length: 100 }, () => Buffer.from(`a${Math.floor(Math.random() * 5000)}`))
    opened.database.write(
      keys.map((key) => ({ kind: 'put', key, value: Buffer.alloc(4000, 1) })),
      fill
    )
  }
  const read = (): void => {
    opened.database.readRanges([{ ...ALL, reverse: false, countMax: 1000, bytesMax: 1_000_000 }], read)
  }
  write()
  fill()
  if (reads) read()
}

async function execute(order: WorkerCommand): Promise<string> {
  if (order === 'exit') process.exit()
  if (order === 'overflow') for (const kept: unknown[] = []; ;) kept.push(Array.from({ length: 100_000 }))
  if (order === 'close') return await (disk?.close() ?? Promise.resolve()).then(() => 'closed')
  // A barrier, so that two threads open the directory at the same instant.
  if (arrivals !== undefined) {
    const before = Atomics.add(arrivals, 0, 1)
    if (before % 2 === 0) Atomics.wait(arrivals, 0, before + 1)
    else Atomics.notify(arrivals, 0)
  }
  try {
    disk = await openNodeDisk(directory)
  } catch (error) {
    return error instanceof DiskError ? error.message : String(error)
  }
  if (order !== 'open') work(disk, order === 'work')
  return 'open'
}

parentPort?.on('message', (order: WorkerCommand) => {
  void execute(order).then((response) => parentPort?.postMessage(response, []))
})
parentPort?.postMessage('loaded', [])
