import { Histogram } from '../../base/index.ts'
import { valueSizeOf } from '../../ports/index.ts'
import type { Disk, DiskDone, DiskOperation } from '../../ports/index.ts'

/** Measures the batches that are written, for monitoring. */
export class BatchMeter {
  readonly durationMs = new Histogram([0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 10_000])
  readonly records = new Histogram([1, 4, 16, 64, 256, 1024, 4096, 16_384])
  readonly bytes = new Histogram([256, 1024, 4096, 16_384, 65_536, 262_144, 1_048_576, 4_194_304])

  /** Calls `write`, and records the batch's size and duration. A lazy batch is not encoded again to be measured. */
  measure(operations: Iterable<DiskOperation>, write: Disk['write'], done: DiskDone): void {
    const beganMs = performance.now()
    let [count, bytes] = [0, 0]
    function* counted(): Generator<DiskOperation> {
      count = bytes = 0
      for (const operation of operations) {
        count++
        bytes += operation.key.length + valueSizeOf(operation)
        yield operation
      }
    }
    write({ [Symbol.iterator]: counted }, (error) => {
      this.records.add(count)
      this.bytes.add(bytes)
      this.durationMs.add(performance.now() - beganMs)
      done(error)
    })
  }
}
