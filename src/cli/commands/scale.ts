import { closest, validatePartitionCount } from '../../base/index.js'
import { findResponsiveNode, ONE_NODE_FLAGS, readNodes } from '../requests/addresses.js'
import { ClusterClient, WAIT_TIMEOUT_MS } from '../requests/cluster-client.js'
import type { CommandIo } from '../requests/cluster-client.js'
import { parseRejection } from '../requests/node-client.js'
import { EXIT } from '../data/exit-codes.js'
import {
  formatHeadline,
  isPlan,
  isInProgress,
  progressBar,
  formatProgress,
  stepsTable,
  formatSummary,
  formatWait
} from '../output/plan.js'
import type { Plan } from '../output/plan.js'
import { Terminal } from '../output/terminal.js'
import { jsonText } from '../output/text.js'
import type { ArgumentReader } from '../parsing/argument-reader.js'
import { defineCommand } from '../parsing/command.js'

/**
 * How often the plan (the cluster's steps to a new number of partitions) is polled if the output is a terminal, in ms.
 * The progress bar is redrawn after each poll.
 */
const REDRAW_EVERY_MS = 250
/** How often the plan is polled if the output is not a terminal, in ms. Each change then gets a line of its own. */
const PRINT_EVERY_MS = 1000

/** What `gokeydb scale` should do. */
export type ScaleAction =
  /** Show the running scaling plan, or else the last one. */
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

export const scaleCommand = defineCommand({
  usage: 'scale [COUNT|cancel] [HOST:PORT]',
  summary: 'changes the number of partitions while the cluster is in use',
  details: 'It shows the progress. Without a number it shows the last plan, and "scale cancel" reverts a plan.',
  words: ['cancel'],
  flags: {
    'dry-run': { help: 'shows every split, merge and move that would be needed, and changes nothing' },
    ...ONE_NODE_FLAGS,
    json: { help: 'prints the plan as JSON; a change first shows its progress on stderr' }
  },
  parse(args) {
    const action = readAction(args)
    return { action, urls: readNodes(args, args.words.slice(action.kind === 'show' ? 0 : 1)), json: args.has('json') }
  },
  async run({ action, urls, json }, { stdio, getCredentials }) {
    const isChange = action.kind === 'begin' || action.kind === 'cancel'
    const terminal = new Terminal(!json ? stdio.stdout : isChange ? stdio.stderr : { write: () => {} })
    process.once('SIGINT', () => {
      terminal.end()
      terminal.say(
        'no longer watching; a plan that has started continues: "gokeydb scale" shows it, "gokeydb scale cancel" cancels it'
      )
      process.exit(EXIT.failed)
    })
    try {
      const plan = await scaleCluster(
        await findResponsiveNode(urls),
        action,
        Object.assign(terminal, await getCredentials())
      )
      return json ? jsonText(plan) : EXIT.done
    } finally {
      terminal.end()
    }
  }
})

function readAction(args: ArgumentReader): ScaleAction {
  const [first = ''] = args.words
  // Treats a numeric argument as a partition count, unless it has four dot-separated parts like an IPv4 address.
  if (/^[-+]?[0-9.]+$/.test(first) && first.split('.').length < 4) {
    const wrong = validatePartitionCount(Number(first))
    if (wrong !== undefined)
      args.reject(first, `the number of partitions ${wrong}; a port alone is written 127.0.0.1:PORT here`)
    return { kind: args.has('dry-run') ? 'propose' : 'begin', partitions: Number(first) }
  }
  if (args.has('dry-run')) args.reject('--dry-run', 'needs a number of partitions: gokeydb scale 8 --dry-run')
  if (first === 'cancel') return { kind: 'cancel' }
  if (closest(first, ['cancel']) !== undefined)
    args.reject(first, 'neither a number of partitions nor an address; did you mean "cancel"?')
  return { kind: 'show' }
}

/**
 * Shows, proposes, starts or cancels a change of the number of partitions, through the node at `url`. After starting or
 * cancelling a plan, it shows the progress until the plan has ended.
 * @returns the plan in its last state
 * @throws {Error} if the request was rejected, the plan was cancelled, or no node responds; the message says why
 */
export async function scaleCluster(url: string, action: ScaleAction, io: ScaleIo): Promise<Plan> {
  const command = action.kind === 'show' ? 'scale' : `scale ${action.kind === 'cancel' ? 'cancel' : action.partitions}`
  const scaling = new ScalePlanRunner(
    new ClusterClient(url, command, action.kind === 'propose' ? ['--dry-run'] : [], io),
    io
  )
  switch (action.kind) {
    case 'show':
      return await scaling.show('')
    case 'propose':
      return await scaling.show(`?partitions=${action.partitions}`)
    case 'begin':
      return await scaling.begin(action.partitions)
    case 'cancel':
      return await scaling.cancel()
  }
}

