/** Real servers to import from, and clients for them that share no code with `src/client/transfer`. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { endWithTests, eventually, freePorts, temporaryDirectory } from '../../process/processes.js'
import { CLOSED, RespClient } from '../../server/redis/resp-client.js'

export interface RunningServer {
  readonly port: number
  stop(): Promise<void>
}

function run(program: string, args: readonly string[]): () => Promise<void> {
  const child = spawn(program, args, { stdio: 'ignore', cwd: temporaryDirectory() })
  endWithTests(child)
  const closed = once(child, 'close')
  return async () => {
    child.kill('SIGKILL')
    await closed
  }
}

/** @param flags receives the first of two more free ports, and returns the server's flags */
export async function startRedis(
  program: string,
  flags: (freePort: number) => string = () => ''
): Promise<RunningServer & { readonly client: RespClient }> {
  const port = await freePorts(3)
  const more = flags(port + 1)
    .split(' ')
    .filter(Boolean)
  const stopServer = run(program, ['--port', String(port), '--bind', '127.0.0.1', '--save', '', ...more])
  let client = new RespClient(port)
  await eventually(`${program} responds`, async () => {
    if ((await client.call('PING')) !== CLOSED) return true
    client = new RespClient(port)
    return false
  })
  return { port, client, stop: stopServer }
}

export interface Etcd extends RunningServer {
  /** The TLS port, if TLS was requested. */
  readonly tlsPort: number
  call<Body = unknown>(path: string, body: object): Promise<Body>
}

export async function startEtcd(program: string, tls?: { readonly cert: string; readonly key: string }): Promise<Etcd> {
  const port = await freePorts(3)
  const [url, peerUrl, tlsPort] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${port + 1}`, port + 2]
  const stop = run(program, [
    `--data-dir=${join(temporaryDirectory(), 'etcd')}`,
    `--listen-client-urls=${url}${tls ? `,https://127.0.0.1:${tlsPort}` : ''}`,
    `--advertise-client-urls=${url}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=default=${peerUrl}`,
    '--max-request-bytes=8000000',
    ...(tls ? [`--cert-file=${tls.cert}`, `--key-file=${tls.key}`] : [])
  ])
  async function call<Body>(path: string, body: object): Promise<Body> {
    const response = await fetch(`${url}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) })
    if (!response.ok) throw new Error(`etcd has rejected ${path}: ${await response.text()}`)
    return (await response.json()) as Body
  }
  await eventually(`${program} responds`, async () => (await call('kv/range', { key: 'AA==' })) !== undefined)
  return { port, tlsPort, call, stop }
}

/** Encodes a string as base64. Strings are Latin-1 in this suite: one character is one byte. */
export const base64 = (text: string): string => Buffer.from(text, 'latin1').toString('base64')

export const putAll = (
  etcd: Etcd,
  puts: ReadonlyArray<readonly [key: string, value: string, lease?: string | undefined]>
): Promise<unknown> =>
  etcd.call('kv/txn', {
    success: puts.map(([key, value, lease]) => ({ requestPut: { key: base64(key), value: base64(value), lease } }))
  })
