import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '../../base/index.js'
import { errorIn, isObject, parseObject, ServerEventParser } from '../../client/http/index.js'
import type { Activity, Json, Overview } from '../../overview/index.js'
import { otherUrls } from '../asking/ask-cluster.js'
import { answerOf, NodeClient, refusalOf } from '../asking/ask-node.js'
import type { NodeAnswer, WithToken } from '../asking/ask-node.js'
import { isHealth } from '../commands/check.js'
import { isPlan, isUnderWay } from '../output/plan.js'
import type { Picture } from './frame.js'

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

const problemIn = ({ status, body }: NodeAnswer, node: NodeClient): Error =>
  refusalOf(body) ?? node.unexpectedAnswer(status)

/** Keeps the state of `gokeydb top` up to date, through any member that responds. */
export class Follower {
  picture: Picture
  readonly #firstUrl: string
  readonly #presented: WithToken
  #node: NodeClient
  #changed: () => void = () => {}

  constructor(url: string, presented: WithToken) {
    this.#firstUrl = url
    this.#presented = presented
    this.#node = new NodeClient(url, 'top', [], presented)
    this.picture = { url, overview: undefined, activity: 'not polled yet', plan: undefined, trouble: undefined }
  }

  /** Fetches the state once. @throws {Error} if the node does not respond, or rejects the request */
  async look(): Promise<void> {
    const answer = await this.#node.ask('/v1/overview')
    if (answer.status !== 200 || !isOverview(answer.body)) throw problemIn(answer, this.#node)
    this.#update({ overview: answer.body })
    await this.#readFigures()
  }

  /** Follows the cluster until the process ends. */
  async follow(changed: () => void): Promise<never> {
    this.#changed = changed
    return await Promise.race([this.#followOverview(), this.#followFigures()])
  }

  #update(change: Partial<Picture>): void {
    this.picture = { ...this.picture, ...change }
    this.#changed()
  }

  async #followOverview(): Promise<never> {
    for (;;) {
      const { url } = this.#node
      const reason = await this.#readEvents().catch(messageOf)
      if (reason === undefined) continue
      this.#update({ trouble: `${url}: ${reason.replace(`${url}: `, '')}`, activity: 'no node responds' })
      const urls = [...new Set([this.#firstUrl, ...otherUrls(this.picture.overview?.members ?? [], this.#firstUrl)])]
      this.#node = new NodeClient(urls[(urls.indexOf(url) + 1) % urls.length] as string, 'top', [], this.#presented)
      await sleep(RETRY_MS)
    }
  }

  /**
   * @returns why the stream has ended. Undefined if only its credential has expired: a signature lasts a minute, and
   * the next request has a new one
   */
  async #readEvents(): Promise<string | undefined> {
    const node = this.#node
    const abort = new AbortController()
    const watchdog = setTimeout(() => {
      abort.abort()
    }, SILENCE_MS_MAX)
    try {
      const response = await node.open('/v1/overview', { accept: 'text/event-stream' }, abort.signal)
      if (response.status !== 200) throw problemIn(await answerOf(response), node)
      const parser = new ServerEventParser()
      const decoder = new TextDecoder()
      for await (const chunk of response.body) {
        watchdog.refresh()
        const events = parser.push(decoder.decode(chunk, { stream: true }))
        const overview = parseObject(events.findLast(({ name }) => name === 'message')?.data ?? '')
        if (isOverview(overview)) this.#update({ url: node.url, overview, trouble: undefined })
        if (events.some(({ name, data }) => name === 'ended' && errorIn(parseObject(data))?.code === 'unauthorized'))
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

  async #followFigures(): Promise<never> {
    for (;;) {
      await sleep(FIGURES_EVERY_MS)
      if (this.picture.trouble === undefined) await this.#readFigures()
    }
  }

  async #readFigures(): Promise<void> {
    const node = this.#node
    const state = this.picture.overview?.plan?.state
    const [activity, plan] = await Promise.all([
      node
        .ask('/v1/activity', 'GET', SILENCE_MS_MAX)
        .then((answer) => (isActivity(answer.body) ? answer.body : problemIn(answer, node).message), messageOf),
      state === 'running' || state === 'cancelling'
        ? node.ask(`/v1/cluster/plan?timeout=${FIGURES_EVERY_MS}`, 'GET', SILENCE_MS_MAX).then(
            ({ body }) => body,
            () => undefined
          )
        : undefined
    ])
    if (node === this.#node) this.#update({ activity, plan: isPlan(plan) && isUnderWay(plan) ? plan : undefined })
  }
}
