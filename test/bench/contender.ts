import { each, ask } from '../process/processes.js'
import { closedLoop } from '../support/wrk.js'
import type { ClosedLoop, ClosedLoopOptions, Result } from '../support/wrk.js'
import { openLoop } from './open-loop.js'
import { keyCountOf, requestOf, requestsOf } from '../support/requests.js'
import type { Requests, Work } from '../support/requests.js'
import { stepsOf } from './workloads.js'
import type { Kind } from './workloads.js'

/** One load, which every measured system gets in the same way. */
export interface Load extends Pick<ClosedLoopOptions, 'onStart'> {
  /** A name in `workloads`. */
  readonly workload: string
  readonly connections: number
  /**
   * For an open loop: how many requests are sent each second, however slow the answers are. Undefined for a closed
   * loop, in which each connection sends the next request after an answer.
   */
  readonly perSecond?: number | undefined
}

/** A running system, such as GoKeyDB or etcd, that is measured in comparison with others. */
export interface Contender {
  readonly name: string
  /** All of its server processes. */
  readonly pids: readonly number[]
  /** Why the system cannot run this load, or undefined if it can. */
  refusal(load: Load): string | undefined
  /** Writes every key once, so that a get finds it. */
  preload(): Promise<void>
  run(load: Load, seconds: number): Promise<Result>
  stop(): Promise<void>
}

/** A system with an HTTP interface, and a description of how to send it each kind of request. */
export interface System extends Readonly<Record<Kind, Work>> {
  readonly name: string
  readonly pids: readonly number[]
  stop(): Promise<void>
}

const PRELOAD_WIDTH = 64

/**
 * Wraps an HTTP system as a contender. All values have `valueBytes` bytes. The load generator keeps its files in
 * `directory`.
 */
export function httpContender(system: System, valueBytes: number, directory: string): Contender {
  const keyCount = keyCountOf(valueBytes)
  const prepared = new Map<string, { readonly requests: Requests; readonly closed: ClosedLoop }>()
  const prepare = (workload: string): { readonly requests: Requests; readonly closed: ClosedLoop } => {
    const known = prepared.get(workload)
    if (known !== undefined) return known
    const requests = requestsOf(stepsOf(workload, keyCount), system, valueBytes)
    const made = { requests, closed: closedLoop(requests, system.set.base, directory, `${system.name}-${workload}`) }
    prepared.clear() // workloads are measured one after the other, and requests may be large
    prepared.set(workload, made)
    return made
  }
  return {
    name: system.name,
    pids: system.pids,
    refusal: () => undefined,
    async preload() {
      await each(
        Array.from({ length: keyCount }, (_, key) => key),
        PRELOAD_WIDTH,
        async (key) => {
          const { method, path, body } = requestOf(system.set, key, valueBytes)
          const answer = await ask(system.set.base, method, path, body)
          if (answer.status >= 300)
            throw new Error(`${system.name} did not take ${path}: ${answer.status} ${answer.body}`)
        }
      )
    },
    run({ workload, connections, perSecond, onStart }, seconds) {
      const { requests, closed } = prepare(workload)
      const { base } = system.set
      return perSecond === undefined
        ? closed.run({ base, connections, seconds, onStart })
        : openLoop({ base, requests, perSecond, connections, seconds })
    },
    stop: () => system.stop()
  }
}
