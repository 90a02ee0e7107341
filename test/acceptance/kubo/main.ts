import { execFile, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect } from '../../harness.js'
import { endWithTests, eventually, standaloneFlags, NodeProcess, temporaryDirectory } from '../../process/processes.js'

const PINGS = 3

/**
 * Has Kubo, the IPFS node in Go, ping a GoKeyDB node that has no cluster secret. Kubo uses its default encryption and
 * stream multiplexer.
 * @param program the path of `ipfs`
 */
export async function pingByKubo(program: string): Promise<string> {
  if (!existsSync(program)) throw new Error(`there is no ${program}`)
  const env = { IPFS_PATH: join(temporaryDirectory(), 'ipfs'), IPFS_TELEMETRY: 'off' }
  const ipfs = async (...args: string[]): Promise<string> => (await promisify(execFile)(program, args, { env })).stdout
  await ipfs('init', '--profile', 'test') // loopback, and no bootstrap peers
  const daemon = spawn(program, ['daemon'], { env, stdio: ['ignore', 'pipe', 'inherit'] })
  endWithTests(daemon)
  let said = ''
  daemon.stdout.on('data', (text) => (said += String(text)))
  const node = new NodeProcess(standaloneFlags(temporaryDirectory()))
  try {
    const { multiaddr } = await node.ready()
    await eventually('Kubo is ready', () => said.includes('Daemon is ready'))
    // A single `ipfs ping` both connects and sends the pings, one per second, because a node disconnects a non-member
    // after 5 s.
    const pongs = (await ipfs('ping', '-n', String(PINGS), multiaddr)).match(/Pong received: time=\S+ ms/g) ?? []
    expect.is(pongs.length, PINGS)
    return `${(await ipfs('version')).trim()}; ${pongs.join(', ')}`
  } finally {
    daemon.kill('SIGKILL')
    await node.kill()
  }
}
