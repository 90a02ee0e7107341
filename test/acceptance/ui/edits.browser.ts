/** Tests the rule that an edit is written only if what the user saw is still there, and that no draft is lost. */
import { expect } from '../../harness.ts'
import { type LocalCluster, startLocal } from '../../support/local-cluster.ts'
import { browserSuite, type BrowserTab } from './browser.ts'
import {
  button,
  dialogButton,
  DirectHttpClient,
  editor,
  expectText,
  expectToast,
  press,
  row,
  save,
  signIn
} from './keys-helpers.ts'

/** Holds back the tab's next write until `meanwhile` is done. So only the node itself can notice that change. */
async function overtakeWrite({ page }: BrowserTab, meanwhile: () => Promise<unknown>): Promise<void> {
  let isOvertaken = false
  await page.route(/\/v1\/(commands|batch)$/, async (route) => {
    if (!isOvertaken && /"(rollback|checks)"/.test(route.request().postData() ?? '')) {
      isOvertaken = true
      await meanwhile()
    }
    await route.continue()
  })
}

async function keepAndSave(tab: BrowserTab, choice: string): Promise<void> {
  await button(tab, `Keep my edit ${choice}`).click()
  await button(tab, 'Save').click()
  await expectToast(tab, /^(Saved|Added)/)
}

async function setExpiry(tab: BrowserTab, text: string): Promise<void> {
  await tab.page.getByLabel('Expires after').fill(text)
  await dialogButton(tab, 'Set the expiry').click()
}

