import { sendHttp, eventually, getKey, json, setKey, StopWaitingError } from '../../process/processes.js'
import type { NodeProcess } from '../../process/processes.js'
import { findLost, writeKeys } from '../../support/all-keys.js'
import { pause } from '../../waiting.js'
import { copyingSeconds } from './copying-time.js'
import { CHECK_EVERY_MS, JoinedCluster } from '../../support/joined-cluster.js'
import { WriteLedger } from '../../support/ledger.js'
import { option, parseOptions } from '../../support/options.js'
import { nameOf, SteadyLoad } from '../../support/steady-load.js'
import type { LoadPhaseStats } from '../../support/steady-load.js'
import { runClosedLoop } from '../../support/closed-loop.js'
import { trackCpuUtilization } from '../../support/usage.js'

const NODES = ['n1', 'n2', 'n3', 'n4']
/** The number of requests in flight while the cluster's maximum rate is measured. */
const WIDTH = 64
/**
 * How long the maximum rate is measured, in seconds. An equally long warm-up run comes first, for the nodes' JIT
 * compilers.
 */
const PEAK_SECONDS = 20
/**
 * How long the load runs before the first cluster change, in seconds: long enough to include the compactions that the
 * load alone causes.
 */
const BEFORE_SECONDS = 60
const LIMIT_MS = 1_800_000
/**
 * The highest acceptable slowdown factor, for two measurements: a cluster change's duration with load versus without
 * (plus `CHECK_EVERY_MS`), and the p99 latency of sets during a change versus before the first one.
 */
const RATIO_MAX = 2

/** One change of the cluster, and how long it took until all replicas were in place. */
interface Timed {
  readonly change: string
  readonly seconds: number
  /**
   * The part of `seconds` in which at least one snapshot was being installed. The rest was spent on the other steps of
   * the cluster change, and on waiting.
   */
  readonly copyingSeconds: number
  /** The utilization of all the machine's cores. */
  readonly cpuPercent: number
}

/**
 * `npm run suite -- moves [--partitions N] [--keys N] [--value-bytes N] [--rate N]`: measures changes to a four-node
 * cluster with a lot of data. One node is lost, one joins, the number of partitions doubles and halves, and one node
 * leaves. All this happens twice: first without load, which shows the time for snapshot transfers, and then with half
 * of the cluster's maximum load.
 * @returns whether all targets were reached
 */
export async function reportMoves(say: (line: string) => void): Promise<boolean> {
  const { partitions, keyCount, valueBytes, rate } = parseOptions({
    partitions: option.number('--partitions', 8),
    keyCount: option.number('--keys', 1_000_000),
    valueBytes: option.number('--value-bytes', 1024),
    rate: option.number('--rate', 0, { min: 0 }) // 0: half of the cluster's maximum rate
  })
  const nodes = new JoinedCluster(partitions, {}, 'info')
  const ledger = new WriteLedger(keyCount, valueBytes)
  try {
    for (const name of NODES) await nodes.start(name)
    await nodes.settle(partitions, LIMIT_MS)
    await writeKeys(nodes.urls, ledger)
    say(
      `four nodes, ${partitions} partitions, ${keyCount} keys of ${valueBytes} bytes: ${((keyCount * valueBytes) / 1024 ** 2).toFixed(0)} MiB in each replica`
    )
    const quiet = await moveAll(nodes, partitions, 'n4', 'n5', () => {})
    for (const { change, seconds, cpuPercent } of quiet)
      say(`without requests, ${change}: ${seconds.toFixed(1)} s at ${cpuPercent.toFixed(0)} % CPU`)
    await nodes.start('n4b')
    await nodes.settle(partitions, LIMIT_MS)
    await peak(nodes, ledger)
    const perSecond = rate === 0 ? (await peak(nodes, ledger)) / 2 : rate
    say(`then under ${perSecond.toFixed(0)} sets and gets a second, timed from when they were due`)
    const load = new SteadyLoad({ ledger, perSecond, targets: () => nodes.urls, retryTargets: () => nodes.urls })
    load.begin('before')
    await pause(BEFORE_SECONDS * 1000)
    const loaded = await moveAll(nodes, partitions, 'n4b', 'n6', (change) => {
      load.begin(change)
    })
    await load.stop()
    const errors = compare(quiet, loaded, load.phases, say)
    const lost = await findLost(nodes.urls, ledger)
    if (lost.length > 0) errors.push(`lost keys: ${lost.length}, for example ${lost[0]}`)
    say(errors.length === 0 ? 'everything owed was reached' : `not reached:\n${errors.join('\n')}`)
    return errors.length === 0
  } finally {
    await nodes.killAll()
  }
}

/**
 * Makes each cluster change in turn, and times it.
 * @param begin is called with the name of each change before it starts
 */
async function moveAll(
  nodes: JoinedCluster,
  partitions: number,
  lost: string,
  joiningNode: string,
  begin: (change: string) => void
): Promise<Timed[]> {
  const timed: Timed[] = []
  const during = async (change: string, work: () => Promise<void>): Promise<void> => {
    begin(change)
    const begunMs = Date.now() // the clock of the nodes' logs
    const logs = nodes.names.map((name) => followLog(nodes.node(name)))
    const readCpuPercent = trackCpuUtilization()
    await work()
    timed.push({
      change,
      cpuPercent: readCpuPercent(),
      seconds: (Date.now() - begunMs) / 1000,
      copyingSeconds: copyingSeconds(
        logs.map((end) => end()),
        begunMs
      )
    })
  }
  await during('one is lost', async () => {
    await nodes.lose(lost)
    await nodes.requestLeave(lost, LIMIT_MS)
    await nodes.settle(partitions, LIMIT_MS)
  })
  begin('one starts')
  await nodes.start(joiningNode)
  await during('it takes its share', () => nodes.settle(partitions, LIMIT_MS))
  for (const count of [2 * partitions, partitions]) {
    await during(`scale to ${count}`, async () => {
      await scaleTo(nodes, count)
      await nodes.settle(count, LIMIT_MS)
    })
  }
  await during('one leaves', async () => {
    await nodes.requestLeave(joiningNode, LIMIT_MS)
    await nodes.waitForExit(joiningNode, LIMIT_MS)
  })
  return timed
}

