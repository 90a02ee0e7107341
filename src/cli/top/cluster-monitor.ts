import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '../../base/index.ts'
import { parseError, isObject, learnedUrls, parseObject, ServerEventParser } from '../../client/http/index.ts'
import type { Activity, Json, Overview } from '../../health/index.ts'
import { failoverUrl } from '../requests/cluster-client.ts'
import { readResponse, NodeClient } from '../requests/node-client.ts'
import type { ClientCredentials, NodeResponse } from '../requests/node-client.ts'
import { isHealth } from '../commands/check.ts'
import { isPlan, isInProgress } from '../output/plan.ts'
import type { DashboardState } from './frame.ts'

/** A node sends data every second. After this many ms without any, it counts as frozen or isolated. */
const SILENCE_MS_MAX = 4000
const FIGURES_EVERY_MS = 1000
/** The pause in ms before the next node is tried. */
const RETRY_MS = 250

const isOverview = (body: unknown): body is Json<Overview> =>
  isObject(body) && isHealth(body['health']) && Array.isArray(body['members']) && Array.isArray(body['partitions'])
const isActivity = (body: unknown): body is Json<Activity> =>
  isObject(body) &&
  isObject(body['total']) &&
  ['nodes', 'hotKeys', 'slowKeys', 'hotPartitions', 'slowPartitions'].every((name) => Array.isArray(body[name]))

/** Keeps the state of `gokeydb top` up to date, through any member that responds. */
export class ClusterMonitor {
  dashboard: DashboardState
  readonly #firstUrl: string
  #node: NodeClient
  #onChange: () => void = () => {}

  constructor(url: string, credentials: ClientCredentials) {
    this.#firstUrl = url
    this.#node = new NodeClient(url, 'top', [], credentials)
    this.dashboard = { url, overview: undefined, activity: 'not polled yet', plan: undefined, staleReason: undefined }
  }

  /** Fetches the state once. @throws {Error} if the node does not respond, or rejects the request */
  async fetchOnce(): Promise<void> {
    const response = await this.#node.request('/v1/overview')
    if (response.status !== 200 || !isOverview(response.body)) throw this.#node.errorOf(response)
    this.#update({ overview: response.body })
    await this.#readActivity()
  }

  /** Follows the cluster until the process ends. */
  async follow(changed: () => void): Promise<never> {
    this.#onChange = changed
    return await Promise.race([this.#followOverview(), this.#pollActivity()])
  }

  #update(change: Partial<DashboardState>): void {
    this.dashboard = { ...this.dashboard, ...change }
    this.#onChange()
  }

  async #followOverview(): Promise<never> {
    for (;;) {
      const { url } = this.#node
      const reason = await this.#readEvents().catch(messageOf)
      if (reason === undefined) continue
      this.#update({ staleReason: `${url}: ${reason.replace(`${url}: `, '')}`, activity: 'no node responds' })
      const learned = learnedUrls(this.dashboard.overview?.members ?? [], this.#firstUrl, [])
      const urls = [...new Set([this.#firstUrl, ...learned.map((each) => failoverUrl(each, this.#firstUrl))])]
      this.#node = this.#node.with({ url: urls[(urls.indexOf(url) + 1) % urls.length]! })
      await sleep(RETRY_MS)
    }
  }

  /**
   * Reads the node's stream of overviews until it ends.
   * @returns why the stream ended, or undefined if the request's credential merely expired. A signed credential lasts a
   *   minute, and the next request gets a new one
   */
  async #readEvents(): Promise<string | undefined> {
    const node = this.#node
    const abort = new AbortController()
    const watchdog = setTimeout(() => {
      abort.abort()
    }, SILENCE_MS_MAX)
    try {
      const response = await node.open('/v1/overview', { accept: 'text/event-stream' }, abort.signal)
      if (response.status !== 200) throw node.errorOf(await readResponse(response))
      const parser = new ServerEventParser()
      const decoder = new TextDecoder()
      for await (const chunk of response.body) {
        watchdog.refresh()
        const events = parser.push(decoder.decode(chunk, { stream: true }))
        const overview = parseObject(events.findLast(({ name }) => name === 'message')?.data ?? '')
        if (isOverview(overview)) this.#update({ url: node.url, overview, staleReason: undefined })
        if (events.some(({ name, data }) => name === 'ended' && parseError(parseObject(data))?.code === 'unauthorized'))
          return undefined
      }
      return 'it has ended the stream'
    } catch (error) {
      throw abort.signal.aborted ? new Error(`silent for ${SILENCE_MS_MAX / 1000} s`) : error
    } finally {
      clearTimeout(watchdog)
      abort.abort()
    }
  }

  async #pollActivity(): Promise<never> {
    for (;;) {
      await sleep(FIGURES_EVERY_MS)
      if (this.dashboard.staleReason === undefined) await this.#readActivity()
    }
  }

  async #readActivity(): Promise<void> {
    const node = this.#node
    const state = this.dashboard.overview?.plan?.state
    const fetch = (path: string): Promise<NodeResponse> => node.request(path, 'GET', SILENCE_MS_MAX)
    const isScaling = state === 'running' || state === 'cancelling'
    const [activity, planned] = await Promise.all([
      fetch('/v1/activity').then((got) => (isActivity(got.body) ? got.body : node.errorOf(got).message), messageOf),
      isScaling ? fetch(`/v1/cluster/plan?timeout=${FIGURES_EVERY_MS}`).catch(() => undefined) : undefined
    ])
    const plan = isPlan(planned?.body) && isInProgress(planned.body) ? planned.body : undefined
    if (node === this.#node) this.#update({ activity, plan })
  }
}