browserSuite('edits beside other clients', ({ before, after, test }, open) => {
  let cluster: LocalCluster
  let other: DirectHttpClient
  before(async () => {
    cluster = await startLocal(1, 2)
    other = new DirectHttpClient(cluster.urls[0])
  })
  after(() => cluster.stop())

  const openKey = (key: string): Promise<BrowserTab> =>
    open(`${cluster.urls[0]}/#/keys?key=${key}`, (tab) => tab.allow(/status of (409|412)/))
  async function edit(key: string, element: string): Promise<BrowserTab> {
    const tab = await openKey(key)
    await press(tab, element, 'Edit')
    return tab
  }
  async function saveIn(tab: BrowserTab, value: string): Promise<void> {
    await save(tab, value)
    await expectToast(tab, /^Saved/)
  }

  test('of two tabs that save one field, the second is told, keeps its draft, and decides', async () => {
    await other.run('HSET', 'user', 'name', 'Ada')
    const [first, second] = [await edit('user', 'Ada'), await edit('user', 'Ada')]
    await overtakeWrite(second, () => saveIn(first, 'first'))
    await save(second, 'second')
    await expectText(second, 'The field was changed while you were editing it')
    await second.page.getByText('What is stored now').click()
    await expectText(second, /^first$/)
    await second.checkAppearances('edit-conflict')
    expect.equal([await other.run('HGET', 'user', 'name'), await editor(second).inputValue()], ['first', 'second'])
    await keepAndSave(second, 'in its place')
    expect.is(await other.run('HGET', 'user', 'name'), 'second')
  })

  test('a field that another tab has removed returns only on request', async () => {
    await other.run('HSET', 'cart', 'tea', 'green', 'milk', 'oat')
    const [editing, removing] = [await edit('cart', 'green'), await openKey('cart')]
    await press(removing, 'green', 'Remove')
    await overtakeWrite(editing, async () => {
      await dialogButton(removing, 'Remove').click()
      await expectToast(removing, 'Removed')
    })
    await save(editing, 'black')
    await expectText(editing, 'The field was removed while')
    expect.is(await other.run('HGET', 'cart', 'tea'), null)
    await keepAndSave(editing, 'as a new field')
    expect.is(await other.run('HGET', 'cart', 'tea'), 'black')
  })

  test('a field that has changed is removed only on request', async () => {
    await other.run('HSET', 'stock', 'tea', 'few', 'milk', 'none')
    const tab = await openKey('stock')
    await press(tab, 'few', 'Remove')
    await overtakeWrite(tab, () => other.run('HSET', 'stock', 'tea', 'plenty'))
    await dialogButton(tab, 'Remove').click()
    await tab.page.getByRole('dialog').getByText('plenty').waitFor()
    await tab.checkAppearances('remove-conflict')
    expect.is(await other.run('HLEN', 'stock'), 2)
    await dialogButton(tab, 'Continue anyway').click()
    await dialogButton(tab, 'Remove').click()
    await expectToast(tab, 'Removed')
    expect.equal(await other.run('HKEYS', 'stock'), ['milk'])
  })

  test('two tabs that rename one member of a set do not leave both names', async () => {
    await other.run('SADD', 'tags', 'red')
    const [first, second] = [await edit('tags', 'red'), await edit('tags', 'red')]
    await overtakeWrite(second, () => saveIn(first, 'green'))
    await save(second, 'blue')
    await expectText(second, 'The member was removed while')
    expect.equal(await other.run('SMEMBERS', 'tags'), ['green'])
  })

  test('a rename does not write an old score back', async () => {
    await other.run('ZADD', 'board', 0.1, 'alice')
    const tab = await edit('board', 'alice')
    await overtakeWrite(tab, () => other.run('ZINCRBY', 'board', 0.2, 'alice'))
    await save(tab, 'alicia')
    await expectText(tab, 'The member was changed while')
    expect.equal(await other.run('ZRANGE', 'board', 0, -1, 'WITHSCORES'), ['alice', '0.30000000000000004'])
    await tab.page.getByLabel('Score').fill('7')
    await keepAndSave(tab, 'in its place')
    expect.equal(await other.run('ZRANGE', 'board', 0, -1, 'WITHSCORES'), ['alicia', '7'])
  })

  test('a rename does not replace another member', async () => {
    await other.run('ZADD', 'ranks', 10, 'alice', 900, 'dora')
    await other.run('SADD', 'names', 'alice', 'dora')
    for (const key of ['ranks', 'names']) {
      const tab = await edit(key, 'alice')
      await save(tab, 'dora')
      await expectText(tab, 'This member exists already')
    }
    expect.equal(await other.run('ZRANGE', 'ranks', 0, -1, 'WITHSCORES'), ['alice', '10', 'dora', '900'])
    expect.is(await other.run('SCARD', 'names'), 2)
  })

  test('a change to another field before every request is no conflict', async () => {
    await other.run('HSET', 'busy', 'name', 'Ada')
    const tab = await edit('busy', 'Ada')
    await tab.page.route('**/v1/commands', async (route) => {
      await other.run('HINCRBY', 'busy', 'visits', 1)
      await route.continue()
    })
    await saveIn(tab, 'Grace')
    expect.is(await other.run('HGET', 'busy', 'name'), 'Grace')
    await tab.page.unrouteAll({ behavior: 'wait' })
  })

  test('a field of 5 MiB is replaced by another such value, unless it has changed', async () => {
    const [old, mine] = [Buffer.alloc(5 << 20, 0xff), Buffer.alloc(5 << 20, 0xfe)]
    await other.run('HSET', 'files', 'photo', { base64: old.toString('base64') })
    const tab = await edit('files', 'photo')
    await tab.page.locator('[type=file]').setInputFiles({ name: 'photo', mimeType: 'image/png', buffer: mine })
    await overtakeWrite(tab, () => other.run('HSET', 'files', 'photo', { base64: old.toString('base64', 1) }))
    await button(tab, 'Save').click()
    await expectText(tab, 'The field was changed while')
    expect.is(await other.run('HSTRLEN', 'files', 'photo'), old.length - 1)
    await keepAndSave(tab, 'in its place')
    expect.ok(((await other.run('HGET', 'files', 'photo')) as { base64: string }).base64 === mine.toString('base64'))
  })

  test('an edit whose response was lost is not said to be unsaved', async () => {
    await other.run('HSET', 'order', 'state', 'open')
    const tab = await edit('order', 'open')
    tab.allow(/net::ERR_FAILED/)
    await tab.page.route('**/v1/commands', async (route) => {
      if (!route.request().postData()?.includes('rollback')) return route.continue()
      await route.fetch()
      await route.abort()
    })
    await save(tab, 'paid')
    await expectText(tab, 'not known whether the change was made')
    await expectText(tab, /The field was changed/)
    expect.match(await tab.page.getByRole('main').innerText(), 'changed meanwhile, perhaps by your own attempt.')
    await tab.page.unrouteAll({ behavior: 'wait' })
  })

  test('the removal of a list element that was replaced names the one that it removes', async () => {
    await other.run('RPUSH', 'tasks', 'wash', 'cook')
    const tab = await openKey('tasks')
    await press(tab, 'wash', 'Remove')
    await other.run('LPOP', 'tasks')
    await dialogButton(tab, 'Continue anyway').click()
    await dialogButton(tab, 'Continue anyway').waitFor({ state: 'detached' })
    expect.match(await tab.page.getByRole('dialog').innerText(), 'cook cannot be brought back')
  })

  test('of two tabs that set an expiry, the second is told', async () => {
    await other.set(0, 'lease', 'v')
    const [first, second] = [await openKey('lease'), await openKey('lease')]
    for (const tab of [first, second]) await button(tab, 'Expiry').click()
    await overtakeWrite(second, async () => {
      await setExpiry(first, '7d')
      await expectToast(first, 'lease expires in 7d0h.')
    })
    await setExpiry(second, '5m')
    await expectText(second, 'The expiry was changed meanwhile')
    await second.checkAppearances('expiry-conflict')
    expect.ok(Number(await other.run('TTL', 'lease')) > 600_000)
    await other.set(0, 'lease', 'a new value is no conflict', '&ttl=keep')
    await dialogButton(second, 'Continue anyway').click()
    await dialogButton(second, 'Set the expiry').click()
    await expectToast(second, 'lease expires in 5m0s.')
    expect.ok(Number(await other.run('TTL', 'lease')) <= 300)
  })

  test('a value that is saved with an expiry does not replace one that it has not seen', async () => {
    await other.set(0, 'offer', 'old')
    const tab = await openKey('offer')
    await button(tab, 'Edit').click()
    await overtakeWrite(tab, () => other.run('EXPIRE', 'offer', 9000))
    await save(tab, 'new', { 'Expires after': '5m' })
    await expectText(tab, 'The key was changed while')
    expect.is(await other.run('GET', 'offer'), 'old')
  })

  test('the form of an expiry begins with the present one, and keeps it by default', async () => {
    await other.set(0, 'session', 'v', '&ttl=7d')
    const began = await other.get(0, 'session')
    const tab = await openKey('session')
    await button(tab, 'Expiry').click()
    expect.match(await tab.page.getByLabel('Expires after').inputValue(), /^(6d23h|7d0h)$/)
    await dialogButton(tab, 'Keep the expiry').click()
    await tab.page.getByRole('dialog').waitFor({ state: 'detached' })
    expect.equal(await other.get(0, 'session'), began)
  })

  test('Back asks before it discards a draft, also one of a score alone', async () => {
    await other.set(0, 'note', 'old')
    await other.run('ZADD', 'points', 1, 'ada')
    const tab = await openKey('points')
    const { page } = tab
    const goBack = async (answer: 'accept' | 'dismiss'): Promise<void> => {
      const asked = page.waitForEvent('dialog')
      await page.evaluate(() => void setTimeout(() => history.back()))
      const dialog = await asked
      expect.match(dialog.message(), 'Discard your edit?')
      await dialog[answer]()
    }
    await row(tab, 'note').click()
    await button(tab, 'Edit').first().waitFor()
    await expectText(tab, /^old$/)
    await button(tab, 'Edit').click()
    await editor(tab).fill('draft')
    for (let count = 0; count < 2; count++) {
      await goBack('dismiss')
      await page.waitForURL(/key=note$/)
      expect.is(await editor(tab).inputValue(), 'draft')
    }
    await goBack('accept')
    await press(tab, 'ada', 'Edit')
    await page.getByLabel('Score').fill('2')
    page.once('dialog', (dialog) => void dialog.dismiss())
    await tab.show('Cluster')
    await page.waitForURL(/key=points$/)
    expect.is(await page.getByLabel('Score').inputValue(), '2')
  })

  test('the draft of a field stays when its key is deleted, or gets another type', async () => {
    await other.run('HSET', 'profile', 'bio', 'short')
    const tab = await edit('profile', 'short')
    await editor(tab).fill('a long text')
    await other.set(0, 'profile', 'plain')
    await expectText(tab, 'The field was removed while')
    await other.delete(0, 'profile')
    await expectText(tab, 'The key was deleted or has expired while')
    expect.is(await editor(tab).inputValue(), 'a long text')
    await keepAndSave(tab, 'as a new field')
    expect.equal(await other.run('HGETALL', 'profile'), ['bio', 'a long text'])
  })

  for (const [push, expected] of [
    ['RPUSH', ['one', 'mine', 'new']],
    ['LPUSH', ['new', 'one', 'mine']]
  ] as const)
    test(`the element of a list is saved in its place after an ${push}`, async () => {
      await other.run('RPUSH', push, 'one', 'two')
      const tab = await edit(push, 'two')
      await overtakeWrite(tab, () => other.run(push, push, 'new'))
      await saveIn(tab, 'mine')
      expect.equal(await other.run('LRANGE', push, 0, -1), expected)
    })

  test('the element of a list is not mistaken for another one with its value', async () => {
    await other.run('RPUSH', 'twins', 'same', 'same')
    const tab = await openKey('twins')
    await button(tab, 'Remove').first().click()
    await tab.page.getByRole('dialog').getByText('same cannot be brought back').waitFor()
    await dialogButton(tab, 'Go back').click()
    await button(tab, 'Edit').first().click()
    await overtakeWrite(tab, () => other.run('LSET', 'twins', 0, 'theirs'))
    await save(tab, 'mine')
    await expectText(tab, 'The element was changed while')
    expect.equal(await other.run('LRANGE', 'twins', 0, -1), ['theirs', 'same'])
  })

  test('a draft outlasts the revocation of its token, and is saved with another', async () => {
    const grant = async (name: string): Promise<string> =>
      (await other.json<{ token: string }>('POST', '/v1/tokens', { name, write: ['*'] })).token
    await other.set(0, 'letter', 'old')
    const tab = await open(`${cluster.urls[0]}/#/keys?key=letter`, ({ page }) =>
      page.setExtraHTTPHeaders({ 'X-Forwarded-For': '192.0.2.1' })
    )
    tab.allow(/status of 401|net::ERR_INCOMPLETE/)
    await signIn(tab, await grant('old'))
    await button(tab, 'Edit').click()
    await editor(tab).fill('draft')
    await other.json('DELETE', '/v1/tokens?name=old')
    await signIn(tab, await grant('new'))
    await tab.page.getByRole('heading', { name: 'Sign in' }).waitFor({ state: 'detached' })
    await button(tab, 'Save').click()
    await expectToast(tab, 'Saved letter.')
    expect.is(await other.run('GET', 'letter'), 'draft')
  })
})
