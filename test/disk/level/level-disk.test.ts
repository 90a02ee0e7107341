import { spawn, spawnSync } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  symlinkSync,
  truncateSync,
  writeFileSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ClassicLevel } from 'classic-level'
import { Level } from 'level'
import { DiskError } from '../../../src/ports/index.ts'
import type { DiskOperation } from '../../../src/ports/index.ts'
import { defaultLevelDiskOptions, openLevelDisk } from '../../../src/disk/level/index.ts'
import type { LevelDisk } from '../../../src/disk/level/index.ts'
import { expect, skipped, suite } from '../../harness.ts'
import { skipWithout } from '../../platform.ts'
import { eventually } from '../../process/processes.ts'
import { mount, unmount } from '../../process/small-disks.ts'
import { KEYS_PER_BATCH } from './child.ts'
import {
  ALL,
  clear,
  collect,
  conformsToDisk,
  outcome,
  part,
  put,
  readRanges,
  range,
  readToEnd,
  text,
  thrown,
  write
} from './conformance.ts'
import type { DiskUnderTest } from './conformance.ts'

const makeDirectory = (): string => mkdtempSync(join(tmpdir(), 'gokeydb-disk-'))

async function openUnderTest(directory: string): Promise<DiskUnderTest> {
  const disk = await openLevelDisk(directory)
  return {
    disk,
    scan: (of) => disk.scan(of),
    reopen: async () => {
      await disk.close()
      return await openUnderTest(directory)
    },
    close: async () => {
      await disk.close()
      rmSync(directory, { recursive: true })
    }
  }
}

conformsToDisk('LevelDisk', () => openUnderTest(makeDirectory()))

const childFile = fileURLToPath(new URL('./child.ts', import.meta.url))

/**
 * Collects the output lines of a child process. `until` resolves with the `count`th matching line, or rejects if the
 * process ends first.
 */
class ChildProcessReader {
  readonly process: ChildProcess
  readonly lines: string[] = []
  readonly ended: Promise<void>
  #changed: () => void = () => {}

  constructor(command: string, parameters: readonly string[]) {
    this.process = spawn(command, parameters, { stdio: ['ignore', 'pipe', 'inherit'] })
    let rest = ''
    this.process.stdout?.setEncoding('utf8').on('data', (data: string) => {
      const lines = (rest + data).split('\n')
      rest = lines.pop() ?? ''
      this.lines.push(...lines)
      this.#changed()
    })
    this.ended = new Promise((resolve) => {
      this.process.once('close', () => {
        resolve()
        this.#changed()
      })
    })
  }

  static node(mode: string, directory: string): ChildProcessReader {
    return new ChildProcessReader(process.execPath, [childFile, mode, directory])
  }

  async until(pattern: RegExp, count = 1): Promise<string> {
    for (;;) {
      const found = this.lines.filter((line) => pattern.test(line))
      const line = found[count - 1]
      if (line !== undefined) return line
      if (this.process.exitCode !== null || this.process.signalCode !== null) {
        await this.ended
        if (this.lines.filter((each) => pattern.test(each)).length < count)
          throw new Error(`the child ended: ${this.lines.slice(-5).join(' | ')}`)
        continue
      }
      await new Promise<void>((resolve) => {
        this.#changed = resolve
      })
    }
  }
}

/**
 * Runs `action` and returns the options of every batch that the `level` package got. They show whether fsync was
 * requested. Killing a process does not show this, because written data survive the end of a process even without
 * fsync.
 */
