import { plainIfLocal } from '../requests/node-client.ts'
import { relative } from 'node:path'
import { assert } from '../../base/index.ts'
import type { Clock, Processes, ProcessState, Timer, ToNode } from '../../tools/lab/index.ts'
import type { StopSignal } from '../start/stop-signals.ts'
import type { LogFile } from './log-file.ts'
import { readLogLine, RepetitionFilter } from './log-line.ts'

export interface SupervisedNode {
  readonly name: string
  readonly dataDirectory: string
  /** The arguments after the path of the program. */
  readonly args: readonly string[]
  /** Environment variables besides those of this process. */
  readonly env?: Readonly<Record<string, string>>
}

/** What the supervisor needs from a child process. */
export interface Child {
  kill(signal: 'SIGTERM' | 'SIGKILL'): void
  freeze(isFrozen: boolean): void
  send(message: ToNode): void
}

/** Events of a child process. `onExit` comes last, once, after all output. */
export interface ChildEvents {
  readonly onOutput: (line: string) => void
  readonly onLog: (line: string) => void
  /**
   * Called when the process has exited, or could not be started.
   * @param reason e.g. `exit code 1`, `SIGKILL`, or why it could not be started
   */
  readonly onExit: (reason: string) => void
}

/** The supervisor's access to processes, files, the terminal and the clock. Tests replace it with a fake. */
export interface SupervisorIo extends Clock {
  /** Whether the nodes run unattended (`--nodes`): they are restarted after a crash, and take their time to stop. */
  readonly isService?: boolean
  readonly spawn: (node: SupervisedNode, events: ChildEvents) => Child
  readonly openLog: (node: SupervisedNode) => LogFile
  /** The id of the living process that uses a data directory, if there is one. */
  readonly holderOf: (directory: string) => Promise<number | undefined>
  readonly say: (line: string) => void
  readonly warn: (line: string) => void
}

/**
 * Milliseconds that a node may take to stop. It first transfers the leadership of its partitions, which takes at most 2
 * s.
 */
export const STOP_LIMIT_MS = 5000
/** How long the supervisor waits after the start before it warns about nodes that are not ready yet, in ms. */
export const START_WARNING_MS = 15_000
/**
 * How often to check which process holds a stopped node's data directory, in ms. This detects a restart outside the
 * supervisor.
 */
export const HOLDER_EVERY_MS = 500
/** How long a crashed node of a service stays down, in ms, so that one that keeps crashing leaves the cores free. */
export const RESTART_MS = 2000

interface Run {
  readonly node: SupervisedNode
  log: LogFile
  child?: Child | undefined
  state: 'starting' | 'listening' | 'ready' | 'stopped'
  http?: string | undefined
  wasReady?: boolean
  lastError?: string | undefined
  /**
   * Set when the fault lab kills the node, until its next process starts. `restarting`: start it again as soon as the
   * killed process has exited.
   */
  lab?: 'killed' | 'restarting' | undefined
  /**
   * Why the node's process exited unexpectedly. `holder` is the PID of a process that a user has started in its place.
   * Both apply only while the node is stopped.
   */
  failure?: string | undefined
  holder?: number | undefined
  holderTimer?: Timer | undefined
}

/** Runs nodes as child processes: shows their addresses, writes their logs, and stops them together. */
export class Supervisor implements Processes {
  readonly #io: SupervisorIo
  readonly #runs: readonly Run[]
  readonly #repetitionFilter = new RepetitionFilter()
  readonly #ended = Promise.withResolvers<number>()
  #stopping = false
  #summarised = false
  readonly #exitCodes: number[] = []
  readonly #timers: Timer[] = []

  constructor(nodes: readonly SupervisedNode[], io: SupervisorIo) {
    this.#io = io
    this.#runs = nodes.map((node) => ({ node, log: io.openLog(node), state: 'starting' }))
  }

