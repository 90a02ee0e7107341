import { join } from 'node:path'
import { runInProcess } from '../../cli/in-process.js'
import { expect, suite } from '../../harness.js'
import { json, sendHttp, temporaryDirectory } from '../../process/processes.js'
import { startRealNode } from '../../server/http/real-node.js'

/** Runs `use` with the URL of a new node. */
async function withNode<Result>(partitions: string, use: (url: string) => Promise<Result>): Promise<Result> {
  const node = await startRealNode('node', `--partitions=${partitions}`)
  try {
    return await use(node.http)
  } finally {
    await node.stop()
  }
}

/** Runs a command that must succeed. @returns its stderr */
async function run(url: string, ...words: string[]): Promise<string> {
  const { code, err } = await runInProcess([...words, `--url=${url}`])
  expect.is(code, 0, err)
  return err
}

const hasFlag = async (url: string): Promise<boolean> =>
  ((await json(url, '/status')) as { partitioning: { untaggedTransactions: boolean } }).partitioning
    .untaggedTransactions

suite('a backup of a cluster with untagged transactions', ({ test }) => {
  test('keeps the restored cluster from splitting by itself, or warns if that has several partitions', async () => {
    const [before, after] = [join(temporaryDirectory(), 'before'), join(temporaryDirectory(), 'after')]
    await withNode('auto', async (url) => {
      await run(url, 'backup', before)
      expect.is((await sendHttp(url, 'POST', '/v1/cluster/untagged')).status, 200)
      await run(url, 'backup', after, '--base', before)
    })
    await withNode('auto', async (url) => {
      await run(url, 'restore', before)
      expect.is(await hasFlag(url), false)
      expect.not.match(await run(url, 'restore', before, after), /warning/)
      expect.is(await hasFlag(url), true)
    })
    await withNode('2', async (url) => {
      expect.match(await run(url, 'restore', before, after), /warning: .*"gokeydb scale 1"/)
      expect.is(await hasFlag(url), false)
    })
  })
})
