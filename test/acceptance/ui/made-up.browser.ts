import type { Activity, Json } from '../../../src/health/index.ts'
import type { PlanReport } from '../../../src/ports/index.ts'
import { expect } from '../../harness.ts'
import { eventually } from '../../process/processes.ts'
import { slowness } from '../../slowness.ts'
import { browserSuite } from './browser.ts'
import { type LocalCluster, startLocal } from '../../support/local-cluster.ts'
import { StubbingProxy } from './stubbing-proxy.ts'
import { after as afterFailover, duringFailover, healthy, withMember, withPartitions } from '../../ui/overviews.ts'

const RATES = {
  readsPerSecond: 12_345,
  writesPerSecond: 678,
  failuresPerSecond: 0,
  readMs: { p50: 0.42, p99: 3.1 },
  writeMs: { p50: 2.4, p99: 18 }
}
const MARKUP = '<img src=x onerror=alert(1)>'
const ACTIVITY: Json<Activity> = {
  total: RATES,
  nodes: [
    { name: 'node1', rates: RATES },
    { name: 'node2', rates: null }
  ],
  windowSeconds: 300,
  hotKeys: [
    { db: 0, key: MARKUP, partition: 1, perSecond: 900 },
    { db: 3, key: 'long'.repeat(200), partition: 0, perSecond: 90 },
    { db: 0, key: '/w==', keyEncoding: 'base64', partition: 2, perSecond: 0.5 }
  ],
  slowKeys: [{ db: 0, key: 'report:2026', partition: 3, kind: 'write', ms: 1520, node: 'node1', agoSeconds: 12 }],
  hotPartitions: [
    { partition: 1, perSecond: 900 },
    { partition: 0, perSecond: 90 }
  ],
  slowPartitions: [{ partition: 3, meanMs: 31, maxMs: 1520 }]
}
const PLAN: Json<PlanReport> = {
  state: 'running',
  partitions: { from: 4, to: 8, now: 8 },
  auto: false,
  warning: '',
  steps: { done: 4, total: 10 },
  bytes: { done: 6 << 20, total: 10 << 20 },
  waitingFor: '',
  reason: '',
  stages: [
    { kind: 'split', state: 'done', deadlineMs: null, retries: 0 },
    { kind: 'move', state: 'running', deadlineMs: 500_000, retries: 0 }
  ],
  left: Array.from({ length: 6 }, (_, at) => ({
    kind: 'move',
    partition: at + 2,
    from: ['node1', 'node2', 'node3'],
    to: ['node4', 'node2', 'node3'],
    bytes: 700_000
  }))
}

const quantile = (values: readonly number[], share: number): number =>
  values.toSorted((a, b) => a - b)[Math.floor(share * (values.length - 1))] ?? NaN

