import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'

/** `/proc/PID/stat` counts CPU time in clock ticks. Their rate is the same on every current Linux. */
const TICKS_PER_SECOND = 100

const IDLE = { sampleCountMax: 10, coreShareMax: 0.1 }

/** The total user and system time of these processes, and of their children that have exited. See proc(5). */
export function cpuSeconds(pids: readonly number[]): number {
  const ticks = pids.flatMap((pid) =>
    readFileSync(`/proc/${pid}/stat`, 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ')
      .slice(11, 15)
  )
  return ticks.reduce((sum, count) => sum + Number(count), 0) / TICKS_PER_SECOND
}

/** Returns a function that gives the utilization of all the machine's cores since this call, in percent. */
export function trackCpuUtilization(): () => number {
  const readBusyMs = (): number => cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys, 0)
  const [busyMs, startMs] = [readBusyMs(), performance.now()]
  return () => (100 * (readBusyMs() - busyMs)) / (cpus().length * (performance.now() - startMs))
}

/** Waits up to ten samples for deferred work, such as compactions, which would slow down the next measurement. */
export async function waitUntilIdle(pids: readonly number[], sampleMs = 100): Promise<void> {
  for (let count = 0; count < IDLE.sampleCountMax; count++) {
    const before = cpuSeconds(pids)
    await sleep(sampleMs)
    if (Math.round((cpuSeconds(pids) - before) * 1000) <= IDLE.coreShareMax * sampleMs * pids.length) return
  }
}

/** Resident memory of a process. */
export function residentMib(pid: number | undefined): number {
  const found = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))
  return Number(found?.[1] ?? 0) / 1024
}

/**
 * The proportional set size (PSS) of a process: its resident memory, in which a page that n processes share counts 1/n.
 */
export function proportionalMib(pid: number): number {
  return Number(/^Pss:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1]) / 1024
}

/** The disk space of all files in a directory. */
export const directoryMib = (path: string): number =>
  Number.parseInt(spawnSync('du', ['-sk', path], { encoding: 'utf8' }).stdout, 10) / 1024

/**
 * The processor time that a hypervisor has withheld from this machine since its start, over all cores, in seconds
 * ("steal" in proc(5)).
 */
export const stolenSeconds = (): number =>
  Number(readFileSync('/proc/stat', 'latin1').split(/\s+/)[8]) / TICKS_PER_SECOND