async function batchOptions(action: () => Promise<void>): Promise<unknown[]> {
  const options: unknown[] = []
  const watched = (
    target: object,
    name: string,
    note: (parameters: unknown[], result: unknown) => void
  ): (() => void) => {
    const original: unknown = Reflect.get(target, name)
    if (typeof original !== 'function') throw new Error(`no function ${name}`)
    Reflect.set(target, name, function (this: unknown, ...parameters: unknown[]): unknown {
      const result: unknown = Reflect.apply(original, this, parameters)
      note(parameters, result)
      return result
    })
    return () => {
      Reflect.set(target, name, original)
    }
  }
  const restore = watched(ClassicLevel.prototype, 'batch', (parameters, result) => {
    if (parameters.length > 0) options.push(parameters[1])
    else if (typeof result === 'object' && result !== null)
      watched(result, 'write', ([each]) => {
        options.push(each)
      })
  })
  try {
    await action()
  } finally {
    restore()
  }
  return options
}

/** Makes the next batch with a put fail as if the disk were full. */
function failOnce(): void {
  const original = Reflect.get(ClassicLevel.prototype, '_chainedBatch') as () => object
  Reflect.set(ClassicLevel.prototype, '_chainedBatch', function (this: unknown): object {
    const batch = original.call(this)
    const fail = (): void => {
      Reflect.set(ClassicLevel.prototype, '_chainedBatch', original)
      Reflect.set(batch, '_write', () => Promise.reject(new Error('IO error: 000003.log: No space left on device')))
    }
    return Object.assign(batch, { _put: fail })
  })
}

const rejection = async (directory: string): Promise<DiskError> => {
  const failure = await openLevelDisk(directory).then(
    async (disk) => {
      await disk.close()
    },
    (error: unknown) => error
  )
  if (failure instanceof DiskError) return failure
  throw new Error(`not rejected: ${String(failure)}`)
}

/** The sequence numbers of the batches that a child process left on the disk, in order. Fails if a batch is torn. */
async function batchesOf(disk: LevelDisk): Promise<number[]> {
  const counts = new Map<number, number>()
  for (const { key, value } of await disk.scan(ALL)) {
    const number = Number(text(key)?.split('/')[0])
    expect.is(text(value)?.startsWith(String(number)), true, `the value of batch ${number}`)
    counts.set(number, (counts.get(number) ?? 0) + 1)
  }
  for (const [number, count] of counts) expect.is(count, KEYS_PER_BATCH, `batch ${number} is torn`)
  return [...counts.keys()].sort((a, b) => a - b)
}

/** The nice value (scheduling priority) of LevelDB's compaction thread, which writes the table files. */
const COMPACTION_NICENESS = 10

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1)

