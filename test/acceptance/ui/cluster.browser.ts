import type { Page } from 'playwright-core'
import { expect } from '../../harness.ts'
import { sendHttp, eventually, getKey, json, setKey, retryUntilOk } from '../../process/processes.ts'
import { slowness } from '../../slowness.ts'
import { Cluster } from '../../support/cluster.ts'
import { browserSuite, type BrowserTab } from './browser.ts'
import { button, row } from './keys-helpers.ts'

const events = (page: Page, text: string | RegExp): Promise<void> =>
  page.getByRole('region', { name: 'Recent events' }).getByText(text).first().waitFor()
const allIsWell = (page: Page): Promise<void> => page.getByRole('heading', { name: 'Healthy' }).waitFor()

browserSuite('the page of a real cluster', ({ before, after, test }, open) => {
  let cluster: Cluster
  let url: string
  // node2 is the preferred master of all partitions, and node1 serves the web UI.
  before(async () => {
    cluster = await Cluster.start(3, 4, 1)
    url = cluster.urls[0]!
  })
  after(() => cluster.stop())

  /**
   * Opens the web UI on a node other than the master of partition 0. Retries if that master has lost its role
   * meanwhile: on a busy machine it may not be the preferred one, and may transfer leadership at any time.
   */
  async function openBesideMaster(): Promise<{ tab: BrowserTab; master: number; name: string }> {
    for (;;) {
      const master = await cluster.masterOf(0)
      const name = `node${master + 1}`
      const tab = await open(cluster.urlsFrom(master)[1]!)
      await allIsWell(tab.page)
      if (await tab.page.getByRole('row', { name: new RegExp(`^${name} alive [1-4] 4`) }).isVisible())
        return { tab, master, name }
      await tab.page.close()
    }
  }

  test(
    'shows the death of a master within a second, then its successor, and its return',
    async () => {
      const { tab, master, name } = await openBesideMaster()
      const { page } = tab
      const [noticed, replaced] = [
        await tab.watchFor(new RegExp(`${name} (does not respond|is declared dead)`)),
        await tab.watchFor(new RegExp(`node[^${master + 1}] became master`))
      ]
      const killedAtMs = Date.now()
      await cluster.kill(master)
      const [noticedMs, replacedMs] = [(await noticed()) - killedAtMs, (await replaced()) - killedAtMs]
      console.log(`\nkill -9 of the master: on the page after ${noticedMs} ms, a new master after ${replacedMs} ms`)
      expect.ok(noticedMs < 1000 * slowness(), `${noticedMs} ms`)
      await page.locator(`.cluster-ring .down[data-node=${name}]`).waitFor()
      await page
        .locator(`.cluster-ring :is(.master[data-node=${name}], .masterless)`)
        .first()
        .waitFor({ state: 'detached' })
      await page.getByRole('region', { name: 'Health' }).getByText(name).first().waitFor()
      await tab.checkAppearances('failover')
      await cluster.revive(master)
      await events(page, `${name} is back`)
      await allIsWell(page)
    },
    { limitMs: 300_000 }
  )

  test(
    'shows the rates of requests, and the hottest key',
    async () => {
      const tab = await open(`${url}/#/activity`)
      const hot = tab.page.getByRole('region', { name: 'Hottest keys' }).getByRole('link', { name: 'hot\\key' })
      const writes = tab.page.locator('.activity-figures .card', { hasText: 'Writes per second' }).locator('.value')
      await eventually('the page shows the requests', async () => {
        await Promise.all(
          Array.from({ length: 20 }, (_, at) =>
            at % 2 === 0 ? setKey(url, 'hot\\key', 'its value') : getKey(url, 'hot\\key')
          )
        )
        return (await hot.count()) > 0 && /^[1-9]/.test(await writes.innerText())
      })
      const across = tab.page.getByRole('region', { name: 'Transactions across partitions' }).locator('.value')
      expect.is(await across.count(), 0)
      const body = JSON.stringify({ operations: ['a', 'b'].map((key) => ({ op: 'set', key, value: 'x' })) })
      await eventually('the page shows transactions across partitions, and lock waits', async () => {
        const batch = fetch(`${url}/v1/batch`, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body
        })
        for (let count = 0; count < 5; count++) await setKey(url, 'a', 'y')
        await (await batch).text()
        return (await across.allInnerTexts()).filter((text) => /[1-9]/.test(text)).length === 3
      })
      await tab.checkAppearances('activity')
      await getKey(url, 'hot\\key') // a key is listed as hot for only 20 s
      await hot.click()
      await tab.page.getByText('its value').waitFor()
    },
    { limitMs: 300_000 }
  )

  test(
    'reports that its own node is frozen or down, links to the others, and recovers by itself',
    async () => {
      const tab = await open(url)
      const { page } = tab
      tab.allow(/net::ERR_|status of 503/)
      await allIsWell(page)
      process.kill(cluster.pids[0]!, 'SIGSTOP')
      try {
        await page.getByRole('alert').getByText('No contact with node1').waitFor()
        await page.getByRole('heading', { name: 'The state of the cluster is not known' }).waitFor()
        expect.is(
          await page.getByRole('alert').getByRole('link', { name: 'node3' }).getAttribute('href'),
          `${cluster.urls[2]}/`
        )
        await tab.checkAppearances('no-contact')
      } finally {
        process.kill(cluster.pids[0]!, 'SIGCONT')
      }
      await allIsWell(page)
      await events(page, 'node1 was away')
      await cluster.kill(0)
      await page.getByRole('alert').getByText('This node does not respond').waitFor()
      await cluster.revive(0)
      await allIsWell(page)
      expect.is(await page.getByRole('alert').count(), 0)
    },
    { limitMs: 300_000 }
  )

  // A merge needs all replicas of its partitions to be running, so the resharding plan stays blocked while node3 is
  // dead.
  test(
    'shows what a plan waits for, and cancels it by keyboard',
    async () => {
      await cluster.kill(2)
      // Wait for a coordinator, which node3 may have been. Until then, a request of the web UI could fail and log a
      // console error.
      await retryUntilOk('there is a coordinator', () => sendHttp(url, 'GET', '/v1/cluster/plan'))
      const tab = await open(`${url}/#/admin`)
      const { page } = tab
      await page.getByRole('row', { name: 'node3 dead' }).waitFor()
      await page.getByLabel('Partitions', { exact: true }).selectOption('2')
      await button(tab, 'Dry run').click()
      await button(tab, 'Scale to 2 partitions').click()
      await page.getByRole('progressbar', { name: 'Progress of the plan' }).waitFor()
      await tab.show('Cluster')
      await page
        .getByRole('region', { name: 'Health' })
        .getByText('Its replicas are not moved to other nodes')
        .waitFor()
      const plan = page.getByRole('region', { name: 'Scaling from 4 to 2 partitions' })
      await plan.getByText(/Waiting: node3 cannot be reached.* cancelled in \d+m/).waitFor()
      await plan.getByText(/^0 of \d steps/).waitFor()
      await plan.getByRole('row', { name: 'Merge partition 0' }).waitFor()
      await tab.screenshot('plan-waiting')
      await button(tab, 'Cancel the plan').press('Enter')
      await button(tab, 'Cancel and revert').press('Enter')
      await events(page, /partitions (is being reverted|was cancelled)/)
      await cluster.revive(2)
      await events(page, 'Scaling from 4 to 2 partitions was cancelled')
      await allIsWell(page)
      await page.locator('.card h2:focus').waitFor()
      expect.is(await page.getByRole('slider').getAttribute('aria-valuemax'), '3')
      expect.is(((await json(url, '/v1/cluster/plan')) as { state: string }).state, 'cancelled')
    },
    { limitMs: 300_000 }
  )

  test(
    'sets a key, scales to 8 partitions, shows the splits and the end, and still finds the key',
    async () => {
      const tab = await open(url)
      const { page } = tab
      await allIsWell(page)
      await tab.show('Keys')
      await button(tab, 'New key').click()
      await page.getByLabel('Key', { exact: true }).fill('greeting')
      await page.getByRole('textbox', { name: 'Value' }).fill('hello from the page')
      await button(tab, 'Save').click()
      await eventually(
        'another node has the key',
        async () => (await getKey(cluster.urls[2]!, 'greeting')).body === 'hello from the page'
      )
      await tab.show('Administration')
      await page.getByLabel('Partitions', { exact: true }).selectOption('8')
      await button(tab, 'Dry run').click()
      await button(tab, 'Scale to 8 partitions').click()
      await tab.show('Cluster')
      await events(page, /^Split /)
      await events(page, 'Scaling from 4 to 8 partitions is done')
      expect.is(await page.getByRole('slider').getAttribute('aria-valuemax'), '7')
      expect.is(((await json(url, '/v1/cluster/plan')) as { state: string }).state, 'done')
      await tab.screenshot('scaled')
      await tab.show('Keys')
      await page.getByLabel('Find by prefix').fill('gree')
      await row(tab, 'greeting').click()
      await page.getByText('hello from the page').waitFor()
    },
    { limitMs: 300_000 }
  )
})
