import type { VirtualNode, World } from '../world/world.ts'
import { keyIn } from './ages.ts'
import type { ClientWorkload } from './client-workload.ts'
import type { Request } from './history.ts'

/** Longer than an election with the default tuning, and short enough that a node that is cut off fails requests. */
export const PROBE_TIMEOUT_US = 3_000_000
const READ_BACK_TIMEOUT_US = 30_000_000

/** The writes of one key. Their values rise, and each is sent only when the previous one has ended. */
interface Written {
  readonly acknowledged: Set<string>
  last: string
}

/**
 * Measures outages exactly, which random clients cannot: at fixed intervals, and right after each step, it writes and
 * reads each partition through each node. A probe is left out while the previous one of its key is in flight.
 */
export class ProbeWorkload {
  readonly #world: World
  readonly #clients: ClientWorkload
  /** For each partition, a hash tag. */
  readonly #tags: readonly string[]
  readonly #inFlight = new Set<string>()
  readonly #written = new Map<string, Written>()
  /** Part of the keys. It rises with each step, so that no later write hides the loss of an earlier one. */
  #generation = 0
  #valueCount = 0
  #endUs = 0
  #roundUs = -1

  constructor(world: World, clients: ClientWorkload, partitions: number) {
    this.#world = world
    this.#clients = clients
    this.#tags = Array.from({ length: partitions }, (_, partition) => `{${keyIn(partition, partitions, 'tag')}}`)
  }

  run(everyUs: number, durationUs: number): void {
    const { events } = this.#world
    this.#endUs = events.nowUs + durationUs
    const next = (): void => {
      this.#round()
      if (events.nowUs < this.#endUs) events.after(everyUs, next)
    }
    events.after(0, next)
  }

  onStep(): void {
    this.#generation++
    this.#world.events.after(0, () => this.#round())
  }

  /** Reads all keys back. @returns how many have lost their last acknowledged write, or cannot be read */
  async countLost(): Promise<number> {
    const node = this.#world.running().find(({ isOpen }) => isOpen)
    if (node === undefined) return this.#written.size
    let [intactCount, openCount] = [0, this.#written.size]
    for (const [key, { acknowledged, last }] of this.#written) {
      const request = { kind: 'get', key, value: undefined, timeoutUs: READ_BACK_TIMEOUT_US } as const
      this.#clients.send(node, { ...request, through: node.name, consistency: 'linearizable' }, (response) => {
        openCount--
        if (response?.kind !== 'value') return
        // A write with an unknown outcome may take effect at any later time.
        const value = Buffer.from(response.value).toString()
        if (value === last || !acknowledged.has(value)) intactCount++
      })
    }
    await this.#world.until(() => openCount === 0, (2 * READ_BACK_TIMEOUT_US) / 1000)
    return this.#written.size - intactCount
  }

  #round(): void {
    const { nowUs } = this.#world.events
    if (nowUs >= this.#endUs || nowUs === this.#roundUs) return
    this.#roundUs = nowUs
    const nodes = [...this.#world.nodes.values()].filter(({ isOpen }) => isOpen)
    for (const tag of this.#tags)
      for (const kind of ['set', 'get'] as const) {
        if (nodes.length === 0) this.#clients.refuse(kind, tag)
        for (const node of nodes) this.#probe(node, kind, tag)
      }
  }

  #probe(node: VirtualNode, kind: Request['kind'], tag: string): void {
    const key = `${tag}${node.name}-${this.#generation}`
    const probe = `${kind} ${key}`
    if (this.#inFlight.has(probe)) return
    this.#inFlight.add(probe)
    const value = kind === 'set' ? `p${++this.#valueCount}` : undefined
    const request = { kind, key, value, through: node.name, timeoutUs: PROBE_TIMEOUT_US }
    this.#clients.send(node, { ...request, consistency: 'linearizable' }, (response) => {
      this.#inFlight.delete(probe)
      if (value === undefined || response?.kind !== 'set') return
      const written = this.#written.getOrInsertComputed(key, () => ({ acknowledged: new Set(), last: value }))
      written.acknowledged.add(value)
      written.last = value
    })
  }
}
