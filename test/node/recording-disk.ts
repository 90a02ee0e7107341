import type { Disk, DiskError, DiskOperation, FreeSpace } from '../../src/ports/index.ts'

/** A fake disk that only records the write batches, and completes them when the test tells it to. */
export class RecordingDisk implements Disk {
  readonly batchBytesMax = 1000
  readonly batches: Array<readonly DiskOperation[]> = []
  readonly #done: Array<(error: DiskError | undefined) => void> = []

  get(): undefined {
    return undefined
  }
  write(operations: Iterable<DiskOperation>, done: (error: DiskError | undefined) => void): void {
    this.batches.push([...operations])
    this.#done.push(done)
  }

  clear(): void {}
  readView(): never {
    throw new Error('not used')
  }
  readRanges(): never {
    throw new Error('not used')
  }
  freeBytes(): number {
    return 1
  }
  freeSpace(): FreeSpace {
    return 'ample'
  }

  finish(error?: DiskError): void {
    this.#done.shift()?.(error)
  }
}
