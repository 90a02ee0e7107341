import { outcomeByCode } from '../../src/base/index.js'
import type { KvErrorCode, PeerId } from '../../src/base/index.js'
import type {
  BlockAnswer,
  BlockingRequest,
  ClearAnswer,
  ClearRequest,
  CountAnswer,
  ProgramAnswer,
  ProgramRequest,
  ScanAnswer,
  ScanRequest,
  ExportAnswer,
  ExportRequest,
  StoreApi,
  StoreOptions,
  TransactionAnswer
} from '../../src/ports/index.js'
import type { Block, Transaction } from '../../protocols/kv/index.js'
import type { VirtualNode, World } from '../world/world.js'
import { DEADLINE_MS_MAX } from './model/blocks.js'
import { show } from './text.js'
import { trueWallMs } from './wall-time.js'

type Answer = TransactionAnswer | BlockAnswer | ScanAnswer | ClearAnswer | CountAnswer | ExportAnswer | ProgramAnswer

/** One request of a client, and its response. */
export interface Call<Request = unknown, Answered extends Answer = Answer> {
  readonly number: number
  readonly request: Request
  readonly isLocal: boolean
  readonly through: string
  readonly peer: PeerId
  readonly calledUs: number
  /** Infinity as long as there is no response. */
  returnedUs: number
  /** Stays undefined if the process ends before it responds. */
  answer: Answered | undefined
}

export type TransactionCall = Call<Transaction, TransactionAnswer>
export type BlockCall = Call<Block, BlockAnswer>
/** A blocking command is a program of one step. `isRead` says that it is not logged. */
export type SentProgram = ProgramRequest & { readonly bucket: number; readonly isRead: boolean }
export type ProgramCall = Call<SentProgram, ProgramAnswer>
export type ScanCall = Call<ScanRequest, ScanAnswer>
export type ClearCall = Call<ClearRequest, ClearAnswer>
export type CountCall = Call<number, CountAnswer>

/**
 * `succeeded`: it has a result. `unchanged`: it failed, and was certainly not applied. `unknown`: it may have been
 * applied, but at most once.
 */
export function outcomeOf({ answer }: Call): 'succeeded' | 'unchanged' | 'unknown' {
  if (answer === undefined) return 'unknown'
  return answer.kind === 'failed' ? outcomeByCode[answer.detail.code] : 'succeeded'
}

export const describeCall = ({ number, request, isLocal, through, calledUs, returnedUs, answer }: Call): string =>
  `#${number} ${isLocal ? 'local ' : ''}${show(request)} through ${through} at ${calledUs / 1000} ms, ${answer === undefined ? 'no response' : `completed at ${returnedUs / 1000} ms with ${show(answer)}`}`

/** Error codes that indicate a bug in the store, because the workloads send only valid requests. */
export const NEVER_DESERVED: ReadonlySet<KvErrorCode> = new Set([
  'internal',
  'bad_request',
  'keys_apart',
  'batch_too_large',
  'key_too_large',
  'value_too_large',
  'not_implemented'
])

/** The one exception to `NEVER_DESERVED`: some blocks deliberately have a deadline that is too far ahead. */
const isRightlyRefused = ({ request, answer, calledUs }: Call): boolean =>
  answer?.kind === 'failed' &&
  answer.detail.code === 'bad_request' &&
  ((request as Partial<Block>).deadlineMs ?? 0) > trueWallMs(calledUs) + DEADLINE_MS_MAX

/** Sends the workloads' requests to nodes, and records them with their responses and times. */
export class StoreClients {
  readonly transactions: TransactionCall[] = []
  readonly blocks: BlockCall[] = []
  readonly programs: ProgramCall[] = []
  readonly pages: ScanCall[] = []
  readonly clears: ClearCall[] = []
  readonly counts: CountCall[] = []
  readonly #world: World
  readonly #broken: (text: string) => void
  /** The calls in flight, each with its node and the function that ends it. */
  readonly #waiting = new Map<Call, { readonly node: VirtualNode; readonly over: () => void }>()
  readonly #blocking = new Set<Call>()
  #count = 0
  #lastFailed: Call | undefined

  /** @param broken called when a client sees something that the API does not allow */
  constructor(world: World, broken: (text: string) => void) {
    this.#world = world
    this.#broken = broken
  }

  /** The last call that failed, as text. It tells why a client is stuck. */
  get lastFailure(): string {
    return this.#lastFailed === undefined ? 'no request has failed' : describeCall(this.#lastFailed)
  }

