/** Tests the list of databases, the search, the console and the queues, on an embedded node. */
import type { Locator } from 'playwright-core'
import { open as openNode } from '../../../src/index.ts'
import { expect } from '../../harness.ts'
import { eventually, temporaryDirectory } from '../../process/processes.ts'
import { browserSuite, type BrowserTab } from './browser.ts'
import {
  button,
  dialogButton,
  DirectHttpClient,
  expectFocus,
  expectRows,
  expectText,
  row,
  signIn
} from './keys-helpers.ts'

const input = ({ page }: BrowserTab): Locator => page.getByRole('textbox', { name: 'Command' })
const job = ({ page }: BrowserTab, hasText: string): Locator => page.getByRole('listitem').filter({ hasText })
const expectCounts = ({ page }: BrowserTab, name: string): Promise<void> =>
  eventually(name, async () =>
    (await page.getByRole('row').allInnerTexts()).some((text) => text.trim().replaceAll(/\s+/g, ' ') === name)
  ).then(() => {})

/** Enters the commands as one text, and compares their replies. */
async function converse(tab: BrowserTab, ...steps: Array<[command: string, reply?: string | RegExp]>): Promise<void> {
  await input(tab).fill(['CLEAR', ...steps.map(([command]) => command)].join('\n'))
  await tab.page.keyboard.press('Enter')
  await tab.page.locator('.console-input [aria-disabled=false]').waitFor()
  const replies = await tab.page.locator('[role=log] pre').allTextContents()
  for (const [at, [, expected]] of steps.entries())
    if (expected instanceof RegExp) expect.ok(expected.test(replies[at] ?? ''), replies[at])
    else expect.is(replies[at], expected)
}

