/**
 * The worker thread that the library's `open` starts: runs one embedded node, and serves the requests of the
 * application's thread (`src/embedded/DESIGN.md`).
 */
import { parentPort, workerData } from 'node:worker_threads'
import { assert, describeKvError, unreachable } from '../base/index.ts'
import type { Logger } from '../base/index.ts'
import { startFailureText } from '../cli/index.ts'
import { GoKeyDbError, unchangedError, sleep } from '../client/database/index.ts'
import { createBatcher, markRunning } from '../embedded/index.ts'
import type { Command, Failure, Notice, ThreadData } from '../embedded/index.ts'
import { DEPARTED_MS } from '../ports/index.ts'
import { createLogger, fitToHeap, polyfillFileSync } from '../runtime/index.ts'
import { HostRequestHandler } from './host-request-handler.ts'
import { openSettings, optionOf, withOptionNames } from './open-settings.ts'
import { startNode } from './start-node.ts'
import type { NodeSettings, RunningNode } from './start-node.ts'

/** Maximum number of log lines queued for the host (the application's thread). */
const LINES_WAITING_MAX = 1000
/**
 * The longest pause between two readiness checks, in ms. The first pauses are shorter, because a lone node is ready
 * quickly.
 */
const READY_CHECK_MS_MAX = 25

assert(parentPort !== null, 'this file runs in a worker thread')
const data = workerData as ThreadData
// A turn delivers its responses together, so they need not wait for another pass of the event loop.
const { send, flush } = createBatcher<Notice>(parentPort, (post) => void Promise.resolve().then(post))
const closing = new AbortController()
let running: RunningNode | undefined
let requests: HostRequestHandler | undefined
let linesWaiting = 0
let hasDeparted = false

markRunning(data.runningFlag)
parentPort.on('message', (commands: readonly Command[]) => {
  for (const command of commands) {
    if (command.kind === 'close') closing.abort()
    else if (command.kind === 'prepare-close') running?.prepareStop()
    else if (command.kind === 'kill') process.exit()
    else if (command.kind === 'logged') linesWaiting--
    else if (command.kind === 'call') requests?.call(command)
    else if (command.kind === 'watch') requests?.watch(command.id, command.request)
    else if (command.kind === 'subscribe') requests?.subscribe(command.id, command.request)
    else if (command.kind === 'credit') requests?.credit(command.id, command.sizeBytes)
    else if (command.kind === 'cancel') requests?.cancel(command.id)
    else unreachable(command)
  }
})

/**
 * Ends this worker thread, after reporting `error`, if any, to the host. In a worker, `process.exit` ends only the
 * thread.
 */
function exit(error?: Failure): never {
  if (error !== undefined)
    send({ kind: 'ending', failure: { code: error.code, outcome: error.outcome, message: error.message } })
  flush()
  process.exit()
}

function writeLine(line: string): void {
  if (linesWaiting >= LINES_WAITING_MAX) throw new Error('the host does not keep up with the log')
  linesWaiting++
  send({ kind: 'log', line })
}

async function start(settings: NodeSettings, log: Logger): Promise<RunningNode> {
  try {
    return await startNode(
      { ...settings, canBeCut: data.canBeCut, testTimeMs: data.testTimeMs },
      log,
      (reason) => exit(unchangedError('crashed', reason)),
      () => {
        hasDeparted = true
        setTimeout(() => {
          closing.abort()
        }, DEPARTED_MS)
      }
    )
  } catch (error) {
    throw unchangedError('open_failed', withOptionNames(startFailureText(error, settings, optionOf)))
  }
}

/** Resolves with undefined when the node is ready, or else with why it is not. */
async function awaitReadiness({ api }: RunningNode, settings: NodeSettings): Promise<string | undefined> {
  for (let round = 1; ; round++) {
    const { ready, checks } = api.readiness()
    const reasons = checks.flatMap(({ ok, detail }) => (ok ? [] : withOptionNames(detail)))
    if (hasDeparted)
      return `the node of ${settings.dataDirectory} has left its cluster; to join again, give an empty options.path`
    if (ready) return undefined
    if (closing.signal.aborted) return `the node was not ready within options.timeout: ${reasons[0] ?? ''}`
    await sleep(Math.min(round, READY_CHECK_MS_MAX), closing.signal)
  }
}

async function run(): Promise<void> {
  await polyfillFileSync()
  const settings = openSettings(data.settings)
  // Without a logger, the host still needs the lines that it passes to `process.emitWarning`.
  const level = data.hasLogger || settings.logLevel === 'silent' ? settings.logLevel : 'warn'
  const log = createLogger({ level, format: 'relay', stream: { write: writeLine } })
  const node = await start(fitToHeap(settings, log), log)
  const reason = await awaitReadiness(node, settings)
  if (reason !== undefined) {
    // Report the failure before stopping the node, because the host (the application's thread) terminates this thread
    // if the stop takes too long.
    send({ kind: 'ending', failure: { code: 'open_failed', outcome: 'unchanged', message: reason } })
    flush()
    await node.stop()
    return
  }
  running = node
  requests = new HostRequestHandler(node, send)
  const { multiaddrs, http, redisUrl } = node
  send({ kind: 'ready', addresses: { multiaddrs, url: http === '' ? undefined : http, redisUrl } })
  await sleep(Infinity, closing.signal)
  const error = settings.leave ? await node.leave() : undefined
  if (error !== undefined)
    log.warn('this node stops without having left its cluster: it stays a member', {
      reason: describeKvError(error),
      warningCode: 'GOKEYDB_NOT_LEFT'
    })
  if (settings.drainMs !== undefined && settings.drainMs > 0) {
    node.drain()
    await sleep(settings.drainMs)
  }
  await node.stop()
  if (hasDeparted) throw unchangedError('closed', 'the database is closed, because its node has left the cluster')
}

try {
  await run()
} catch (error) {
  if (!(error instanceof GoKeyDbError)) throw error
  exit(error)
}
exit()
