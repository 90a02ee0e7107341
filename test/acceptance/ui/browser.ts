import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import type { AxeResults } from 'axe-core'
import type { Browser, Page } from 'playwright-core'
import { expect, type Suite, suite } from '../../harness.ts'
import { launchChromium } from './chromium.ts'

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')
const SCREENSHOTS = 'dist/screenshots'
const DESKTOP = { width: 1280, height: 860 }
const APPEARANCES = {
  light: { colorScheme: 'light', size: DESKTOP },
  dark: { colorScheme: 'dark', size: DESKTOP },
  phone: { colorScheme: 'light', size: { width: 375, height: 740 } }
} as const
export type Appearance = keyof typeof APPEARANCES

/**
 * The web UI in a browser of its own. Its test fails on an exception, an error in the console, a violation of the
 * security policy, or a request to another origin.
 */
export class BrowserTab {
  readonly page: Page
  readonly #errors: string[] = []
  readonly #allowed: RegExp[] = []

  constructor(page: Page, origin: string) {
    this.page = page
    page.on('pageerror', (error) => {
      this.#errors.push(`exception: ${error.stack ?? error.message}`)
    })
    // Chromium reports violations of the content security policy in the console.
    page.on('console', (message) => {
      if (message.type() === 'error') this.#errors.push(`${message.text()} ${message.location().url}`)
    })
    page.on('request', (request) => {
      if (new URL(request.url()).origin !== origin) this.#errors.push(`a request elsewhere: ${request.url()}`)
    })
  }

  get errors(): string[] {
    return this.#errors.filter((error) => !this.#allowed.some((pattern) => pattern.test(error)))
  }

  /**
   * Lets console errors that match `pattern` pass. Chromium logs every failed request as an error (followed here by its
   * URL), so a test that provokes one calls e.g. `allow(/status of 403/)`.
   */
  allow(pattern: RegExp): void {
    this.#allowed.push(pattern)
  }

  /** Follows a link of the navigation. */
  async show(title: string): Promise<void> {
    await this.page.getByRole('navigation', { name: 'Views' }).getByRole('link', { name: title }).click()
  }

  /**
   * Begins to watch for a text that may be shown only for a moment.
   * @returns a function that waits for the first frame with the text, and returns its Unix time in ms
   */
  async watchFor(text: RegExp, selector = 'body'): Promise<() => Promise<number>> {
    const watch = await this.page.evaluateHandle(
      ([text, selector]) => ({
        atMs: new Promise<number>((resolve) => {
          new MutationObserver((_, observer) => {
            if (!text.test(document.querySelector(selector)?.textContent ?? '')) return
            observer.disconnect()
            requestAnimationFrame(() => {
              resolve(Date.now())
            })
          }).observe(document.body, { subtree: true, childList: true, characterData: true })
        })
      }),
      [text, selector] as const
    )
    return () => watch.evaluate(({ atMs }) => atMs)
  }

  async setAppearance(look: Appearance): Promise<void> {
    await this.page.emulateMedia({ colorScheme: APPEARANCES[look].colorScheme })
    await this.page.setViewportSize(APPEARANCES[look].size)
    await this.page.locator(`html[data-theme=${APPEARANCES[look].colorScheme}]`).waitFor()
  }

  /** Fails if axe-core finds anything but a minor flaw, if the page is wider than the window, or a button lies beyond its table. */
  async checkAccessibility(what: string): Promise<void> {
    const { violations } = await this.page.evaluate<AxeResults>(
      `if (window.axe === undefined) { ${AXE}\n}; axe.run({ preload: false, resultTypes: ['violations'] })`
    )
    const found = violations
      .filter(({ impact }) => impact !== 'minor')
      .flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html} ${node.failureSummary}`))
    expect.ok(found.length === 0, `${what}:\n${found.join('\n')}`)
    expect.ok(
      await this.page.evaluate(() => document.documentElement.scrollWidth <= innerWidth),
      `${what} is wider than the window`
    )
    const beyond = await this.page
      .locator('.table .button')
      .evaluateAll(
        (buttons) =>
          buttons.filter(
            (each) => each.getBoundingClientRect().right > each.closest('.table')!.getBoundingClientRect().right + 1
          ).length
      )
    expect.is(beyond, 0, `${what} has buttons beyond the edge of a table`)
  }

  /** Saves the whole page as `dist/screenshots/NAME.png`, except in CI, which keeps no files. */
  async screenshot(name: string): Promise<void> {
    if (process.env['CI'] !== undefined) return
    await this.page.screenshot({ path: `${SCREENSHOTS}/${name}.png`, fullPage: true, caret: 'initial' })
  }

  /** Takes a screenshot and runs `checkAccessibility` in each appearance: dark, phone and light. */
  async checkAppearances(name: string): Promise<void> {
    for (const look of ['dark', 'phone', 'light'] as const) {
      await this.setAppearance(look)
      await this.screenshot(`${name}-${look}`)
      await this.checkAccessibility(`${name}, ${look}`)
    }
  }
}

/** @param prepare runs before the address is opened, for example to intercept requests */
export type Open = (url: string, prepare?: (tab: BrowserTab) => void | Promise<void>) => Promise<BrowserTab>

/** A suite whose cases open the web UI. Their tabs are checked and closed after each case. */
export function browserSuite(name: string, define: (suite: Suite, open: Open) => void): void {
  suite(name, (cases) => {
    let browser: Browser
    const tabs: BrowserTab[] = []
    cases.before(async () => {
      browser = await launchChromium()
    })
    cases.afterEach(async () => {
      const errors = tabs.flatMap((tab) => tab.errors)
      await Promise.all(tabs.splice(0).map(({ page }) => page.context().close()))
      expect.ok(errors.length === 0, errors.join('\n'))
    })
    cases.after(() => browser.close())
    define(cases, async (url, prepare) => {
      const context = await browser.newContext({ viewport: DESKTOP, colorScheme: 'light', ignoreHTTPSErrors: true })
      context.setDefaultTimeout(60_000)
      const tab = new BrowserTab(await context.newPage(), new URL(url).origin)
      tabs.push(tab)
      await prepare?.(tab)
      await tab.page.goto(url)
      return tab
    })
  })
}