browserSuite('the page under a path prefix, with made-up reports', ({ before, after, test }, open) => {
  let cluster: LocalCluster
  let node: StubbingProxy
  before(async () => {
    cluster = await startLocal(1, 1)
    node = await StubbingProxy.start(cluster.urls[0])
    node.responses
      .set('/v1/activity', ACTIVITY)
      .set('/v1/cluster/plan', PLAN)
      .set('/v1/cluster/cancel', { cancelling: true })
  })
  after(() => {
    node.stop()
    return cluster.stop()
  })

  test('shows a plan with its progress and steps, and cancels it only after confirmation', async () => {
    node.publish(healthy(6, 4))
    const tab = await open(node.url)
    const { page } = tab
    await page.getByRole('heading', { name: 'Healthy' }).waitFor()
    node.publish({
      ...withPartitions(healthy(6, 8), ({ partition }) => partition === 0 && { arriving: ['node4'] }),
      plan: { state: 'running', from: 4, to: 8 }
    })
    const plan = page.getByRole('region', { name: 'Scaling from 4 to 8 partitions' })
    await plan.getByText('50 % 4 of 10 steps, 6 MiB of 10 MiB').waitFor()
    await plan.getByRole('row', { name: 'Move partition 2 of 8 node4, node2, node3' }).waitFor()
    expect.is(await page.locator('.cluster-ring .arriving').getAttribute('data-node'), 'node4')
    await tab.checkAppearances('plan')
    await plan.getByRole('button', { name: 'Cancel the plan' }).press('Enter')
    await tab.checkAccessibility('the question')
    await page.keyboard.press('Enter') // "Go back" has the focus
    await page.getByRole('dialog').waitFor({ state: 'detached' })
    expect.not(node.requests.includes('POST /v1/cluster/cancel'))
    await page.keyboard.press('Enter') // the focus has returned
    await page.getByRole('button', { name: 'Cancel and revert' }).click()
    await page.getByText('The plan is being reverted.').waitFor()
    expect.ok(node.requests.includes('POST /v1/cluster/cancel'))
  })

  test('describes each partition of the ring on keyboard focus, on hover, and in a table', async () => {
    const findings = [
      {
        code: 'no_master',
        severity: 'critical',
        what: 'Partitions 1 and 7 have no master.',
        next: 'Their other replicas elect one within seconds. If not: "gokeydb doctor".'
      }
    ]
    node.publish({
      ...duringFailover(withMember(healthy(6, 8), 'node3', { http: 'javascript:alert(1)' }), 'node2'),
      health: { status: 'critical', summary: '', findings }
    })
    const tab = await open(node.url)
    const { page } = tab
    const ring = page.getByRole('slider')
    await page.getByText('Their other replicas elect one within seconds.').waitFor()
    expect.is(await page.getByRole('region', { name: 'Health' }).locator('code').innerText(), 'gokeydb doctor')
    await tab.checkAppearances('election')
    expect.match(await page.title(), /^Critical/)
    expect.is(await page.locator('a[href^=javascript]').count(), 0)
    await ring.press('ArrowRight')
    await page.locator('[aria-valuetext="Partition 1, no master, slaves node2, node3 and node4, term 1"]').waitFor()
    const { width } = (await ring.boundingBox())!
    await ring.hover({ position: { x: width * 0.15, y: width * 0.6 } }) // on the ring, just below the nine o'clock position
    await ring.getByText('Partition 5').waitFor()
    await page.getByRole('button', { name: 'node4' }).click()
    await page.locator('.cluster-ring .faded').first().waitFor({ state: 'attached' })
    expect.equal(
      await page
        .locator('.cluster-ring g path:not(.faded)')
        .evaluateAll((paths) => paths.map((path) => path.dataset['node'])),
      ['node4', 'node4']
    )
    await page.getByRole('button', { name: 'Show as table' }).click()
    await page.getByRole('row', { name: '7 none node2, node3, node4 1' }).waitFor()
    await tab.checkAccessibility('the table of partitions')
  })

  test('shows hot and slow keys as text, whatever is in them', async () => {
    node.publish(healthy(6, 4))
    const tab = await open(`${node.url}#/activity`)
    await tab.page
      .getByRole('region', { name: 'Hottest keys' })
      .getByRole('row', { name: `${MARKUP} 1 900` })
      .waitFor()
    await tab.page
      .getByRole('region', { name: 'Slowest partitions' })
      .getByRole('row', { name: '3 node4 1.5 s 31 ms' })
      .waitFor()
    await tab.page.getByRole('row', { name: 'node2 no response' }).waitFor()
    await tab.checkAppearances('odd-activity')
    await tab.page.getByRole('button', { name: 'Pause the lists' }).click()
    node.responses.set('/v1/activity', { ...ACTIVITY, total: { ...RATES, readsPerSecond: 54_321 }, slowKeys: [] })
    await tab.page.getByText('54,321', { exact: true }).waitFor()
    expect.is(await tab.page.getByText('report:2026').count(), 1)
    await tab.page.getByRole('button', { name: 'Resume the lists' }).click()
    await tab.page.getByText('report:2026').waitFor({ state: 'detached' })
  })

  test('closes its stream while the tab is hidden, keeps the title current, and marks missed events as earlier', async () => {
    node.publish(healthy(6, 4))
    const { page } = await open(node.url)
    await page.getByRole('heading', { name: 'Healthy' }).waitFor()
    // In a headless browser every tab is visible, so hiding is faked.
    const hide = (value: boolean): Promise<unknown> =>
      page.evaluate((value) => {
        Object.defineProperty(document, 'hidden', { value, configurable: true }).dispatchEvent(
          new Event('visibilitychange')
        )
      }, value)
    await hide(true)
    await eventually('the stream is closed', () => node.streams.size === 0)
    node.publish({ ...afterFailover(healthy(6, 4), 'node2'), health: { status: 'warning', summary: '', findings: [] } })
    await eventually('the title warns', async () => (await page.title()).startsWith('Warning'))
    expect.is(node.streams.size, 0)
    await hide(false)
    await eventually('the stream is open again', () => node.streams.size === 1)
    await page
      .getByRole('listitem')
      .filter({ hasText: /^node3 became master of partition 1before \d/ })
      .waitFor()
  })

  test('stays responsive with 1,024 partitions and 50 nodes, through ten changes a second', async () => {
    const large = healthy(50, 1024)
    node.publish(large)
    const tab = await open(node.url)
    const { page } = tab
    await page.getByText('50 of 50 alive').waitFor()
    const session = await page.context().newCDPSession(page)
    // Measure CPU time, which does not grow on a busy machine.
    await session.send('Performance.enable', { timeDomain: 'threadTicks' })
    const workedMs = async (): Promise<number> =>
      1000 * (await session.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'TaskDuration')!.value
    const frames = await page.evaluateHandle(() => {
      const times: number[] = []
      requestAnimationFrame(function next(atMs) {
        times.push(atMs)
        requestAnimationFrame(next)
      })
      return times
    })
    const beforeMs = await workedMs()
    for (let at = 1; at <= 50; at++) {
      for (const stage of [duringFailover, afterFailover]) {
        node.publish(stage(large, `node${at}`))
        await new Promise((resolve) => {
          setTimeout(resolve, 100)
        }) // a node's highest update rate
      }
    }
    await page.getByText('node50 is declared dead').waitFor()
    const updateMs = ((await workedMs()) - beforeMs) / 100
    const gaps = (await frames.jsonValue()).flatMap((atMs, index, all) => (index === 0 ? [] : atMs - all[index - 1]!))
    const elementCount = await page.locator('*').count()
    console.log(
      `\n1,024 partitions, 50 nodes: ${updateMs.toFixed(1)} ms of the main thread per update; frames ${quantile(gaps, 0.5).toFixed(0)} ms apart (median), ` +
        `${quantile(gaps, 0.95).toFixed(0)} ms (p95); ${elementCount} elements`
    )
    expect.ok(updateMs < 50 * slowness(), `${updateMs} ms per update`)
    expect.ok(elementCount < 2000, `${elementCount} elements`)
    await tab.checkAppearances('large')
    await page.getByRole('button', { name: 'node3', exact: true }).click()
    await page.locator('.cluster-ring .master[data-node=node3]').waitFor()
    await tab.screenshot('large-chosen')
  })
})
