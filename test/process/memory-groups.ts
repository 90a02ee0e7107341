import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

let groupCount = 0

/** A memory cgroup, like that of a container. It is nested in this process's cgroup, so the limits of that cgroup still apply. */
export class MemoryGroup {
  readonly #directory: string

  /** @throws if this machine or this user cannot make such a group */
  constructor (limitMib: number) {
    const own = readFileSync('/proc/self/cgroup', 'utf8')
    const [, firstVersion] = /^\d+:memory:(.*)$/m.exec(own) ?? []
    const parent = firstVersion === undefined ? join('/sys/fs/cgroup', /^0::(.*)$/m.exec(own)?.[1] ?? '') : join('/sys/fs/cgroup/memory', firstVersion)
    this.#directory = join(parent, `gokeydb-${process.pid}-${++groupCount}`)
    mkdirSync(this.#directory)
    try {
      writeFileSync(join(this.#directory, firstVersion === undefined ? 'memory.max' : 'memory.limit_in_bytes'), `${limitMib}M`, { flag: 'r+' })
    } catch (error) {
      this.remove()
      throw error
    }
  }

  /** A command prefix for `NodeProcess` that runs the process in this cgroup. */
  get prefix (): readonly string[] {
    return ['sh', '-c', 'echo $$ > "$0" && exec "$@"', join(this.#directory, 'cgroup.procs')]
  }

  /** To be called when the processes in the group have ended. */
  remove (): void {
    rmdirSync(this.#directory)
  }
}

/** Whether `MemoryGroup` works here. It needs Linux, and usually root. */
export function canLimitMemory (): boolean {
  try {
    new MemoryGroup(256).remove()
    return true
  } catch {
    return false // each caller says what it does without a group
  }
}

/**
 * A process's anonymous resident memory, which the kernel cannot reclaim, in MiB, or 0 if the process has ended or this is not Linux. Mapped
 * files, such as the tables of the database, are not counted: the kernel drops their pages before it kills a process.
 */
export function anonymousMib (pid: number | undefined): number {
  const path = `/proc/${pid}/status`
  try {
    return Number(/^RssAnon:\s+(\d+) kB/m.exec(readFileSync(path, 'utf8'))?.[1] ?? 0) / 1024
  } catch (error) {
    if (existsSync(path)) throw error
    return 0
  }
}
