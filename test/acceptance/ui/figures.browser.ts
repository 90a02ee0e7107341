/** Tests that figures and sign-ins on a healthy node mean what they say. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from '../../harness.ts'
import { eventually, getKey } from '../../process/processes.ts'
import { type LocalCluster, startLocal } from '../../support/local-cluster.ts'
import { browserSuite } from './browser.ts'
import { button, dialogButton, DirectHttpClient, expectText, signIn } from './keys-helpers.ts'

browserSuite('the figures of a node', ({ before, after, test }, open) => {
  let cluster: LocalCluster
  let other: DirectHttpClient
  before(async () => {
    cluster = await startLocal(1, 1)
    other = new DirectHttpClient(cluster.urls[0])
    await other.setMany(0, 5036, (index) => `user:${index}`)
  })
  after(() => cluster.stop())

  test('a search without a match says which keys it has examined', async () => {
    const tab = await open(`${cluster.urls[0]}/#/keys?match=order*`)
    await expectText(tab, 'Found 0 in 0 keys with the prefix order.')
    await tab.page.getByLabel('Find by pattern').fill('*order*')
    await expectText(tab, 'Found 0 in 5,036 keys.')
  })

  test("a wrong token is rejected on the node's own machine, and a token for one prefix is told what it cannot see", async () => {
    const { token } = await other.json<{ token: string }>('POST', '/v1/tokens', { name: 'shop', read: ['cart:*'] })
    const tab = await open(cluster.urls[0], (tab) => tab.allow(/status of 401/))
    await tab.page.evaluate(() => sessionStorage.setItem('gokeydb.token', 'wrong'))
    await tab.page.reload()
    await expectText(tab, 'the token is wrong')
    for (const [wrong, error] of [
      ['wrong', 'That is not a token'],
      ['gkdb_wrong', 'the token is wrong']
    ] as const) {
      await signIn(tab, wrong)
      await tab.page.getByRole('alert').getByText(error).waitFor()
    }
    await signIn(tab, token)
    const count = tab.page.getByRole('region', { name: 'Totals' }).getByRole('definition').first()
    await count.getByText('this token may not count them').waitFor()
    expect.match(await count.innerText(), /^–/)
    await getKey(cluster.urls[0], 'user:1')
    await tab.show('Activity')
    for (const name of ['Hottest keys', 'Slowest keys'])
      await tab.page.getByRole('region', { name }).getByText('None that this token may see.').waitFor()
  })

  test('a key that has had 30 requests a second for 20 s is shown with about that rate', async () => {
    const key = 'a-long-name-that-many-keys-have-in-common:hot'
    const tab = await open(`${cluster.urls[0]}/#/activity`)
    const hot = tab.page.getByRole('region', { name: 'Hottest keys' }).getByRole('row', { name: key })
    let isOver = false
    const beganMs = performance.now()
    const load = (async () => {
      for (let count = 0; !isOver; count++) {
        await sleep(Math.max(0, beganMs + (count * 1000) / 30 - performance.now()))
        await getKey(cluster.urls[0], key)
      }
    })()
    try {
      // The mean over two minutes, or over the life of this node, would not get there in time.
      const rate = async (): Promise<number> => Number(await hot.getByRole('cell').last().innerText())
      await eventually('the rate is about 30', async () => Math.abs((await rate()) - 30) <= 2, 30_000, 200)
      await tab.checkAppearances('activity-hot')
    } finally {
      isOver = true
      await load
    }
  })

  test('a dry run tells its steps apart, and errors name the fields of their form', async () => {
    const tab = await open(`${cluster.urls[0]}/#/admin`, (tab) => tab.allow(/status of 400/))
    await tab.page.getByLabel('Partitions', { exact: true }).selectOption('8')
    await button(tab, 'Dry run').click()
    await expectText(tab, '7 splits')
    const steps = await tab.page
      .getByRole('table', { name: 'Steps of the dry run' })
      .getByRole('rowheader')
      .allInnerTexts()
    expect.equal([steps[0], new Set(steps).size], ['Split partition 0 of 1', 7])
    await tab.checkAppearances('dry-run')
    await button(tab, 'New token').click()
    await tab.page.getByLabel('Name', { exact: true }).fill('long')
    await tab.page.getByLabel('May write and read').fill('a*b')
    await dialogButton(tab, 'Create').click()
    await tab.page
      .getByRole('alert')
      .getByText(/^May write and read: /)
      .waitFor()
  })
})
