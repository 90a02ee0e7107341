/**
 * The size of a dummy buffer that makes native garbage visible to V8. In `classic-level`, a closed iterator keeps a
 * native copy of its last chunk until a full garbage collection, and a written chained batch keeps its content. V8 does
 * not know of that memory, and a node that only reads ranges gives V8 no other reason for a full collection. So the
 * process would grow by about as much as it has read.
 *
 * JavaScript cannot report native memory to V8, but V8 does count buffers. So for each MiB of native garbage, one dummy
 * buffer is allocated. It is never written, and is freed by the same collection. V8 starts a full collection after
 * about 64 MiB of buffers, and `MemoryGuard` counts the buffers too.
 */
const STAND_IN_BYTES = 1024 * 1024
/**
 * The maximum number of dummy buffers that are allocated to make V8 notice native garbage. It is several times as many
 * as V8 lets accumulate before it starts a full collection.
 */
const STAND_IN_COUNT_MAX = 256
/**
 * Estimated native memory in bytes: of an iterator with the first page of its entry list, and of an entry (two
 * `std::string`s with their allocations).
 */
const ITERATOR_BYTES = 4096
const ENTRY_BYTES = 96

/**
 * The dummy buffers that stand in for native garbage. A `WeakRef` keeps each until the next full collection. They are
 * never dereferenced, since that would keep a buffer alive through a collection in progress.
 */
const standIns: Array<WeakRef<Buffer>> = []
let standInCount = 0
let unreportedBytes = 0

/**
 * Reports a closed iterator's native memory as garbage. Pass the entries and bytes that it has read, or an upper bound
 * for its last chunk.
 */
export function reportClosedIterator(entryCount: number, sizeBytes: number): void {
  reportNativeGarbage(ITERATOR_BYTES + entryCount * ENTRY_BYTES + sizeBytes)
}

/** Call this with the size of native memory that the next full garbage collection will free. */
export function reportNativeGarbage(sizeBytes: number): void {
  unreportedBytes += sizeBytes
  for (; unreportedBytes >= STAND_IN_BYTES; unreportedBytes -= STAND_IN_BYTES) {
    standIns[standInCount++ % STAND_IN_COUNT_MAX] = new WeakRef(Buffer.allocUnsafeSlow(STAND_IN_BYTES))
  }
}
