import { expect } from '../../harness.ts'
import { eventually } from '../../process/processes.ts'
import { browserSuite, type BrowserTab } from './browser.ts'
import {
  button,
  dialogButton,
  DirectHttpClient,
  elementRows as rows,
  expectText,
  press,
  row,
  save
} from './keys-helpers.ts'
import { type LocalCluster, startLocal } from '../../support/local-cluster.ts'

const order = ({ page }: BrowserTab, name: string): Promise<unknown> =>
  page.getByLabel('Element order').selectOption(name)

/** Waits until the table begins with these rows. */
const expectElements = (tab: BrowserTab, expected: readonly string[]): Promise<void> =>
  eventually(`the table begins with ${JSON.stringify(expected)}`, async () => {
    const shown = await rows(tab).evaluateAll((all) =>
      all.map((each) => [...each.querySelectorAll('bdi')].map(({ textContent }) => textContent).join(' '))
    )
    expect.equal(shown.slice(0, expected.length), expected)
    return true
  })

async function remove(tab: BrowserTab, text: string): Promise<void> {
  await press(tab, text, 'Remove')
  await dialogButton(tab, 'Remove').click()
}

browserSuite('collections on the page', ({ before, after, test }, open) => {
  let cluster: LocalCluster
  let other: DirectHttpClient
  before(async () => {
    cluster = await startLocal(1, 2)
    other = new DirectHttpClient(cluster.urls[0])
  })
  after(() => cluster.stop())

  const run = (...command: unknown[]): Promise<unknown> => other.run(...command)
  const openKey = (key: string): Promise<BrowserTab> => open(`${cluster.urls[0]}/#/keys?key=${key}`)

  test('a hash is created with any bytes, edited, and follows the changes of others', async () => {
    const tab = await open(`${cluster.urls[0]}/#/keys`)
    await button(tab, 'New key').click()
    await tab.page.getByLabel('Type', { exact: true }).selectOption('Hash')
    await save(tab, 'Ada', { Key: 'user', Field: 'name\\xff', 'Expires after': '1h' })
    await expectElements(tab, ['name\\xff Ada'])
    await button(tab, 'Add').click()
    await save(tab, 'Grace', { Field: 'name\\xff' })
    await expectText(tab, 'This field exists already')
    await save(tab, 'London', { Field: 'city' })
    await press(tab, 'Ada', 'Edit')
    await save(tab, 'Ada Lovelace')
    await run('HSET', 'user', 'notes', `${'Notes on the engine. '.repeat(20)}The end.`)
    await expectElements(tab, ['name\\xff Ada Lovelace', 'city London'])
    await row(tab, 'user').getByText('hash').waitFor()
    await button(tab, 'Show all').click()
    await tab.page.getByRole('dialog').getByText('The end.').waitFor()
    await dialogButton(tab, 'Close').click()
    await tab.checkAppearances('keys-hash')
    await remove(tab, 'notes')
    await expectText(tab, '2 of 2')
    expect.equal(await run('HGETALL', 'user'), [{ base64: btoa('name\xff') }, 'Ada Lovelace', 'city', 'London'])
    expect.ok(Number(await run('TTL', 'user')) > 3000)
    await button(tab, 'Delete').click()
    await dialogButton(tab, 'Delete').click()
    await expectText(tab, 'This database has no keys.')
  })

  test('a long list is read page by page, from either end', async () => {
    await run('RPUSH', 'jobs', ...Array.from({ length: 5000 }, (_, at) => `job-${at}.`))
    const tab = await openKey('jobs')
    await expectText(tab, '50 of 5,000')
    await button(tab, 'Next').click()
    await expectElements(tab, ['50 job-50.', '51 job-51.'])
    await remove(tab, 'job-50.')
    await expectElements(tab, ['50 job-51.'])
    await run('LPOP', 'jobs')
    await tab.page.getByLabel('Find an index').fill('-1')
    await tab.page.keyboard.press('Enter')
    await press(tab, 'job-4999.', 'Edit')
    await save(tab, 'last')
    await expectElements(tab, ['-1 last'])
    expect.equal(await run('LRANGE', 'jobs', 49, 50), ['job-51.', 'job-52.'])
    await tab.page.getByLabel('Find an index').fill('')
    await order(tab, 'Tail first')
    await expectElements(tab, ['4997 last', '4996 job-4998.'])
    await button(tab, 'Next').click()
    await remove(tab, 'job-4949.')
    await expectElements(tab, ['4946 job-4948.'])
  })

  test('sets, sorted sets and streams are shown and changed', async () => {
    await run('SADD', 'tags', 'red', 'green')
    await run('ZADD', 'scores', 1, 'ada', 2, 'grace')
    await run('XADD', 'events', '1-1', 'kind', 'login', 'who', 'ada')
    const tab = await openKey('tags')
    await press(tab, 'red', 'Edit')
    await save(tab, 'blue')
    await expectElements(tab, ['green', 'blue'])
    await row(tab, 'scores').click()
    await press(tab, 'ada', 'Edit')
    await save(tab, 'lovelace', { Score: 'many' })
    await expectText(tab, 'A score is a number')
    await save(tab, 'lovelace', { Score: '2.5' })
    await expectElements(tab, ['2.5 lovelace', '2 grace'])
    await order(tab, 'Lowest first')
    await expectElements(tab, ['2 grace', '2.5 lovelace'])
    await row(tab, 'events').click()
    await expectElements(tab, ['1-1 kind login who ada'])
    await button(tab, 'Add').click()
    await save(tab, 'logout', { Field: 'kind' })
    await expectText(tab, '2 of 2')
    await tab.checkAccessibility('a stream')
    await remove(tab, 'login')
    await expectText(tab, '1 of 1')
    await tab.page.getByLabel('Find an ID').fill('nonsense')
    await tab.page.keyboard.press('Enter')
    await expectText(tab, /Invalid stream ID/)
  })

  test('a stream begins with its newest entries, and shows their times', async () => {
    const id = (at: number): string => `1750000000000-${at}`
    const commands = Array.from({ length: 52 }, (_, at) => ['XADD', 'log', id(at), 'n', at])
    await other.json('POST', '/v1/commands', { commands })
    const tab = await openKey('log')
    await expectElements(tab, [`${id(51)} n 51`])
    await expectText(tab, '2025-06-15T15:06:40Z')
    await button(tab, 'Next').click()
    await expectElements(tab, [`${id(1)} n 1`, `${id(0)} n 0`])
    await order(tab, 'Oldest first')
    await expectElements(tab, [`${id(0)} n 0`, `${id(1)} n 1`])
    await tab.checkAppearances('keys-stream')
  })

  test('a stream shows its consumer groups, and follows their deliveries', async () => {
    for (const id of [1, 2, 3]) await run('XADD', 'orders', id, 'item', 'tea')
    await run('XGROUP', 'CREATE', 'orders', 'billing', 0)
    const tab = await openKey('orders')
    const expectRow = (table: string, name: RegExp): Promise<void> =>
      tab.page.getByRole('table', { name: table }).getByRole('row', { name }).waitFor()
    await expectRow('Consumer groups', /^billing 0 0 3 0-0/)
    await run('XREADGROUP', 'GROUP', 'billing', 'ada', 'COUNT', 1, 'STREAMS', 'orders', '>')
    await expectRow('Consumer groups', /^billing 1 1 2 1-0/)
    await button(tab, 'Details').click()
    await expectRow('Consumers', /^ada 1 /)
    await expectRow('Pending entries', /^1-0 ada .* 1$/)
    await tab.checkAccessibility('a consumer group')
    await tab.page.keyboard.press('Escape')
    await tab.checkAppearances('keys-groups')
  })
})
