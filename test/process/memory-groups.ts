import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

let groupCount = 0

/**
 * A cgroup, like that of a container. It is nested in this process's cgroup, so the limits of that cgroup still apply.
 */
class ControlGroup {
  readonly #directory: string

  /**
   * Creates a cgroup for one controller, and sets its limits.
   * @param files for each version of cgroups, the text to write into each control file
   * @throws if this machine or this user cannot make such a group
   */
  constructor(controller: 'memory' | 'cpu', files: Readonly<Record<'v1' | 'v2', Readonly<Record<string, string>>>>) {
    const own = readFileSync('/proc/self/cgroup', 'utf8')
    const [, firstVersion] = new RegExp(`^\\d+:${controller}(?:,\\w+)?:(.*)$`, 'm').exec(own) ?? []
    const parent =
      firstVersion === undefined
        ? join('/sys/fs/cgroup', /^0::(.*)$/m.exec(own)?.[1] ?? '')
        : join('/sys/fs/cgroup', controller, firstVersion)
    this.#directory = join(parent, `gokeydb-${process.pid}-${++groupCount}`)
    mkdirSync(this.#directory)
    try {
      for (const [name, text] of Object.entries(firstVersion === undefined ? files.v2 : files.v1))
        writeFileSync(join(this.#directory, name), text, { flag: 'r+' })
    } catch (error) {
      this.remove()
      throw error
    }
  }

  /** Moves a running process into this cgroup. */
  add(pid: number): void {
    writeFileSync(join(this.#directory, 'cgroup.procs'), String(pid))
  }

  /** A command prefix for `NodeProcess` that runs the process in this cgroup. */
  get prefix(): readonly string[] {
    return ['sh', '-c', 'echo $$ > "$0" && exec "$@"', join(this.#directory, 'cgroup.procs')]
  }

  /** Deletes the cgroup. All processes in it must have ended. */
  remove(): void {
    rmdirSync(this.#directory)
  }
}

export class MemoryGroup extends ControlGroup {
  constructor(limitMib: number) {
    super('memory', { v1: { 'memory.limit_in_bytes': `${limitMib}M` }, v2: { 'memory.max': `${limitMib}M` } })
  }
}

/**
 * The CPU quota period. It is short, so that a process in a `CpuGroup` is slowed evenly instead of pausing for a
 * heartbeat interval.
 */
const CPU_PERIOD_US = 20_000

/**
 * A cgroup that caps its processes at a share of one core. Its CPU weight keeps them near that share on a busy machine.
 */
export class CpuGroup extends ControlGroup {
  /** @param percent of one core, at least 5 */
  constructor(percent: number) {
    const quotaUs = (CPU_PERIOD_US * percent) / 100
    super('cpu', {
      v1: { 'cpu.cfs_period_us': `${CPU_PERIOD_US}`, 'cpu.cfs_quota_us': `${quotaUs}`, 'cpu.shares': '16384' },
      v2: { 'cpu.max': `${quotaUs} ${CPU_PERIOD_US}`, 'cpu.weight': '1600' }
    })
  }
}

/** Whether `MemoryGroup` works here. It needs Linux, and usually root. */
export function canLimitMemory(): boolean {
  try {
    new MemoryGroup(256).remove()
    return true
  } catch {
    return false // each caller reports how it proceeds without a cgroup
  }
}

/**
 * A process's anonymous resident memory, which the kernel cannot reclaim, in MiB, or 0 if the process has ended or this
 * is not Linux. Mapped files, such as the tables of the database, are not counted: the kernel drops their pages before
 * it kills a process.
 */
export function anonymousMib(pid: number | undefined): number {
  const path = `/proc/${pid}/status`
  try {
    return Number(/^RssAnon:\s+(\d+) kB/m.exec(readFileSync(path, 'utf8'))?.[1] ?? 0) / 1024
  } catch (error) {
    if (existsSync(path)) throw error
    return 0
  }
}
