import { expect } from '../../harness.ts'
import { eventually, NodeProcess, sendHttp, temporaryDirectory, standaloneFlags } from '../../process/processes.ts'
import { browserSuite, type BrowserTab } from './browser.ts'
import {
  button,
  dialogButton,
  expectFocus,
  expectRows,
  DirectHttpClient,
  row,
  expectText,
  signIn
} from './keys-helpers.ts'
import { type LocalCluster, startLocal } from '../../support/local-cluster.ts'
import { Cluster } from '../../support/cluster.ts'

const isLeaving = async (client: DirectHttpClient, member: string): Promise<boolean | undefined> =>
  (await client.json<{ members: Array<{ name: string; leaving: boolean }> }>('GET', '/v1/cluster/map')).members.find(
    ({ name }) => name === member
  )?.leaving

browserSuite('the page of a node that requires tokens', ({ before, after, test }, open) => {
  let url: string
  let adminToken: string
  let admin: DirectHttpClient
  let guest: NodeProcess | undefined
  const cluster = new Cluster()
  before(async () => {
    const environment = { GOKEYDB_NETWORK_REQUIRE_TOKEN: 'true', GOKEYDB_CLUSTER_REPLICAS: '1' }
    url = (await cluster.launch('first', { flags: ['--partitions', '2'], environment }).ready()).http
    const data = cluster.dataDirectoryOf('first')
    const command = new NodeProcess(['token', 'create', 'ops', '--admin', '--data', data, url])
    expect.is((await command.exited).code, 0, command.err)
    adminToken = command.out.trim()
    admin = new DirectHttpClient(url, adminToken)
    for (const key of ['session:1', 'session:2', 'motd', 'secret']) await admin.set(1, key, `value of ${key}`)
    await admin.setMany(0, 128 * 40, (index) => `{${index >> 7}}${index}`, 'v'.repeat(200))
  })
  after(async () => {
    await Promise.all([cluster.killAll(), guest?.kill()])
  })

  const grant = async (request: object): Promise<string> =>
    (await admin.json<{ token: string }>('POST', '/v1/tokens', request)).token

  async function openWith(token: string, view: string): Promise<BrowserTab> {
    const tab = await open(`${url}/#/${view}`, (tab) => {
      tab.allow(/status of 401/)
    })
    await signIn(tab, token)
    return tab
  }

  test('a token restricted to some keys starts at those keys, and is offered nothing else', async () => {
    const tab = await openWith(await grant({ name: 'web', write: ['session:*'], read: ['motd'], db: [1] }), 'keys')
    await expectRows(
      tab,
      ['1', '2'].map((name) => `session:${name}`)
    )
    await row(tab, 'session:1').click()
    await button(tab, 'Edit').click()
    await tab.page.getByRole('textbox', { name: 'Value' }).fill('changed')
    await button(tab, 'Save').click()
    await button(tab, 'Edit').waitFor()
    expect.is((await admin.get(1, 'session:1'))?.value, 'changed')
    await button(tab, 'motd').click()
    await expectText(tab, 'may only read')
    await admin.set(1, 'motd', 'news')
    await expectText(tab, 'news')
    expect.is(await button(tab, 'Edit').count(), 0)
    await tab.checkAppearances('keys-limited')
    await button(tab, 'New key').click()
    await tab.page.getByLabel('Key', { exact: true }).fill('other')
    await button(tab, 'Save').click()
    await expectText(tab, 'Your token may not write this key.')
    tab.page.once('dialog', (dialog) => void dialog.accept())
    await tab.page.goto(`${url}/#/keys?prefix=s&key=secret`)
    await button(tab, 'Cancel').waitFor({ state: 'hidden' })
    await expectText(tab, 'Your token may not list the keys with this prefix in database 1.')
    await expectText(tab, 'Your token may not read this key.')
  })

  test('a reader cannot write, and is prompted to sign in for the administration', async () => {
    const tab = await openWith(await grant({ name: 'reader', read: ['*'] }), 'keys?db=1&key=secret')
    await expectText(tab, 'value of secret')
    expect.is(await button(tab, /^(New key|Delete.*|Edit|Expiry)$/).count(), 0)
    await tab.show('Administration')
    await expectText(tab, 'Sign in as an administrator')
    await tab.checkAppearances('admin-rejected')
    await signIn(tab, adminToken)
    await button(tab, 'New token').waitFor()
  })

  test('a token is created with its permissions, shown once, copied, and revoked', async () => {
    const tab = await openWith(adminToken, 'admin')
    const { page } = tab
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
    await button(tab, 'New token').click()
    await page.getByLabel('Name', { exact: true }).fill('shop')
    await page.getByLabel('May write and read').fill('cart:*\norder:*\n')
    await page.getByLabel('May only read').fill('motd')
    await page.getByLabel('Expires after').fill('90d')
    await page.getByLabel('Databases').fill('one')
    await dialogButton(tab, 'Create').click()
    await expectText(tab, 'Databases must be numbers')
    await page.getByLabel('Databases').fill('1, 2')
    await tab.checkAppearances('admin-new-token')
    await dialogButton(tab, 'Create').click()
    await dialogButton(tab, 'Copy').click()
    await expectText(tab, 'Copied.')
    await tab.checkAppearances('admin-secret')
    const secret = await page.evaluate(() => navigator.clipboard.readText())
    const shop = new DirectHttpClient(url, secret)
    expect.equal(await shop.json('GET', '/v1/rights'), {
      name: 'shop',
      admin: false,
      read: ['motd'],
      write: ['cart:*', 'order:*'],
      db: [1, 2],
      scripts: false
    })
    const listed = (
      await admin.json<{ tokens: Array<{ name: string; createdAt: number; expiresAt: number }> }>('GET', '/v1/tokens')
    ).tokens.find(({ name }) => name === 'shop')!
    expect.is(listed.expiresAt - listed.createdAt, 90 * 86_400_000)
    await dialogButton(tab, 'Done').click()
    await button(tab, 'Revoke shop').click()
    expect.is(await page.getByLabel('Secret').count(), 0)
    await dialogButton(tab, 'Revoke').click()
    await button(tab, 'Revoke shop').waitFor({ state: 'detached' })
    await expectFocus(page.getByRole('heading', { name: 'Tokens' }))
    expect.match(await shop.json('GET', '/v1/rights').then(String, String), '401')
  })

  test('scaling begins with a dry run, and is followed to its end', async () => {
    const tab = await openWith(adminToken, 'admin')
    const partitionCount = async (): Promise<number> =>
      (await admin.json<{ partitions: { count: number } }>('GET', '/status')).partitions.count
    await tab.page.getByLabel('Partitions', { exact: true }).selectOption('4')
    expect.is(await button(tab, /^Scale to/).count(), 0)
    await button(tab, 'Dry run').click()
    await button(tab, 'Scale to 4 partitions').waitFor()
    await tab.page.getByLabel('Partitions', { exact: true }).selectOption('8')
    await button(tab, /^Scale to/).waitFor({ state: 'detached' })
    await button(tab, 'Dry run').click()
    await expectText(tab, '6 splits')
    await tab.checkAppearances('admin')
    expect.is(await partitionCount(), 2)
    await button(tab, 'Scale to 8 partitions').click()
    await expectText(tab, 'The plan is done.')
    await expectText(tab, 'The cluster has 8 partitions')
    expect.is(await partitionCount(), 8)
    // A resharding plan can finish before the web UI learns of it. So the display of its progress is tested in
    // `cluster.browser.ts`, where a dead node blocks the plan.
    await tab.page.getByLabel('Partitions', { exact: true }).selectOption('4')
    await button(tab, 'Dry run').click()
    await button(tab, 'Scale to 4 partitions').click()
    await expectText(tab, 'The cluster has 4 partitions')
    await expectText(tab, 'The plan is done.')
    await expectFocus(tab.page.getByRole('heading', { name: 'Scale' }))
    expect.is(await partitionCount(), 4)
  })

  test('automatic splits are turned on and off, and a split under untagged transactions needs confirmation', async () => {
    const single = await startLocal(1, 1, [], 1)
    try {
      const operations = Array.from({ length: 100 }, (_, at) => ({ op: 'set', key: `key${at}`, value: '' }))
      const body = JSON.stringify({ transactions: [{ operations }, { operations }] })
      await sendHttp(single.urls[0], 'POST', '/v1/transactions', body, { 'content-type': 'application/json' })
      await eventually('the preview warns', async () =>
        (await sendHttp(single.urls[0], 'GET', '/v1/cluster/plan?partitions=2')).body.includes('are slower')
      )
      const tab = await open(`${single.urls[0]}/#/admin`)
      await button(tab, 'Split automatically').click()
      await button(tab, 'Keep 1 partition').click()
      await button(tab, 'Split automatically').waitFor()
      await button(tab, 'Dry run').click()
      await expectText(tab, 'are slower')
      await button(tab, 'Scale to 2 partitions').click()
      await tab.checkAccessibility('the confirmation')
      await dialogButton(tab, 'Scale to 2 partitions').click()
      await expectText(tab, 'The cluster has 2 partitions')
      await tab.page.close()
    } finally {
      await single.stop()
    }
  })

  test('the first invite warns, an invite lets a node join, and unused ones are cancelled', async () => {
    const tab = await openWith(adminToken, 'admin')
    const invite = async (isFirst: boolean): Promise<string[]> => {
      await button(tab, 'New invite').click()
      await dialogButton(tab, 'Create').waitFor()
      expect.is(await tab.page.getByText('From this invite on').isVisible(), isFirst)
      if (isFirst) await tab.checkAppearances('admin-new-invite')
      await dialogButton(tab, 'Create').click()
      const command = await tab.page.getByLabel('Command for the new machine').inputValue()
      await dialogButton(tab, 'Done').click()
      await expectText(tab, 'Only invited nodes are admitted.')
      return command.split(' ').slice(1)
    }
    guest = new NodeProcess([...(await invite(true)), '--name', 'guest', ...standaloneFlags(temporaryDirectory())])
    await guest.ready()
    await button(tab, 'Let guest leave').waitFor()
    await expectText(tab, /^used$/)
    await invite(false)
    await button(tab, 'Cancel unused invites').click()
    await dialogButton(tab, 'Cancel 1 invite').click()
    await expectText(tab, /^cancelled$/)
    await tab.checkAppearances('admin-invites')
    await button(tab, 'Stop requiring invites').click()
    await dialogButton(tab, 'Admit them').click()
    await expectText(tab, 'Nodes need no invite:')
  })

  test('a member leaves, but only after confirmation', async () => {
    const tab = await openWith(adminToken, 'admin')
    await button(tab, 'Let guest leave').click()
    await dialogButton(tab, 'Go back').click()
    expect.is(await isLeaving(admin, 'guest'), false)
    await button(tab, 'Let guest leave').click()
    await dialogButton(tab, 'Leave').click()
    await eventually('its process has ended', () => guest?.exit?.code === 0)
  })

  // The test kills the node with a partition's only replica, on purpose. No member is removed while a partition has no
  // master, so the leave stays pending, and there is time to click "Stay".
  test(
    'a member that is leaving can stay after all',
    async () => {
      const flags = ['--join', (await cluster.node('first').listening()).multiaddr]
      for (const name of ['second', 'third']) await cluster.launch(name, { flags }).ready()
      await eventually(
        'each node has the only replica of a partition',
        async () => {
          const { partitions } = await admin.json<{
            partitions: Array<{ master: string | null; slaves: string[]; arriving: string[] }>
          }>('GET', '/v1/overview')
          return (
            partitions.every(
              ({ master, slaves, arriving }) => master !== null && slaves.length + arriving.length === 0
            ) && new Set(partitions.map(({ master }) => master)).size === 3
          )
        },
        120_000,
        200
      )
      await cluster.kill('third')
      const tab = await openWith(adminToken, 'admin')
      await expectText(tab, /^dead$/)
      await button(tab, 'Let second leave').click()
      await dialogButton(tab, 'Leave').click()
      await button(tab, 'Let second stay').waitFor()
      await tab.checkAppearances('admin-members')
      await button(tab, 'Let second stay').click()
      expect.is(await isLeaving(admin, 'second'), true)
      await dialogButton(tab, 'Stay').click()
      await button(tab, 'Let second leave').waitFor()
      expect.is(await isLeaving(admin, 'second'), false)
    },
    { limitMs: 300_000 }
  )
})

