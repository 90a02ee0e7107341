import { spawn } from 'node:child_process'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { endWithTests } from '../process/processes.ts'

const DEBIAN_PACKAGES: Readonly<Record<string, string>> = {
  etcd: 'etcd-server',
  etcdctl: 'etcd-client',
  php: 'php-cli php-redis',
  'redis-server': 'redis-server',
  'redis-cli': 'redis-tools',
  'redis-benchmark': 'redis-tools',
  tclsh: 'tcl',
  wrk: 'wrk'
}
const OTHER_INSTALLATIONS: Readonly<Record<string, string>> = {
  kvrocks: 'micromamba create -p DIR -c conda-forge kvrocks, and add DIR/bin to PATH'
}
const SHOWN_CHARACTERS_MAX = 4000

export interface RunOptions {
  readonly input?: string
  readonly cwd?: string
  readonly environment?: Readonly<Record<string, string>>
}

/** A required program is missing. The message says what to install. */
export class NotInstalledError extends Error {}

/** @throws {NotInstalledError} if one of the programs above is missing */
export function requireProgram(name: string): void {
  const debianPackage = DEBIAN_PACKAGES[name]
  const advice = debianPackage === undefined ? OTHER_INSTALLATIONS[name] : `apt-get install ${debianPackage}`
  if (
    advice === undefined ||
    (process.env['PATH'] ?? '').split(delimiter).some((folder) => existsSync(join(folder, name)))
  )
    return
  throw new NotInstalledError(`${name} is not installed: ${advice}`)
}

/** A program that runs until it ends, is stopped, or the tests end. */
export class ExternalProcess {
  out = ''
  /** Both stdout and stderr. */
  output = ''
  /** The exit code; null after a signal. */
  readonly exited: Promise<number | null>
  readonly #child: ChildProcessWithoutNullStreams

  constructor(name: string, args: readonly string[], { input = '', cwd, environment }: RunOptions = {}) {
    requireProgram(name)
    const child = (this.#child = spawn(name, args, {
      cwd,
      env: { ...process.env, NO_COLOR: '1', TERM: 'dumb', ...environment }
    }))
    endWithTests(child)
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      this.out += text
    })
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.output += text
      })
    for (const emitter of [child, child.stdin])
      emitter.on('error', (error: Error) => {
        this.output += `${error.message}\n`
      })
    if (input === '') child.stdin.destroy()
    else child.stdin.end(input)
    this.exited = new Promise((resolve) => {
      child.on('close', resolve)
    })
  }

  get pid(): number {
    return this.#child.pid ?? NaN
  }

  async stop(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.exited
  }
}

/** Runs a program to its end. @throws {Error} with the end of its output, unless it exits with 0 */
export async function run(name: string, args: readonly string[], options: RunOptions = {}): Promise<ExternalProcess> {
  const program = new ExternalProcess(name, args, options)
  const code = await program.exited
  if (code !== 0)
    throw new Error(`${name} ${args.join(' ')} ended with ${code}:\n${program.output.slice(-SHOWN_CHARACTERS_MAX)}`)
  return program
}
