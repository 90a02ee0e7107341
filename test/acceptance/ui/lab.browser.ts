import { join } from 'node:path'
import type { Locator, Page } from 'playwright-core'
import { expect } from '../../harness.ts'
import { sendHttp, eventually, freePorts, NodeProcess, temporaryDirectory } from '../../process/processes.ts'
import { browserSuite } from './browser.ts'
import { type LocalCluster, startLocal } from '../../support/local-cluster.ts'

const button = (page: Page, name: string): Locator => page.getByRole('button', { name, exact: true })
const shows = (page: Page, node: string, state: string): Promise<void> =>
  page.locator(`.lab-nodes [data-node=${node}]`).getByText(state, { exact: true }).waitFor()
const countOf = async (page: Page, field: string): Promise<number> =>
  Number((await page.locator(`[data-count=${field}]`).innerText()).replace(/\D/g, ''))

async function rises(page: Page, field: string, by: number): Promise<void> {
  const before = await countOf(page, field)
  await eventually(`${field} has risen by ${by}`, async () => (await countOf(page, field)) >= before + by, 60_000, 200)
}

browserSuite('the fault lab', ({ before, after, test }, open) => {
  let cluster: LocalCluster
  /**
   * The fault lab's URL at node2. The tests kill and freeze node1, the preferred master, so the web UI is not loaded
   * from it.
   */
  const labUrl = (): string => `${cluster.urls[1]}/#/lab`
  before(async () => {
    cluster = await startLocal(3, 4)
  })
  after(() => cluster.stop())

  test(
    'causes and repairs each fault while the guarantees hold, and its scenario passes in the simulator',
    async () => {
      const tab = await open(labUrl())
      const { page } = tab
      await button(page, 'Start the check').waitFor()
      await tab.checkAppearances('lab-empty')
      await button(page, 'Start the check').click()
      await rises(page, 'acknowledged', 20)

      await button(page, 'Kill node1').focus()
      await page.keyboard.press('Enter')
      await shows(page, 'node1', 'killed')
      await page.getByRole('region', { name: 'Health' }).getByText(/node1/).first().waitFor()
      await rises(page, 'acknowledged', 40)
      await page.keyboard.press('Enter') // the same button has become "Restart"
      await shows(page, 'node1', 'running')
      await page.getByRole('heading', { name: 'Healthy' }).waitFor()

      await page.getByLabel('A fault lasts').selectOption('3')
      const frozen = await tab.watchFor(/frozen/, '.lab-nodes [data-node=node1]')
      await button(page, 'Freeze node1').click()
      await frozen()
      await shows(page, 'node1', 'running')
      await page.getByLabel('A fault lasts').selectOption('')

      await button(page, 'Isolate node3').click()
      await rises(page, 'rejected', 5)
      await button(page, 'Freeze node1').click()
      await shows(page, 'node1', 'frozen')
      await page.getByRole('heading', { name: 'Some requests may fail' }).waitFor()
      await tab.checkAppearances('lab-no-quorum')
      await button(page, 'Thaw node1').click()
      await shows(page, 'node1', 'running')
      await button(page, 'Reconnect node3').click()
      await shows(page, 'node3', 'running')
      await button(page, 'Isolate node2').click()
      await shows(page, 'node2', 'isolated')
      await button(page, 'Heal all').click()
      await page.getByRole('heading', { name: 'Healthy' }).waitFor()
      await rises(page, 'acknowledged', 40)

      await button(page, 'Stop the check').click()
      await button(page, 'Start the check').waitFor()
      expect.equal(await page.locator('.lab-promises .badge').allInnerTexts(), ['holds', 'holds', 'holds'])
      expect.equal(await page.locator('.lab-timeline tbody th').allInnerTexts(), [
        'node2 isolated',
        'node1 frozen',
        'node3 isolated',
        'node1 frozen',
        'node1 killed'
      ])
      await page.getByRole('row', { name: /^node1 killed .* node[23]/ }).waitFor() // who took over
      await tab.checkAppearances('lab')

      const [download] = await Promise.all([
        page.waitForEvent('download'),
        button(page, 'Download the scenario').click()
      ])
      const directory = temporaryDirectory()
      await download.saveAs(join(directory, download.suggestedFilename()))
      const simulator = new NodeProcess(
        (await page.locator('.lab-command').innerText()).split(' ').slice(2),
        {},
        directory
      )
      expect.is((await simulator.exited).code, 0, simulator.out + simulator.err)
      await button(page, 'Clear').click()
      await page.getByText('Start the check, and then kill').waitFor()
    },
    { limitMs: 600_000 }
  )

  test('reconnects by itself when the node that serves it is frozen or killed', async () => {
    const tab = await open(labUrl())
    // Allow connection errors, and also 503: a restarting node listens before it has started.
    tab.allow(/net::ERR_(CONNECTION_(REFUSED|RESET)|INCOMPLETE_CHUNKED_ENCODING|EMPTY_RESPONSE)|status of 503/)
    for (const [fault, state] of [
      ['Freeze', 'frozen'],
      ['Kill', 'killed']
    ] as const) {
      const away = await tab.watchFor(/until the lab brings node2 back/)
      await button(tab.page, `${fault} node2`).click()
      await away()
      await tab.screenshot(`lab-own-${state}`)
      await shows(tab.page, 'node2', 'running')
    }
    await tab.page.getByRole('heading', { name: 'Healthy' }).waitFor()
  })

  test('shows a violated guarantee if another client deletes the keys of the check', async () => {
    const tab = await open(labUrl())
    await button(tab.page, 'Start the check').click()
    await button(tab.page, 'Stop the check').waitFor()
    await rises(tab.page, 'acknowledged', 10)
    await sendHttp(cluster.urls[0], 'DELETE', '/v1/kv?prefix=gokeydb-lab:')
    await button(tab.page, 'Stop the check').click()
    await tab.page
      .getByRole('alert')
      .getByText(/is missing, although node\d acknowledged/)
      .first()
      .waitFor()
    expect.match(await tab.page.locator('.lab-promises .badge').first().innerText(), /^broken \d+ times$/)
    await tab.checkAppearances('lab-broken')
  })

  test('says without an error that a single node has no lab', async () => {
    const port = await freePorts(2)
    const node = new NodeProcess([
      '--data',
      temporaryDirectory(),
      '--port',
      String(port),
      '--listen',
      `/ip4/127.0.0.1/tcp/${port + 1}`
    ])
    try {
      const tab = await open(`${(await node.ready()).http}/#/lab`)
      await tab.page.getByRole('heading', { name: 'This cluster has no fault lab' }).waitFor()
      await tab.checkAppearances('lab-absent')
      await tab.page.close()
    } finally {
      await node.kill()
    }
  })
})