browserSuite('the page of a node without tokens', ({ after, test }, open) => {
  const cluster = new Cluster()
  after(() => cluster.killAll())

  test('warns before the first token, and stays signed in with it', async () => {
    const { http } = await cluster.launch('first', {}).ready()
    const tab = await open(`${http}/#/admin`, (opened) => {
      opened.allow(/status of 401/)
    })
    const create = async (name: string): Promise<string> => {
      await tab.page.getByLabel('Name', { exact: true }).fill(name)
      await dialogButton(tab, 'Create').click()
      const secret = await tab.page.getByLabel('Secret').inputValue()
      await dialogButton(tab, 'Done').click()
      await button(tab, `Revoke ${name}`).waitFor()
      return secret
    }
    await button(tab, 'New token').click()
    await expectText(tab, 'From the first token on, every client needs one')
    await tab.checkAppearances('admin-first-token')
    const first = new DirectHttpClient(http, await create('ops'))
    expect.is((await first.json<{ admin: boolean }>('GET', '/v1/rights')).admin, true)
    expect.is((await sendHttp(http, 'GET', '/status')).status, 401)
    await button(tab, 'New token').click()
    await tab.page.getByLabel('May only read').fill('motd')
    await create('web')
    await tab.show('Keys')
    await button(tab, 'New key').waitFor()
  })
})

