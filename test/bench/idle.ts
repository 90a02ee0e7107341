import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ask, eventually, freePorts, NodeProcess, temporaryDirectory } from '../process/processes.js'
import type { Options } from '../support/options.js'
import { residentMib, usageOf } from '../support/usage.js'
import { pause } from '../waiting.js'

const NAMES = ['node1', 'node2', 'node3']
/**
 * How long to wait for V8 to finish its work after startup, in ms: it collects garbage after a minute, and optimizes
 * code for three minutes.
 */
const SETTLE_MS = 200_000
/**
 * How long to wait between two checks for masters, in ms. More frequent checks would take CPU time that the nodes need
 * for elections.
 */
const ASK_EVERY_MS = 100

/** The cost of an idle cluster. */
export interface IdleResult {
  /** In percent of one core, for all nodes together. */
  readonly cpuPercent: number
  readonly residentMib: readonly number[]
  /** The time from restarting all processes until each partition has a master. */
  readonly electedMs: number
}

/**
 * Measures three nodes that each hold all partitions: first while they idle for `seconds`, then while they restart
 * together after a kill.
 */
export async function measureIdle(partitions: number, seconds: number): Promise<IdleResult> {
  const directory = temporaryDirectory()
  const port = await freePorts(8)
  const config = join(directory, 'config.yaml')
  writeFileSync(
    config,
    `cluster:\n  nodes: ${partitions}\n  master_slaves:\n    - master: node1\n      slaves: [node2, node3]\nstorage:\n  path: ${join(directory, 'data')}\nnetwork:\n  port: ${port}\n  p2p_port: ${port + 4}\n  bind_ip: 127.0.0.1\n`
  )
  const bases = NAMES.map((_, at) => `http://127.0.0.1:${port + at}`)
  const start = (): NodeProcess[] =>
    NAMES.map((name) => new NodeProcess([`-config=${config}`, `-node=${name}`, '--log-level=error']))
  const elected = async (): Promise<boolean> => {
    const counts = await Promise.all(bases.map(masterCount))
    const isLikely = counts.reduce((sum, count) => sum + count, 0) >= partitions
    if (isLikely && new Set((await Promise.all(bases.map(mastered))).flat()).size === partitions) return true
    await pause(ASK_EVERY_MS)
    return false
  }
  let nodes = start()
  await eventually('every partition has a master', elected, 120_000)
  await eventually(
    'node1 masters every partition',
    async () => (await mastered(bases[0] ?? '')).length === partitions,
    120_000
  )
  await pause(SETTLE_MS)
  const pids = nodes.map(({ child }) => child.pid as number)
  const before = usageOf(pids)
  const begunMs = performance.now()
  await pause(seconds * 1000)
  const spentSeconds = usageOf(pids).cpuSeconds - before.cpuSeconds
  const cpuPercent = (spentSeconds / (performance.now() - begunMs)) * 100_000
  const resident = pids.map(residentMib)
  await Promise.all(nodes.map((node) => node.kill()))
  const startedMs = performance.now()
  nodes = start()
  await eventually('every partition has a master again', elected, 120_000)
  const electedMs = performance.now() - startedMs
  await Promise.all(nodes.map((node) => node.kill()))
  return { cpuPercent, residentMib: resident, electedMs }
}

/** `npm run bench -- idle [--partitions N] [--seconds N]` */
export async function reportIdle(options: Options, say: (line: string) => void): Promise<void> {
  const partitions = options.number('--partitions', 1024)
  const seconds = options.number('--seconds', 60)
  options.end()
  say(`three nodes, ${partitions} partitions, no requests for ${seconds} s; then all are killed and started together`)
  const idle = await measureIdle(partitions, seconds)
  say(`CPU of all three  ${idle.cpuPercent.toFixed(1)} % of one core          (owed: below 5 %)`)
  say(
    `memory            ${idle.residentMib.map((mib) => mib.toFixed(0)).join(', ')} MiB resident  (owed: below 250 MiB each)`
  )
  say(`every master      elected after ${(idle.electedMs / 1000).toFixed(1)} s        (owed: within 5 s)`)
}

/** The number of partitions for which a node reports itself as the master; 0 if it does not answer yet. */
async function masterCount(base: string): Promise<number> {
  try {
    return (JSON.parse((await ask(base, 'GET', '/status')).body) as { partitions: { masters: number } }).partitions
      .masters
  } catch {
    return 0
  }
}

/** The partitions for which a node reports itself as the master. */
async function mastered(base: string): Promise<number[]> {
  const { partitions } = JSON.parse((await ask(base, 'GET', '/v1/partitions')).body) as {
    partitions: Array<{ partition: number; role: string }>
  }
  return partitions.filter(({ role }) => role === 'master').map(({ partition }) => partition)
}
