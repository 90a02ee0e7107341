import { Readable, Writable } from 'node:stream'
import { parseCommandLine, runDataCommand } from '../../src/cli/index.js'
import type { Environment } from '../../src/cli/index.js'

export interface Ran {
  readonly code: number
  /** One character for each byte. */
  readonly out: string
  readonly err: string
}

export interface Surroundings {
  readonly stdin?: string | Buffer
  readonly env?: Environment
  readonly isTerminal?: boolean
}

/** Runs a data command other than `lock` without the cost of a process. */
export async function runInProcess(
  argv: readonly string[],
  { stdin = '', env = {}, isTerminal = false }: Surroundings = {}
): Promise<Ran> {
  const command = parseCommandLine(argv, env)
  if (command.kind !== 'data') throw new Error(JSON.stringify(command))
  const written = { out: '', err: '' }
  const sink = (name: keyof typeof written): Writable =>
    new Writable({
      write(chunk: Buffer, _encoding, done) {
        written[name] += chunk.toString('latin1')
        done()
      }
    })
  const code = await runDataCommand(command, {
    stdin: Readable.from([Buffer.from(stdin)]),
    stdout: Object.assign(sink('out'), { isTTY: isTerminal }),
    stderr: sink('err')
  })
  return { code, ...written }
}
