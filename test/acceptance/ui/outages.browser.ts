/** Tests that the web UI says nothing untrue, and loses no edit, while nodes fail. */
import type { Locator } from 'playwright-core'
import { bucketOf } from '../../../src/core/placement/index.ts'
import { expect } from '../../harness.ts'
import { eventually } from '../../process/processes.ts'
import { waitUntilRedundant } from '../../support/cluster.ts'
import { type LocalCluster, startLocal } from '../../support/local-cluster.ts'
import { browserSuite, type BrowserTab } from './browser.ts'
import { button, dialogButton, DirectHttpClient, editor, expectText, expectToast, press } from './keys-helpers.ts'

const LIMIT = { limitMs: 300_000 }
const heading = ({ page }: BrowserTab, name: string): Promise<void> => page.getByRole('heading', { name }).waitFor()
const keyCount = ({ page }: BrowserTab): Locator =>
  page.getByRole('region', { name: 'Totals' }).getByRole('definition').first()

browserSuite('the web UI during outages', ({ before, beforeEach, after, test }, openTab) => {
  let cluster: LocalCluster
  /** A client of node3, which no test loads the web UI from. */
  let other: DirectHttpClient
  before(async () => {
    cluster = await startLocal(3, 4, [], 3)
    other = new DirectHttpClient(cluster.urls[2]!)
  })
  beforeEach(async () => {
    await new DirectHttpClient(cluster.urls[1]!).json('POST', '/v1/lab/repair')
    for (const url of cluster.urls) await waitUntilRedundant(url)
  })
  after(() => cluster.stop())

  /** Opens a view on node2. */
  const open = (view: string): Promise<BrowserTab> =>
    openTab(`${cluster.urls[1]}/#/${view}`, (tab) => tab.allow(/net::ERR_|status of (409|50[34])/))
  const cause = (kind: string, node: string): Promise<unknown> =>
    new DirectHttpClient(cluster.urls[1]!).json('POST', `/v1/lab/faults?kind=${kind}&node=${node}`)
  const countOf = async (prefix: string, client = other): Promise<number> =>
    (await client.json<{ keys: unknown[] }>('GET', `/v1/kv?values=false&limit=10000&prefix=${prefix}`)).keys.length

  test(
    'an edit and a delete by prefix that meet a failover are done, or say that they may not be',
    async () => {
      const { partitions } = await other.json<{ partitions: Array<{ master: string }> }>('GET', '/v1/overview')
      const master = partitions[0]!.master
      const url = cluster.urls[master === 'node2' ? 0 : 1]!
      const client = new DirectHttpClient(url)
      await client.setMany(0, 128 * 16, (index) => `old:{${index >> 7}}${index}`)
      const names = Array.from({ length: 100 }, (_, at) => `user${at}`)
      const key = names.find((name) => bucketOf(Buffer.from(name)) < 256)! // in partition 0
      await client.run('HSET', key, 'name', 'Ada')
      const allow = (tab: BrowserTab): void => tab.allow(/net::ERR_|status of (409|50[34])/)
      const [editing, deleting] = [
        await openTab(`${url}/#/keys?key=${key}`, allow),
        await openTab(`${url}/#/keys`, allow)
      ]
      await press(editing, 'Ada', 'Edit')
      await editor(editing).fill('Grace')
      await button(deleting, 'Delete by prefix').click()
      await deleting.page.getByLabel('Prefix', { exact: true }).fill('old:')
      await dialogButton(deleting, 'Delete 2,048 keys').waitFor()

      // Both requests are sent while the master is frozen, and it is killed with them in flight.
      const isSent = Promise.all([
        editing.page.waitForRequest((request) => request.postData()?.includes('rollback') === true),
        deleting.page.waitForRequest((request) => request.method() === 'DELETE')
      ])
      const [saved, deleted] = [
        await editing.watchFor(/Saved the field|Your edit is not saved|your own attempt|not known|may have/),
        await deleting.watchFor(/Deleted [\d,]+ keys|not known|may have/)
      ]
      const pid = cluster.pidOf(master)
      process.kill(pid, 'SIGSTOP')
      try {
        await Promise.all([
          button(editing, 'Save').click(),
          dialogButton(deleting, 'Delete 2,048 keys').click(),
          isSent
        ])
      } finally {
        await client.json('POST', `/v1/lab/faults?kind=kill&node=${master}`)
      }
      await Promise.all([saved(), deleted()])
      if (await editor(editing).isVisible()) {
        expect.is(await editor(editing).inputValue(), 'Grace')
        if ((await client.run('HGET', key, 'name')) === 'Ada') {
          await button(editing, 'Save').click()
          await expectToast(editing, 'Saved the field')
        }
      }
      expect.equal(await client.run('HGETALL', key), ['name', 'Grace'])
      if ((await deleting.page.getByRole('dialog').isVisible()) && (await countOf('old:', client)) > 0) {
        await dialogButton(deleting, /^Delete [\d,]+ keys?$/).click()
        await expectToast(deleting, /^Deleted/)
      }
      expect.is(await countOf('old:', client), 0)
      await deleting.page.getByRole('treeitem', { name: 'old:' }).waitFor({ state: 'detached' })
      await client.json('POST', '/v1/lab/repair')
      await client.delete(0, key)
    },
    LIMIT
  )

  test(
    'the restart of its own node is that, and no other event',
    async () => {
      const tab = await open('cluster')
      await heading(tab, 'Healthy')
      await cause('kill', 'node2')
      const events = tab.page.getByRole('region', { name: 'Recent events' })
      await events.getByText('node2 was away').waitFor()
      await heading(tab, 'Healthy')
      await cause('kill', 'node1')
      await events
        .getByText(/node1 (does not respond|is declared dead)/)
        .first()
        .waitFor()
      const texts = await events.locator('li > span').allInnerTexts()
      const untilThen = texts.slice(texts.findLastIndex((text) => /^node1 (does not|is declared)/.test(text)) + 1)
      expect.equal(
        untilThen.filter((text) => !/^node2 was away|became master/.test(text)),
        []
      )
    },
    LIMIT
  )

  test(
    'an isolated node shows no old number of keys, and says which partitions have no master',
    async () => {
      await other.set(0, 'first', 'v')
      const [tab, keys] = [await open('cluster'), await open('keys')]
      await keyCount(tab).getByText(/^\d+$/).waitFor()
      await expectText(keys, /^\d+ keys?, /)
      await cause('cut', 'node2')
      await eventually('the others take a write', () => other.set(0, 'second', 'v').then(() => true))
      await keyCount(tab).getByText('cannot be counted now').waitFor()
      expect.match(await keyCount(tab).innerText(), /^–/)
      await expectText(tab, /partitions 0, 1, 2 and 3 have no master/)
      await expectText(tab, /These figures lack the clients of node1 and node3/)
      await expectText(keys, 'The number of keys is not known.')
      await tab.checkAppearances('isolated')
    },
    LIMIT
  )

  test(
    'a check that is stopped without a quorum is undecided, measures the whole pause, and deletes its keys later',
    async () => {
      const tab = await open('lab')
      const { page } = tab
      const lab = (): Promise<{ faults: Array<{ atMs: number; endedAtMs: number; pauseMs: number | null }> }> =>
        new DirectHttpClient(cluster.urls[1]!).json('GET', '/v1/lab')
      await button(tab, 'Start the check').click()
      await page
        .locator('.lab-promises')
        .getByText(/found again/)
        .waitFor()
      await button(tab, 'Kill node1').dblclick({ delay: 150 })
      await button(tab, 'Restart node1').waitFor()
      await button(tab, 'Kill node3').click()
      await heading(tab, 'Some requests may fail')
      await button(tab, 'Stop the check').click()
      await button(tab, 'Waiting to delete its keys…').waitFor()
      expect.is(await page.locator('.lab-promises .badge').first().innerText(), 'undecided')
      await button(tab, 'Restart node1').waitFor() // the double click has not restarted it
      await tab.checkAppearances('lab-undecided')
      await button(tab, 'Heal all').click()
      await button(tab, 'Start the check').waitFor()
      expect.is(await page.locator('.lab-promises .badge').first().innerText(), 'undecided')
      await eventually('node3 lists keys', async () => (await countOf('first')) >= 0)
      expect.is(await countOf('gokeydb-lab:'), 0)
      const { atMs, endedAtMs, pauseMs } = (await lab()).faults.at(-1)!
      expect.ok((pauseMs ?? 0) > 0.9 * (endedAtMs - atMs), `a pause of ${pauseMs} ms in ${endedAtMs - atMs} ms`)
    },
    LIMIT
  )

  test(
    'a dead node that leaves a cluster of three is not said to be replaced, and the cluster is not green',
    async () => {
      await cause('kill', 'node1')
      const tab = await open('admin')
      await tab.page.getByRole('row', { name: 'node1 dead' }).waitFor()
      await button(tab, 'Let node1 leave').click()
      await expectText(tab, 'No other node can take its replicas')
      expect.not.match(await tab.page.getByRole('dialog').innerText(), 'rebuilt')
      await tab.checkAppearances('leave-irreplaceable')
      await dialogButton(tab, 'Leave').click()
      await expectToast(tab, 'node1 is declared lost.')
      await tab.show('Cluster')
      await expectText(tab, 'Only two nodes are left')
      await heading(tab, 'Serving, but something needs attention')
      await tab.screenshot('two-left')
    },
    LIMIT
  )
})