  /**
   * Starts every node. Resolves once all have exited, with the exit code: 0 after `stop`, or 1 if all exited
   * unexpectedly. A service has 1 if a node has failed, and 2 if all had left their cluster before.
   */
  start(): Promise<number> {
    if (!this.#io.isService) this.#timers.push(this.#io.after(START_WARNING_MS, () => this.#warnUnreadyNodes()))
    for (const run of this.#runs) this.#spawn(run, run.node)
    return this.#ended.promise
  }

  /**
   * Signals all nodes to stop, and kills those that still run after `STOP_LIMIT_MS`. A second call kills them
   * immediately. A service only passes each signal on. SIGHUP is never a second signal: a closed terminal may send two.
   */
  stop(signal?: StopSignal): void {
    if (this.#stopping && signal === 'SIGHUP') return
    if (this.#stopping || this.#io.isService) {
      this.#stopping = true
      this.#signal(this.#io.isService ? 'SIGTERM' : 'SIGKILL')
      return
    }
    this.#stopping = true
    this.#io.say('stopping all nodes (press Ctrl-C again to kill them)')
    this.#signal('SIGTERM')
    this.#timers.push(
      this.#io.after(STOP_LIMIT_MS, () => {
        for (const { node } of this.#running())
          this.#io.warn(`${node.name} did not stop within ${STOP_LIMIT_MS / 1000} s and is killed`)
        this.#signal('SIGKILL')
      })
    )
    if (this.#running().length === 0) this.#finish()
  }

  /** The address that the node has announced, or undefined if it has never listened. */
  httpOf(name: string): string | undefined {
    return this.#named(name).http
  }

  stateOf(name: string): ProcessState {
    const { state, lab, holder } = this.#named(name)
    if (holder !== undefined) return 'by_hand'
    if (lab !== undefined) return lab === 'killed' ? 'stopped' : 'starting'
    return state === 'listening' || state === 'ready' ? 'running' : state
  }

  noteOf(name: string): string | undefined {
    const { holder, failure } = this.#named(name)
    return holder === undefined
      ? failure
      : `${name} was started by hand, so the lab cannot kill, freeze or cut it off, and its check sends it no requests. To give it back to the lab, stop it ("kill ${holder}"), and restart it here.`
  }

  /** Kills a node on purpose: that is not reported, and the supervisor continues even if no node is left. */
  kill(name: string): void {
    const run = this.#named(name)
    run.lab = 'killed'
    run.child?.kill('SIGKILL')
  }

  restart(name: string): void {
    const run = this.#named(name)
    if (run.holder !== undefined) return
    if (run.state === 'stopped') this.#respawn(run)
    else if (run.lab === 'killed') run.lab = 'restarting'
  }

  freeze(name: string, isFrozen: boolean): void {
    this.#named(name).child?.freeze(isFrozen)
  }

  send(name: string, message: ToNode): void {
    this.#named(name).child?.send(message)
  }

  #named(name: string): Run {
    const run = this.#runs.find(({ node }) => node.name === name)
    assert(run !== undefined, `there is no node ${name}`)
    return run
  }

  #spawn(run: Run, node: SupervisedNode): void {
    run.child = this.#io.spawn(node, {
      onOutput: (line) => {
        this.#onOutput(run, line)
      },
      onLog: (line) => {
        this.#onLog(run, line)
      },
      onExit: (reason) => {
        if (this.#io.isService) this.#onServiceExit(run, reason)
        else this.#onExit(run, reason)
      }
    })
  }

  /** Restarts a stopped node on its previous HTTP port, even a system-assigned one, so an open web UI can reconnect. */
  #respawn(run: Run): void {
    const { node, http = '' } = run
    const port = /:(\d+)$/.exec(http)?.[1]
    run.log = this.#io.openLog(node)
    run.state = 'starting'
    run.lastError = run.failure = run.lab = undefined
    run.holderTimer?.cancel()
    run.holderTimer = undefined
    this.#spawn(run, port === undefined ? node : { ...node, args: [...node.args, `--port=${port}`] })
  }

  #running(): readonly Run[] {
    return this.#runs.filter(({ state }) => state !== 'stopped')
  }

  #signal(signal: 'SIGTERM' | 'SIGKILL'): void {
    for (const { child } of this.#running()) child?.kill(signal)
  }

  #onOutput(run: Run, line: string): void {
    const [, word, http] = /^(listening|ready) \S+ (https?:\/\/\S+)( \/\S+)*$/.exec(line) ?? []
    if (word === undefined || run.state === 'ready') {
      run.log.append(line)
      return
    }
    run.state = word === 'ready' ? 'ready' : 'listening'
    run.http = http
    run.wasReady ||= word === 'ready'
    this.#io.say(line)
    if (!this.#io.isService) this.#printSummary()
  }

  #onLog(run: Run, line: string): void {
    run.log.append(line)
    const shown = readLogLine(line)
    if (shown === undefined) return
    if (shown.level === 'error') run.lastError = shown.message
    // If several nodes log the same warning, it is shown only once. An error is shown once per node.
    const news = shown.level === 'warn' ? shown.message : `${run.node.name} ${shown.message}`
    if (this.#stopping || !this.#repetitionFilter.isNew(news, this.#io.nowMs())) return
    this.#io.warn(`${run.node.name} ${shown.level}: ${shown.message}`)
  }

  #onExit(run: Run, reason: string): void {
    run.state = 'stopped'
    run.child = undefined
    run.log.close()
    if (!this.#stopping) this.#watchHolder(run)
    if (!this.#stopping && run.lab !== undefined) {
      if (run.lab === 'restarting') this.#respawn(run)
      return
    }
    if (!this.#stopping) {
      const why = run.lastError === undefined ? `see ${logPath(run)}` : run.lastError
      run.failure =
        reason === 'SIGKILL'
          ? `${run.node.name} was killed (SIGKILL), for example by "kill -9" or for lack of memory`
          : `${run.node.name} stopped by itself (${reason}): ${why}`
      this.#io.warn(run.failure)
    }
    if (this.#running().length > 0) this.#printSummary()
    else if (this.#stopping || this.#runs.every(({ lab }) => lab === undefined)) this.#finish()
  }

  /**
   * A node that was stopped (exit code 0) or has left its cluster (2) stays down. One that fails before it was ever
   * ready, as at a port in use, stops all: a machine that starts without some of its nodes would look healthy.
   */
  #onServiceExit(run: Run, reason: string): void {
    const code = reason === 'exit code 0' ? 0 : reason === 'exit code 2' ? 2 : 1
    const hasCrashed = code === 1 && !this.#stopping
    const restarts = hasCrashed && (run.wasReady === true || reason.startsWith('SIG'))
    const outcome = restarts ? 'is restarted' : hasCrashed ? 'all nodes are stopped' : 'stays down'
    if (!this.#stopping) this.#io.warn(`the node in ${run.node.dataDirectory} has ended (${reason}), and ${outcome}`)
    run.child = undefined
    run.state = restarts ? 'starting' : 'stopped'
    if (restarts) {
      this.#io.after(RESTART_MS, () =>
        this.#stopping ? this.#onServiceExit(run, 'exit code 0') : this.#spawn(run, run.node)
      )
      return
    }
    // A node that has only just been spawned has no handler for the signal yet.
    this.#exitCodes.push(reason === 'SIGTERM' ? 0 : code)
    if (hasCrashed) this.stop()
    if (this.#running().length > 0) return
    this.#ended.resolve(this.#exitCodes.includes(1) ? 1 : Math.min(...this.#exitCodes))
  }

  /**
   * Keeps polling which other process, if any, has locked a stopped node's data directory, until the supervisor starts
   * that node again.
   */
  #watchHolder(run: Run): void {
    const timer = this.#io.after(HOLDER_EVERY_MS, () => {
      void this.#io.holderOf(run.node.dataDirectory).then((holder) => {
        if (run.holderTimer !== timer) return
        if (holder !== undefined) run.failure = run.lab = undefined
        run.holder = holder
        this.#watchHolder(run)
      })
    })
    run.holderTimer = timer
  }

  #finish(): void {
    for (const timer of this.#timers) timer.cancel()
    for (const run of this.#runs) {
      run.holderTimer?.cancel()
      run.holderTimer = undefined
    }
    if (!this.#stopping) this.#io.warn('all nodes have stopped')
    this.#ended.resolve(this.#stopping ? 0 : 1)
  }

  /** Once every node is ready or has exited, prints a summary with example `curl` commands. */
  #printSummary(): void {
    const ready = this.#runs.filter(({ state }) => state === 'ready')
    if (this.#summarised || this.#stopping || ready.length < this.#running().length) return
    this.#summarised = true
    const first = ready[0]
    this.#io.say(
      `${ready.length} of ${this.#runs.length} nodes are running. Logs: ${first === undefined ? '' : logPath(first)} and so on. Ctrl-C stops them.`
    )
    this.#io.say(`Watch them in a browser: ${plainIfLocal(first?.http ?? '')}/`)
    this.#io.say(`try: curl -X POST ${plainIfLocal(first?.http ?? '')}/set -d 'key=mykey&value=myvalue'`)
    this.#io.say(`     curl '${plainIfLocal(ready.at(-1)?.http ?? '')}/get?key=mykey'`)
  }

  #warnUnreadyNodes(): void {
    for (const run of this.#runs) {
      if (run.state === 'starting') this.#io.warn(`${run.node.name} is not ready yet; see ${logPath(run)}`)
      if (run.state === 'listening')
        this.#io.warn(`${run.node.name} is not ready yet; ${run.http ?? ''}/readyz?verbose says why`)
    }
  }
}

const logPath = ({ node }: Run): string => `${relative('', node.dataDirectory)}/log.jsonl`
