/** Helpers shared by the browser tests of the keys and administration views. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Locator } from 'playwright-core'
import { each, eventually } from '../../process/processes.ts'
import type { BrowserTab } from './browser.ts'

export interface StoredKey {
  /** The value as Latin-1: one character for each byte. */
  readonly value: string
  readonly revision: number
  readonly expiresAt: number | undefined
}

const escaped = (key: string): string =>
  [...Buffer.from(key, 'latin1')].map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join('')

/** Another client of the node that the web UI talks to. Keys and values have one character for each byte. */
export class DirectHttpClient {
  readonly #url: string
  readonly #headers: Record<string, string>

  constructor(url: string, token?: string) {
    this.#url = url
    this.#headers = token === undefined ? {} : { Authorization: `Bearer ${token}` }
  }

  async json<Body>(method: string, path: string, body?: object): Promise<Body> {
    const response = await fetch(this.#url + path, {
      method,
      headers: this.#headers,
      body: body === undefined ? null : Buffer.isBuffer(body) ? new Uint8Array(body) : JSON.stringify(body)
    })
    if (response.status === 429) {
      await response.body?.cancel()
      await sleep(1000 * Number(response.headers.get('retry-after') ?? 1))
      return this.json(method, path, body)
    }
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${await response.text()}`)
    return (await response.json()) as Body
  }

  async set(db: number, key: string, value: string, more = ''): Promise<void> {
    await this.json('PUT', `/v1/kv?db=${db}&key=${escaped(key)}${more}`, Buffer.from(value, 'latin1'))
  }

  async delete(db: number, key: string): Promise<void> {
    await this.json('DELETE', `/v1/kv?db=${db}&key=${escaped(key)}`)
  }

  async get(db: number, key: string): Promise<StoredKey | undefined> {
    const response = await fetch(`${this.#url}/v1/kv?db=${db}&key=${escaped(key)}`, { headers: this.#headers })
    const value = Buffer.from(await response.arrayBuffer()).toString('latin1')
    const expiresAt = response.headers.get('x-expires-at')
    if (response.status === 404) return undefined
    return {
      value,
      revision: Number(JSON.parse(response.headers.get('etag') ?? '')),
      expiresAt: expiresAt === null ? undefined : Number(expiresAt)
    }
  }

  /** Sets `count` keys in batches of 128. In database 0, the keys of a batch need the same `{tag}`. */
  async setMany(db: number, count: number, keyOf: (index: number) => string, value = 'v'): Promise<void> {
    await each(
      Array.from({ length: Math.ceil(count / 128) }, (_, batch) => 128 * batch),
      8,
      async (first) => {
        const operations = Array.from({ length: Math.min(128, count - first) }, (_, at) => ({
          op: 'set',
          key: keyOf(first + at),
          value
        }))
        await this.json('POST', '/v1/batch?timeout=60000', { db, operations })
      }
    )
  }

  /** Executes one Redis command in database 0, and returns its reply. */
  async run(...command: unknown[]): Promise<unknown> {
    return (await this.json<{ replies: unknown[] }>('POST', '/v1/commands', { commands: [command] })).replies[0]
  }

  async keyCount(db: number): Promise<number> {
    return (await this.json<{ keys: number }>('GET', `/v1/databases/${db}`)).keys
  }
}

export const button = ({ page }: BrowserTab, name: string | RegExp): Locator =>
  page.getByRole('button', { name, exact: true })

export const dialogButton = ({ page }: BrowserTab, name: string | RegExp): Locator =>
  page.getByRole('dialog').getByRole('button', { name, exact: true })

export const expectText = ({ page }: BrowserTab, text: string | RegExp): Promise<void> =>
  page.getByRole('main').getByText(text).first().waitFor()

export const row = ({ page }: BrowserTab, name: string): Locator =>
  page.getByRole('treeitem').filter({ has: page.getByText(name, { exact: true }) })

/**
 * Waits until the UI's key tree shows exactly these rows. Each expected row is indented by one space per nesting level.
 */
export async function expectRows({ page }: BrowserTab, expected: readonly string[]): Promise<void> {
  await eventually(`the tree has ${JSON.stringify(expected)}`, async () => {
    const rows = await page
      .getByRole('treeitem')
      .evaluateAll((items) =>
        items.map((item) => ' '.repeat(Number(item.ariaLevel) - 1) + (item.querySelector('bdi') ?? item).textContent)
      )
    if (JSON.stringify(rows) !== JSON.stringify(expected)) throw new Error(`it has ${JSON.stringify(rows)}`)
    return true
  })
}

export const expectFocus = (locator: Locator): Promise<void> =>
  eventually(`${String(locator)} has the focus`, () =>
    locator.evaluate((element) => element === document.activeElement)
  )

export const editor = ({ page }: BrowserTab): Locator => page.getByRole('textbox', { name: 'Value' })

export const elementRows = ({ page }: BrowserTab): Locator =>
  page.getByRole('table', { name: 'Elements' }).locator('tbody tr')

/** Clicks a button of the element that has this text. */
export const press = (tab: BrowserTab, text: string, name: string): Promise<void> =>
  elementRows(tab).filter({ hasText: text }).getByRole('button', { name }).click()

/** Fills in a form's value and its other fields, by their labels, and clicks Save. */
export async function save(tab: BrowserTab, value: string, named: Record<string, string> = {}): Promise<void> {
  for (const [label, text] of Object.entries(named)) await tab.page.getByLabel(label, { exact: true }).fill(text)
  await editor(tab).fill(value)
  await button(tab, 'Save').click()
}

export const expectToast = ({ page }: BrowserTab, text: string | RegExp): Promise<void> =>
  page.locator('.toasts').getByText(text).waitFor()

export async function signIn(tab: BrowserTab, token: string): Promise<void> {
  await tab.page.getByLabel('Token', { exact: true }).fill(token)
  await button(tab, 'Sign in').click()
}
