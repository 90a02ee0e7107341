/**
 * `gokeydb backup`, `restore` and `verify`: their arguments, progress and output. The work is done in
 * `src/client/backup`.
 */
import { backUp, BackupError, Files, restore, timeText, verify } from '../../client/backup/index.js'
import type { Backup, Observer } from '../../client/backup/index.js'
import { ClientError, Nodes, TIMEOUT_MS_MAX } from '../../client/http/index.js'
import { localUrls } from '../asking/addresses.js'
import type { WithToken } from '../asking/ask-node.js'
import { commandInfo } from './index.js'
import { EXIT } from '../data/exit-codes.js'
import { TIMEOUT_MS_MIN, urlsOf, VARIABLES } from '../data/read-command.js'
import { harmlessText } from '../output/escapes.js'
import { Streams } from '../output/streams.js'
import type { Stdio } from '../output/streams.js'
import { Terminal } from '../output/terminal.js'
import { barText, countText, sizeText } from '../output/text.js'
import { Arguments } from '../parsing/arguments.js'
import { BACKUP_TIMEOUT_MS_DEFAULT } from '../start/options.js'

/** How often the progress is shown, in ms: redrawn at a terminal, and as a line of its own in a log. */
const REDRAW_EVERY_MS = 100
const LINE_EVERY_MS = 10_000
/** A URL, or HOST:PORT as `check` and `members` take it. A time of day in a file's name has too few digits. */
const ADDRESS = /^https?:\/\/|^([\w.-]+|\[[\da-f:]+]):\d{4,5}$/i

export interface BackupCommand {
  readonly kind: 'backup'
  readonly action: 'backup' | 'restore' | 'verify'
  /** For `backup`, exactly one. `-` is stdout or stdin. */
  readonly files: readonly string[]
  readonly bases: readonly string[]
  readonly resume: boolean
  readonly replace: boolean
  /** Empty for the cluster on this machine. */
  readonly urls: readonly string[]
  readonly timeoutMs: number
}

/** The result is of no use if `args` has noted a problem. */
export function readBackupCommand(
  action: BackupCommand['action'],
  args: Arguments,
  files: readonly string[]
): BackupCommand {
  const usage = `usage: gokeydb ${commandInfo(action).usage}`
  const bases = args.texts('base')
  if (files.length === 0 || files.includes(''))
    args.refuse(action, `needs the name of a file, or - for ${action === 'backup' ? 'stdout' : 'stdin'}; ${usage}`)
  if (action === 'backup')
    for (const word of files.slice(1))
      args.refuse(word, `is one argument too many; name the node to ask with --url; ${usage}`)
  else if (files.filter((file) => file === '-').length > 1) args.refuse('-', 'stdin can be read only once')
  // Taken as a file, it would get the keys of whichever cluster is at the default address.
  const address = action === 'backup' ? files.slice(0, 1).find((file) => ADDRESS.test(file)) : undefined
  if (address !== undefined)
    args.refuse(
      address,
      `looks like a node's address, which goes after --url; for a file with this name, write ./${address}; ${usage}`
    )
  if (action === 'backup' && files[0] === '-' && args.has('resume'))
    args.refuse('--resume', 'needs a file: what went to stdout cannot be continued')
  const timeoutMs = args.ms('timeout', TIMEOUT_MS_MIN, TIMEOUT_MS_MAX) ?? BACKUP_TIMEOUT_MS_DEFAULT
  return {
    kind: 'backup',
    action,
    files,
    bases,
    resume: args.has('resume'),
    replace: args.has('replace'),
    urls: action === 'verify' ? [] : urlsOf(args),
    timeoutMs
  }
}

/** Shows the progress on stderr. */
class Progress implements Observer {
  readonly #terminal: Terminal
  #shownAtMs: number

  constructor(stderr: Stdio['stderr']) {
    this.#terminal = new Terminal(stderr)
    this.#shownAtMs = this.#terminal.redraw === undefined ? this.#terminal.nowMs() : -Infinity
  }