browserSuite("the developer's views", ({ before, after, test }, open) => {
  let node: Awaited<ReturnType<typeof openNode>>
  let other: DirectHttpClient
  before(async () => {
    node = await openNode({ port: 0, partitions: 16, requireToken: false })
    other = new DirectHttpClient(node.url!)
  })
  after(() => node.close())

  /** Adds a job for each id, and lets it fail for good. */
  async function failJobs(db: number, name: string, ids: readonly string[]): Promise<void> {
    const queue = node.database(db).queue(name)
    for (const id of ids) await queue.add({ to: `${id}@example.com` }, { id, attempts: 1 })
    const worker = queue.work(({ id }) => Promise.reject(new Error(`no mailbox\nfor <${id}>`)), { onError: () => {} })
    await eventually('all have failed', async () => (await queue.counts()).failed === ids.length)
    await worker.close()
  }

  test('an empty database points to the others, whose keys are reversed and searched', async () => {
    await other.setMany(1, 1500, (at) => `user:${1000 + at}:name`, '{"since":1750000000000}')
    await node.database(1).command(['ZADD', 'board', 1, 'ada'])
    const tab = await open(node.url!)
    const { page } = tab
    await expectText(tab, /^master /)
    expect.is(await page.locator('.cluster-ring .name').count(), 0)
    await tab.show('Keys')
    await expectText(tab, 'This database has no keys. There are keys in database 1.')
    await button(tab, 'db 1 (1,501 keys)').click()
    await expectRows(tab, ['board', 'user:'])
    await page.getByLabel('Key order').selectOption('Z to A')
    await expectRows(tab, ['user:', 'board'])
    await page.getByLabel('Key type').selectOption('Sorted set')
    await expectText(tab, 'Found 1 in 1,501 keys.')
    await expectRows(tab, ['board'])
    await page.getByLabel('Key type').selectOption('Any')
    await page.getByLabel('Find by pattern').fill('user:?[04]07:*')
    await expectRows(tab, ['user:2407:name', 'user:2007:name', 'user:1407:name', 'user:1007:name'])
    await row(tab, 'user:2007:name').click()
    await page.locator('.keys-value [data-date*="2025-06"]').waitFor()
    await tab.screenshot('keys-search')
    await tab.checkAccessibility('a search')
    await button(tab, 'Delete').click()
    await dialogButton(tab, 'Delete').click()
    await expectRows(tab, ['user:2407:name', 'user:1407:name', 'user:1007:name'])
  })

  test('the console runs commands in the selected database, or says where to go', async () => {
    const tab = await open(`${node.url}/#/console`)
    tab.allow(/status of 400/)
    await converse(
      tab,
      ['ping', 'PONG'],
      ['SELECT 2', 'OK'],
      [String.raw`SET 'a b' "ü\n\xff"`, 'OK'],
      ['GET "a b"', String.raw`"ü\n\xff"`],
      ['MULTI', 'OK'],
      ['RPUSH l x', 'QUEUED'],
      ['GET no', 'QUEUED'],
      ['EXEC', '1) (integer) 1\n2) (nil)'],
      ['PUBLISH news hi', '(integer) 0'],
      ['TIME', /^1\) "\d{10}"\n2\) "\d+"$/],
      ['GET l', /^\(error\) WRONGTYPE.*\nThe following lines were not run/],
      ['DEL l']
    )
    expect.is((await other.get(2, 'a b'))?.value, '\xc3\xbc\n\xff')
    await converse(tab, ['MULTI', 'OK'], ['DEL l', 'QUEUED'], ['GET "a', /A quote is not closed/])
    await converse(tab, ['EXEC', /EXECABORT/])
    await converse(
      tab,
      ['MULTI', 'OK'],
      ['PING', 'QUEUED'],
      ['LLEN l', 'QUEUED'],
      ['ECHO hi', 'QUEUED'],
      ['EXEC', '1) PONG\n2) (integer) 1\n3) "hi"'],
      ['KEYS ""', '(empty array)']
    )
    await converse(tab, ['HGET h', '(error) The command has the wrong number of arguments; usage: HGET key field'])
    await converse(
      tab,
      ['DBSIZE', '(integer) 2'],
      ['KEYS *', '1) "a b"\n2) "l"'],
      ['SCAN 0 COUNT 1', '1) "1"\n2) 1) "a b"'],
      ['SCAN 1', '1) "0"\n2) 1) "l"'],
      ['AUTH secret', /token that you signed in with/]
    )
    await tab.checkAppearances('console')
    await tab.show('Keys')
    await expectRows(tab, ['a b', 'l'])
    await tab.show('Console')
    await input(tab).fill('draft')
    for (const [key, text] of [
      ['Up', 'AUTH'],
      ['Up', 'SCAN 1'],
      ['Down', 'AUTH'],
      ['Down', 'draft']
    ]) {
      await tab.page.keyboard.press(`Arrow${key}`)
      expect.is(await input(tab).inputValue(), text)
    }
  })

  test('queues show their counts, and failed jobs are paged, retried and removed', async () => {
    await failJobs(0, 'receipts', ['ada', 'grace', ...Array.from({ length: 20 }, (_, at) => `user${at}`)])
    const receipts = node.queue('receipts')
    await receipts.addMany([1, 2, 3], { delay: 3_600_000 })
    // These are the keys that BullMQ writes.
    const commands = [
      ['HSET', 'bull:mail:meta', 'opts.maxLenEvents', 10_000],
      ['RPUSH', 'bull:mail:wait', 2, 3],
      ['ZADD', 'bull:mail:failed', 1.75e12, 1],
      ['HSET', 'bull:mail:1', 'data', '{}', 'failedReason', 'bounced', 'atm', 3, 'finishedOn', 1.75e12]
    ]
    await other.json('POST', '/v1/commands', { commands })
    const tab = await open(`${node.url}/#/queues`)
    await expectCounts(tab, 'receipts 0 3 0 22')
    await expectCounts(tab, 'mail 2 0 0 1')
    await tab.page.getByRole('link', { name: 'receipts' }).click()
    await button(tab, 'Next').click()
    expect.match(
      await job(tab, 'ada').innerText(),
      /:\d\dZ, after 1 attempt\nError\n.*no mailbox\nfor <ada>\nData\n{"to":"ada@example.com"}/
    )
    await tab.checkAppearances('queues')
    await job(tab, 'ada').getByRole('button', { name: 'Retry' }).press('Enter')
    await expectFocus(tab.page.getByRole('heading', { name: 'Failed jobs of receipts' }))
    await button(tab, 'Remove').click()
    await dialogButton(tab, 'Remove').click()
    await expectCounts(tab, 'receipts 1 3 0 20')
    expect.equal(await receipts.counts(), { waiting: 1, delayed: 3, active: 0, failed: 20 })
    await receipts.schedule('digest', { cron: '0 3 * * *', timezone: 'Europe/Berlin' })
    await receipts.schedule('weekly', { every: 604_800_000 })
    await tab.page.getByRole('link', { name: '5 delayed jobs' }).click()
    await job(tab, 'digest@').getByText('Due').waitFor()
    await expectText(tab, '0 3 * * * (Europe/Berlin)')
    await tab.page.getByRole('row', { name: /^weekly every 7d0h .*:\d\dZ$/ }).waitFor()
    await tab.checkAppearances('queues-delayed')
    await tab.page.getByRole('link', { name: 'mail' }).click()
    await job(tab, 'bounced')
      .getByText(/2025-06.*after 3 attempts/)
      .waitFor()
    expect.is(await button(tab, 'Retry').count(), 0)
    await node.prefix('tenant:7:').queue('reminders').add('call Ada')
    await tab.page.getByLabel('Prefix of a view').fill('tenant:7:')
    await expectCounts(tab, 'reminders 1 0 0 0')
    await tab.page.getByRole('link', { name: '1 waiting jobs' }).click()
    await job(tab, 'call Ada').waitFor()
  })

  test('a job that was retried meanwhile is not removed', async () => {
    await failJobs(4, 'mail', ['ada'])
    const tab = await open(`${node.url}/#/queues?db=4&queue=queue:{mail}:`)
    tab.allow(/status of 409/)
    await button(tab, 'Remove').click()
    await node.database(4).queue('mail').retry('ada')
    await dialogButton(tab, 'Remove').click()
    await tab.page.getByText('Job ada was retried or removed meanwhile').waitFor()
    expect.is((await node.database(4).queue('mail').counts()).waiting, 1)
  })

  test('with one partition, the first view has the keys, the disk space and the nodes that may be lost', async () => {
    const directory = temporaryDirectory()
    const single = await openNode({ path: directory, port: 0 })
    try {
      await single.setMany(['a', 'b'].map((key) => [key, key]))
      await single.database(1).set('c', 'c')
      const tab = await open(single.url!)
      const figures = tab.page.getByRole('region', { name: 'Totals' }).getByRole('definition')
      const expected = /^3 in 1 partition,[\d,.]+ [MGT]iB on \S+,0 of 1$/
      await eventually('the totals', async () => expected.test((await figures.allTextContents()).join()))
      expect.is(await tab.page.locator('.cluster-ring').count(), 0)
      await tab.checkAppearances('one-partition')
      await tab.show('Activity')
      await tab.page.getByText('Hottest keys').waitFor()
      expect.is(await tab.page.getByText('Hottest partitions').count(), 0)
      await tab.page.close()
    } finally {
      await single.close()
    }
  })

  test('a limited token sees only its own queue and keys, and leaves no history behind', async () => {
    await failJobs(3, 'mine', ['ada'])
    await node.database(3).queue('secret').add(1)
    const grant = { name: 'web', read: ['queue:{mine}:*'], db: [3] }
    const { token } = await other.json<{ token: string }>('POST', '/v1/tokens', grant)
    const tab = await open(`${node.url}/#/queues?queue=queue:{mine}:`, ({ page }) =>
      page.setExtraHTTPHeaders({ 'X-Forwarded-For': '192.0.2.1' })
    )
    tab.allow(/status of 401/)
    await signIn(tab, token)
    await expectCounts(tab, 'mine 0 0 0 1')
    await job(tab, 'ada').waitFor()
    expect.not.match(await tab.page.getByRole('main').innerText(), /secret|Retry|Databases with keys/)
    expect.equal(tab.errors, [])
    tab.allow(/status of 403/)
    await tab.show('Console')
    await converse(tab, ['KEYS queue:{mine}:j*', '1) "queue:{mine}:jobs"'], ['KEYS *', /may not read/])
    await converse(tab, ['QUEUE.COUNTS queue:{secret}:', /may not read/])
    await converse(tab, ['QUEUE.RETRY queue:{mine}: ada', /may not write/])
    await button(tab, 'Sign out').click()
    await signIn(tab, token)
    await expectText(tab, 'Try SCAN 0')
    await input(tab).press('ArrowUp')
    expect.is(await input(tab).inputValue(), '')
  })
})