class ScalePlanRunner {
  readonly #cluster: ClusterClient
  readonly #io: ScaleIo

  constructor(cluster: ClusterClient, io: ScaleIo) {
    this.#cluster = cluster
    this.#io = io
  }

  async show(query: string): Promise<Plan> {
    const plan = await this.#plan(query)
    this.#io.say(`${formatHeadline(plan)}${plan.state === 'proposed' ? '; nothing was changed' : ''}`)
    const table = stepsTable(plan)
    if (table !== '') this.#io.say(`\n${table.trimEnd()}`)
    return plan
  }

  async begin(partitions: number): Promise<Plan> {
    const isRequested = (plan: Plan): boolean => plan.partitions.to === partitions
    const before = await this.#plan()
    if (before.state === 'running' && isRequested(before)) {
      this.#io.say('this plan is already running')
    } else if (!isInProgress(before) && before.partitions.now === partitions) {
      this.#io.say(`nothing to do: ${formatHeadline(before)}`)
      return before
    } else {
      this.#io.say(formatSummary(await this.#plan(`?partitions=${partitions}`)))
      await this.#change(`scale?partitions=${partitions}`, (plan) => plan.state === 'running' && isRequested(plan))
    }
    const end = await this.#watch(before, isRequested)
    if (end.state !== 'done' || !isRequested(end)) throw new Error(formatHeadline(end))
    this.#io.say(formatHeadline(end))
    return end
  }

  async cancel(): Promise<Plan> {
    const before = await this.#plan()
    if (!isInProgress(before)) throw new Error(`nothing to cancel: ${formatHeadline(before)}`)
    if (before.state === 'running')
      await this.#change('cancel', ({ state }) => state === 'cancelling' || state === 'cancelled')
    const end = await this.#watch(before, () => true)
    if (end.state !== 'cancelled') throw new Error(`too late to cancel: ${formatHeadline(end)}`)
    this.#io.say(formatHeadline(end))
    return end
  }

  async #plan(query = ''): Promise<Plan> {
    const { status, body } = await this.#cluster.request(`/v1/cluster/plan${query}`)
    if (status === 200 && isPlan(body)) return body
    throw (
      parseRejection(body) ?? new Error(`the response is not from a GoKeyDB node (HTTP ${status}); check the address`)
    )
  }

  /**
   * Sends a request that changes the cluster's scaling plan.
   * @param isDone returns whether a plan shows that the change has taken effect. It is called after a rejection,
   * because the rejected request may be a retry: an earlier attempt may have succeeded, and only its response was lost
   */
  async #change(request: string, isDone: (plan: Plan) => boolean): Promise<void> {
    const { status, body } = await this.#cluster.request(`/v1/cluster/${request}`, 'POST')
    if (status === 200 || isDone(await this.#plan())) return
    throw (
      parseRejection(body) ?? new Error(`the response is not from a GoKeyDB node (HTTP ${status}); check the address`)
    )
  }

  /**
   * Shows the plan's progress until it ends, and returns its final state. A node that lags behind may still report the
   * old state (`before`), or a different plan (one for which `isMeant` returns false). Such reports are ignored for up
   * to `WAIT_TIMEOUT_MS`.
   */
  async #watch(before: Plan, isMeant: (plan: Plan) => boolean): Promise<Plan> {
    const { redraw, say, nowMs, wait } = this.#io
    const old = JSON.stringify(before)
    let untilMs = nowMs() + WAIT_TIMEOUT_MS
    let shown = ''
    for (;;) {
      const plan = await this.#plan()
      const isNews = isMeant(plan) && (isInProgress(plan) || JSON.stringify(plan) !== old)
      if (!isInProgress(plan) && (isNews || nowMs() > untilMs)) return plan
      if (isNews) {
        untilMs = nowMs() + WAIT_TIMEOUT_MS
        const text = `${formatProgress(plan)}${plan.waitingFor}` // without the remaining time, which changes every second
        if (redraw !== undefined) redraw(progressBar(plan))
        else if (text !== shown) say([formatProgress(plan), formatWait(plan)].filter(Boolean).join('; '))
        shown = text
      } else if (nowMs() > untilMs) {
        throw new Error(`another plan is running instead: ${formatHeadline(plan)}`)
      }
      await wait(redraw === undefined ? PRINT_EVERY_MS : REDRAW_EVERY_MS)
    }
  }
}