browserSuite('the administration of a local cluster, without a token', ({ before, after, test }, open) => {
  let cluster: LocalCluster
  before(async () => {
    cluster = await startLocal(3, 2)
  })
  after(() => cluster.stop())

  test('a rejection is shown, and a dead member is declared lost after a warning', async () => {
    const client = new DirectHttpClient(cluster.urls[0])
    const tab = await open(`${cluster.urls[0]}/#/admin`)
    tab.allow(/status of 409/)
    await button(tab, 'Let node3 leave').click()
    await dialogButton(tab, 'Leave').click()
    await expectText(tab, 'first take it out of master_slaves')
    await dialogButton(tab, 'Go back').click()
    await button(tab, 'Let node3 leave').click()
    await client.json('POST', '/v1/lab/faults?kind=kill&node=node3') // while the dialog is open
    await expectText(tab, /^dead$/)
    await expectText(tab, 'it counts as permanently lost')
    await dialogButton(tab, 'Leave').click()
    await tab.page.getByText('node3 is declared lost.').waitFor()
    const { members } = await client.json<{ members: Array<{ name: string; peer: string | null }> }>(
      'GET',
      '/v1/cluster/map'
    )
    expect.ok(
      members.some(({ name, peer }) => name === 'node3' && peer === null),
      'its place waits for a new node'
    )
  })
})
