import { randomBytes } from 'node:crypto'
import { unreachable } from '../../base/index.ts'
import type { KvErrorDetail } from '../../base/index.ts'
import { ConsistencyCheckWorkload, SETTLE_MS } from './consistency-check-workload.ts'
import type { Clock, Timer } from './clock.ts'
import type { ClusterClient } from './cluster-client.ts'
import { isLabMessage } from './messages.ts'
import type { LabResponse, LabCall, ToNode, ToSupervisor } from './messages.ts'
import type { Fault, FaultKind, LabNodeState, LabReport } from '../../ports/index.ts'
import { scenarioError, scenarioYaml } from './scenario.ts'
import type { Layout } from './scenario.ts'

/**
 * The default duration of a kill or freeze of the node that the client is connected to. Such a fault must end by
 * itself, because the client cannot request a repair through that node.
 */
export const OWN_FAULT_MS = 5000
/**
 * A request to inject a fault may arrive through the very node that the fault will hit. The fault is then delayed by at
 * most this many ms, so that the node can deliver the response first.
 */
export const DELIVERY_MS_MAX = 1000
/** The lab's background consistency check stops when no client has sent a request to the lab for this many ms. */
export const UNWATCHED_MS_MAX = 30_000
/** Beyond this number, the oldest faults that have ended are forgotten. */
export const FAULTS_MAX = 200
/** A write that began up to this long before a fault may still have been in flight, and so be affected by the fault. */
const IN_FLIGHT_MS = 100

const STATE_BY_KIND = { kill: 'killed', freeze: 'frozen', cut: 'cut' } as const
const BEGUN = { kill: 'is killed', freeze: 'is frozen', cut: 'is isolated' } as const
const ENDED = { kill: 'is started again', freeze: 'is thawed', cut: 'is reconnected' } as const

/**
 * The state of a node's process. `running` means that the node's ports are listening. `by_hand` means that a user
 * started the process, not the lab.
 */
export type ProcessState = Extract<LabNodeState, 'starting' | 'running' | 'stopped' | 'by_hand'>

export interface Processes {
  stateOf(name: string): ProcessState
  /**
   * A note for the user: why the node exited unexpectedly, or that it was started by hand and the lab cannot control
   * it.
   */
  noteOf(name: string): string | undefined
  kill(name: string): void
  /** Starts a node that has stopped or was killed, as soon as its old process is gone. */
  restart(name: string): void
  freeze(name: string, isFrozen: boolean): void
  send(name: string, message: ToNode): void
}

export interface LabWorld extends Clock {
  readonly layout: Layout
  readonly processes: Processes
  /** False on Windows, which has no SIGSTOP. */
  readonly canFreeze: boolean
  readonly newClient: () => ClusterClient
  readonly say: (line: string) => void
}

type Entry = { -readonly [Field in keyof Fault]: Fault[Field] }

interface ActiveFault {
  readonly fault: Entry
  timer: Timer | undefined
  /**
   * Set while the fault waits to be injected: the id of the call that requested it. The client sent that call through
   * the very node that the fault will hit, so the node must deliver the response first.
   */
  awaitedId: number | undefined
}

const rejected = (reason: string): KvErrorDetail => ({ code: 'change_rejected', reason })

/**
 * The fault lab in the supervisor process of `gokeydb local`. It executes the lab requests that nodes forward to it,
 * and records the injected faults (`DESIGN.md`).
 */
export class FaultLab {
  readonly #world: LabWorld
  readonly #startMs: number
  readonly #activeFaults = new Map<string, ActiveFault>()
  #faults: Entry[] = []
  #check: ConsistencyCheckWorkload | undefined
  #unwatched: Timer | undefined
  #isStopping = false

  constructor(world: LabWorld) {
    this.#world = world
    this.#startMs = world.nowMs()
  }

