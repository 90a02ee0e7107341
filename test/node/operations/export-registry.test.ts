/**
 * Tests how long a node keeps an export open: the point-in-time view of a partition that a backup reads page by page.
 * What an export contains is checked by the simulator (`store-backups.yaml`).
 */
import { describeKvError, toBucket } from '../../../src/base/index.ts'
import { dataKey } from '../../../src/core/disk-format/index.ts'
import { HELD_IDLE_MS_MAX } from '../../../src/node/store/operations/exports/export-registry.ts'
import { bucketOf } from '../../../src/core/placement/index.ts'
import type { ExportResponse, ExportRequest } from '../../../src/ports/index.ts'
import { decodeSavedKeys } from '../../../protocols/kv/index.ts'
import type { World } from '../../../sim/world/world.ts'
import { expect, suite } from '../../harness.ts'
import { startGrownCluster } from '../scaling-world.ts'
import { callStore, transact } from '../store-world.ts'

const KEY = Buffer.from('key')
const requestExport = (world: World, at: string, request: ExportRequest): Promise<ExportResponse> =>
  callStore(world, at, (store, callback) => {
    store.export(request, { timeoutMs: 5000 }, callback)
  })

/** Opens an export. Returns its id, or the response as JSON if it was not opened. */
async function openExport(world: World, at = 'b'): Promise<string> {
  const response = await requestExport(world, at, { step: 'hold', bucket: toBucket(0) })
  return response.kind === 'held' ? response.id : JSON.stringify(response)
}

/** Reads one page of an export. Returns its values, or a description of the failure. */
async function read(world: World, id: string, cursor?: Uint8Array): Promise<string> {
  const response = await requestExport(world, 'c', { step: 'read', id, cursor })
  if (response.kind !== 'page') return response.kind === 'failed' ? describeKvError(response.detail) : response.kind
  return decodeSavedKeys(response.keys)
    .map(({ value = [] }) => Buffer.from(value).toString())
    .join()
}

async function worldWithKey(): Promise<World> {
  const world = await startGrownCluster('held snapshots', 'abc', 1)
  await transact(world, 'a', [{ op: 'set', key: KEY, value: Buffer.from('old') }])
  await world.run(10_000) // wait until the key is stored
  return world
}

suite('the export of a backup', ({ test }) => {
  test('lasts while it is read, and no longer; a node holds only a few', async () => {
    const world = await worldWithKey()
    const ids: string[] = []
    for (let count = 0; count < 16; count++) ids.push(await openExport(world))
    const [used = '', released = '', unread = ''] = ids
    expect.match(await openExport(world), 'overloaded')
    await transact(world, 'a', [{ op: 'set', key: KEY, value: Buffer.from('new') }])
    await requestExport(world, 'a', { step: 'release', id: released })
    expect.match(await read(world, released), 'cannot be read any more')
    for (let count = 0; count < 2; count++) {
      expect.is(await read(world, used), 'old')
      await world.run(HELD_IDLE_MS_MAX - 1000)
    }
    expect.match(await read(world, unread), 'cannot be read any more')
    await world.run(2000)
    expect.match(await read(world, used), 'cannot be read any more')
    expect.is(await read(world, await openExport(world)), 'new')
  })

  test('is aborted if its disk fills, and rejects foreign ids and cursors', async () => {
    const world = await worldWithKey()
    const id = await openExport(world)
    expect.match(await read(world, `x${id}`), 'another cluster')
    expect.match(await read(world, 'nonsense'), 'id: is not that of an export')
    expect.match(await read(world, id, Buffer.alloc(8, 0xff)), 'the cursor is not one of this export')
    expect.match(await read(world, id, Buffer.alloc(2000)), 'cursor: is not that of a page')
    const buckets = { first: toBucket(2), last: toBucket(1) }
    expect.match(
      JSON.stringify(await requestExport(world, 'c', { step: 'read', id, cursor: undefined, buckets })),
      'bad_request'
    )
    world.node('b').disk.availableBytes /= 4
    await world.run(2000)
    expect.match(await read(world, id), 'is getting full')
  })

  test('can begin in the reserve of a disk, and is aborted when that is used up', async () => {
    const world = await worldWithKey()
    world.node('b').disk.availableBytes = 0
    const id = await openExport(world)
    expect.is(await read(world, id), 'old')
    world.node('b').disk.availableBytes = -1
    expect.match(await read(world, id), 'is getting full')
    expect.is(await read(world, await openExport(world)), 'old')
  })

  test('says by how much its time is ahead of clocks that were set back', async () => {
    const world = await worldWithKey()
    const aheadHours = async (): Promise<unknown> => {
      const response = await requestExport(world, 'b', { step: 'hold', bucket: toBucket(0) })
      return response.kind === 'held' ? Math.round(response.aheadMs / 3_600_000) : response
    }
    await transact(world, 'a', [{ op: 'set', key: KEY, value: KEY, expiry: { kind: 'after', ms: 600_000 } }])
    expect.is(await aheadHours(), 0)
    for (const name of 'abc') world.node(name).clock.wallErrorMs -= 24 * 3_600_000
    await world.run(20_000)
    expect.is(await aheadHours(), 24)
  })

  test('never skips a record that is damaged or has vanished from the disk', async () => {
    const world = await worldWithKey()
    const stored = dataKey(bucketOf(KEY), KEY)
    expect.ok(world.node('b').disk.corrupt(stored))
    expect.is(await read(world, await openExport(world)), 'old', 'the record comes from another node')
    world.node('c').disk.write([{ kind: 'delete', key: stored }], () => {})
    await world.run(1000)
    expect.match(await read(world, await openExport(world, 'c')), 'has 0 of the 1 keys of bucket')
  })

  test('ends a page before a bucket that would not fit', async () => {
    const world = await startGrownCluster('held snapshots', 'abc', 1)
    for (const key of ['{a}1', '{a}2', '{b}1', '{b}2'])
      await transact(world, 'a', [{ op: 'set', key: Buffer.from(key), value: Buffer.alloc(200_000) }])
    await world.run(10_000)
    const response = await requestExport(world, 'c', { step: 'read', id: await openExport(world), cursor: undefined })
    expect.is(response.kind === 'page' && decodeSavedKeys(response.keys).length, 2)
  })

  test('treats a wrong count as damage only if the cursor is its own', async () => {
    const world = await startGrownCluster('held snapshots', 'abc', 1)
    const keys = [1, 2, 3, 4].map((number) => Buffer.from(`{tag}${number}`))
    // The values fill two pages, even without the first key.
    for (const key of keys)
      await transact(world, 'a', [{ op: 'set', key, value: key === keys.at(-1) ? KEY : Buffer.alloc(300_000) }])
    await world.run(10_000)
    const firstPage = async (): Promise<[id: string, cursor: Buffer]> => {
      const id = await openExport(world)
      const response = await requestExport(world, 'c', { step: 'read', id, cursor: undefined })
      return [id, Buffer.from((response.kind === 'page' && response.cursor) || [])]
    }
    const [id, changed] = await firstPage()
    changed[2] = 1 // corrupts the highest byte of the cursor's count
    expect.match(await read(world, id, changed), 'the cursor is not one of this export')

    const lost = keys[0]!
    world.node('b').disk.write([{ kind: 'delete', key: dataKey(bucketOf(lost), lost) }], () => {})
    await world.run(1000)
    expect.match(await read(world, ...(await firstPage())), 'has 3 of the 4 keys of bucket')
  })
})
