import { Prng } from '../../src/base/index.ts'
import type { KvResponse } from '../../src/ports/index.ts'
import { padValue, unpadValue } from '../scenario/index.ts'
import type { ClientLoad } from '../scenario/scenario.ts'
import type { VirtualNode, World } from '../world/world.ts'
import { respondText, OperationHistory } from './history.ts'
import type { Request } from './history.ts'
import type { RunEvents } from './timeline.ts'

/** The longest that a client waits before it retries an operation, in µs of simulated time. */
const RETRY_US_MAX = 200_000
/**
 * One in this many operations is accompanied by a local read of the same key, which is allowed to return a stale value.
 */
const LOCAL_READ_EVERY = 4
/**
 * One in this many linearizable gets first tries `NodeApi.tryMultiGet`, the multi-key fast path of the Redis front end,
 * provided that its timeout leaves time to fall back to a normal get.
 */
const MULTI_GET_READ_EVERY = 3
const MULTI_GET_TIMEOUT_MS_MIN = 200

export interface ClientsListener {
  /** A write was acknowledged by this node. */
  acknowledged(node: string): void
  /** Called with a description when a client observes an invariant violation. */
  broken(text: string): void
}

interface Waiting {
  /** Identifies the process that received the request: the value of `node.processNumber` at that time. */
  readonly processNumber: number
  readonly node: VirtualNode
  readonly over: (response: KvResponse | undefined) => void
}

/** The clients of a simulated cluster: they send requests to nodes, record the responses, and retry. */
export class ClientWorkload {
  readonly history = new OperationHistory()
  /** The requests that found no running node. They are not in `history`, since no node has seen them. */
  readonly unsent: Array<RunEvents['operations'][number]> = []
  /** Whether clients skip a stopping node that refuses connections, as real ones do. */
  avoidsClosedNodes = false
  readonly #world: World
  readonly #seed: string
  readonly #listener: ClientsListener
  readonly #paddedOneIn: number
  readonly #waiting = new Map<number, Waiting>()
  #lastValue: { readonly number: number; readonly view: Uint8Array; readonly copy: Buffer } | undefined
  #isActive = true

  /**
   * @param paddedOneIn one in this many values is padded to a large size, or none if 0 (see `SegmentSetup`). Only the
   * nodes see the padding: requests, responses and the history have the short values
   */
  constructor(world: World, seed: string, listener: ClientsListener, paddedOneIn = 0) {
    this.#paddedOneIn = paddedOneIn
    this.#world = world
    this.#seed = seed
    this.#listener = listener
  }

  /** Number of requests in flight. */
  get waitingCount(): number {
    return this.#waiting.size
  }

