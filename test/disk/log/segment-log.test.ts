import { Prng, toBucket, toLogIndex, toPartitionId } from '../../../src/base/index.ts'
import { dataKey, logKey, logRange } from '../../../src/core/disk-format/index.ts'
import { segmentLogOptions } from '../../../src/disk/log/index.ts'
import { DiskError, MultipartPut, PagePut } from '../../../src/ports/index.ts'
import type { DiskOperation } from '../../../src/ports/index.ts'
import { runLog } from '../../../sim/segment-log/index.ts'
import { expect, suite } from '../../harness.ts'
import { ALL, collect, conformsToDisk, put, remove, text, thrown } from '../level/conformance.ts'
import type { DiskUnderTest } from '../level/conformance.ts'
import { VirtualLog } from './virtual-log.ts'

const underTest = (log: VirtualLog): DiskUnderTest => ({
  disk: log.disk,
  scan: (of) => collect(log.disk.readView(), of, 65_536),
  reopen: () => Promise.resolve(underTest(log.restart())),
  failNextWrite: (error) => {
    log.files.nextWriteFailure = error
  },
  close: () => Promise.resolve()
})

conformsToDisk('SegmentLog on virtual files', () =>
  Promise.resolve(
    underTest(
      new VirtualLog((step) => {
        setImmediate(step)
      })
    )
  )
)

const VALUE_BYTES = 8192