  /** Number of calls in flight, excluding blocking commands, which may wait for ever. */
  get waitingCount(): number {
    return this.#waiting.size - this.#blocking.size
  }

  /**
   * In this method and the next seven, `over` is called in an event of its own, when the response has arrived or the
   * process has ended.
   */
  transact(
    node: VirtualNode,
    request: Transaction,
    options: StoreOptions,
    over: (call: TransactionCall) => void
  ): void {
    this.transactions.push(
      this.#send(node, request, options, over, (store, answer) => {
        store.transact(request, options, answer)
      })
    )
  }

  writeBlock(node: VirtualNode, request: Block, options: StoreOptions, over: (call: BlockCall) => void): void {
    this.blocks.push(
      this.#send(node, request, options, over, (store, answer) => {
        store.writeBlock(request, options, answer)
      })
    )
  }

  run(node: VirtualNode, request: SentProgram, options: StoreOptions, over: (call: ProgramCall) => void): void {
    this.programs.push(this.#send(node, request, options, over, (store, answer) => store.run(request, options, answer)))
  }

  runBlocking(
    node: VirtualNode,
    request: SentProgram & BlockingRequest,
    options: StoreOptions,
    over: (call: ProgramCall) => void
  ): { readonly call: ProgramCall; readonly cancel: () => void } {
    let cancel: (() => void) | undefined
    const call = this.#send<SentProgram, ProgramAnswer>(node, request, options, over, (store, answer) => {
      cancel = store.runBlocking(request, options, answer)
    })
    this.programs.push(call)
    if (this.#waiting.has(call)) this.#blocking.add(call)
    return { call, cancel: () => void (this.#waiting.has(call) && cancel?.()) }
  }

  scan(node: VirtualNode, request: ScanRequest, options: StoreOptions, over: (call: ScanCall) => void): void {
    this.pages.push(
      this.#send(node, request, options, over, (store, answer) => {
        store.scan(request, options, answer)
      })
    )
  }

  clear(node: VirtualNode, request: ClearRequest, options: StoreOptions, over: (call: ClearCall) => void): void {
    this.clears.push(
      this.#send(node, request, options, over, (store, answer) => {
        store.clear(request, options, answer)
      })
    )
  }

  countKeys(node: VirtualNode, database: number, options: StoreOptions, over: (call: CountCall) => void): void {
    this.counts.push(
      this.#send(node, database, options, over, (store, answer) => {
        store.count(database, options, answer)
      })
    )
  }

  export(
    node: VirtualNode,
    request: ExportRequest,
    options: StoreOptions,
    over: (call: Call<ExportRequest, ExportAnswer>) => void
  ): void {
    this.#send(node, request, options, over, (store, answer) => {
      store.export(request, options, answer)
    })
  }

  #send<Request, Answered extends Answer>(
    node: VirtualNode,
    request: Request,
    options: StoreOptions,
    over: (call: Call<Request, Answered>) => void,
    ask: (store: StoreApi, answer: (answer: Answered) => void) => void
  ): Call<Request, Answered> {
    const { events } = this.#world
    const call: Call<Request, Answered> = {
      number: this.#count++,
      request,
      isLocal: options.consistency === 'local',
      through: node.name,
      peer: node.peer,
      calledUs: events.nowUs,
      returnedUs: Infinity,
      answer: undefined
    }
    const end = (): void => {
      this.#waiting.delete(call)
      this.#blocking.delete(call)
      events.after(1, () => {
        over(call)
      })
    }
    const store = node.clientStore
    if (store === undefined) throw new Error(`${node.name} takes no requests`)
    this.#waiting.set(call, { node, over: end })
    ask(store, (answer) => {
      if (!this.#waiting.has(call)) return this.#broken(`${describeCall(call)} got a second response: ${show(answer)}`)
      call.answer = answer
      call.returnedUs = events.nowUs
      if (answer.kind === 'failed') this.#lastFailed = call
      if (answer.kind === 'failed' && answer.detail.code === 'value_lost') this.#world.onValueLost(answer.detail.key)
      if (answer.kind === 'failed' && NEVER_DESERVED.has(answer.detail.code) && !isRightlyRefused(call))
        this.#broken(describeCall(call))
      end()
    })
    return call
  }

  /** A process has ended: its in-flight requests get no response. */
  nodeEnded(node: VirtualNode): void {
    for (const waiting of this.#waiting.values()) if (waiting.node === node) waiting.over()
  }
}
