import { setImmediate as turn } from 'node:timers/promises'
import * as fc from 'fast-check'
import type { Bytes } from '../../src/ui/keys/bytes.ts'
import {
  type Change,
  KeyTree,
  OPEN_FOLDER_COUNT_MAX,
  PAGE_ENTRY_COUNT,
  type Row,
  type Scan
} from '../../src/ui/keys/key-tree.ts'
import { type Watch, followChanges } from '../../src/ui/keys/live-changes.ts'
import { expect, suite } from '../harness.ts'
import { eventually } from '../process/processes.ts'

const bytes = (latin1: string): Bytes => latin1 as Bytes
const numbered = (prefix: string, count: number, end = ''): string[] =>
  Array.from({ length: count }, (_, index) => `${prefix}${String(index).padStart(6, '0')}${end}`)

/**
 * A `KeyTree` on a fake store. A scan returns its result only some time after it has read the keys, so that change
 * events can arrive before an outdated result.
 */
class KeyTreeFixture {
  readonly keys: Set<string>
  readonly tree: KeyTree
  scanCount = 0
  failure: Error | undefined

  constructor(keys: readonly string[], limitMax = Infinity, isReversed = false) {
    this.keys = new Set(keys)
    const scan: Scan = async ({ prefix, from, limit, isReversed }) => {
      this.scanCount++
      const found = [...this.keys]
        .filter((key) => key.startsWith(prefix) && (isReversed ? key < from : key >= from))
        .sort()
      if (isReversed) found.reverse()
      const page = found.slice(0, Math.min(limit, limitMax))
      await turn()
      if (this.failure !== undefined) throw this.failure
      return { keys: page.map((key) => ({ key: bytes(key), revision: 1 })), hasMore: found.length > page.length }
    }
    this.tree = new KeyTree(scan, { prefix: bytes(''), separators: '/:', isReversed })
  }

  change(kind: 'set' | 'delete', key: string): void {
    if (kind === 'set') this.keys.add(key)
    else this.keys.delete(key)
    this.tree.apply([{ kind, key: bytes(key), revision: 2 }])
  }

  rows(): readonly Row[] {
    this.tree.publish()
    return this.tree.rows.value
  }

  lines(): string[] {
    return this.rows().map((row) => ' '.repeat(row.depth) + ('name' in row ? row.name : `(${row.kind})`))
  }
}

