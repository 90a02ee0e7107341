import { spawn, spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/**
 * The directory of the scripts that start and stop the systems that GoKeyDB is compared with (etcd, Redis):
 * `$GOKEYDB_PEERS`, or `../shared/peers` relative to the project's directory. The URL below is relative to the compiled
 * file in `dist/test/bench/peers`.
 */
const SCRIPTS =
  process.env['GOKEYDB_PEERS'] ??
  join(dirname(fileURLToPath(new URL('../../../../', import.meta.url))), 'shared', 'peers')
const START_LIMIT_MS = 60_000

/** The processes of another system, which a script starts and stops. */
export interface ScriptedPeer {
  readonly pids: readonly number[]
  stop(): Promise<void>
}

/**
 * Starts another system with its data and process ids in `directory`. Throws an error if the system or its script is
 * missing.
 */
export function startByScript(name: string, directory: string): ScriptedPeer {
  const script = join(SCRIPTS, name)
  if (!existsSync(script)) throw new Error(`${script} is missing; GOKEYDB_PEERS can name another folder`)
  const { status, stderr } = spawnSync('bash', [script, 'start', directory], {
    stdio: ['ignore', 'ignore', 'pipe'],
    encoding: 'utf8',
    timeout: START_LIMIT_MS
  })
  const stopNow = (): void => {
    spawnSync('bash', [script, 'stop', directory], { stdio: 'ignore' })
  }
  if (status !== 0) {
    stopNow()
    throw new Error(`${name} did not start: ${stderr.trim()}`)
  }
  // Must run before the listener that deletes the directory, as the script needs its pid files.
  process.prependListener('exit', stopNow)
  const pids = readdirSync(directory)
    .filter((file) => file.endsWith('.pid'))
    .map((file) => Number(readFileSync(join(directory, file), 'utf8')))
  return {
    pids,
    stop: () =>
      new Promise((resolve) => {
        process.off('exit', stopNow)
        spawn('bash', [script, 'stop', directory], { stdio: 'ignore' }).on('close', () => {
          resolve()
        })
      })
  }
}
