import { Keyspace, WorkMeter } from '../../../../core/redis/index.ts'
import type { ReadClock } from '../../../../core/redis/index.ts'
import { ProgramStateReader } from '../../../partitions/index.ts'
import type { KvMachine, RequestQueue } from '../../../partitions/index.ts'

/** A keyspace is replaced after this much work, in which it has loaded at most 1.3 MB, or 830 records. */
const WORK_MAX = 10_000

/**
 * Lets consecutive read-only programs on the same state share one keyspace, and so the records and tree nodes that it
 * has parsed (`../DESIGN.md`, "Reads of programs").
 */
export class ReadKeyspaceCache {
  #keys: Keyspace | undefined
  #machine: KvMachine | undefined
  #database = 0
  #version = 0
  #passedMs = 0

  /** Returns a keyspace of the replica's current state. It is reused only after `keep`. */
  take({ machine, replica }: RequestQueue, database: number, clock: ReadClock): Keyspace {
    // Both counters only grow. A repair can bring back a lost record without a log entry.
    const version = machine.version + replica.repairs.counts.repaired
    const isSame = machine === this.#machine && database === this.#database && version === this.#version
    const kept = isSame && clock.passedMs === this.#passedMs ? this.#keys : undefined
    const keys = kept ?? new Keyspace(new ProgramStateReader(machine, database, true), clock, new WorkMeter())
    keys.clock = clock
    this.#keys = undefined
    this.#machine = machine
    this.#database = database
    this.#version = version
    this.#passedMs = clock.passedMs
    return keys
  }

  /** Takes back the keyspace of a program that has run to its end. */
  keep(keys: Keyspace): void {
    if (keys.work.spent < WORK_MAX) this.#keys = keys
  }
}
