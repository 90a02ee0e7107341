import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'

const MAIN = fileURLToPath(new URL('../src/main.js', import.meta.url))
const TRAINED = fileURLToPath(new URL('trained-node.js', import.meta.url))
/** The timeout for the whole of `trainCodeCache`, in ms. It usually takes 2 s. */
const LIMIT_MS = 30_000
/** Number of writes, and of reads, that are sent to each of two nodes. */
const REQUEST_COUNT = 20

/**
 * Creates V8's code cache for the bundle (the whole program in one file). Starts three nodes on loopback, and sends requests to two of them. The
 * first node runs from the bundle, is the master of all partitions, and saves the code cache when it exits. With this cache, three nodes need 1.2 s
 * of processor time until all partitions have masters; without a cache, 1.65 s; with the cache of a node that ran alone, 1.5 s.
 */
export async function trainCodeCache (): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'gokeydb-build-'))
  const nodes: ChildProcess[] = []
  const limit = AbortSignal.timeout(LIMIT_MS)
  try {
    const config = join(directory, 'config.yaml')
    writeFileSync(config, await configText(directory))
    const start = (program: string, name: string): ChildProcess => {
      const node = spawn(process.execPath, [program, `-config=${config}`, `-node=${name}`, '--drain=0', '--log-level=error'], { stdio: ['ignore', 'pipe', 'inherit'] })
      nodes.push(node)
      return node
    }
    const trained = start(TRAINED, 'node1')
    const urls = await Promise.all([trained, start(MAIN, 'node2'), start(MAIN, 'node3')].map((node) => listeningUrl(node, limit)))
    for (const url of urls.slice(0, 2)) {
      while (!(await fetch(`${url}/readyz`, { signal: limit })).ok) await pause(50)
      for (let i = 0; i < REQUEST_COUNT; i++) {
        await request(`${url}/set`, { method: 'POST', body: new URLSearchParams({ key: `key-${i}`, value: 'value' }), signal: limit })
        await request(`${url}/get?key=key-${i}`, { signal: limit })
      }
    }
    trained.kill('SIGTERM')
    await once(trained, 'exit', { signal: limit })
    if (trained.exitCode !== 0) throw new Error(`the trained node ended with ${trained.signalCode ?? trained.exitCode ?? 'nothing'}`)
  } finally {
    for (const node of nodes) node.kill('SIGKILL')
    rmSync(directory, { recursive: true, force: true })
  }
}

async function configText (directory: string): Promise<string> {
  const ports = await freePorts(3)
  const hosts = ports.map((port, i) => `node${i + 1}: /ip4/127.0.0.1/tcp/${port}`)
  return `cluster:
  nodes: 4
  master_slaves:
    - master: node1
      slaves: [node2, node3]
storage:
  path: ${JSON.stringify(join(directory, 'data'))}
network:
  port: 0
  bind_ip: 127.0.0.1
  hosts: {${hosts.join(', ')}}
`
}

/** Waits for the `listening` line that a node prints, and returns the HTTP address in it. */
async function listeningUrl (node: ChildProcess, signal: AbortSignal): Promise<string> {
  if (node.stdout === null) throw new Error('a node has no output')
  const line = String(await once(createInterface({ input: node.stdout }), 'line', { signal }))
  const url = /^listening \S+ (\S+)/.exec(line)?.[1]
  if (url === undefined) throw new Error(`a node said ${line}`)
  return url
}

async function request (url: string, options: RequestInit): Promise<void> {
  const response = await fetch(url, options)
  await response.arrayBuffer()
  if (!response.ok) throw new Error(`${url} answered ${response.status}`)
}

/** Returns ports that were free a moment ago. */
async function freePorts (count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const ports = servers.map((server) => (server.address() as AddressInfo).port)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return ports
}
