import { createInterface } from 'node:readline'
import { closest, countText, validatePartitionCount } from '../../base/index.ts'
import { ONE_NODE_FLAGS, readNodes } from '../requests/addresses.ts'
import { ClusterClient, WAIT_TIMEOUT_MS, responseError } from '../requests/cluster-client.ts'
import type { CommandIo } from '../requests/cluster-client.ts'
import { EXIT } from '../data/exit-codes.ts'
import type { Stdio } from '../output/command-streams.ts'
import {
  formatHeadline,
  isPlan,
  isInProgress,
  progressBar,
  formatProgress,
  stepsTable,
  formatSummary,
  formatWait
} from '../output/plan.ts'
import type { Plan } from '../output/plan.ts'
import { printText } from '../output/escapes.ts'
import { Terminal } from '../output/terminal.ts'
import { jsonText } from '../output/text.ts'
import type { ArgumentReader } from '../parsing/argument-reader.ts'
import { defineCommand } from '../parsing/command.ts'
import type { NodeClient } from '../requests/node-client.ts'

/** How often the plan is polled if the output is a terminal, in ms. The progress bar is redrawn after each poll. */
const REDRAW_EVERY_MS = 250
/** How often the plan is polled if the output is not a terminal, in ms. Each change then gets a line of its own. */
const PRINT_EVERY_MS = 1000

const AUTO_TEXT = 'the number of partitions is auto: the cluster splits by itself as members join, and never merges'
const INTERRUPT_TEXT = 'a plan that has started continues: "gokeydb scale" shows it, "gokeydb scale cancel" cancels it'

/** What `gokeydb scale` should do. */
export type ScaleAction =
  /** Show the running scaling plan, or else the last one. */
  | { readonly kind: 'show' }
  /** Show the steps that a change to this number of partitions would take. */
  | { readonly kind: 'propose'; readonly partitions: number }
  /** Start scaling. `isConfirmed` (`--yes`) accepts that transactions without a common hash tag become slower. */
  | { readonly kind: 'begin'; readonly partitions: number; readonly isConfirmed?: true }
  /** Let the cluster split by itself as members join. */
  | { readonly kind: 'auto' }
  | { readonly kind: 'cancel' }

export interface ScaleIo extends CommandIo {
  /** Draws a line over the previous one. Undefined if the output is not a terminal. */
  readonly redraw: ((line: string) => void) | undefined
  /** Prompts for confirmation. Undefined unless stdin is a terminal. */
  readonly confirm?: ((question: string) => Promise<boolean>) | undefined
}

export const scaleCommand = defineCommand({
  usage: 'scale [COUNT|auto|cancel] [HOST:PORT]',
  summary: 'changes the number of partitions while the cluster is in use',
  details: `It shows the progress. Without a number it shows the last plan, and "scale cancel" reverts a plan.
After "scale auto", the cluster splits by itself as members join; a number turns that off.`,
  words: ['auto', 'cancel'],
  flags: {
    'dry-run': { help: 'shows every split, merge and move that would be needed, and changes nothing' },
    yes: { help: 'scales without a prompt, even if transactions without a hash tag become slower' },
    ...ONE_NODE_FLAGS,
    json: { help: 'prints the plan as JSON; a change first shows its progress on stderr' }
  },
  parse(args) {
    const action = readAction(args)
    return { action, urls: readNodes(args, args.words.slice(action.kind === 'show' ? 0 : 1)), json: args.has('json') }
  },
  async run({ action, urls, json }, { stdio, connect }) {
    const isChange = action.kind !== 'show' && action.kind !== 'propose'
    const terminal = new Terminal(!json ? stdio.stdout : isChange ? stdio.stderr : { write: () => {} })
    const io = Object.assign(terminal, { confirm: createPrompt(stdio) })
    const plan = await terminal.follow(INTERRUPT_TEXT, () => scaleCluster(connect.bind(undefined, urls), action, io))
    return json ? jsonText(plan) : EXIT.done
  }
})

/** Returns a function that prompts for yes or no on stderr, or undefined if stdin is not a terminal. */
function createPrompt({ stdin, stderr }: Stdio): ScaleIo['confirm'] {
  if (stdin.isTTY !== true) return undefined
  return async (question) => {
    printText(stderr, `${question} [y/N] `)
    for await (const line of createInterface({ input: stdin })) {
      stdin.pause() // or else the process would not exit
      return /^y(es)?$/i.test(line.trim())
    }
    return false
  }
}

