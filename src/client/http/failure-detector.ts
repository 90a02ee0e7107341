/** Tells a frozen node from a slow one (`DESIGN.md`, "Frozen nodes"). */
import { afterInput } from '../database/index.ts'

/** Silence is counted in ticks of this many ms, so that a pause of this process counts as only one. */
const TICK_MS = 250
/** A node is probed if a request has waited for 1 s, and the node has sent nothing on any connection. */
const REQUEST_SILENCE_TICKS = 4
/** The same for streams and long polls: 6 s, so that a subscription's keep-alives, every 5 s, make probes needless. */
const STREAM_SILENCE_TICKS = 24
/** Another node is probed each time the first probe has been pending for this long. */
const PROBE_OTHER_TICKS = 2
/** A node is frozen if it is still silent this long after another has responded: 1 s, as for an election. */
const GRACE_TICKS = 4

export interface MonitoredRequest {
  /** Whether a healthy node may send nothing for seconds, as on a stream or a long poll. */
  readonly isLongLived: () => boolean
  readonly onFrozen: () => void
}

export interface FailureDetectorOptions<Node> {
  /** Lists the nodes to which the client could fail over, the preferred one first. */
  readonly listAlternatives: () => readonly Node[]
  /** Resolves with whether the monitored node, or `other`, reports that it runs. Has no timeout, and never rejects. */
  readonly probe: (signal: AbortSignal, other?: Node) => Promise<boolean>
  readonly onFrozen: (alternative: Node) => void
}

/** The state from the probe of a silent node until that node sends anything. */
interface Suspicion<Node> {
  readonly ended: AbortController
  readonly unprobed: Node[]
  /** The ticks since the first probe, or since `alternative` responded. */
  ticks: number
  alternative?: Node
}

/** Monitors one node. It has a timer only while requests to that node are in flight. */
export class FailureDetector<Node> {
  readonly #options: FailureDetectorOptions<Node>
  readonly #schedule: typeof afterInput
  readonly #requests = new Set<MonitoredRequest>()
  #silenceTicks = 0
  /** The part of `#silenceTicks` in which a prompt response was due. */
  #requestSilenceTicks = 0
  #suspicion: Suspicion<Node> | undefined
  #cancelTick = (): void => {}

  constructor(options: FailureDetectorOptions<Node>, schedule = afterInput) {
    this.#options = options
    this.#schedule = schedule
  }

  /** @returns a function to call when the request has ended */
  monitor(request: MonitoredRequest): () => void {
    if (this.#requests.size === 0) this.#scheduleTick()
    this.#requests.add(request)
    return () => {
      if (!this.#requests.delete(request) || this.#requests.size > 0) return
      this.#cancelTick()
      this.reset()
    }
  }

  /** Ends the silence and its probes. Call it whenever the node has sent anything. */
  reset(): void {
    this.#silenceTicks = this.#requestSilenceTicks = 0
    this.#suspicion?.ended.abort()
    this.#suspicion = undefined
  }

  #scheduleTick(): void {
    this.#cancelTick = this.#schedule(TICK_MS, () => {
      this.#scheduleTick()
      if (this.#suspicion === undefined) this.#countSilence()
      else this.#advance(this.#suspicion)
    })
  }

  #countSilence(): void {
    this.#silenceTicks++
    if ([...this.#requests].some((request) => !request.isLongLived())) this.#requestSilenceTicks++
    if (this.#silenceTicks < STREAM_SILENCE_TICKS && this.#requestSilenceTicks < REQUEST_SILENCE_TICKS) return
    const { listAlternatives, probe } = this.#options
    const suspicion = { ended: new AbortController(), unprobed: [...listAlternatives()], ticks: 0 }
    if (suspicion.unprobed.length === 0) return
    this.#suspicion = suspicion
    // A failed probe ends the suspicion too: a stopping node refuses connections, but finishes its requests.
    void probe(suspicion.ended.signal).then(() => {
      if (this.#suspicion === suspicion) this.reset()
    })
  }

  #advance(suspicion: Suspicion<Node>): void {
    suspicion.ticks++
    if (suspicion.alternative === undefined) {
      if (suspicion.ticks % PROBE_OTHER_TICKS === 0) void this.#probeOther(suspicion)
    } else if (suspicion.ticks >= GRACE_TICKS) {
      this.reset()
      this.#options.onFrozen(suspicion.alternative)
      for (const request of this.#requests) request.onFrozen()
    }
  }

  async #probeOther(suspicion: Suspicion<Node>): Promise<void> {
    const other = suspicion.unprobed.shift()
    if (other === undefined || !(await this.#options.probe(suspicion.ended.signal, other))) return
    if (suspicion.alternative !== undefined) return
    suspicion.alternative = other
    suspicion.ticks = 0
  }
}