  progress(step: string, done: number, total: number, unit: 'keys' | 'bytes'): void {
    const { redraw, say, nowMs } = this.#terminal
    if (nowMs() < this.#shownAtMs + (redraw === undefined ? LINE_EVERY_MS : REDRAW_EVERY_MS)) return
    this.#shownAtMs = nowMs()
    const share = Math.min(1, done / Math.max(1, total))
    const text = harmlessText(
      `${Math.floor(100 * share)} %, ${step}, ${unit === 'keys' ? countText(done, 'key') : sizeText(done)}`
    )
    if (redraw === undefined) say(text)
    else redraw(`${barText(share)} ${text}`)
  }

  note(sentence: string): void {
    this.#terminal.say(harmlessText(sentence))
  }

  /** Removes the bar, so that the next output takes its line. */
  clear(): void {
    this.#terminal.redraw?.('')
  }
}

function describe({
  name,
  header: { clusterId, timeMs, base },
  sections,
  sizeBytes,
  keyCount,
  recordCount
}: Backup): string {
  const kind = base === undefined ? 'full' : `${countText(recordCount, 'change')} since ${base.file}`
  return `${name} is intact: ${countText(keyCount, 'key')} (${kind}), ${countText(sections.length, 'partition')}, ${sizeText(sizeBytes)}, cluster ${clusterId}, ${timeText(timeMs)}`
}

/** @returns the exit code: 0, 1 if nothing was changed, or 5 if a restore has stopped halfway */
export async function runBackupCommand(
  command: BackupCommand,
  stdio: Stdio,
  { token, certificate }: WithToken = {}
): Promise<number> {
  const { action, files: paths, bases, resume, replace, urls, timeoutMs } = command
  const [streams, progress, files] = [new Streams(stdio), new Progress(stdio.stderr), new Files(stdio.stdin)]
  const isToStdout = action === 'backup' && paths[0] === '-'
  const say = (line: string): void => {
    progress.clear()
    stdio[isToStdout ? 'stderr' : 'stdout'].write(`${harmlessText(line)}\n`)
  }
  const print = async (bytes: Buffer): Promise<void> => {
    if (!(await streams.print(bytes))) throw new BackupError('the reader of stdout has ended')
  }
  const startMs = performance.now()
  const took = (): string => `in ${((performance.now() - startMs) / 1000).toFixed(1)} s`
  const nodes =
    action === 'verify' ? undefined : new Nodes(urls.length > 0 ? urls : localUrls(), timeoutMs, token, certificate)
  try {
    if (isToStdout ? streams.isTerminal : paths.includes('-') && stdio.stdin.isTTY === true)
      throw new BackupError('a backup is not text, and - is a terminal here; name a file, or use a pipe')
    if (nodes === undefined) {
      await verify(files, paths, progress, (backup) => {
        say(describe(backup))
      })
    } else if (action === 'backup') {
      const { keyCount, recordCount, partitionCount, sizeBytes } = await backUp(
        nodes,
        files,
        { to: isToStdout ? print : (paths[0] as string), bases, resume },
        progress
      )
      const changes = bases.length === 0 ? '' : `${countText(recordCount, 'change')} among `
      say(
        `saved ${changes}${countText(keyCount, 'key')} of ${countText(partitionCount, 'partition')} ${took()}: ${isToStdout ? 'stdout' : paths[0]}, ${sizeText(sizeBytes)}`
      )
    } else {
      const { chain, keyCount, endedCount } = await restore(nodes, files, { paths, replace }, progress)
      say(
        `restored ${countText(keyCount, 'key')} from ${chain.map(({ name }) => name).join(' + ')} ${took()}${endedCount === 0 ? '' : `; ${endedCount} more had expired`}`
      )
    }
    return EXIT.done
  } catch (error) {
    progress.clear()
    const advice =
      error instanceof ClientError && error.code === 'unreachable'
        ? `; give the HTTP address of a running node with --url or ${VARIABLES.urls}`
        : ''
    for (const line of `${error instanceof Error ? error.message : String(error)}${advice}`.split('\n'))
      streams.tell(line)
    return error instanceof BackupError && error.hasChangedCluster ? EXIT.unknown : EXIT.failed
  } finally {
    nodes?.close()
    await files.close()
  }
}