/**
 * Collects a node's log, because `NodeProcess.err` keeps only the tail. Returns a function that stops collecting and
 * returns the text.
 */
function followLog({ child, err }: NodeProcess): () => string {
  let log = err
  const add = (text: string): void => {
    log += text
  }
  child.stderr?.on('data', add)
  return () => {
    child.stderr?.off('data', add)
    return log
  }
}

/**
 * Changes the number of partitions as an operator does, and waits until that is complete.
 * @returns the number of copied bytes
 */
export async function scaleTo(nodes: JoinedCluster, partitions: number, limitMs = LIMIT_MS): Promise<number> {
  const begun = await sendHttp(nodes.at('n1'), 'POST', '/v1/cluster/scale', `partitions=${partitions}`)
  if (begun.status !== 200) throw new Error(`it did not begin: ${begun.status} ${begun.body}`)
  let bytes = 0
  await eventually(
    `the plan to ${partitions} partitions is done`,
    async () => {
      const plan = (await json(nodes.at('n1'), '/v1/cluster/plan')) as {
        state: string
        reason: string
        waitingFor: string
        partitions: { to: number }
        bytes: { done: number }
      }
      if (plan.partitions.to !== partitions) return false // this node may not know the new plan yet
      if (plan.state === 'cancelled') throw new StopWaitingError(`the plan was cancelled: ${plan.reason}`)
      if (plan.state !== 'done') throw new Error(`it is ${plan.state}, and waits for "${plan.waitingFor}"`)
      bytes = plan.bytes.done
      return true
    },
    limitMs,
    CHECK_EVERY_MS
  )
  return bytes
}

/**
 * Measures the maximum rate: sets and gets completed per second in a closed loop, where each response triggers the next
 * request.
 */
async function peak(nodes: JoinedCluster, ledger: WriteLedger): Promise<number> {
  const { urls } = nodes
  const endMs = performance.now() + PEAK_SECONDS * 1000
  let responded = 0
  const isOver = (): boolean => performance.now() >= endMs
  await runClosedLoop(WIDTH, isOver, async (client, iteration) => {
    const turn = client + iteration * WIDTH
    const key = (turn * 7919) % ledger.keyCount
    const base = urls[turn % urls.length]!
    const write = turn % 2 === 0 ? ledger.begin(key) : undefined
    if (write === undefined) await getKey(base, nameOf(key))
    else {
      const { status } = await setKey(base, nameOf(key), ledger.valueOf(key, write))
      if (status !== 200) ledger.markUnknown(key, write)
      ledger.end(key, write, status === 200)
    }
    responded++
  })
  return responded / PEAK_SECONDS
}

/** Prints the measurements, and returns the targets that were not reached. */
function compare(
  quiet: readonly Timed[],
  loaded: readonly Timed[],
  phases: readonly LoadPhaseStats[],
  say: (line: string) => void
): string[] {
  const errors: string[] = []
  const row = (name: string, ...cells: readonly string[]): void => {
    say(`${name.padEnd(20)}${cells.map((cell) => cell.padStart(10)).join('')}`)
  }
  row(
    'change',
    'quiet, s',
    'copying',
    'loaded, s',
    'copying',
    '× quiet',
    'p50 ms',
    'p99 ms',
    'p99 ×',
    'CPU %',
    'failed'
  )
  const before = phases[0]?.quantile(0.99, 'sets') ?? NaN
  for (const phase of phases) {
    const [alone, busy] = [quiet, loaded].map((all) => all.find(({ change }) => change === phase.name))
    const quietSeconds = alone?.seconds ?? NaN
    const seconds = busy?.seconds ?? NaN
    const ratio = phase.quantile(0.99, 'sets') / before
    const figures = [
      quietSeconds,
      alone?.copyingSeconds,
      phase.seconds,
      busy?.copyingSeconds,
      seconds / quietSeconds,
      phase.quantile(0.5, 'sets'),
      phase.quantile(0.99, 'sets'),
      ratio,
      phase.cpuPercent
    ]
    row(
      phase.name,
      ...figures.map((figure = NaN) => (Number.isNaN(figure) ? '' : figure.toFixed(1))),
      String(phase.failedTwice)
    )
    for (const [reason, count] of phase.reasons) say(`  ${count} × ${reason}`)
    if (phase.failedTwice + phase.wrong > 0)
      errors.push(
        `${phase.name}: ${phase.failedTwice} requests failed after one retry, ${phase.wrong} reads were wrong`
      )
    if (Number.isNaN(seconds)) continue // no latency or time target applies while a node starts, because it takes a CPU core from the other nodes
    if (seconds > RATIO_MAX * quietSeconds + CHECK_EVERY_MS / 1000)
      errors.push(`${phase.name}: ${(seconds / quietSeconds).toFixed(1)} × the time that it takes without requests`)
    if (ratio > RATIO_MAX) errors.push(`${phase.name}: p99 is ${ratio.toFixed(1)} × what it was before`)
  }
  return errors
}