  /** Handles a message that the process of node `from` has sent over its IPC channel. */
  receive(from: string, message: unknown): void {
    if (!isLabMessage<ToSupervisor>(message)) return
    if (message.lab === 'call') {
      this.#world.processes.send(from, {
        lab: 'response',
        id: message.id,
        response: this.#respond(from, message.id, message.call)
      })
    } else {
      const active = this.#activeFaults.get(from)
      if (active?.awaitedId === message.id) this.#inject(active)
    }
  }

  /** To be called after a node's process has ended, for whatever reason. */
  onExit(name: string): void {
    if (this.#isStopping || this.#world.processes.stateOf(name) !== 'stopped') return
    const active = this.#activeFaults.get(name)
    if (active !== undefined && active.fault.kind !== 'kill') this.#forget(active)
    const isRepairDue = [...this.#activeFaults.values()].some(({ fault }) => fault.dueAtMs !== null)
    if (!isRepairDue && !this.#world.layout.names.some((each) => this.#canRelay(each))) this.#repairAll()
  }

  /**
   * To be called before the nodes are stopped. Resumes frozen nodes and reconnects isolated ones, so that they can shut
   * down cleanly.
   */
  stop(): void {
    this.#isStopping = true
    this.#unwatched?.cancel()
    this.#check?.abort()
    for (const active of this.#activeFaults.values()) {
      if (active.fault.kind === 'kill') this.#forget(active)
      else this.#repair(active)
    }
  }

  #respond(from: string, id: number, call: LabCall): LabResponse {
    if (this.#isStopping) return { kind: 'failed', detail: { code: 'stopping' } }
    this.#unwatched?.cancel()
    this.#unwatched = this.#world.after(UNWATCHED_MS_MAX, () => {
      this.#check?.finish()
    })
    for (const [name, active] of this.#activeFaults)
      if (this.#world.processes.stateOf(name) === 'by_hand') this.#forget(active)
    if (call.do === 'scenario') return this.#scenario(call.partitions)
    const detail = this.#execute(from, id, call)
    return detail === undefined ? { kind: 'report', report: this.#report(from) } : { kind: 'failed', detail }
  }

  #execute(from: string, id: number, call: Exclude<LabCall, { readonly do: 'scenario' }>): KvErrorDetail | undefined {
    const { names } = this.#world.layout
    const node = 'node' in call ? call.node : undefined
    if (node !== undefined && !names.includes(node)) {
      const reason = `must be one of the nodes that "gokeydb local" has started: ${names.join(', ')}`
      return { code: 'bad_request', field: 'node', reason }
    }
    if (node !== undefined && this.#stateOf(node) === 'by_hand')
      return rejected(this.#world.processes.noteOf(node) ?? '')
    switch (call.do) {
      case 'fault':
        return this.#cause(call, call.node === from ? id : undefined)
      case 'start-check':
        return this.#startCheck()
      case 'repair':
        if (call.node === undefined) this.#repairAll()
        else this.#repairNode(call.node)
        break
      case 'stop-check':
        this.#check?.finish()
        break
      case 'clear':
        this.#faults = this.#faults.filter(({ endedAtMs }) => endedAtMs === null)
        break
      case 'report':
        break
      default:
        unreachable(call)
    }
    return undefined
  }

  /**
   * Injects a fault into a node, or returns why the fault is rejected.
   * @param ownId the id of the request for this fault, if that request arrived through the affected node itself
   */
  #cause(
    { kind, node, forMs }: Extract<LabCall, { readonly do: 'fault' }>,
    ownId: number | undefined
  ): KvErrorDetail | undefined {
    const error = this.#validateFault(kind, node)
    if (error !== undefined) return rejected(error)
    const isLastRelay =
      ownId !== undefined || !this.#world.layout.names.some((name) => name !== node && this.#canRelay(name))
    const atMs = this.#nowMs()
    const lastsMs = forMs ?? (kind !== 'cut' && isLastRelay ? OWN_FAULT_MS : undefined)
    const dueAtMs = lastsMs === undefined ? null : atMs + lastsMs
    const fault = { kind, node, atMs, endedAtMs: null, dueAtMs, pauseMs: null }
    const active: ActiveFault = { fault, timer: undefined, awaitedId: kind === 'cut' ? undefined : ownId }
    this.#activeFaults.set(node, active)
    this.#faults.push(fault)
    const oldest = this.#faults.findIndex(({ endedAtMs }) => endedAtMs !== null)
    if (this.#faults.length > FAULTS_MAX && oldest !== -1) this.#faults.splice(oldest, 1)
    if (active.awaitedId === undefined) this.#inject(active)
    else
      active.timer = this.#world.after(DELIVERY_MS_MAX, () => {
        this.#inject(active)
      })
    return undefined
  }

  #validateFault(kind: FaultKind, node: string): string | undefined {
    const state = this.#stateOf(node)
    if (kind === 'freeze' && !this.#world.canFreeze) return 'this operating system cannot freeze a process'
    if (state === 'running' || (state === 'starting' && kind === 'kill')) return undefined
    return state === 'starting'
      ? `${node} is still starting; try again in a moment`
      : `${node} is ${state === 'cut' ? 'isolated' : state}; repair it first`
  }

  #inject(active: ActiveFault): void {
    const { processes, say, after } = this.#world
    const { kind, node, atMs, dueAtMs } = active.fault
    active.timer?.cancel()
    active.awaitedId = undefined
    say(`lab: ${node} ${BEGUN[kind]}${dueAtMs === null ? '' : ` for ${(dueAtMs - atMs) / 1000} s`}`)
    if (kind === 'kill') processes.kill(node)
    else if (kind === 'freeze') processes.freeze(node, true)
    else processes.send(node, { lab: 'cut', isCut: true })
    active.timer =
      dueAtMs === null
        ? undefined
        : after(Math.max(0, dueAtMs - this.#nowMs()), () => {
            this.#repair(active)
          })
  }

  #repairAll(): void {
    for (const active of this.#activeFaults.values()) this.#repair(active)
  }

  #repairNode(node: string): void {
    const active = this.#activeFaults.get(node)
    if (active !== undefined) this.#repair(active)
    else if (this.#stateOf(node) === 'stopped') this.#world.processes.restart(node)
  }

  #repair(active: ActiveFault): void {
    const { processes, say } = this.#world
    const { kind, node } = active.fault
    this.#forget(active)
    if (active.awaitedId !== undefined || processes.stateOf(node) === 'by_hand') return
    say(`lab: ${node} ${ENDED[kind]}`)
    if (kind === 'kill') processes.restart(node)
    else if (kind === 'freeze') processes.freeze(node, false)
    else processes.send(node, { lab: 'cut', isCut: false })
  }

  #forget({ fault, timer }: ActiveFault): void {
    timer?.cancel()
    fault.endedAtMs = this.#nowMs()
    this.#activeFaults.delete(fault.node)
  }

  #startCheck(): KvErrorDetail | undefined {
    const { nowMs, after, newClient } = this.#world
    const state = this.#check?.report().state
    if (state === 'finishing' || state === 'cleaning')
      return rejected('the last check is still deleting its keys; try again when all partitions take writes')
    if (state === 'running') return undefined
    const onWaited = this.#notePause.bind(this)
    const world = { nowMs, after, client: newClient(), nodes: () => this.#nodes(), onWaited }
    this.#check = new ConsistencyCheckWorkload(world, `gokeydb-lab:${randomBytes(4).toString('hex')}:`)
    return undefined
  }

  /**
   * Attributes a write outage that began at `sinceMs` to the fault that most recently began or ended before it. A fault
   * that has ended is considered only for another `SETTLE_MS`, and only if an outage was already attributed to it.
   * A fault that begins during the outage gets its rest.
   */
  #notePause(sinceMs: number): void {
    const beganMs = sinceMs - this.#startMs
    let cause: Entry | undefined
    let causeMs = -Infinity
    for (const fault of this.#faults) {
      if (fault.atMs > beganMs + IN_FLIGHT_MS) fault.pauseMs = Math.max(fault.pauseMs ?? 0, this.#nowMs() - fault.atMs)
      const endedAtMs = fault.endedAtMs ?? Infinity
      if (
        fault.atMs > Math.min(beganMs + IN_FLIGHT_MS, this.#nowMs()) ||
        endedAtMs + (fault.pauseMs === null ? 0 : SETTLE_MS) < beganMs
      )
        continue
      const changedMs = endedAtMs <= beganMs ? endedAtMs : fault.atMs
      if (changedMs >= causeMs) [cause, causeMs] = [fault, changedMs]
    }
    if (cause !== undefined) cause.pauseMs = Math.max(cause.pauseMs ?? 0, Math.round(this.#world.nowMs() - sinceMs))
  }

  #scenario(partitions: number | undefined): LabResponse {
    const layout = { ...this.#world.layout, partitions: partitions ?? this.#world.layout.partitions }
    const error = scenarioError(layout, this.#faults)
    return error === undefined
      ? { kind: 'scenario', yaml: scenarioYaml(layout, this.#faults, this.#nowMs()) }
      : { kind: 'failed', detail: rejected(error) }
  }

  #report(node: string): LabReport {
    return {
      available: true,
      node,
      nowMs: this.#nowMs(),
      ownFaultSeconds: OWN_FAULT_MS / 1000,
      nodes: this.#nodes(),
      faults: this.#faults,
      check: this.#check?.report() ?? null,
      scenarioError: scenarioError(this.#world.layout, this.#faults) ?? null
    }
  }

  #nodes(): LabReport['nodes'] {
    const { layout, processes } = this.#world
    return layout.names.map((name) => ({ name, state: this.#stateOf(name), note: processes.noteOf(name) ?? null }))
  }

  #stateOf(name: string): LabNodeState {
    const kind = this.#activeFaults.get(name)?.fault.kind
    return kind === undefined ? this.#world.processes.stateOf(name) : STATE_BY_KIND[kind]
  }

  /** Whether the node `name` can forward a client's calls to the fault lab, now or as soon as it has started. */
  #canRelay(name: string): boolean {
    const state = this.#stateOf(name)
    return state === 'running' || state === 'starting' || state === 'cut'
  }

  #nowMs(): number {
    return Math.round(this.#world.nowMs() - this.#startMs)
  }
}