suite('the tree of keys', ({ test }) => {
  test('groups by each separator, and shows a key that is named like its folder', async () => {
    const world = new KeyTreeFixture(['a', 'a/', 'a/b', 'a/c:d', 'a:x', 'b'])
    await world.tree.refresh()
    await world.tree.open(bytes('a/'))
    expect.equal(world.lines(), ['a', 'a/', ' a/', ' b', ' c:', 'a:', 'b'])
  })

  test('needs one scan for a large folder, and misses no key behind it', async () => {
    const world = new KeyTreeFixture([...numbered('a/', 20_000), 'a/\xff\xff', 'a0', ...numbered('b:', 20_000), 'c'])
    await world.tree.refresh()
    expect.equal([world.lines(), world.scanCount], [['a/', 'a0', 'b:', 'c'], 3])
  })

  test('has each key on exactly one page, forwards and backwards', async () => {
    const keys = numbered('k', 250)
    const world = new KeyTreeFixture(keys, 30)
    await world.tree.refresh()
    expect.equal(world.lines(), [...keys.slice(0, 100), '(next)'])
    await world.tree.turn(bytes(''), 'next')
    await world.tree.turn(bytes(''), 'next')
    expect.equal(world.lines(), ['(previous)', ...keys.slice(200)])
    await world.tree.turn(bytes(''), 'previous')
    expect.equal(world.lines(), ['(previous)', ...keys.slice(100, 200), '(next)'])
  })

  test('in reverse, skips a large folder, and has each key on exactly one page', async () => {
    const keys = numbered('k', 150).reverse()
    const world = new KeyTreeFixture([...keys, 'z', 'z/', ...numbered('z/', 2000), '\xff'], Infinity, true)
    await world.tree.refresh()
    world.change('set', 'm')
    expect.equal([world.lines(), world.scanCount], [['\xff', 'z/', 'z', 'm', ...keys.slice(0, 96), '(next)'], 2])
    await world.tree.turn(bytes(''), 'next')
    world.change('set', keys[95]!)
    expect.equal(world.lines(), ['(previous)', ...keys.slice(96)])
  })

  test('keeps a change that overtakes a scan', async () => {
    const world = new KeyTreeFixture(['f/a', 'f/b'])
    await world.tree.refresh()
    const opened = world.tree.open(bytes('f/'))
    world.change('delete', 'f/a')
    world.change('set', 'f/c')
    await opened
    expect.equal(world.lines(), ['f/', ' b', ' c'])
  })

  test('drops a folder with its last key, and not before', async () => {
    const world = new KeyTreeFixture(['f/a', 'f/b'])
    await world.tree.refresh()
    for (const [key, left] of [
      ['f/a', ['f/']],
      ['f/b', []]
    ] as const) {
      world.change('delete', key)
      await world.tree.dropEmptyFolders()
      expect.equal(world.lines(), left)
    }
  })

  test('stays bounded however many keys come and folders are opened', async () => {
    const world = new KeyTreeFixture([])
    await world.tree.refresh()
    for (const key of numbered('f', 5000, '/key').reverse()) world.change('set', key)
    expect.is(world.lines().length, PAGE_ENTRY_COUNT + 1)
    for (const prefix of numbered('f', 30, '/')) await world.tree.open(bytes(prefix))
    expect.is(world.lines().filter((line) => line === ' key').length, OPEN_FOLDER_COUNT_MAX)
  })

  test('shows a failed scan as a row until a scan succeeds', async () => {
    const world = new KeyTreeFixture(['a'])
    world.failure = new Error('no quorum')
    await world.tree.refresh()
    expect.equal(world.lines(), ['(failed)'])
    world.failure = undefined
    await world.tree.refresh()
    expect.equal(world.lines(), ['a'])
  })

  test('ends like a tree that is read anew, however changes and scans interleave', async () => {
    const key = fc.string({ unit: fc.constantFrom('a', 'b', '/', ':', '\xff'), minLength: 1, maxLength: 4 })
    const step = fc.tuple(fc.constantFrom('set', 'delete', 'delete', 'open', 'refresh', 'probe', 'wait'), key, fc.nat())
    await fc.assert(
      fc.property(fc.array(key), fc.array(step, { size: 'medium' }), fc.boolean(), async (keys, steps, isReversed) => {
        const world = new KeyTreeFixture(keys, 2, isReversed)
        const running = [world.tree.refresh()]
        for (const [kind, key, choice] of steps) {
          const folders = world.rows().flatMap((row) => (row.kind === 'folder' ? row.entry.key : []))
          if (kind === 'set') world.change(kind, key)
          else if (kind === 'delete') world.change(kind, [...world.keys][choice % world.keys.size] ?? key)
          else if (kind === 'open' && folders.length > 0)
            running.push(world.tree.open(folders[choice % folders.length]!))
          else if (kind === 'refresh') running.push(world.tree.refresh())
          else if (kind === 'probe') running.push(world.tree.dropEmptyFolders())
          else await turn()
        }
        await Promise.all(running)
        for (let round = 0; round < 20; round++) await world.tree.dropEmptyFolders()
        const fresh = new KeyTreeFixture([...world.keys], Infinity, isReversed)
        await fresh.tree.refresh()
        for (const row of world.rows()) if (row.kind === 'folder' && row.isOpen) await fresh.tree.open(row.entry.key)
        expect.equal(world.lines(), fresh.lines())
      }),
      { seed: 24, numRuns: 500 }
    )
  })
})

suite('following changes', ({ test }) => {
  const change: Change = { kind: 'set', key: bytes('a'), revision: 1 }

  /** Runs until `count` events have occurred, and returns them. */
  async function collectEvents(watch: Watch, count: number): Promise<string[]> {
    const seen: string[] = []
    const stop = new AbortController()
    const following = followChanges(
      watch,
      {
        apply: (changes) => {
          if (changes.length > 0) seen.push(`apply ${changes.length}`)
        },
        refresh: async () => {
          seen.push('refresh')
        },
        onLiveness: (liveness) => {
          seen.push(liveness)
        }
      },
      stop.signal,
      { changeCountMax: 3, sizeBytesMax: 100, pauseMs: 1, floodMs: 0 }
    )
    await eventually('enough has happened', () => seen.length >= count)
    stop.abort()
    await following
    return seen.slice(0, count)
  }

  test('reads once the watch runs, and again for each new watch', async () => {
    const breaking: Watch = async (onChanges) => {
      onChanges([], 0)
      onChanges([change], 1)
      throw new Error('the node has stopped')
    }
    expect.equal(await collectEvents(breaking, 8), [
      'connecting',
      'live',
      'refresh',
      'apply 1',
      'broken',
      'refresh',
      'live',
      'refresh'
    ])
  })

  for (const [what, changes, sizeBytes] of [
    ['many', [change, change], 1],
    ['large', [change], 60]
  ] as const) {
    test(`ends the watch and reads instead if the changes are too ${what}`, async () => {
      const flooding: Watch = async (onChanges, signal) => {
        onChanges([], 0)
        while (!signal.aborted) onChanges(changes, sizeBytes)
      }
      expect.equal(await collectEvents(flooding, 6), [
        'connecting',
        'live',
        'refresh',
        `apply ${changes.length}`,
        'flooded',
        'refresh'
      ])
    })
  }
})
