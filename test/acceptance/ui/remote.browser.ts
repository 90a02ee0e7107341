/** Tests the web UI from another machine, which is a network namespace: directly over TLS, and through a proxy. */
import { once } from 'node:events'
import { createServer, request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { expect, skipped, suite } from '../../harness.ts'
import { issue, writeFiles } from '../../net/sockets/tls/fixture.ts'
import { insideNamespace, ip, NamespaceMachine } from '../../process/namespaces.ts'
import { NodeProcess, standaloneFlags, temporaryDirectory } from '../../process/processes.ts'
import { browserSuite, type BrowserTab } from './browser.ts'
import { button, expectRows, expectText, expectToast, save, signIn } from './keys-helpers.ts'

const outside = insideNamespace(import.meta.url)
if (outside !== undefined) {
  suite('the web UI from another machine', ({ test }) => {
    test('cannot run here', () => skipped(`there are no network namespaces: ${outside.cannot}`))
  })
} else {
  ip('link', 'set', 'lo', 'up')
  const machine = await NamespaceMachine.make(1)
  // Link-local addresses become valid after a second or two, and Chromium aborts its requests when an address changes.
  ip('-6', 'address', 'flush', 'scope', 'link')
  const certificate = issue('node', { hosts: [machine.controlAddress] })

  browserSuite('the web UI from another machine', ({ before, after, test }, open) => {
    let node: NodeProcess
    let url: string
    let token: string
    before(async () => {
      const data = temporaryDirectory()
      const { cert, key } = writeFiles(certificate)
      const flags = [...standaloneFlags(data), '--tls-cert', cert, '--tls-key', key]
      node = new NodeProcess(flags, { GOKEYDB_NETWORK_BIND_IP: '0.0.0.0' }, undefined, machine.prefix)
      const { port } = new URL((await node.listening()).http)
      url = `https://${machine.controlAddress}:${port}`
      const run = async (...words: string[]): Promise<string> => {
        const command = new NodeProcess(words, { GOKEYDB_URL: `http://127.0.0.1:${port}` }, undefined, machine.prefix)
        expect.is((await command.exited).code, 0, command.err)
        return command.out.trim()
      }
      await run('set', 'secret', 'hidden')
      token = await run('token', 'create', 'shop', '--write', 'cart:*')
    })
    after(async () => {
      await node.kill()
      machine.end()
    })

    /** Signs in with the restricted token, creates a key, and sees it arrive through the watch. */
    async function useShop(address: string, key: string, rows: string[]): Promise<BrowserTab> {
      const tab = await open(`${address}#/keys`, (tab) => tab.allow(/status of 401/))
      await signIn(tab, token)
      await expectText(tab, /^Live$/)
      await button(tab, 'New key').click()
      await save(tab, 'tea', { Key: 'secret' })
      await expectText(tab, 'Your token may not write this key.')
      await save(tab, 'tea', { Key: key })
      await expectToast(tab, `Saved ${key}.`)
      await expectRows(tab, rows)
      await button(tab, 'Edit').click()
      await save(tab, 'coffee')
      await tab.page.getByRole('group', { name: 'Value' }).getByText('coffee').waitFor()
      await tab.page.getByLabel('Find by prefix').fill('sec')
      await expectText(tab, 'Your token may not list')
      await tab.show('Cluster')
      await tab.page.getByRole('heading', { name: 'Healthy' }).waitFor()
      return tab
    }

    test('asks for a token over TLS, and a restricted one edits only its keys', async () => {
      const tab = await useShop(`${url}/`, 'cart:1', ['cart:1'])
      expect.ok(await tab.page.evaluate(() => isSecureContext))
      await button(tab, 'Sign out').click()
      await tab.page.getByRole('heading', { name: 'Sign in' }).waitFor()
      expect.not.match(await tab.page.getByRole('main').innerText(), 'no TLS')
    })

    test('works under the path prefix of a proxy', async () => {
      const strayPaths: string[] = []
      const proxy = createServer({ cert: certificate.cert, key: certificate.key }, (incoming, response) => {
        const { url: path = '', method, headers, socket } = incoming
        if (!path.startsWith('/db/')) {
          strayPaths.push(path)
          return void response.writeHead(404).end()
        }
        const options = {
          method,
          headers: { ...headers, 'x-forwarded-for': socket.remoteAddress },
          ca: certificate.cert,
          checkServerIdentity: () => undefined // it would be compared with the proxy's own name in `Host`
        }
        const forwarded = request(url + path.slice('/db'.length), options, (upstream) => {
          upstream.pipe(response.writeHead(upstream.statusCode ?? 502, upstream.headers))
        })
        response.on('close', () => forwarded.destroy())
        incoming.pipe(forwarded.on('error', () => response.destroy()))
      })
      await once(proxy.listen(0, '127.0.0.1'), 'listening')
      const { address, port } = proxy.address() as AddressInfo
      try {
        const tab = await useShop(`https://${address}:${port}/db/`, 'cart:2', ['cart:1', 'cart:2'])
        expect.equal(strayPaths, [])
        await tab.page.close()
      } finally {
        proxy.close().closeAllConnections()
      }
    })
  })
}