suite('LevelDisk', ({ test, beforeEach, afterEach }) => {
  let directory = ''
  const open: LevelDisk[] = []
  const opened = async (options = {}): Promise<LevelDisk> => {
    const disk = await openLevelDisk(directory, options)
    open.push(disk)
    return disk
  }
  const database = (...names: string[]): string => join(directory, 'db', ...names)
  /** Creates a database whose table file has 1000 entries plus `more`, and closes it. */
  const makeTable = async (...more: DiskOperation[]): Promise<void> => {
    const disk = await opened()
    await write(
      disk,
      ...Array.from({ length: 1000 }, (_, index) => put(`k${index}`, Buffer.alloc(100, index))),
      ...more
    )
    await disk.close()
    await (await opened()).close() // LevelDB turns the log into a table when it starts
    expect.ok(tables().length > 0)
  }
  const tables = (): string[] => readdirSync(database()).filter((file) => file.endsWith('.ldb'))
  const manifest = (): string => database(readdirSync(database()).find((file) => file.startsWith('MANIFEST')) ?? '')

  beforeEach(() => {
    directory = makeDirectory()
  })
  afterEach(async () => {
    for (const disk of open.splice(0)) await disk.close()
    rmSync(directory, { recursive: true })
  })

  test('a second open in this process is rejected for any path, and does not release the lock', async () => {
    await write(await opened(), put('a', '1'))
    const link = `${directory}-link`
    symlinkSync(directory, link)
    try {
      for (const path of [directory, `${directory}/.`, link]) {
        const failure = await rejection(path)
        expect.is(failure.code, 'locked')
        expect.ok(failure.message.includes(path), failure.message)
      }
    } finally {
      rmSync(link)
    }
    expect.match(await ChildProcessReader.node('open', directory).until(/./), /^refused locked/)
  })

  test('if it is opened twice at the same time, one of the calls is rejected', async () => {
    const both = await Promise.allSettled([opened(), opened()])
    expect.is(both.filter(({ status }) => status === 'fulfilled').length, 1)
  })

  test('another process is rejected, with the directory and the process that has it open', async () => {
    await opened()
    const line = await ChildProcessReader.node('open', directory).until(/./)
    expect.match(line, /^refused locked/)
    expect.ok(line.includes(directory) && line.includes(`process ${process.pid}:`), line)
  })

  test('the error names another process that has it open', async () => {
    const child = ChildProcessReader.node('write', directory)
    await child.until(/^durable/)
    const failure = await rejection(directory)
    child.process.kill('SIGKILL')
    await child.ended
    expect.is(failure.code, 'locked')
    expect.ok(failure.message.includes(`process ${child.process.pid}:`), failure.message)
    await opened() // the lock was released
  })

  test('a closed directory can be opened by another process and again by this one', async () => {
    await (await opened()).close()
    expect.is(existsSync(join(directory, 'node.pid')), false)
    const child = ChildProcessReader.node('open', directory)
    expect.is(await child.until(/./), 'open')
    await child.ended
    await opened()
  })

  test('missing parents of the directory are made', async () => {
    const disk = await openLevelDisk(join(directory, 'a', 'b', 'c'))
    await write(disk, put('a', '1'))
    await disk.close()
  })

  test('a directory on a read-only file system is rejected with that reason, whether it exists or not', async () => {
    const mounted = mount(1024 * 1024)
    if (mounted === undefined) return skipped('this user may not mount file systems')
    try {
      expect.is(spawnSync('mount', ['-o', 'remount,ro', mounted]).status, 0)
      expect.match(
        (await rejection(join(mounted, 'data'))).message,
        /data cannot be created: its file system is read-only, or this user has no permission/
      )
      expect.match((await rejection(mounted)).message, /cannot be written to: its file system is read-only/)
    } finally {
      unmount(mounted)
    }
  })

  test('a directory under /proc is rejected at once', async () => {
    if (process.platform !== 'linux') return skipped('only Linux has /proc')
    expect.match(
      (await rejection('/proc/d/e')).message,
      /\/proc\/d\/e cannot be created: .* choose another one with --data/
    )
  })

  test('a path that is not a directory is rejected without a crash', async () => {
    writeFileSync(join(directory, 'file'), '')
    const failure = await rejection(join(directory, 'file'))
    expect.is(failure.code, 'read_failed')
    expect.ok(failure.message.includes(directory), failure.message)
  })

  test('the marker does not exist before the first write, and exists when that write is acknowledged', async () => {
    const disk = await opened()
    const marker = join(directory, 'database-exists.json')
    expect.is(existsSync(marker), false)
    await new Promise<void>((resolve) => {
      disk.write([put('a', '1')], () => {
        expect.ok(existsSync(marker))
        resolve()
      })
    })
    expect.match(readFileSync(marker, 'utf8'), /never this file alone/)
  })

  test('a database without CURRENT counts as lost, and LevelDB does not create a new one over it', async () => {
    await write(await opened(), put('a', '1'))
    await open.splice(0)[0]?.close()
    rmSync(database('CURRENT'))
    const before = readdirSync(database())
    for (let attempt = 0; attempt < 2; attempt++) {
      const failure = await rejection(directory)
      expect.is(failure.code, 'lost')
      expect.match(failure.message, /CURRENT is missing.*must not start empty.*move the data directory away/)
    }
    expect.equal(readdirSync(database()), before)
    rmSync(join(directory, 'database-exists.json'))
    expect.is((await rejection(directory)).code, 'lost', 'without the marker, a log without CURRENT shows the same')
  })

  test('a missing database counts as lost, and so does an empty one in its place', async () => {
    await write(await opened(), put('a', '1'))
    await open.splice(0)[0]?.close()
    rmSync(database(), { recursive: true })
    expect.is((await rejection(directory)).code, 'lost')
    mkdirSync(database())
    const empty = new Level(database())
    await empty.open()
    await empty.close()
    const failure = await rejection(directory)
    expect.is(failure.code, 'lost')
    expect.match(failure.message, /is empty/)
  })

  test('a directory of another version is rejected with the remedy, and left as it is', async () => {
    await write(await opened(), put('a', '1'))
    await open.splice(0)[0]?.close()
    const [format, before] = [join(directory, 'format.json'), readdirSync(database())]
    for (const change of [
      () => {
        rmSync(format)
      },
      () => {
        writeFileSync(format, '{ "format": 1 }\n')
      }
    ]) {
      change()
      expect.match(
        (await rejection(directory)).message,
        /another version of GoKeyDB wrote it.*gokeydb backup.*gokeydb restore/
      )
    }
    expect.equal(readdirSync(database()), before)
  })

  test('a database that was never written to may be missing', async () => {
    await (await opened()).close()
    rmSync(database(), { recursive: true })
    await write(await opened(), put('a', '1'))
  })

  test('a database whose first batch was durable but never acknowledged gets its marker at the next start', async () => {
    await write(await opened(), put('a', '1'))
    await open.splice(0)[0]?.close()
    rmSync(join(directory, 'database-exists.json'))
    await opened()
    expect.ok(existsSync(join(directory, 'database-exists.json')))
  })

  for (const [damage, apply] of [
    [
      'a damaged MANIFEST',
      () => {
        truncateSync(manifest(), 10)
      }
    ],
    [
      'a missing MANIFEST',
      () => {
        rmSync(manifest())
      }
    ],
    [
      'a missing table',
      () => {
        rmSync(database(tables()[0] ?? ''))
      }
    ],
    [
      'a damaged CURRENT',
      () => {
        writeFileSync(database('CURRENT'), 'nonsense')
      }
    ]
  ] as const) {
    test(`${damage} is corruption, with advice`, async () => {
      await makeTable()
      apply()
      const failure = await rejection(directory)
      expect.is(failure.code, 'corrupt')
      expect.ok(failure.message.includes(directory) && failure.message.includes('joins as a new one'), failure.message)
    })
  }

  test('reading a damaged table is corruption, never a missing key', async () => {
    await makeTable()
    for (const table of tables()) {
      writeFileSync(database(table), Buffer.alloc(readFileSync(database(table)).length))
    }
    const disk = await opened().catch((error: unknown) => error)
    if (disk instanceof DiskError) {
      // Opening the disk reads its first entry, so the corruption may be reported this early.
      expect.is(disk.code, 'corrupt')
      return
    }
    const damaged = disk as LevelDisk
    expect.is(thrown(() => damaged.get(Buffer.from('k5'))).code, 'corrupt')
    const failure = await damaged.scan(ALL).catch((error: unknown) => error)
    expect.ok(failure instanceof DiskError && failure.code === 'corrupt', String(failure))
  })

  test('a range read that passes a damaged block fails, also if it ends at one of its limits', async () => {
    await makeTable(put('kz', Buffer.alloc(200_000)))
    const table = database(tables()[0] ?? '')
    writeFileSync(table, readFileSync(table).fill(0xff, 2000, 4000))
    expect.match(
      (await rejection(directory)).message,
      /wrong checksum.*move the data directory away.*ignore-damaged-tables/
    )
    writeFileSync(join(directory, 'ignore-damaged-tables'), '')
    const disk = await opened()
    // Try many count limits, so that one read ends just before the key `kz`, whose value alone exceeds `bytesMax`.
    const beforeLarge = Array.from({ length: 400 }, (_, at) => ({ countMax: 601 + at, bytesMax: 150_000 }))
    for (const limit of [{ countMax: 600 }, { bytesMax: 60_000 }, ...beforeLarge]) {
      const failure = await readRanges(disk, part('k', 'l', limit)).catch((error: unknown) => error)
      expect.ok(failure instanceof DiskError && failure.code === 'corrupt', `${JSON.stringify(limit)} gives no error`)
    }
    // These short reads share iterators, and each stops at `countMax`. They must still report the corruption.
    const short = Array.from({ length: 1000 }, (_, at) => part(`k${at}`, 'l', { countMax: 2 }))
    const failure = await readRanges(disk, ...short).catch((error: unknown) => error)
    expect.ok(failure instanceof DiskError && failure.code === 'corrupt', 'short reads give no error')
  })

  test('the thread that writes tables has a lower priority than all others', async () => {
    if (process.platform !== 'linux') return skipped('the priorities of threads are read from /proc')
    const child = ChildProcessReader.node('write', directory)
    await child.until(/^open/)
    const threads = `/proc/${child.process.pid}/task`
    const read = (thread: string, file: string): string => readFileSync(`${threads}/${thread}/${file}`, 'utf8')
    // proc(5): the nice value is field 19 of `stat`, the 17th after the command name in parentheses
    const niceness = (thread: string): number =>
      Number(
        read(thread, 'stat')
          .replace(/^.*\) /s, '')
          .split(' ')[16]
      )
    const main = niceness(String(child.process.pid))
    if (main >= COMPACTION_NICENESS) {
      child.process.kill('SIGKILL')
      await child.ended
      return skipped(`at niceness ${main} no thread has a lower priority than the others`)
    }
    const giveWay = readdirSync(threads).filter((thread) => niceness(thread) > main)
    expect.is(giveWay.length, 1)
    const writtenBytes = (thread: string): number => Number(/wchar: (\d+)/.exec(read(thread, 'io'))?.[1])
    const before = writtenBytes(giveWay[0]!)
    await eventually('it writes a table', () => writtenBytes(giveWay[0]!) > before, 110_000)
    const all = readdirSync(threads).reduce((sum, thread) => sum + writtenBytes(thread), 0)
    expect.ok(writtenBytes(giveWay[0]!) < all / 8, 'tables of such values are small, and four others write the batches')
    child.process.kill('SIGKILL')
    await child.ended
  })

  test('after a process was killed, every acknowledged batch is there, complete and without gaps', async () => {
    const child = ChildProcessReader.node('write', directory)
    await child.until(/^durable/, 100)
    child.process.kill('SIGKILL')
    await child.ended
    const told = child.lines.filter((line) => line.startsWith('durable')).map((line) => Number(line.split(' ')[1]))
    const found = await batchesOf(await opened())
    expect.ok(found.length >= told.length, `${told.length} acknowledged, ${found.length} found`)
    expect.equal(told, upTo(told.length))
    expect.equal(found, upTo(found.length))
  })

  test('after a real write error nothing more is written, and acknowledged batches are there', async () => {
    if (skipWithout('a POSIX shell')) return
    // `ulimit` limits each file to 512 KiB or 1 MiB, depending on the shell. LevelDB's log then fails with EFBIG, in
    // the middle of a record.
    const child = new ChildProcessReader('/bin/sh', [
      '-c',
      'ulimit -f 1024 && exec "$0" "$@"',
      process.execPath,
      childFile,
      'write',
      directory
    ])
    await child.ended
    const failures = child.lines.filter((line) => line.startsWith('failed'))
    expect.is(failures.length, 4, child.lines.slice(-6).join(' | '))
    expect.is(new Set(failures).size, 1, failures.join(' | '))
    expect.match(failures[0] ?? '', /^failed write_failed .*[Ff]ile too large/)
    const told = child.lines.filter((line) => line.startsWith('durable')).length
    expect.ok(told > 10)
    const found = await batchesOf(await opened())
    expect.equal(found, upTo(found.length))
    expect.ok(found.length >= told && found.length <= told + 1, `${told} acknowledged, ${found.length} found`)
  })

  test('with `reopenWhenFull` a full disk fails no write: the database is reopened, and the failed batch is written again', async () => {
    const disk = await opened()
    const large = Buffer.alloc(100_000)
    await write(disk, put('a', large), put('b', large))
    failOnce()
    expect.is((await outcome(disk, [put('c', large)]))?.code, 'full')
    await disk.close()
    const other = await opened()
    const away: boolean[] = []
    other.reopenWhenFull((isAway) => {
      away.push(isAway)
      if (!isAway) expect.ok(other.get(Buffer.from('b')) !== undefined)
    })
    failOnce()
    const cleared = clear(other, range('a', 'b'))
    await write(other, put('c', large))
    await cleared
    expect.equal(away, [true, false])
    expect.equal(
      (await other.scan(ALL)).map(({ key }) => text(key)),
      ['b', 'c']
    )
  })

  test('every batch is synced: small ones, large ones and those of a clear', async () => {
    const disk = await opened()
    const options = await batchOptions(async () => {
      await write(disk, put('a', '1'), put('b', '1'))
      await write(disk, put('c', Buffer.alloc(100_000)))
      await clear(disk, ALL)
    })
    expect.equal(options, [{ sync: true }, { sync: true }, { sync: true }])
  })

  test('close waits for earlier calls, and rejects later ones', async () => {
    const disk = await opened()
    const told: number[] = []
    for (let index = 0; index < 20; index++)
      disk.write([put(String(index), Buffer.alloc(50_000))], () => {
        told.push(index)
      })
    const closed = disk.close()
    expect.is((await outcome(disk, [put('late', '1')]))?.code, 'write_failed')
    await closed
    await disk.close()
    expect.is(told.length, 20)
    expect.is(thrown(() => disk.get(Buffer.from('1'))).code, 'closed')
    expect.is(thrown(() => disk.readView()).code, 'closed')
    expect.is((await (await opened()).scan(ALL)).length, 20)
  })

  test('close ends a range that is being read', async () => {
    const disk = await opened()
    await write(disk, ...Array.from({ length: 500 }, (_, index) => put(`k${index}`, Buffer.alloc(1000))))
    const readView = disk.readView()
    const begun = readView.range(ALL, 1000)[Symbol.asyncIterator]()
    await begun.next()
    await disk.close()
    const failure = await readToEnd(begun).catch((error: unknown) => error)
    expect.ok(failure instanceof DiskError && failure.code === 'closed', String(failure))
    readView.close()
    expect.instance(await collect(readView, ALL, 1).catch((error: unknown) => error), DiskError)
  })

  test('the free bytes are those of the file system above the reserve, minus those that are being written', async () => {
    const { bavail, bsize, blocks } = statfsSync(directory)
    const disk = await opened()
    const expected = bavail * bsize - defaultLevelDiskOptions(blocks * bsize).reserveBytes
    expect.ok(Math.abs(disk.freeBytes() - expected) < 1024 ** 3, `${disk.freeBytes()} instead of about ${expected}`)
    const before = disk.freeBytes()
    const written = outcome(disk, [put('a', Buffer.alloc(1_000_000))])
    expect.is(before - disk.freeBytes(), 1_000_001)
    await written
    await disk.close()
    expect.is((await opened({ reserveBytes: bavail * bsize * 2 })).freeBytes(), 0)
  })

  test('options that contradict each other are a bug', async () => {
    await openLevelDisk(directory, { reserveBytes: 1024 }).then(
      () => {
        throw new Error('opened')
      },
      (error: unknown) => {
        expect.match(String(error), /must hold eight write buffers/)
      }
    )
  })
})
