/** What `backup`, `restore`, `verify`, `import` and `export` share. Their work is done in `src/client`. */
import { countText, messageOf, toTerminalSafeJson } from '../../base/index.ts'
import { BackupError, BackupFileManager } from '../../tools/backup/index.ts'
import type { ProgressObserver } from '../../tools/backup/index.ts'
import { GoKeyDbError, TIMEOUT_MS_MAX } from '../../client/database/index.ts'
import { NodePool } from '../../client/http/index.ts'
import { ADDRESS_ADVICE, ANY_NODE_FLAGS, localUrls, readUrls } from '../requests/addresses.ts'
import { TIMEOUT_MS_MIN } from './data-command.ts'
import { EXIT } from './exit-codes.ts'
import { printText } from '../output/escapes.ts'
import { CommandStreams } from '../output/command-streams.ts'
import type { Stdio } from '../output/command-streams.ts'
import { Terminal } from '../output/terminal.ts'
import { barText, formatDuration, formatSize } from '../output/text.ts'
import type { ArgumentReader } from '../parsing/argument-reader.ts'
import type { Context } from '../parsing/command.ts'
import type { Flags } from '../parsing/flag.ts'

/** How often progress is redrawn at a terminal, and otherwise printed as a line. */
const REDRAW_EVERY_MS = 100
const LINE_EVERY_MS = 10_000
/** No rate is shown before this many ms, because it would be unreliable. */
const RATE_AFTER_MS = 500
/** It allows for a node's restart, because backups and restores are long and run unattended. */
const TIMEOUT_MS_DEFAULT = 60_000

/** The flags of `backup` and `restore`. `readCluster` reads them. */
export const CLUSTER_FLAGS = {
  ...ANY_NODE_FLAGS,
  timeout: { value: 'TIME', help: `for how long a request is tried while nodes fail (${TIMEOUT_MS_DEFAULT / 1000}s)` }
} as const satisfies Flags

interface ClusterAddress {
  /** The nodes to contact. Empty for the cluster on this machine. */
  readonly urls: readonly string[]
  readonly timeoutMs: number
}

export const readCluster = (args: ArgumentReader): ClusterAddress => ({
  urls: readUrls(args),
  timeoutMs: args.ms('timeout', TIMEOUT_MS_MIN, TIMEOUT_MS_MAX) ?? TIMEOUT_MS_DEFAULT
})

/** Reads the positional arguments as paths. @param dash what `-` stands for */
export function readPaths(args: ArgumentReader, dash: 'stdin' | 'stdout'): readonly string[] {
  const { command, words, usage } = args
  if (words.length === 0 || words.includes(''))
    args.reject(command, `needs the name of a file, or - for ${dash}; ${usage}`)
  if (dash === 'stdin' && words.filter((word) => word === '-').length > 1)
    args.reject('-', 'stdin can be read only once')
  return words
}

/**
 * Rejects `-` if it refers to a terminal.
 * @param stream the stream that `-` stands for
 * @throws {BackupError}
 */
export function rejectTerminal(paths: readonly string[], stream: { readonly isTTY?: boolean }): void {
  if (paths.includes('-') && stream.isTTY === true)
    throw new BackupError('a backup is not text, and - is a terminal here; name a file, or use a pipe')
}

/** The files, connections and progress display of one backup, restore, verify, import or export. */
export class BackupCommandRunner {
  readonly streams: CommandStreams
  readonly files: BackupFileManager
  readonly progress: ProgressReporter
  readonly #context: Context
  readonly #startMs = performance.now()
  #nodes: NodePool | undefined

  constructor(context: Context) {
    this.#context = context
    this.streams = new CommandStreams(context.stdio)
    this.files = new BackupFileManager(context.stdio.stdin)
    this.progress = new ProgressReporter(context.stdio.stderr)
  }

  /** The time since the start: `in 1.5 s`. */
  get took(): string {
    return `in ${((performance.now() - this.#startMs) / 1000).toFixed(1)} s`
  }

  async connect({ urls, timeoutMs }: ClusterAddress): Promise<NodePool> {
    const credentials = await this.#context.getCredentials()
    this.#nodes = new NodePool({ urls: urls.length > 0 ? urls : localUrls(), timeoutMs, ...credentials })
    return this.#nodes
  }

  say(line: string, stream: 'stdout' | 'stderr' = 'stdout'): void {
    this.progress.clear()
    printText(this.#context.stdio[stream], `${line}\n`)
  }

  /** Prints a result: `json` if it is given, or else `lines`. It goes to stderr if `path` stands for stdout. */
  report(path: string, lines: readonly string[], json: object | false): void {
    for (const line of json ? [toTerminalSafeJson(json)] : lines) this.say(line, path === '-' ? 'stderr' : 'stdout')
  }

  /** Prints any error of `work`. @returns its exit code (default 0); 1, or 5 if a restore stopped halfway */
  async perform(work: (run: BackupCommandRunner) => Promise<number | void>): Promise<number> {
    try {
      return (await work(this)) ?? EXIT.done
    } catch (error) {
      const advice = error instanceof GoKeyDbError && error.code === 'unreachable' ? ADDRESS_ADVICE : ''
      this.say(`${messageOf(error)}${advice}`, 'stderr')
      return error instanceof BackupError && error.hasChangedCluster ? EXIT.unknown : EXIT.failed
    } finally {
      this.#nodes?.close()
      await this.files.close()
    }
  }
}

class ProgressReporter implements ProgressObserver {
  readonly #terminal: Terminal
  #shownAtMs: number
  /** The first progress report of the current step (such as "restoring"). The step's rate is measured from it. */
  #first = { step: '', done: 0, atMs: 0 }

  constructor(stderr: Stdio['stderr']) {
    this.#terminal = new Terminal(stderr)
    this.#shownAtMs = this.#terminal.redraw === undefined ? this.#terminal.nowMs() : -Infinity
  }

  progress(step: string, done: number, total: number, unit: 'keys' | 'elements' | 'bytes'): void {
    const { redraw, say, nowMs } = this.#terminal
    if (step !== this.#first.step) this.#first = { step, done, atMs: nowMs() }
    if (nowMs() < this.#shownAtMs + (redraw === undefined ? LINE_EVERY_MS : REDRAW_EVERY_MS)) return
    this.#shownAtMs = nowMs()
    const share = Math.min(1, done / Math.max(1, total))
    const elapsedMs = nowMs() - this.#first.atMs
    const perSecond = elapsedMs < RATE_AFTER_MS ? 0 : Math.round((1000 * (done - this.#first.done)) / elapsedMs)
    const isKnown = total !== Infinity
    const parts = [
      isKnown && `${Math.floor(100 * share)} %`,
      step,
      unit === 'bytes' ? formatSize(done) : countText(done, unit.slice(0, -1)),
      perSecond > 0 && `${unit === 'bytes' ? formatSize(perSecond) : perSecond}/s`,
      perSecond > 0 && isKnown && `${formatDuration((1000 * Math.max(0, total - done)) / perSecond)} left`
    ]
    const text = parts.filter((part) => part !== false).join(', ')
    if (redraw === undefined) say(text)
    else redraw(isKnown ? `${barText(share)} ${text}` : text)
  }

  note(sentence: string): void {
    this.#terminal.say(sentence)
  }

  /** Erases the progress bar, so that the next output reuses its line. */
  clear(): void {
    this.#terminal.redraw?.('')
  }
}
