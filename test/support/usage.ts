import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, statSync } from 'node:fs'

/** `/proc/PID/stat` counts CPU time in clock ticks. Their rate is the same on every current Linux. */
const TICKS_PER_SECOND = 100

/** The total resources that several processes have used since they started. See proc(5). */
export interface Usage {
  /** On any core, in user and system mode. */
  readonly cpuSeconds: number
  /** Bytes that the processes wrote to files and connections. */
  readonly writtenBytes: number
  /**
   * Bytes of disk writes that the processes caused. A cached page counts once, however often it changes before it is
   * written back.
   */
  readonly diskBytes: number
}

export function usageOf(pids: readonly number[]): Usage {
  const all = pids.map((pid) => {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ')
    const io = readFileSync(`/proc/${pid}/io`, 'utf8')
    const bytes = (name: string): number => Number(new RegExp(`^${name}: (\\d+)`, 'm').exec(io)?.[1])
    return {
      cpuSeconds: (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND,
      writtenBytes: bytes('wchar'),
      diskBytes: bytes('write_bytes')
    }
  })
  return sum(all)
}

/** Bytes that anyone has written to the block device of a path. NaN if its file system has no device of its own. */
export function deviceBytesOf(path: string): number {
  const { dev } = statSync(path)
  const counters = `/sys/dev/block/${(dev >>> 8) & 0xfff}:${(dev & 0xff) | ((dev >>> 12) & 0xfff00)}/stat`
  return existsSync(counters) ? 512 * Number(readFileSync(counters, 'utf8').trim().split(/\s+/)[6]) : NaN
}

/** The usage between two measurements. */
export const usedSince = (before: Usage, after: Usage): Usage => ({
  cpuSeconds: after.cpuSeconds - before.cpuSeconds,
  writtenBytes: after.writtenBytes - before.writtenBytes,
  diskBytes: after.diskBytes - before.diskBytes
})

export function sum(all: readonly Usage[]): Usage {
  const total = (amount: (usage: Usage) => number): number => all.reduce((so, usage) => so + amount(usage), 0)
  return {
    cpuSeconds: total((usage) => usage.cpuSeconds),
    writtenBytes: total((usage) => usage.writtenBytes),
    diskBytes: total((usage) => usage.diskBytes)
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
