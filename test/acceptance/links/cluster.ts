import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../../process/namespaces.js'
import type { NamespaceMachine } from '../../process/namespaces.js'
import { sendHttp, eventually, json, NodeProcess, temporaryDirectory } from '../../process/processes.js'

const HTTP_PORT = 8080
export const PEER_PORT = 9080

/** The nodes' configuration file. It retains little log, so that a node that was down needs snapshots. */
const CONFIG = `cluster:
  nodes: 4
  master_slaves:
    - master: node1
      slaves: [node2, node3]
tuning:
  log_retain_bytes: 8388608
storage:
  path: data
network:
  port: ${HTTP_PORT}
  p2p_port: ${PEER_PORT}
`

interface Partition {
  readonly master: string | null
  readonly term: number | null
}

/** Runs a command on a machine. */
export function runOn({ prefix: [command = '', ...words] }: NamespaceMachine, ...args: string[]): void {
  run(command, [...words, ...args])
}

/** Three nodes on three machines. The first is the master of all partitions. Nodes are numbered from 0. */
export class LinkTestCluster {
  readonly machines: readonly NamespaceMachine[]
  readonly #main: string | undefined
  readonly #directories = [0, 1, 2].map(() => temporaryDirectory())
  readonly #nodes: NodeProcess[] = []

  /** @param main the program, if it is not this checkout's */
  constructor(machines: readonly NamespaceMachine[], main: string | undefined) {
    this.machines = machines
    this.#main = main
  }

  async start(indexes = [0, 1, 2]): Promise<void> {
    for (const index of indexes) this.run(index)
    for (const index of indexes) await this.#nodes[index]!.ready()
    await eventually(
      'the first node leads',
      async () => (await this.#partitions()).every(({ master }) => master === 'node1'),
      60_000,
      250
    )
  }

  /** Starts a node, with the data of its earlier runs. */
  run(index: number): void {
    const directory = this.#directories[index]!
    const hosts = this.machines.map(({ address }, other) => `node${other + 1}: ${address}`).join(', ')
    writeFileSync(join(directory, 'config.yaml'), `${CONFIG}  hosts: {${hosts}}\n`)
    const args = ['-config=config.yaml', `-node=node${index + 1}`]
    const { prefix } = this.machines[index]!
    this.#nodes[index] = new NodeProcess(args, { GOKEYDB_INSECURE: '1' }, directory, prefix, this.#main)
  }

  snapshotsInstalledAt(index: number): number {
    return this.#nodes[index]!.err.split('installed a snapshot').length - 1
  }

  /** The last lines of each node's log. */
  get logs(): string {
    return this.#nodes.flatMap(({ err }) => err.split('\n').slice(-13)).join('\n')
  }

  async kill(...indexes: number[]): Promise<void> {
    for (const index of indexes) await this.#nodes[index]?.kill()
  }

  /** The URL of a node, on a link of its own that is never slowed down. */
  http(index: number): string {
    return `http://${this.machines[index]!.controlAddress}:${HTTP_PORT}`
  }

  async #partitions(): Promise<readonly Partition[]> {
    return ((await json(this.http(0), '/v1/partitions')) as { partitions: Partition[] }).partitions
  }

  /** The master and term of each partition, as text. */
  async terms(): Promise<string> {
    return (await this.#partitions()).map(({ master, term }) => `${master}@${term}`).join(' ')
  }

  /** Limits each machine's outgoing bandwidth, with a queue of 4 s, as in a router with large buffers. */
  slowDown(rate: string): void {
    for (const machine of this.machines)
      runOn(machine, ...`tc qdisc add dev wire root tbf rate ${rate} burst 3000 latency 4000ms`.split(' '))
  }

  speedUp(): void {
    for (const machine of this.machines) runOn(machine, 'tc', 'qdisc', 'del', 'dev', 'wire', 'root')
  }
}

/** Clients that each set one new key after another to a large value. */
export class LargeWriteWorkload {
  readonly acknowledged: string[] = []
  failures = 0
  readonly #valueBytes: number
  readonly #loops: Array<Promise<void>>
  #isStopped = false
  static #keys = 0

  /** @param urls for each client, its node */
  constructor(urls: readonly string[], valueBytes: number) {
    this.#valueBytes = valueBytes
    this.#loops = urls.map((url) => this.#write(url))
  }

  valueOf(key: string): string {
    return key.padEnd(this.#valueBytes, '.')
  }

  async #write(url: string): Promise<void> {
    while (!this.#isStopped) {
      const key = `key${LargeWriteWorkload.#keys++}`
      const response = await sendHttp(url, 'PUT', `/v1/kv/${key}?timeout=30000`, this.valueOf(key)).catch(
        () => undefined
      )
      if (response?.status === 201) this.acknowledged.push(key)
      else this.failures++
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#loops)
  }
}
