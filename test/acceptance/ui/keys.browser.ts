import { readFileSync } from 'node:fs'
import type { Locator } from 'playwright-core'
import { expect } from '../../harness.ts'
import { eventually } from '../../process/processes.ts'
import { browserSuite, type BrowserTab } from './browser.ts'
import {
  button,
  dialogButton,
  editor,
  expectFocus,
  expectRows,
  DirectHttpClient,
  row,
  expectText
} from './keys-helpers.ts'
import { type LocalCluster, startLocal } from '../../support/local-cluster.ts'

const shownValue = ({ page }: BrowserTab): Locator => page.getByRole('group', { name: 'Value', exact: true })
const padded = (index: number): string => String(index).padStart(3, '0')

async function save(tab: BrowserTab): Promise<void> {
  await button(tab, 'Save').click()
  await button(tab, 'Edit').waitFor()
}

browserSuite('the keys on the page', ({ before, after, test }, open) => {
  let cluster: LocalCluster
  let other: DirectHttpClient
  before(async () => {
    cluster = await startLocal(1, 4)
    other = new DirectHttpClient(cluster.urls[0])
  })
  after(() => cluster.stop())

  /** Opens the keys view and waits until it is live. Each test case uses a database of its own. */
  async function openKeys(query: string, prepare?: (tab: BrowserTab) => void | Promise<void>): Promise<BrowserTab> {
    const tab = await open(`${cluster.urls[0]}/#/keys?${query}`, prepare)
    await expectText(tab, /^Live$/)
    return tab
  }

  test('a key is set, found by its prefix, and read as JSON with its numbers intact', async () => {
    for (const key of [
      'config/flags',
      'config/limits',
      'motd',
      'order:1001',
      'order:1002',
      'user/ada/avatar',
      'user/ada/cart',
      'user/grace/profile'
    ])
      await other.set(0, key, 'x')
    await other.set(0, 'session:7f3a', 'ada', '&ttl=3600')
    const tab = await openKeys('')
    await expectRows(tab, ['config/', 'motd', 'order:', 'session:', 'user/'])
    await row(tab, 'session:').click()
    await row(tab, 'user/').click()
    await button(tab, 'New key').click()
    await expectFocus(tab.page.getByLabel('Key', { exact: true }))
    await tab.page.keyboard.type('ada/profile')
    const json =
      '{"id":12345678901234567890,"name":"Ada Lovelace","admin":false,"tags":["math","engines"],"balance":1.10}'
    await editor(tab).fill(json)
    await tab.page.getByLabel('Expires after').fill('2h')
    await tab.checkAppearances('keys-new')
    await save(tab)
    expect.is((await other.get(0, 'user/ada/profile'))?.value, json)
    await expectRows(tab, [
      'config/',
      'motd',
      'order:',
      'session:',
      ' 7f3a',
      'user/',
      ' ada/',
      '  avatar',
      '  cart',
      '  profile',
      ' grace/'
    ])
    expect.match(await shownValue(tab).innerText(), '{\n  "id": 12345678901234567890,\n')
    await tab.checkAppearances('keys')
    await button(tab, 'Close').click()
    await tab.checkAppearances('keys-tree')
    await tab.page.getByLabel('Find by prefix').fill('user/ada/p')
    await expectRows(tab, ['user/ada/profile'])
    await tab.page.getByLabel('Find by prefix').fill('')
    await tab.page.getByLabel('Folders end at').selectOption(':')
    await row(tab, 'config/flags').waitFor()
    await tab.page.getByLabel('Database', { exact: true }).fill('99')
    await expectText(tab, 'This database has no keys.')
  })

  test('the tree is used by keyboard, and the focus is never lost', async () => {
    for (const key of ['a/1', 'a/2', 'b', 'c']) await other.set(1, key, `value of ${key}`)
    const tab = await openKeys('db=1')
    const { keyboard } = tab.page
    const tree = tab.page.getByRole('tree')
    await expectRows(tab, ['a/', 'b', 'c'])
    await tree.focus()
    await keyboard.press('ArrowRight')
    await expectRows(tab, ['a/', ' 1', ' 2', 'b', 'c'])
    for (const key of ['ArrowRight', 'ArrowDown', 'Enter']) await keyboard.press(key)
    await expectFocus(tab.page.getByRole('heading', { name: 'a/2' }))
    await keyboard.press('Escape')
    await expectFocus(tree)
    for (const key of ['ArrowLeft', 'ArrowLeft', 'c', 'Space']) await keyboard.press(key)
    await expectText(tab, 'value of c')
    await other.delete(1, 'c')
    await expectRows(tab, ['a/', 'b'])
    await expectFocus(tree)
    expect.is(await tree.getAttribute('aria-activedescendant'), await row(tab, 'b').getAttribute('id'))
  })

  test('on a phone, a key takes the place of the tree', async () => {
    const tab = await openKeys('db=1', (tab) => tab.page.setViewportSize({ width: 375, height: 740 }))
    await row(tab, 'b').click()
    await expectFocus(tab.page.getByRole('heading', { name: 'b', exact: true }))
    expect.not.ok(await tab.page.getByRole('tree').isVisible())
    await tab.page.goBack()
    await row(tab, 'b').waitFor()
  })

  test('an edit keeps the expiry and the line breaks, and wrong JSON is not saved', async () => {
    await other.set(2, 'k', '{\r\n"a":1}', '&ttl=600')
    const began = await other.get(2, 'k')
    const tab = await openKeys('db=2&key=k')
    await button(tab, 'Edit').waitFor()
    expect.is(await editor(tab).count(), 0)
    await button(tab, 'Edit').click()
    await editor(tab).fill('{"a":')
    await expectText(tab, 'not valid JSON')
    await button(tab, 'Save').click()
    await expectFocus(editor(tab))
    expect.equal(await other.get(2, 'k'), began)
    await editor(tab).fill('{"a":9007199254740993}')
    await button(tab, 'Indent').click()
    await save(tab)
    const { value, expiresAt } = (await other.get(2, 'k'))!
    expect.equal([value, expiresAt], ['{\r\n  "a": 9007199254740993\r\n}', began?.expiresAt])
  })

  test('a change during an edit is shown, and only replaced on request', async () => {
    await other.set(3, 'k', 'first')
    const tab = await openKeys('db=3&key=k')
    await button(tab, 'Edit').click()
    await editor(tab).fill('mine')
    await other.set(3, 'k', 'theirs')
    await expectText(tab, 'while you were editing it')
    await tab.page.getByText('What is stored now').click()
    await expectText(tab, 'theirs')
    await tab.checkAppearances('keys-conflict')
    await editor(tab).press('Control+Enter')
    await button(tab, 'Keep my edit in its place').click()
    expect.is((await other.get(3, 'k'))?.value, 'theirs')
    await save(tab)
    expect.is((await other.get(3, 'k'))?.value, 'mine')
  })

  test('a change that the web UI has not seen is neither overwritten nor deleted', async () => {
    await other.set(4, 'k', 'first')
    const tab = await openKeys('db=4&key=k')
    tab.allow(/status of 412/)
    await button(tab, 'Pause').click()
    await button(tab, 'Edit').click()
    await editor(tab).fill('mine')
    await other.set(4, 'k', 'second')
    await button(tab, 'Save').click()
    await button(tab, 'Discard my edit').click()
    await expectText(tab, 'second')
    await button(tab, 'Delete').click()
    await other.set(4, 'k', 'third')
    await dialogButton(tab, 'Delete').click()
    await expectText(tab, 'so nothing was done')
    expect.is((await other.get(4, 'k'))?.value, 'third')
    await other.set(4, 'k', 'fourth')
    await dialogButton(tab, 'Continue anyway').click()
    await dialogButton(tab, 'Delete').dispatchEvent('click', { detail: 2 })
    expect.is(
      await dialogButton(tab, 'Delete').getAttribute('aria-disabled'),
      'false',
      'the second half of a double click does nothing'
    )
    expect.is((await other.get(4, 'k'))?.value, 'fourth')
    await dialogButton(tab, 'Delete').click()
    await expectText(tab, 'This database has no keys.')
    expect.is(await other.get(4, 'k'), undefined)
  })

  test('a new key overwrites nothing, and an unsaved edit is not discarded without confirmation', async () => {
    await other.set(5, 'taken', 'old')
    const tab = await openKeys('db=5')
    tab.allow(/status of 412/)
    await button(tab, 'New key').click()
    await tab.page.getByLabel('Key', { exact: true }).fill('taken')
    await editor(tab).fill('new')
    await button(tab, 'Save').click()
    await expectText(tab, 'exists already')
    expect.is((await other.get(5, 'taken'))?.value, 'old')
    let dialogCount = 0
    tab.page.on('dialog', (dialog) => {
      void (++dialogCount < 3 ? dialog.dismiss() : dialog.accept())
    })
    await row(tab, 'taken').click()
    await tab.show('Cluster')
    expect.equal([dialogCount, await editor(tab).inputValue()], [2, 'new'])
    await button(tab, 'Open it').click()
    await expectText(tab, /^old$/)
  })

  test('keys of any bytes are shown harmlessly, and can be read, changed and linked to', async () => {
    const keys = new Map([
      ['\0\n', '\\x00\\x0a'],
      [' +%41&#?', '\\x20+%41&#?'],
      ['.', '.'],
      ['..', '..'],
      ['<img src=x onerror=alert(1)>', '<img src=x onerror=alert(1)>'],
      ['\\x41', '\\x5cx41'],
      ['gr\xc3\xbcn', 'grün'],
      ['k'.repeat(1024), 'k'.repeat(1024)],
      ['\xe2\x80\xaegpj', '\\xe2\\x80\\xaegpj'],
      ['\xff\xfe', '\\xff\\xfe']
    ])
    for (const key of keys.keys()) await other.set(6, key, '<b>old</b>')
    const tab = await openKeys('db=6')
    await expectRows(tab, [...keys.values()])
    for (const [key, shown] of keys) {
      await row(tab, shown).click()
      await tab.page.getByRole('heading', { name: shown, exact: true }).waitFor()
      await expectText(tab, '<b>old</b>')
      if (key.length === 1024) await tab.checkAppearances('keys-odd')
      await button(tab, 'Edit').click()
      await editor(tab).fill('new')
      await save(tab)
      expect.is((await other.get(6, key))?.value, 'new')
    }
    expect.is(await other.keyCount(6), keys.size)
    await tab.page.reload()
    await expectText(tab, /^new$/)
    await tab.page.getByLabel('Find by prefix').fill('\\xff')
    await expectRows(tab, ['\\xff\\xfe'])
  })

  test('bytes are edited as hex, and 8 MiB are uploaded and downloaded', async () => {
    await other.set(7, 'bin', '\x89PNG\r\n\x1a\n\0\xff')
    const tab = await openKeys('db=7&key=bin')
    await expectText(tab, '89 50 4e 47 0d 0a 1a 0a 00 ff')
    await button(tab, 'Edit').click()
    await editor(tab).fill('00 fe\nff')
    await save(tab)
    expect.is((await other.get(7, 'bin'))?.value, '\0\xfe\xff')
    const buffer = Buffer.from(Array.from({ length: 8 * 1024 * 1024 }, (_, at) => (at * 7) % 251))
    const upload = (buffer: Buffer): Promise<void> =>
      tab.page
        .locator('input[type=file]')
        .setInputFiles({ name: 'a.bin', mimeType: 'application/octet-stream', buffer })
    await button(tab, 'Edit').click()
    await upload(Buffer.concat([buffer, Buffer.of(0)]))
    await expectText(tab, 'a.bin was not loaded')
    await upload(buffer)
    await expectText(tab, 'too many to edit as hex')
    await save(tab)
    expect.ok((await other.get(7, 'bin'))?.value === buffer.toString('latin1'))
    await expectText(tab, 'only the beginning of 8 MiB')
    await tab.checkAppearances('keys-hex')
    const [download] = await Promise.all([tab.page.waitForEvent('download'), button(tab, 'Download').click()])
    expect.ok(readFileSync(await download.path()).equals(buffer))
  })

  test("an expiry is set, counts down by the cluster's clock, is removed, and expires the key", async () => {
    await other.set(8, 'k', 'v')
    const tab = await openKeys('db=8&key=k', async ({ page }) => {
      await page.addInitScript('const { now } = Date; Date.now = () => now() + 86_400_000')
    })
    const expire = async (text: string): Promise<void> => {
      await button(tab, 'Expiry').click()
      await tab.page.getByLabel('Expires after').fill(text)
      await tab.page.keyboard.press('Enter')
    }
    await expire('soon')
    await expectText(tab, 'Write a time above 0')
    await tab.page.getByLabel('Expires after').fill('9999999d')
    await expectText(tab, 'up to 36500d')
    await dialogButton(tab, 'Go back').click()
    await expire('10m')
    await expectText(tab, /^in [89]m\d+s$/)
    const first = await tab.page.getByRole('timer').innerText()
    await eventually('it counts down', async () => (await tab.page.getByRole('timer').innerText()) !== first)
    await row(tab, 'k').getByRole('img', { name: 'expires' }).waitFor()
    await expire('')
    await expectText(tab, /^never$/)
    expect.is((await other.get(8, 'k'))?.expiresAt, undefined)
    await expire('1')
    await expectText(tab, 'There is no such key')
    await expectRows(tab, [])
  })

  test('a folder is paged, and deleted by its prefix after a count', async () => {
    await other.setMany(9, 10_250, (index) => `log/${String(index).padStart(5, '0')}`)
    await other.set(9, 'logo', 'stays')
    const tab = await openKeys('db=9')
    await row(tab, 'log/').click()
    await row(tab, 'Next 100').click()
    await expectRows(tab, [
      'log/',
      ' Earlier keys',
      ...Array.from({ length: 100 }, (_, at) => ` 00${padded(100 + at)}`),
      ' Next 100',
      'logo'
    ])
    await button(tab, 'Delete by prefix').click()
    await dialogButton(tab, 'Delete 10,250 keys').waitFor()
    await tab.checkAppearances('keys-delete')
    await tab.page.getByLabel('Prefix', { exact: true }).fill('')
    expect.ok(await dialogButton(tab, /^Delete/).isDisabled())
    await tab.page.getByLabel('Prefix', { exact: true }).fill('log/')
    expect.is(await other.keyCount(9), 10_251)
    await dialogButton(tab, 'Delete 10,250 keys').click()
    await tab.page.getByText('Deleted 10,250 keys.').waitFor()
    await expectRows(tab, ['logo'])
  })

  test('a link reveals its key on any page of the tree, whose rows are links', async () => {
    await other.setMany(
      12,
      1000,
      (index) => `a/${padded(index)}/a-long-name-that-all-these-keys-have-in-common-${index}`
    )
    const name = (index: number): string => `a-long-name-that-all-these-keys-have-in-common-${index}`
    const tab = await openKeys(`db=12&key=a/750/${name(750)}`)
    const isRevealed = (index: number): Promise<void> =>
      eventually(`key ${index} is in view`, () =>
        row(tab, name(index)).evaluate((element) => {
          const { x, y, height } = element.getBoundingClientRect()
          return element.ariaSelected === 'true' && element.contains(document.elementFromPoint(x + 20, y + height / 2))
        })
      )
    await isRevealed(750)
    const link = await row(tab, name(750)).getByRole('link').getAttribute('href')
    expect.is(link, `#/keys?db=12&key=a%2F750%2F${name(750)}`)
    for (const [query, index] of [
      ['', 840],
      ['', 3],
      ['order=desc&', 420]
    ] as const) {
      await tab.page.goto(`${cluster.urls[0]}/#/keys?db=12&${query}key=a/${padded(index)}/${name(index)}`)
      await isRevealed(index)
    }
    await button(tab, 'Close').click()
    await tab.setAppearance('phone')
    expect.ok(
      await row(tab, name(420)).evaluate((item) => item.querySelector('a')!.scrollWidth <= item.clientWidth),
      'it is not cut'
    )
    await tab.checkAppearances('keys-long')
  })

  test('the tree and the open key follow changes, and the watch runs only while they are visible', async () => {
    await other.set(10, 'k', 'first')
    const watches = new Set<unknown>()
    const tab = await openKeys('db=10&key=k', ({ page }) => {
      page.on('request', (request) => {
        if (request.url().includes('/v1/watch')) watches.add(request)
      })
      page.on('requestfailed', (request) => watches.delete(request))
    })
    const setHidden = (isHidden: boolean): Promise<unknown> =>
      tab.page.evaluate(
        `Object.defineProperty(document, 'hidden', { value: ${isHidden}, configurable: true }); document.dispatchEvent(new Event('visibilitychange'))`
      )
    await other.set(10, 'k', 'second')
    await other.set(10, 'f/a', 'v')
    await expectText(tab, 'second')
    await expectRows(tab, ['f/', 'k'])
    await other.delete(10, 'f/a')
    await expectRows(tab, ['k'])
    expect.is(watches.size, 1)
    await setHidden(true)
    await eventually('the watch has ended', () => watches.size === 0)
    await other.set(10, 'missed', 'v')
    await setHidden(false)
    await expectRows(tab, ['k', 'missed'])
    await other.json('DELETE', '/v1/kv?db=10&all=true')
    await expectRows(tab, [])
    await expectText(tab, 'There is no such key')
    await tab.show('Activity')
    await eventually('the watch has ended', () => watches.size === 0)
  })

  test('a flood of changes ends the watch, and the tree stays current and bounded', async () => {
    const tab = await openKeys('db=11')
    // Freezes the browser's clock. All changes then count as arriving within one second, which is a flood on any
    // machine, and the page never resumes its watch.
    await tab.page.evaluate('{ const nowMs = performance.now(); performance.now = () => nowMs }')
    await eventually(
      'the page has noticed the flood',
      async () => {
        await other.setMany(11, 10_000, (index) => `k${String(index).padStart(5, '0')}`)
        return await tab.page.getByText('Busy: read every few seconds').isVisible()
      },
      100_000
    )
    await other.set(11, 'a', 'v')
    await row(tab, 'a').waitFor()
    expect.is(await tab.page.getByRole('treeitem').count(), 101)
    await tab.page.evaluate('delete performance.now')
    await expectText(tab, /^Live$/)
  })
})
