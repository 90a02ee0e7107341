import files from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { openLevelDisk } from '../../../src/disk/level/index.ts'
import { expect, suite } from '../../harness.ts'
import { temporaryDirectory } from '../../process/processes.ts'
import { put, write } from './conformance.ts'

/** Writes a batch as if on `platform`. Returns, for each fsync by Node.js, whether LevelDB had the batch by then. */
async function recordSyncs(platform: NodeJS.Platform): Promise<boolean[]> {
  const disk = await openLevelDisk(temporaryDirectory())
  await write(disk, put('first', 'creates the marker file'))
  const original = { open: files.open, platform: process.platform }
  const syncs: boolean[] = []
  const handle = { sync: () => syncs.push(disk.get(Buffer.from('key')) !== undefined), [Symbol.asyncDispose]: () => {} }
  const install = (parts: { open: unknown; platform: string }): void => {
    Object.defineProperty(process, 'platform', { value: parts.platform })
    Object.assign(files, { open: parts.open })
    syncBuiltinESMExports()
  }
  install({ open: () => new Promise((resolve) => setImmediate(resolve, handle)), platform })
  try {
    await write(disk, put('key', 'value'))
    return [...syncs]
  } finally {
    install(original)
    await disk.close()
  }
}

suite('a batch that LevelDB has synced', ({ test }) => {
  test("is acknowledged on macOS only after the drive's cache is flushed", async () => {
    expect.equal(await recordSyncs('darwin'), [true])
  })

  test('needs no further fsync on Linux', async () => {
    expect.equal(await recordSyncs('linux'), [])
  })
})
