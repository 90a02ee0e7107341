import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { option, parseOptions, UsageError } from '../../support/options.js'
import { insideNamespace } from '../../process/namespaces.js'
import { eventually } from '../../process/processes.js'
import { runMain, exitWithoutNamespaces, exitWithTotals } from '../checks.js'
import { NetworkTestCluster } from './cluster.js'
import { FAULTS } from '../matrix/faults/network.js'
import type { Fault } from '../matrix/faults/network.js'
import { NetworkLab, MACHINES } from '../matrix/network-lab.js'
import { CpuContentionMeter } from '../../bench/targets/cpu-contention-meter.js'
import { AvailabilityMonitor } from './availability-monitor.js'
import type { Gap } from './availability-monitor.js'

const USAGE = `npm run suite -- network [PART-OF-A-FAULT'S-NAME …] [--logs DIR]    five nodes in two networks, and what breaks between them
  shows the longest time without a successful set through any node that is not cut off; ends with the totals, and with 1 where that was too long
  --logs DIR    keeps what all nodes logged until the end of a fault that failed
  needs Linux, nftables, iproute2 and the right to make network namespaces; says so and ends with 0 where something lacks`

/**
 * A gap is a time in which no `set` succeeds through a node that is not isolated. This is the longest allowed on an
 * idle machine, in ms.
 */
const GAP_MS_MAX = 5000
/**
 * The minimum duration of a fault, in ms. It is long enough that a write outage lasting the whole fault would exceed
 * `GAP_MS_MAX`.
 */
const FAULT_MS = 7000
/**
 * If no write has succeeded for at least this many ms, the test treats that as an ongoing ("open") outage. Shorter
 * pauses between successful writes are normal.
 */
const OPEN_MS_MIN = 1000
const HEALED_MS_MAX = 60_000

interface Outcome {
  readonly gap: Gap
  /**
   * How many times slower the test machine was than an idle one. The limit on the time without a successful write is
   * multiplied by this factor.
   */
  readonly factor: number
  readonly healedMs: number
}

async function runFault(
  fault: Fault,
  lab: NetworkLab,
  cluster: NetworkTestCluster,
  watch: AvailabilityMonitor
): Promise<Outcome> {
  const { master, coordinator } = watch
  watch.begin()
  const contention = new CpuContentionMeter(cluster.pids)
  const begunMs = performance.now()
  const cut = await fault.begin({ lab, cluster, master, coordinator })
  const connected = MACHINES.filter((machine) => !cut.includes(machine))
  const isOver = (): boolean => {
    const { ms, isOpen } = watch.gapThrough(connected)
    // Keep the fault for at least `FAULT_MS`. If writes are still stalled then, keep it until they resume or the stall
    // exceeds its limit (`GAP_MS_MAX`, scaled for CPU contention).
    return (
      performance.now() - begunMs > FAULT_MS && (!isOpen || ms < OPEN_MS_MIN || ms > GAP_MS_MAX * contention.factor)
    )
  }
  await eventually('the fault is over', isOver)
  const gap = watch.gapThrough(connected)
  const { factor } = contention
  lab.repair()
  const repairedMs = performance.now()
  await waitUntilHealthy(watch)
  return { gap, factor, healedMs: performance.now() - repairedMs }
}

async function waitUntilHealthy(watch: AvailabilityMonitor): Promise<void> {
  watch.begin()
  await eventually(
    'all nodes are healthy',
    () => {
      if (watch.unhealthyReason !== undefined) throw new Error(watch.unhealthyReason)
      return true
    },
    HEALED_MS_MAX
  )
}

const row = (fault: string, gap: string, factor: string, healed: string, verdict: string): string =>
  `${fault.padEnd(58)}${gap.padStart(8)}${factor.padStart(9)}${healed.padStart(11)}  ${verdict}`

function keepLogs(cluster: NetworkTestCluster, directory: string): void {
  mkdirSync(directory, { recursive: true })
  for (const machine of MACHINES) writeFileSync(join(directory, `n${machine}.log`), cluster.logOf(machine))
}

async function main(faults: readonly Fault[], logs: string | undefined): Promise<number> {
  const lab = await NetworkLab.make()
  const cluster = new NetworkTestCluster(lab)
  let failed = 0
  try {
    await cluster.start()
    const watch = new AvailabilityMonitor(lab)
    await waitUntilHealthy(watch)
    console.log(row('fault', 'gap ms', 'machine', 'healed ms', 'verdict'))
    for (const fault of faults) {
      const { gap, factor, healedMs } = await runFault(fault, lab, cluster, watch)
      const isWell = gap.ms <= GAP_MS_MAX * factor
      console.log(
        row(
          fault.name,
          gap.ms.toFixed(0),
          `${factor.toFixed(1)} ×`,
          healedMs.toFixed(0),
          isWell
            ? 'ok'
            : `FAILED: more than ${(GAP_MS_MAX * factor).toFixed(0)} ms through n${gap.machine}: ${gap.reason}`
        )
      )
      if (isWell) continue
      failed++
      if (logs !== undefined) keepLogs(cluster, join(logs, fault.name.replaceAll(' ', '-')))
    }
  } finally {
    await cluster.killAll()
    lab.end()
  }
  return exitWithTotals({ passed: faults.length - failed, failed })
}

function lacking(): string | undefined {
  if (process.getuid?.() !== 0) return 'only root may'
  for (const [command, word] of [
    ['nft', '--version'],
    ['tc', '-Version']
  ] as const) {
    const { error } = spawnSync(command, [word])
    if (error !== undefined) return error.message
  }
  return undefined
}

await runMain(USAGE, async () => {
  const { logs, words } = parseOptions({ logs: option.text('--logs') }, { allowWords: true })
  const faults = FAULTS.filter(({ name }) => words.length === 0 || words.some((word) => name.includes(word)))
  if (faults.length === 0) throw new UsageError(`no fault has ${words.join(' or ')} in its name`)
  const cannot = lacking() ?? insideNamespace(import.meta.url)?.cannot
  if (cannot !== undefined) exitWithoutNamespaces(cannot)
  return await main(faults, logs)
})
