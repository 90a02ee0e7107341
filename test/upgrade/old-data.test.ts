import { SYSTEM_PARTITION } from '../../src/base/index.js'
import { metaRange } from '../../src/disk-format/index.js'
import { loadBoot } from '../../src/node/index.js'
import type { StatusReport } from '../../src/ports/index.js'
import { openLevelDisk } from '../../src/storage/index.js'
import { expect, suite } from '../harness.js'
import { each, eventually, getKey, json, NodeProcess, setKey, temporaryDirectory } from '../process/processes.js'
import { BEFORE_SEGMENTS_FILE, loneFlags, unpackOldData } from './old-data.js'
import type { OldData } from './old-data.js'

async function expectKeys (http: string, keys: OldData['keys']): Promise<void> {
  await each(Object.entries(keys), 8, async ([key, { value, revision }]) => {
    const { status, body, headers } = await getKey(http, key, '&timeout=20000')
    expect.equal(value === null ? status : [status, body, headers['etag']], value === null ? 404 : [200, value, `"${revision}"`], key)
  })
}

suite('a data directory of the version before levels', ({ test }) => {
  test('has no level, and four partitions with commands that are only in their logs', async () => {
    const directory = temporaryDirectory()
    unpackOldData(directory)
    const disk = await openLevelDisk(directory, {})
    const { level, map, partitions } = loadBoot(await disk.scan(metaRange()))
    await disk.close()
    const unapplied = [...partitions].flatMap(([id, { group }]) => id === SYSTEM_PARTITION ? [] : group.entries.some(({ kind, index }) => kind === 'commands' && index > group.appliedIndex))
    expect.equal([level, map?.level, unapplied], [1, undefined, [true, true, true, true]])
  })

  test('loses nothing in this version: values, revisions and deletes hold, the level rises, and writes go on', async () => {
    const directory = temporaryDirectory()
    const { keys } = unpackOldData(directory)
    const node = new NodeProcess(loneFlags(directory))
    const { http } = await node.ready()
    await eventually('the level has risen', async () => (await json(http, '/status') as StatusReport).level.cluster >= 2)
    await expectKeys(http, keys)
    const { revision } = JSON.parse((await setKey(http, 'key 0', 'new')).body) as { readonly revision: number }
    expect.ok(revision > (keys['key 0']?.revision ?? Infinity))
    await node.kill()
  })
})

suite('a data directory of the version before segments', ({ test }) => {
  test('is taken over, survives a kill, and loses nothing in a downgrade, which a running node refuses', async () => {
    const directory = temporaryDirectory()
    const keys = { ...unpackOldData(directory, BEFORE_SEGMENTS_FILE).keys }
    const downgrade = async (): Promise<number | null> => (await new NodeProcess(['downgrade', directory]).exited).code
    for (const start of ['first', 'after a kill', 'after a downgrade']) {
      if (start === 'after a downgrade') expect.is(await downgrade(), 0)
      const node = new NodeProcess(loneFlags(directory))
      const { http } = await node.ready()
      await expectKeys(http, keys)
      if (start === 'first') expect.is(await downgrade(), 1)
      const value = start.repeat(2000)
      keys[start] = { value, revision: (JSON.parse((await setKey(http, start, value)).body) as { readonly revision: number }).revision }
      await node.kill()
    }
  })
})