suite('the log in segments', ({ test, beforeEach }) => {
  const steps: Array<() => void> = []
  let log: VirtualLog
  let index = 0
  beforeEach(() => {
    log = new VirtualLog(
      (step) => {
        steps.push(step)
      },
      { segmentBytes: 128 * 1024 }
    )
  })

  /** Runs the background steps that the log has scheduled. On a full disk they never end, so at most 1000 run. */
  const settle = (): void => {
    for (let left = log.files.isFull ? 1000 : Infinity; left > 0 && steps.length > 0; left--) steps.shift()?.()
  }
  /**
   * Writes the operations to the log as one batch.
   * @returns whether the batch was acknowledged as durable
   */
  const write = (...operations: DiskOperation[]): boolean => {
    let isDurable = false
    log.disk.write(operations, (error) => {
      isDurable = error === undefined
    })
    settle()
    return isDurable
  }
  const keyOf = (number: number): Buffer => dataKey(toBucket(0), Buffer.from(String(number)))
  /** Writes as a node does: first the log entry, then the value. */
  const set = (number: number): void => {
    const [entry, payload] = [logKey(toPartitionId(1), toLogIndex(++index)), Buffer.alloc(VALUE_BYTES + 20, index)]
    write(new MultipartPut(entry, [Buffer.from('head'), payload]))
    write(new MultipartPut(keyOf(number), [Buffer.from('head'), payload.subarray(20)]), remove(entry))
  }
  const pass = (tickCount: number, isShort: boolean): void => {
    for (let tick = 0; tick < tickCount; tick++) {
      log.disk.tick(isShort)
      settle()
    }
  }
  /** Fills twenty segments with 320 values, and then deletes some. */
  const fill = (isDeleted: (number: number) => boolean): void => {
    const numbers = Array.from({ length: 320 }, (_, number) => number)
    for (const number of numbers) set(number)
    write(...numbers.filter(isDeleted).map((number) => remove(keyOf(number))))
  }
  const takenBytes = (): number => log.files.list().reduce((sum, segment) => sum + log.files.sizeOf(segment), 0)

  test('a large value is written once, and the database has none of its bytes', () => {
    for (let number = 0; number < 200; number++) set(number)
    expect.ok(log.files.counts.writtenBytes < 1.03 * 200 * VALUE_BYTES)
    expect.ok(log.database.contents(ALL).every(({ value }) => value.length < 512))
    expect.is(log.restart().disk.get(keyOf(0))?.length, 4 + VALUE_BYTES)
  })

  test('random overwrites cost at most 1.6 bytes for a byte and three times the space, in recycled files', () => {
    const random = new Prng('overwrites')
    for (let count = 0; count < 4000; count++) set(random.below(400))
    const { writtenBytes, created, recycled } = log.files.counts
    expect.ok(
      writtenBytes < 1.6 * 4000 * VALUE_BYTES && takenBytes() < 3 * 400 * VALUE_BYTES && recycled > 2 * created,
      `${takenBytes()} ${JSON.stringify(log.files.counts)}`
    )
  })

  test('an open read view keeps the segments of its snapshot, and no later ones', () => {
    set(0)
    const [readView, before] = [log.disk.readView(), log.disk.get(keyOf(0))]
    for (let count = 0; count < 500; count++) set(0)
    expect.is(text(readView.get(keyOf(0))), text(before))
    expect.ok(log.files.list().length <= 6, log.files.list().join())
  })

  test('the earlier values of a key are freed, although its last one is in the same segment', () => {
    for (let count = 0; count < 320; count++) {
      set(Math.floor(count / 4))
      pass(5, false)
    }
    expect.ok(takenBytes() < 2 * 80 * VALUE_BYTES, `${takenBytes()}`)
  })

  const PAGE = Buffer.alloc(16 * 1024, 'p')
  const setPaged = (number: number): boolean =>
    write(new MultipartPut(keyOf(number), [Buffer.from('head'), Buffer.alloc(4 * PAGE.length, number)]))
  const putPage = (number: number, ...pages: number[]): PagePut =>
    new PagePut(keyOf(number), new Map(pages.map((page) => [page, PAGE])), () => Buffer.from('next'))

  test('a put of pages writes no others, and kept pages do not keep their segment from being emptied', () => {
    for (let number = 0; number < 40; number++) setPaged(number)
    const { writtenBytes } = log.files.counts
    for (let round = 0; round < 8; round++) {
      for (let number = 0; number < 40; number++) write(putPage(number))
      pass(5, false)
    }
    expect.ok(log.files.counts.writtenBytes - writtenBytes < 8 * 40 * 256)
    for (let number = 0; number < 40; number++) write(putPage(number, 0, 1, 2))
    pass(60, false)
    expect.ok(takenBytes() < 1.3 * 40 * 4 * PAGE.length, `${takenBytes()}`)
    expect.is(text(log.restart().disk.getPart(keyOf(33), 3 * PAGE.length - 1, 3 * PAGE.length + 1)), 'p!')
  })

  test('a put of pages waits while the database is closed, and leaves no outdated remains of a damaged reference', () => {
    setPaged(0)
    setPaged(1)
    pass(5, false)
    log.database.failReads(new DiskError('closed', 'reopening'))
    expect.is(write(putPage(0, 0)), false)
    log.database.failReads(undefined)
    pass(1, false)
    expect.is(text(log.disk.get(keyOf(0))?.subarray(0, 5)), 'nextp')
    log.database.alter(keyOf(1), Buffer.from(log.database.get(keyOf(1))!).fill(0, 0, 4))
    expect.equal([write(putPage(1, 0)), log.disk.get(keyOf(1))?.length], [true, 0])
  })

  test('the cleaner looks up its keys without filling the cache of the database', () => {
    fill((number) => number % 8 !== 0)
    const [beforeBytes, get] = [takenBytes(), log.database.get.bind(log.database)]
    let cachedCount = 0
    Object.assign(log.database, {
      getUncached: get,
      get: (key: Uint8Array) => {
        cachedCount++
        return get(key)
      }
    })
    pass(30, true)
    expect.equal([cachedCount, takenBytes() < beforeBytes / 2], [0, true])
    for (let number = 0; number < 320; number += 8) expect.is(log.disk.get(keyOf(number))?.length, 4 + VALUE_BYTES)
  })

  test('the cleaner frees no segment whose lookups fail their verification', () => {
    fill(() => true)
    const beforeBytes = takenBytes()
    const verifyTogether = (lookUp: () => void): never => {
      lookUp()
      throw new DiskError('corrupt', 'a table is damaged')
    }
    Object.assign(log.database, { verifyTogether })
    pass(30, true)
    expect.ok(takenBytes() > 0.9 * beforeBytes, `${takenBytes()} of ${beforeBytes}`)
  })

  /**
   * Lets the log's cleaner reclaim a segment with hundreds of deleted keys.
   * @returns the most database lookups that the cleaner made in one step
   */
  const longestStep = (atFirstLookup: () => void): number => {
    log = new VirtualLog(
      (step) => {
        steps.push(step)
      },
      { segmentBytes: 128 * 1024, checkpointBytes: 1 }
    ) // so that no lookup hits the memtable
    const entries = Array.from({ length: 500 }, (_, at) => logKey(toPartitionId(1), toLogIndex(at + 1)))
    for (const entry of entries) write(put(entry, Buffer.alloc(256)))
    write(...entries.map((entry) => remove(entry)))
    const counts = [0]
    const pending = [atFirstLookup]
    const getUncached = (key: Uint8Array): Uint8Array | undefined => {
      steps.push(...pending.splice(0))
      counts.push((counts.pop() ?? 0) + 1)
      return log.database.get(key)
    }
    Object.assign(log.database, { getUncached })
    for (let tick = 0; tick < 12; tick++) {
      log.disk.tick(false)
      for (; steps.length > 0; counts.push(0)) steps.shift()?.()
    }
    expect.is(log.files.list().includes(1), false)
    expect.ok(counts.reduce((sum, count) => sum + count) > 300, counts.join())
    return Math.max(...counts)
  }

  test('the cleaner looks up dead keys in short steps, unless the log grows quickly meanwhile', () => {
    expect.ok(longestStep(() => {}) <= 100)
    expect.ok(
      longestStep(() => {
        log.disk.write([put('large', Buffer.alloc(20 * 1024))], () => {})
      }) > 200
    )
  })

  test('the cleaner keeps up with a thousand log records in each batch, though it gets one step for each', () => {
    log = new VirtualLog(
      (step) => {
        steps.push(step)
      },
      { segmentBytes: 1024 * 1024 }
    )
    const held: Array<() => void> = []
    const readLater = log.files.readLater.bind(log.files)
    log.files.readLater = (...given) => {
      held.push(() => {
        readLater(...given)
      })
    }
    let previous: Uint8Array[] = []
    for (let batch = 0; batch < 80; batch++) {
      const entries = Array.from({ length: 1000 }, () => logKey(toPartitionId(1), toLogIndex(++index)))
      steps.push(...held.splice(0))
      write(...entries.map((entry) => put(entry, Buffer.alloc(256))), ...previous.map((entry) => remove(entry)))
      previous = entries
    }
    expect.ok(log.files.list().length <= 7, log.files.list().join())
  })

  test('a nearly full disk is not filled with copies of what a read view keeps', () => {
    fill((number) => number % 3 === 0)
    const [readView, beforeBytes] = [log.disk.readView(), takenBytes()]
    pass(5, true)
    expect.ok(takenBytes() <= beforeBytes + log.options.segmentBytes, `${takenBytes() / beforeBytes}`)
    readView.close()
    pass(5, true)
    expect.ok(takenBytes() < 0.75 * beforeBytes)
  })

  test('dead segments are removed while a move waits for their space', () => {
    fill((number) => number % 64 !== 0)
    log.files.isFull = true
    pass(6, true)
    const { removed } = log.files.counts
    log.files.isFull = false
    expect.ok(removed >= 14, `${removed}`)
    pass(3, true)
    expect.ok(log.files.list().length <= 2)
    expect.is(log.restart().disk.get(keyOf(0))?.length, 4 + VALUE_BYTES)
  })

  test('a file that was missing for one run can be put back', () => {
    const rename = (from: number, to: number): void => {
      log.files.create(to, from, () => {})
      settle()
    }
    fill(() => false)
    const list = log.files.list.bind(log.files)
    log.files.list = () => list().filter((segment) => segment > 0)
    rename(1, 0)
    log.restart()
    write(...Array.from({ length: 300 }, (_, number) => remove(keyOf(number + 1))))
    pass(3, true)
    rename(0, 1)
    log.restart()
    write()
    pass(3, true)
    expect.is(log.disk.get(keyOf(0))?.length, 4 + VALUE_BYTES)
  })

  test('a steady load does not count as quiet, even if it takes long to fill a segment', () => {
    fill((number) => number % 5 >= 2)
    const oldCount = (): number => log.files.list().filter((segment) => segment <= 15).length
    for (let tick = 0; tick < 40; tick++) {
      write(put(keyOf(0), Buffer.alloc(5000)))
      pass(1, false)
    }
    expect.is(oldCount(), 15)
    pass(40, false)
    expect.ok(oldCount() < 5, String(oldCount()))
  })

  test('the cleaner pauses after a pass that frees nothing, and still finds later garbage', () => {
    fill(() => false)
    pass(20, false)
    const [beforeBytes, readRanges] = [takenBytes(), log.database.readRanges.bind(log.database)]
    let surveyCount = 0
    log.database.readRanges = (...args) => {
      surveyCount++
      readRanges(...args)
    }
    pass(100, false)
    expect.ok(surveyCount <= 4 * log.files.list().length, String(surveyCount))
    write(...Array.from({ length: 320 }, (_, number) => remove(keyOf(number))))
    pass(45, false)
    expect.ok(takenBytes() < beforeBytes / 5, `${takenBytes() / beforeBytes}`)
  })

  test('a disk that was full gets back the space of a small partition, and then is idle', () => {
    const entryKey = (partition: number, at: number): Buffer => logKey(toPartitionId(partition), toLogIndex(at))
    for (let at = 1; at <= 400; at++)
      write(...Array.from({ length: 8 }, (_, number) => put(entryKey(number + 1, at), Buffer.alloc(400))))
    log.disk.clear(logRange(toPartitionId(3)), () => {})
    pass(1, true)
    const beforeBytes = takenBytes()
    log.database.availableBytes = 0
    log.disk.tick(true)
    log.database.availableBytes = 2 ** 30
    pass(2, false)
    expect.ok(takenBytes() < 0.92 * beforeBytes, `${takenBytes() / beforeBytes}`)
    log.database.availableBytes = 0
    pass(3, true)
    const { writtenBytes } = log.files.counts
    pass(3, true)
    expect.is(log.files.counts.writtenBytes, writtenBytes)
  })

  test('writes continue while the database stalls, but only as far as memory and the next start allow', () => {
    for (const sizeBytes of [1000, 100_000]) {
      write()
      log.database.stall(true)
      let count = 0
      while (count < 1000 && write(put(`key ${count}`, Buffer.alloc(sizeBytes)))) count++
      expect.ok(count > 20 && count < 400, `${count} values of ${sizeBytes} bytes`)
      log.database.stall(false)
      expect.ok(write())
    }
  })

  test('a segment does not grow without end while the next file cannot be made', () => {
    write()
    const create = log.files.create.bind(log.files)
    let resume = (): void => {}
    log.files.create = (...call) => {
      resume = () => {
        create(...call)
      }
    }
    let count = 0
    while (count < 100 && write(put('key', Buffer.alloc(log.options.segmentBytes)))) count++
    expect.is(count, log.options.replayedSegmentsMax)
    log.restart()
    expect.not.ok(write(put('key', 'new')))
    resume()
    settle()
    expect.is(text(log.disk.get(Buffer.from('key'))), 'new')
  })

  test('a disk that is only read is not taken over', () => {
    pass(20, true)
    expect.equal([log.files.list(), log.database.size], [[], 0])
  })

  test('files without their database are rejected', () => {
    set(0)
    log.database.wipe()
    expect.match(thrown(() => log.restart()).message, /belongs to segment 1 is lost/)
  })

  test('forty seeds of crashes and faults pass, and a seed always runs alike', () => {
    for (let seed = 1; seed <= 40; seed++) expect.is(runLog(seed).violation, undefined, `seed ${seed}`)
    expect.equal(runLog(7), runLog(7))
  })
})

suite('the young segments, which the cleaner leaves alone under load', ({ test }) => {
  test('take more space only on a large disk, and never more than 256 MiB', () => {
    const mebibytesOn = (gibibytes: number): number => {
      const { youngCount, segmentBytes } = segmentLogOptions(gibibytes * 1024 ** 3, Infinity)
      return (youngCount * segmentBytes) / 1024 ** 2
    }
    expect.equal([1, 17, 32, 64, 4096].map(mebibytesOn), [16, 64, 128, 256, 256])
  })
})
