import { ClusterClient, PATIENCE_MS } from '../asking/ask-cluster.js'
import type { CommandIo } from '../asking/ask-cluster.js'
import { refusalOf } from '../asking/ask-node.js'
import {
  headlineOf,
  isPlan,
  isUnderWay,
  progressBar,
  progressOf,
  stepsTable,
  summaryOf,
  waitOf
} from '../output/plan.js'
import type { Plan } from '../output/plan.js'

/**
 * How often the plan (the cluster's steps to a new number of partitions) is polled if the output is a terminal, in ms.
 * The progress bar is redrawn after each poll.
 */
const REDRAW_EVERY_MS = 250
/** How often the plan is polled if the output is not a terminal, in ms. Each change then gets a line of its own. */
const PRINT_EVERY_MS = 1000

/** What `gokeydb scale` should do. */
export type ScaleAction =
  /** Show the running plan, or the last one. */
  | { readonly kind: 'show' }
  /** Show the steps that a change to this number of partitions would take. */
  | { readonly kind: 'propose'; readonly partitions: number }
  | { readonly kind: 'begin'; readonly partitions: number }
  | { readonly kind: 'cancel' }

/** Output and clock of `gokeydb scale`. */
export interface ScaleIo extends CommandIo {
  /** Draws a line over the previous one. Undefined if the output is not a terminal. */
  readonly redraw: ((line: string) => void) | undefined
}

/**
 * Shows, proposes, starts or cancels a change of the number of partitions, through the node at `url`. After starting or
 * cancelling a plan, it shows the progress until the plan has ended.
 * @throws {Error} if the request was refused, the plan was cancelled, or no node answers; the message says why
 */
export async function scaleCluster(url: string, action: ScaleAction, io: ScaleIo): Promise<void> {
  const command = action.kind === 'show' ? 'scale' : `scale ${action.kind === 'cancel' ? 'cancel' : action.partitions}`
  const scaling = new Scaling(new ClusterClient(url, command, action.kind === 'propose' ? ['--dry-run'] : [], io), io)
  switch (action.kind) {
    case 'show':
      await scaling.show('')
      return
    case 'propose':
      await scaling.show(`?partitions=${action.partitions}`)
      return
    case 'begin':
      await scaling.begin(action.partitions)
      return
    case 'cancel':
      await scaling.cancel()
  }
}

class Scaling {
  readonly #cluster: ClusterClient
  readonly #io: ScaleIo

  constructor(cluster: ClusterClient, io: ScaleIo) {
    this.#cluster = cluster
    this.#io = io
  }

  async show(query: string): Promise<void> {
    const plan = await this.#plan(query)
    this.#io.say(`${headlineOf(plan)}${plan.state === 'proposed' ? '; nothing was changed' : ''}`)
    const table = stepsTable(plan)
    if (table !== '') this.#io.say(`\n${table.trimEnd()}`)
  }

  async begin(partitions: number): Promise<void> {
    const isRequested = (plan: Plan): boolean => plan.partitions.to === partitions
    const before = await this.#plan()
    if (before.state === 'running' && isRequested(before)) {
      this.#io.say('this plan is already running')
    } else if (!isUnderWay(before) && before.partitions.now === partitions) {
      this.#io.say(`nothing to do: ${headlineOf(before)}`)
      return
    } else {
      this.#io.say(summaryOf(await this.#plan(`?partitions=${partitions}`)))
      await this.#change(`scale?partitions=${partitions}`, (plan) => plan.state === 'running' && isRequested(plan))
    }
    const end = await this.#watch(before, isRequested)
    if (end.state !== 'done' || !isRequested(end)) throw new Error(headlineOf(end))
    this.#io.say(headlineOf(end))
  }

  async cancel(): Promise<void> {
    const before = await this.#plan()
    if (!isUnderWay(before)) throw new Error(`nothing to cancel: ${headlineOf(before)}`)
    if (before.state === 'running')
      await this.#change('cancel', ({ state }) => state === 'cancelling' || state === 'cancelled')
    const end = await this.#watch(before, () => true)
    if (end.state !== 'cancelled') throw new Error(`too late to cancel: ${headlineOf(end)}`)
    this.#io.say(headlineOf(end))
  }

  async #plan(query = ''): Promise<Plan> {
    const { status, body } = await this.#cluster.ask(`/v1/cluster/plan${query}`)
    if (status === 200 && isPlan(body)) return body
    throw refusalOf(body) ?? new Error(`the answer is not from a GoKeyDB node (HTTP ${status}); check the address`)
  }

  /**
   * Requests a change of the plan.
   * @param isDone returns whether a plan shows that the change has taken effect. It is called after a refusal, because
   * the refused request may be a retry: an earlier attempt may have succeeded, and only its answer was lost
   */
  async #change(request: string, isDone: (plan: Plan) => boolean): Promise<void> {
    const { status, body } = await this.#cluster.ask(`/v1/cluster/${request}`, 'POST')
    if (status === 200 || isDone(await this.#plan())) return
    throw refusalOf(body) ?? new Error(`the answer is not from a GoKeyDB node (HTTP ${status}); check the address`)
  }

  /**
   * Shows the plan's progress until it ends, and returns its final state. A node that lags behind may still report the
   * old state (`before`), or a different plan (one for which `isMeant` returns false). Such reports are ignored for up
   * to `PATIENCE_MS`.
   */
  async #watch(before: Plan, isMeant: (plan: Plan) => boolean): Promise<Plan> {
    const { redraw, say, nowMs, wait } = this.#io
    const old = JSON.stringify(before)
    let untilMs = nowMs() + PATIENCE_MS
    let shown = ''
    for (;;) {
      const plan = await this.#plan()
      const isNews = isMeant(plan) && (isUnderWay(plan) || JSON.stringify(plan) !== old)
      if (!isUnderWay(plan) && (isNews || nowMs() > untilMs)) return plan
      if (isNews) {
        untilMs = nowMs() + PATIENCE_MS
        const text = `${progressOf(plan)}${plan.waitingFor}` // without the remaining time, which changes every second
        if (redraw !== undefined) redraw(progressBar(plan))
        else if (text !== shown) say([progressOf(plan), waitOf(plan)].filter(Boolean).join('; '))
        shown = text
      } else if (nowMs() > untilMs) {
        throw new Error(`another plan is running instead: ${headlineOf(plan)}`)
      }
      await wait(redraw === undefined ? PRINT_EVERY_MS : REDRAW_EVERY_MS)
    }
  }
}
