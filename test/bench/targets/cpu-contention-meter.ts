import { readFileSync } from 'node:fs'

/** The cap on `CpuContentionMeter.factor`. If processes are slowed down more than this, no test result is meaningful. */
const FACTOR_MAX = 4

/**
 * Measures how much other programs have slowed down the given processes since this object was created. A factor of 2
 * means that the processes spent half of the time waiting for a processor. Tests multiply their time limits by the
 * factor, so that they also pass on a busy machine.
 */
export class CpuContentionMeter {
  readonly #before: ReadonlyMap<number, Times>

  constructor(pids: readonly number[]) {
    this.#before = new Map(pids.map((pid) => [pid, timesOf(pid)]))
  }

  get factor(): number {
    let ran = 0
    let waited = 0
    for (const [pid, before] of this.#before) {
      const now = timesOf(pid)
      ran += Math.max(0, now.ran - before.ran)
      waited += Math.max(0, now.waited - before.waited)
    }
    return ran === 0 ? 1 : Math.min(FACTOR_MAX, 1 + waited / ran)
  }
}

/** How long a process's main thread ran, and how long it waited for a processor, in ns. */
interface Times {
  readonly ran: number
  readonly waited: number
}

function timesOf(pid: number): Times {
  try {
    const [ran = 0, waited = 0] = readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ').map(Number)
    return { ran, waited }
  } catch {
    return { ran: 0, waited: 0 } // the process has ended, or the kernel does not measure this
  }
}
