import { randomBytes } from 'node:crypto'
import { chmodSync, cpSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { MIB } from '../../../src/base/index.ts'
import { KEY_PREFIX } from '../../../src/core/disk-format/index.ts'
import { attempt } from '../../../src/disk/log/errors.ts'
import { REFERRERS_RANGE } from '../../../src/disk/log/index.ts'
import { DiskError, MultipartPut } from '../../../src/ports/index.ts'
import { openNodeDisk } from '../../../src/disk/level/index.ts'
import type { NodeDisk } from '../../../src/disk/level/index.ts'
import { expect, skipped, suite } from '../../harness.ts'
import { openPathsIn, withoutUmask } from '../../permissions.ts'
import { eventually, temporaryDirectory } from '../../process/processes.ts'
import { mount, takeSpace, unmount } from '../../process/small-disks.ts'
import { ALL, conformsToDisk, outcome, put, remove, text, thrown, write } from './conformance.ts'
import type { DiskUnderTest } from './conformance.ts'

const open = (directory: string): Promise<NodeDisk> => openNodeDisk(directory, { segmentBytes: 512 * 1024 })

async function underTest(directory: string): Promise<DiskUnderTest> {
  const disk = await open(directory)
  return {
    disk,
    scan: (of) => disk.scan(of),
    reopen: () => disk.close().then(() => underTest(directory)),
    close: () => disk.close()
  }
}

conformsToDisk('NodeDisk', () => underTest(temporaryDirectory()))

const large = (letter: string): string => letter.repeat(50_000)
const firstSegment = (directory: string): string => join(directory, 'log', '0000000001.segment')
const lettersOf = async (disk: Pick<NodeDisk, 'scan' | 'close'>): Promise<string[]> => {
  const entries = await disk.scan(ALL)
  await disk.close()
  return entries.map(({ key, value }) => (text(value) === large(text(key) ?? '') ? (text(key) ?? '') : '?'))
}

/**
 * Creates a data directory with the values a, b and c, written in one batch each. If `isKilled`, it is left as by a
 * killed process, before the database has any of them.
 */
async function written(isKilled: boolean): Promise<string> {
  const [directory, copy] = [temporaryDirectory(), temporaryDirectory()]
  const disk = await open(directory)
  disk.tick = () => {}
  for (const letter of 'abc') await write(disk, put(letter, large(letter)))
  cpSync(directory, copy, { recursive: true })
  await disk.close()
  return isKilled ? copy : directory
}

function damage(directory: string, letter: string): void {
  const bytes = readFileSync(firstSegment(directory))
  bytes[bytes.indexOf(large(letter)) + 100] = 0
  writeFileSync(firstSegment(directory), bytes)
}

const rejection = (opening: Promise<unknown>): Promise<string> =>
  opening.then(
    () => 'it opens',
    (error: unknown) => (error instanceof DiskError ? `${error.code}: ${error.message}` : String(error))
  )

suite('the log in real files', ({ test }) => {
  test('what the database lacks is applied again, and a torn tail is cut', async () => {
    const directory = await written(true)
    expect.equal(await lettersOf(await open(directory)), ['a', 'b', 'c'])
    damage(directory, 'c')
    rmSync(join(directory, 'acknowledged')) // as if c had not been acknowledged
    const disk = await open(directory)
    await write(disk, put('d', large('d')))
    await disk.close()
    expect.equal(await lettersOf(await open(directory)), ['a', 'b', 'd'])
  })

  test('small values are read together, in any order, and damage to one costs only itself', async () => {
    const directory = temporaryDirectory()
    const entries = Array.from({ length: 1500 }, (_, at) => ({
      key: Buffer.from(`k${1000 + at}`),
      value: randomBytes(at % 100 === 0 ? 3000 : 300)
    }))
    const before = await open(directory)
    const shuffled = [...entries.slice(0, 1300), ...entries.slice(1300).reverse()]
    await write(before, ...shuffled.map(({ key, value }) => new MultipartPut(key, [value])))
    await before.close()
    const bytes = readFileSync(firstSegment(directory))
    bytes[bytes.indexOf(entries[50]!.value)]! ^= 1
    writeFileSync(firstSegment(directory), bytes)
    const disk = await open(directory)
    const view = disk.readView()
    const found = (await Array.fromAsync(view.range(ALL, MIB, true))).flat()
    view.close()
    await disk.close()
    expect.is(found.length, entries.length)
    const wrong = found.filter(({ value }, at) => !entries[at]!.value.equals(value))
    expect.equal(
      wrong.map(({ key, damage }) => [text(key), damage !== undefined]),
      [['k1050', true]]
    )
  })

  test('before the tail, a damaged value costs only itself, and a damaged header or a missing file is rejected by name', async () => {
    const [directory, other] = [await written(true), await written(true)]
    damage(other, 'b')
    expect.equal(await lettersOf(await open(other)), ['a', '?', 'c'])
    // Zeroes the whole salt: it is random and never 0, but one of its bytes may be.
    writeFileSync(firstSegment(directory), readFileSync(firstSegment(directory)).fill(0, 0, 4))
    expect.match(
      await rejection(open(directory)),
      /^corrupt: .*0000000001\.segment has no intact record at byte \d+.*move the data directory away/
    )
    rmSync(join(directory, 'log'), { recursive: true })
    expect.match(await rejection(open(directory)), /^corrupt: .*0000000001\.segment is missing/)
  })

  test('the live keys of missing and shortened files are reported before any read, and the files go once the keys have', async () => {
    const directory = temporaryDirectory()
    const before = await openNodeDisk(directory, { segmentBytes: 64 * 1024 })
    let count = 0
    await eventually(
      'there are six files',
      async () => {
        await write(before, put(String(count++), large('x')))
        return readdirSync(join(directory, 'log')).length >= 6
      },
      undefined,
      0
    )
    await before.close()
    for (const segment of [1, 3]) rmSync(join(directory, 'log', `000000000${segment}.segment`))
    truncateSync(join(directory, 'log', '0000000002.segment'), 80_000)
    const start = async (): Promise<NodeDisk> => {
      const disk = await openNodeDisk(directory, { segmentBytes: 64 * 1024 })
      await write(disk, remove('0'))
      await new Promise<void>((resolve) => {
        disk.findLostValues(resolve)
      })
      return disk
    }
    const disk = await start()
    expect.ok(disk.hasUnreportedDamage)
    const found = new Set<string>()
    disk.reportDamageTo((damaged) => {
      for (const { key } of damaged) found.add(text(key) ?? '')
    })
    await eventually('all are reported', () => !disk.hasUnreportedDamage)
    const unreadable = Array.from({ length: count }, (_, key) => String(key)).filter(
      (key) => key !== '0' && attempt(() => disk.get(Buffer.from(key))) instanceof DiskError
    )
    expect.ok(unreadable.length >= 3)
    expect.equal([...found].sort(), unreadable.sort())
    found.clear()
    await eventually('the cleaner reports a key of a missing file too', () => {
      disk.tick(true)
      return found.has('1')
    })
    await write(disk, ...Array.from({ length: count }, (_, key) => put(String(key), 'new')))
    await eventually('the short file and all lists of the three are gone', async () => {
      disk.tick(true)
      const lists = await disk.database.scan({ ...REFERRERS_RANGE, to: Buffer.of(KEY_PREFIX.referrers, 0, 0, 0, 4) })
      return lists.length === 0 && !readdirSync(join(directory, 'log')).includes('0000000002.segment')
    })
    await disk.close()
    const healed = await start()
    expect.not.ok(healed.hasUnreportedDamage)
    await healed.close()
  })

  test('a damaged value is reported by name, and the others are still served', async () => {
    const directory = await written(false)
    damage(directory, 'b')
    const disk = await open(directory)
    expect.match(
      thrown(() => disk.get(Buffer.from('b'))).message,
      /0000000001\.segment is damaged in the 50000 bytes from \d+ on/
    )
    expect.equal(await lettersOf(disk), ['a', '?', 'c'])
  })

  test('a file is opened for durable writes, and a small write preallocates', async () => {
    if (process.platform !== 'linux') return skipped('needs /proc')
    const directory = temporaryDirectory()
    const disk = await open(directory)
    await write(disk, put('a', '1'))
    const { ino, size } = statSync(firstSegment(directory))
    const descriptor = readdirSync('/proc/self/fd').find(
      (name) => statSync(`/proc/self/fd/${name}`, { throwIfNoEntry: false })?.ino === ino
    )
    expect.match(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8'), /flags:\s+\d*1\d{4}\n/) // O_DSYNC is 010000
    await write(disk, put('b', '2'))
    expect.is(statSync(firstSegment(directory)).size, size)
    await disk.close()
  })

  test('more files than stay open can be read, and go when their values do', async () => {
    const directory = temporaryDirectory()
    const disk = await openNodeDisk(directory, { segmentBytes: 64 * 1024 })
    const keys = Array.from({ length: 150 }, (_, number) => String(number))
    for (const key of keys) await write(disk, put(key, large('x') + key))
    for (const key of keys) expect.is(text(disk.get(Buffer.from(key))), large('x') + key)
    await write(disk, ...keys.map(remove))
    await eventually('the files are removed', () => {
      disk.tick(true)
      return readdirSync(join(directory, 'log')).length <= 2
    })
    await disk.close()
  })

  test('writes fail soon after the folder was deleted', async () => {
    const directory = temporaryDirectory()
    const disk = await open(directory)
    await write(disk, put('a', '1'))
    rmSync(join(directory, 'log'), { recursive: true })
    await eventually('a write fails', async () => (await outcome(disk, [put('a', '2')]))?.code === 'lost')
    await disk.close()
  })

  test('the database is reopened if its failed compaction has the space that an append needs', async () => {
    const directory = mount(32 * MIB)
    if (directory === undefined) return skipped('this user may not mount file systems')
    const disk = await open(directory)
    try {
      disk.reopenWhenFull(() => {
        rmSync(join(directory, 'other'), { force: true })
      }) // frees the space, or the append would race with the next compaction
      disk.tick = () => {}
      await write(disk, put('a', '1'))
      // Write the data for six overlapping LevelDB tables. The write after this loop creates the sixth, which starts a
      // compaction of five.
      for (let table = 0; table < 6; table++)
        await write(disk.database, put('a', '1'), put(`m${table}`, randomBytes(MIB)), put('z', '1'))
      await eventually(
        'five tables are written',
        () => readdirSync(join(directory, 'db')).filter((name) => name.endsWith('.log')).length === 1
      )
      takeSpace(directory, 2 * MIB)
      await write(disk.database, put('a', '1'))
      await eventually('the compaction fails', () =>
        readFileSync(join(directory, 'db', 'LOG'), 'utf8').includes('Compaction error')
      )
      await write(disk, put('b', Buffer.alloc(MIB / 4)))
    } finally {
      await disk.close()
      unmount(directory)
    }
  })
})

suite('the permissions of a data directory', ({ test }) => {
  /**
   * Stores a value, and lists the paths that other users can access. LevelDB's files are skipped, because their folder
   * protects them.
   */
  const openAfterWriting = (root: string, below: string): Promise<string[]> =>
    withoutUmask(async () => {
      const disk = await open(join(root, below))
      await write(disk, put('a', large('a')))
      const found = openPathsIn(root)
      await disk.close()
      return [...found, ...openPathsIn(root)].filter((path) => !path.startsWith(join(below, 'db/')))
    })

  test('are for its owner alone, also those of its new parents', async () => {
    expect.equal(await openAfterWriting(temporaryDirectory(), 'data/node1'), [])
  })

  test('stay as the operator has made them, but all that is created in it is private', async () => {
    const volume = temporaryDirectory()
    chmodSync(volume, 0o777)
    expect.equal([await openAfterWriting(volume, ''), statSync(volume).mode & 0o777], [[], 0o777])
  })
})
