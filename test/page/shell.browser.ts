import { expect } from '../harness.js'
import { browserSuite } from './browser.js'
import { type LocalCluster, startLocal } from './local-cluster.js'

browserSuite('the shell of the page', ({ before, after, test }, open) => {
  let cluster: LocalCluster
  before(async () => { cluster = await startLocal(1, 2) })
  after(() => cluster.stop())

  test('opens, and leads from view to view', async () => {
    const tab = await open(cluster.urls[0])
    await tab.show('Activity')
    await tab.page.getByRole('heading', { name: 'Activity', level: 1 }).waitFor()
    expect.is(new URL(tab.page.url()).hash, '#/activity')
    await tab.checkLooks('shell')
  })
})