  /** Sends the load's operations for `durationUs` from now on. The time, kind and key of each operation are random. */
  run(load: ClientLoad, durationUs: number): void {
    if (load.operationsPerSecond <= 0) return
    const gaps = new Prng(`${this.#seed}/clients`)
    const gapUsMax = Math.round(2_000_000 / load.operationsPerSecond)
    const endUs = this.#world.events.nowUs + durationUs
    let number = 0
    const next = (): void => {
      if (this.#world.events.nowUs >= endUs || !this.#isActive) return
      this.#operation(load, number++, 0)
      this.#world.events.after(gaps.between(0, gapUsMax), next)
    }
    this.#world.events.after(gaps.between(0, gapUsMax), next)
  }

  /** Stops sending new operations and retries. */
  stop(): void {
    this.#isActive = false
  }

  #operation(load: ClientLoad, number: number, attempt: number): void {
    const random = new Prng(`${this.#seed}/operation ${number}/${attempt}`)
    // Include revoked nodes that still run, because clients do not know of a revocation.
    const running = [...this.#world.nodes.values(), ...this.#world.withoutReplicas].filter(({ driver, isOpen }) =>
      this.avoidsClosedNodes ? isOpen : driver !== undefined
    )
    const node = running.length === 0 ? undefined : running[random.below(running.length)]
    const dice = random.below(load.sets + load.deletes + load.gets)
    const kind = dice < load.sets ? 'set' : dice < load.sets + load.deletes ? 'delete' : 'get'
    const retry = (): void => {
      if (attempt < load.retries && this.#isActive)
        this.#world.events.after(random.between(1000, RETRY_US_MAX), () => {
          this.#operation(load, number, attempt + 1)
        })
    }
    if (node === undefined) {
      this.refuse(kind, `key-${number % load.keys}`)
      retry()
      return
    }
    const request: Request = {
      kind,
      key: `key-${random.below(load.keys)}`,
      value: kind === 'set' ? `v${number}${attempt === 0 ? '' : `-${attempt}`}` : undefined,
      through: node.name,
      timeoutUs: random.between(load.timeoutUsMin, load.timeoutUsMax),
      consistency: 'linearizable'
    }
    this.send(node, request, (response) => {
      if (response?.kind === 'failed') retry()
    })
    // The response to this local read includes an upper bound on its staleness. That bound is checked at the end of the
    // run.
    if (number % LOCAL_READ_EVERY === 0 && node.driver !== undefined)
      this.send(node, { ...request, kind: 'get', value: undefined, consistency: 'local' }, () => {})
  }

  /** Records a request that finds no running node. */
  refuse(kind: Request['kind'], key: string): void {
    const { nowUs } = this.#world.events
    this.unsent.push({ kind, key, through: undefined, calledUs: nowUs, endedUs: nowUs, response: 'refused' })
  }

  /**
   * Sends one request to a running node. `over` gets the response, or undefined if the process ended before it
   * responded.
   */
  send(node: VirtualNode, request: Request, over: (response: KvResponse | undefined) => void): void {
    const { events } = this.#world
    const number = this.history.call(request, events.nowUs)
    this.#waiting.set(number, { node, processNumber: node.processNumber, over })
    const respond = (given: KvResponse): void => {
      this.#checkLastValue()
      if (given.kind === 'value') this.#lastValue = { number, view: given.value, copy: Buffer.from(given.value) }
      const result =
        given.kind === 'value'
          ? { ...given, value: Buffer.from(unpadValue(Buffer.from(given.value).toString(), this.#paddedOneIn)) }
          : given
      if (!this.#waiting.delete(number)) {
        this.#listener.broken(`operation ${number} got two responses, now with ${respondText(result)}`)
        return
      }
      const isDone = this.history.recordResponse(number, result, events.nowUs)
      if (isDone && request.kind !== 'get') this.#listener.acknowledged(node.name)
      if (result.kind === 'failed' && result.detail.code === 'internal')
        this.#listener.broken(`operation ${number}: ${result.detail.reason}`)
      if (result.kind === 'failed' && result.detail.code === 'value_lost') this.#world.onValueLost(result.detail.key)
      over(result)
    }
    const key = Buffer.from(request.key)
    const timeoutMs = Math.max(1, Math.round(request.timeoutUs / 1000))
    const isMultiGet =
      request.consistency === 'linearizable' &&
      number % MULTI_GET_READ_EVERY === 0 &&
      timeoutMs >= MULTI_GET_TIMEOUT_MS_MIN
    const isSent =
      request.kind === 'get'
        ? isMultiGet
          ? node.tryMultiGet([Buffer.from(`other-${number}`), key], timeoutMs, respond)
          : node.get(key, { consistency: request.consistency, timeoutMs }, respond)
        : node.write(
            request.kind === 'set'
              ? { op: 'set', key, value: Buffer.from(padValue(request.value ?? '', this.#paddedOneIn)) }
              : { op: 'delete', key },
            { timeoutMs },
            respond
          )
    if (!isSent) this.#lose(number, 'refused')
  }

  /**
   * Checks that the bytes of the last returned value have not changed since. A front end may still be writing them to a
   * socket.
   */
  #checkLastValue(): void {
    const last = this.#lastValue
    if (last === undefined || last.copy.equals(last.view)) return
    this.#lastValue = undefined
    this.#listener.broken(`the value of operation ${last.number} has changed after it was returned`)
  }

  /** A process has ended: its in-flight requests get no response, and their outcome is unknown. */
  onNodeEnded(node: VirtualNode): void {
    for (const [number, waiting] of this.#waiting)
      if (waiting.node === node && waiting.processNumber !== node.processNumber) this.#lose(number, 'lost')
  }

  #lose(number: number, response: 'lost' | 'refused'): void {
    const waiting = this.#waiting.get(number)
    if (waiting === undefined) return
    this.#waiting.delete(number)
    this.history.recordLost(number, this.#world.events.nowUs, response)
    waiting.over(undefined)
  }
}
