import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { bucketOf, partitionOf } from '../../../src/core/placement/index.js'
import { endWithTests } from '../../process/processes.js'
import type { Observation, Status } from './client.js'
import { HTTP, PARTITIONS } from './cluster.js'
import { MACHINES, of } from '../matrix/network-lab.js'
import type { NetworkLab } from '../matrix/network-lab.js'

const CLIENT = fileURLToPath(new URL('client.js', import.meta.url))

/** One key of each partition, so that a partition that accepts no writes is noticed. */
const KEYS = Array.from({ length: PARTITIONS }, (_, partition) => {
  for (let number = 0; ; number++) {
    const key = `key-${number}`
    if (partitionOf(bucketOf(Buffer.from(key)), PARTITIONS) === partition) return key
  }
})

/** The results of the `set` requests for one key that are sent through one node. */
class WriteGapTracker {
  lastMs = performance.now()
  longestMs = 0
  /** The reason of the last failure. */
  reason = ''

  recordSuccess(): void {
    this.longestMs = this.gapMs
    this.lastMs = performance.now()
  }

  /** The longest time without a success until now. */
  get gapMs(): number {
    return Math.max(this.longestMs, performance.now() - this.lastMs)
  }
}

/** For one node and one partition: the longest time without a successful `set`. */
export interface Gap {
  readonly machine: number
  readonly ms: number
  /** Whether the gap (a period without a successful write) is still ongoing. */
  readonly isOpen: boolean
  readonly reason: string
}

/** The results of the clients on all machines. */
export class AvailabilityMonitor {
  readonly #statuses = new Map<number, Status>()
  #lines = linesFromNow()

  constructor(lab: NetworkLab) {
    for (const machine of MACHINES) {
      const [command = '', ...words] = [...lab.prefixOf(machine), process.execPath, CLIENT, HTTP, ...KEYS]
      const child = spawn(command, words, { stdio: ['ignore', 'pipe', 'inherit'] })
      endWithTests(child)
      createInterface({ input: child.stdout }).on('line', (line) => {
        this.#record(machine, JSON.parse(line) as Observation)
      })
    }
  }

  #record(machine: number, sight: Observation): void {
    if (sight.kind === 'status') {
      this.#statuses.set(machine, sight.status)
      return
    }
    const line = of(this.#lines, machine).get(sight.key)
    if (sight.kind === 'set') line?.recordSuccess()
    else if (line !== undefined) line.reason = sight.reason
  }

  /** Starts a new measurement of gaps (periods without a successful write), and discards earlier results. */
  begin(): void {
    this.#lines = linesFromNow()
    this.#statuses.clear()
  }

  /** The longest period without a successful write through any one of these machines' nodes, since `begin`. */
  gapThrough(machines: readonly number[]): Gap {
    const gaps = machines.flatMap((machine) =>
      [...of(this.#lines, machine).values()].map((line) => {
        return { machine, ms: line.gapMs, isOpen: line.longestMs < line.gapMs, reason: line.reason }
      })
    )
    return gaps.reduce((longest, gap) => (gap.ms > longest.ms ? gap : longest))
  }

  /**
   * Why the cluster is not healthy yet, or undefined if it is healthy. Only the clients' results since `begin` count.
   */
  get unhealthyReason(): string | undefined {
    for (const machine of MACHINES) {
      const status = this.#statuses.get(machine)
      if (status?.ready !== true) return `n${machine} is not ready`
      if (status.coordinator === null) return `n${machine} knows no coordinator`
      if (status.failureTolerance < Math.floor((MACHINES.length - 1) / 2))
        return `n${machine} says that ${status.failureTolerance} nodes may be lost`
      const waiting = [...of(this.#lines, machine).values()].find((line) => line.longestMs === 0)
      if (waiting !== undefined) return `no set through n${machine} succeeded: ${waiting.reason}`
    }
    return undefined
  }

  /** The machine whose node is the master of the most partitions. */
  get master(): number {
    const mastered = (machine: number): number => this.#statuses.get(machine)?.partitions.masters ?? 0
    return MACHINES.reduce((most, machine) => (mastered(machine) > mastered(most) ? machine : most))
  }

  get coordinator(): number {
    const name = [...this.#statuses.values()].find((status) => status.coordinator !== null)?.coordinator
    const machine = MACHINES.find((each) => `n${each}` === name)
    if (machine === undefined) throw new Error(`no machine has a coordinator "${name}"`)
    return machine
  }
}

const linesFromNow = (): ReadonlyMap<number, ReadonlyMap<string, WriteGapTracker>> =>
  new Map(MACHINES.map((machine) => [machine, new Map(KEYS.map((key) => [key, new WriteGapTracker()]))]))