function readAction(args: ArgumentReader): ScaleAction {
  const [first = ''] = args.words
  // Treats a numeric argument as a partition count, unless it has four dot-separated parts like an IPv4 address.
  if (/^[-+]?[0-9.]+$/.test(first) && first.split('.').length < 4) {
    const wrong = validatePartitionCount(Number(first))
    if (wrong !== undefined)
      args.reject(first, `the number of partitions ${wrong}; a port alone is written 127.0.0.1:PORT here`)
    const partitions = Number(first)
    if (args.has('dry-run')) return { kind: 'propose', partitions }
    return { kind: 'begin', partitions, ...(args.has('yes') && { isConfirmed: true }) }
  }
  if (args.has('dry-run')) args.reject('--dry-run', 'needs a number of partitions: gokeydb scale 8 --dry-run')
  if (first === 'auto' || first === 'cancel') return { kind: first }
  const meant = closest(first, ['auto', 'cancel'])
  if (meant !== undefined) args.reject(first, `neither a number of partitions nor an address; did you mean "${meant}"?`)
  return { kind: 'show' }
}

/**
 * Shows, proposes, starts or cancels a change of the number of partitions. After starting or
 * cancelling a plan, it shows the progress until the plan has ended.
 * @returns the plan in its last state
 * @throws {Error} if the request was rejected, the plan was cancelled, or no node responds; the message says why
 */
export async function scaleCluster(
  connect: (command: string, flags: readonly string[]) => Promise<NodeClient>,
  action: ScaleAction,
  io: ScaleIo
): Promise<Plan> {
  const command = action.kind === 'show' ? 'scale' : `scale ${'partitions' in action ? action.partitions : action.kind}`
  const node = await connect(command, action.kind === 'propose' ? ['--dry-run'] : [])
  const scaling = new ScalePlanRunner(new ClusterClient(node, io), io)
  if (action.kind === 'begin') return scaling.begin(action.partitions, action.isConfirmed === true)
  if (action.kind === 'auto') return scaling.turnAutoOn()
  if (action.kind === 'cancel') return scaling.cancel()
  return scaling.show(action.kind === 'propose' ? `?partitions=${action.partitions}` : '')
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
    if (plan.warning) this.#io.say(`warning: ${plan.warning}`)
    if (plan.auto && plan.state !== 'proposed') this.#io.say(AUTO_TEXT)
    const table = stepsTable(plan)
    if (table !== '') this.#io.say(`\n${table.trimEnd()}`)
    return plan
  }

  async turnAutoOn(): Promise<Plan> {
    await this.#change('scale?partitions=auto', ({ auto }) => auto)
    this.#io.say(`${AUTO_TEXT}; "gokeydb members" says whether a split is due`)
    return await this.#plan()
  }

  async begin(partitions: number, isConfirmed: boolean): Promise<Plan> {
    const isRequested = (plan: Plan): boolean => plan.partitions.to === partitions
    const before = await this.#plan()
    const isRunning = before.state === 'running' && isRequested(before)
    const isReached = !isInProgress(before) && before.partitions.now === partitions
    if (before.auto && (isRunning || isReached)) {
      await this.#change(`scale?partitions=${partitions}`, ({ auto }) => !auto)
      this.#io.say(`the cluster keeps ${countText(partitions, 'partition')}, and no longer splits by itself`)
      if (isReached) return await this.#plan()
    }
    if (isRunning) {
      this.#io.say('this plan is already running')
    } else if (isReached) {
      this.#io.say(`nothing to do: ${formatHeadline(before)}`)
      return before
    } else {
      const preview = await this.#plan(`?partitions=${partitions}`)
      this.#io.say(formatSummary(preview))
      if (preview.warning) await this.#confirm(preview.warning, isConfirmed)
      await this.#change(`scale?partitions=${partitions}`, (plan) => plan.state === 'running' && isRequested(plan))
    }
    const end = await this.#watch(before, isRequested)
    if (end.state !== 'done' || !isRequested(end)) throw new Error(formatHeadline(end))
    this.#io.say(formatHeadline(end))
    return end
  }

  /**
   * Prints the warning and, unless `isConfirmed`, asks whether to scale anyway.
   * @throws {Error} if the operator declines, or cannot be asked
   */
  async #confirm(warning: string, isConfirmed: boolean): Promise<void> {
    const { say, confirm } = this.#io
    say(`warning: ${warning}`)
    if (isConfirmed) return
    if (confirm === undefined) throw new Error('nothing was changed; to scale anyway, add --yes')
    if (!(await confirm('Scale anyway?'))) throw new Error('nothing was changed')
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
    throw responseError({ status, body })
  }

  /**
   * Sends a request that changes the cluster's scaling plan.
   * @param isDone returns whether a plan shows that the change has taken effect. It is called after a rejection,
   * because the rejected request may be a retry: an earlier attempt may have succeeded, and only its response was lost
   */
  async #change(request: string, isDone: (plan: Plan) => boolean): Promise<void> {
    const { status, body } = await this.#cluster.request(`/v1/cluster/${request}`, 'POST')
    if (status === 200 || isDone(await this.#plan())) return
    throw responseError({ status, body })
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
