import { outcomeByCode } from '../../../base/index.ts'
import { isReadOnly, type Transaction } from '../../../../protocols/kv/index.ts'
import { rejectCall } from '../../../ports/index.ts'
import type {
  ProgramResponse,
  ProgramRequest,
  StoreCall,
  StoreOptions,
  TransactionResponse
} from '../../../ports/index.ts'
import { BlockingCommandRunner } from './programs/blocking-command-runner.ts'
import { failure, type CallContext } from './bucket-requests.ts'
import { ClearOperation } from './clear.ts'
import { count } from './count.ts'
import { LostMessageReporter } from './programs/lost-message-reporter.ts'
import type { CommandBatcher } from './programs/command-batcher.ts'
import { ProgramDispatcher, stepBucket, type OptimisticReader } from './programs/program-dispatcher.ts'
import { ReceiptClock } from './receipt-clock.ts'
import { ScanExecutor } from './scan-executor.ts'
import { transact, tryFastPath } from './transact.ts'
import { writeBlock } from './write-block.ts'

/** Routes each call of `StoreApi`, such as a transaction or a scan, to the component that executes it. */
export class StoreCallDispatcher {
  readonly blocked: BlockingCommandRunner
  readonly #lostMessages: LostMessageReporter
  readonly batcher: CommandBatcher
  readonly #receipts: ReceiptClock
  readonly #node: CallContext
  readonly #programs: ProgramDispatcher
  readonly #scans: ScanExecutor

  /** @param reportLoss tells all Pub/Sub subscribers that they may have missed messages */
  constructor(node: CallContext, readOptimistically: OptimisticReader, reportLoss: () => void) {
    this.#node = node
    this.#receipts = new ReceiptClock(node.time, node.replicas.queues, node.timers)
    this.#programs = new ProgramDispatcher(node, readOptimistically)
    this.batcher = this.#programs.batcher
    this.blocked = new BlockingCommandRunner(node, this.#programs)
    this.#lostMessages = new LostMessageReporter(node, reportLoss)
    this.#scans = new ScanExecutor(node)
  }

  take(call: StoreCall): void {
    const node = this.#node
    switch (call.call) {
      case 'transact': {
        const { transaction, options } = call
        const respond = node.responses.defer(call.respond, call)
        if (!tryFastPath(node, transaction, options, respond)) this.#transact(transaction, options, respond)
        return
      }
      case 'run':
        this.#run(call.request, call.options, node.responses.defer(call.respond, call))
        return
      case 'run-blocking':
        this.blocked.begin(call.request, call.options, node.responses.defer(call.respond, call))
        return
      case 'cancel-blocking':
        this.blocked.cancel(call.request)
        return
      case 'block':
        writeBlock(node, call.block, call.options, node.responses.defer(call.respond, call))
        return
      case 'scan':
        this.#scans.scan(call.request, call.options, node.responses.defer(call.respond, call))
        return
      case 'clear':
        new ClearOperation(node, this.#scans, call.options, node.responses.defer(call.respond, call)).begin(
          call.request
        )
        return
      case 'count':
        count(node, call.database, call.options, node.responses.defer(call.respond, call))
        return
      default:
        rejectCall(call, { code: 'not_implemented', feature: call.call })
    }
  }

  #transact(transaction: Transaction, options: StoreOptions, callback: (result: TransactionResponse) => void): void {
    const node = this.#node
    if (transaction.idempotencyKey === undefined || transaction.deadlineMs !== undefined || isReadOnly(transaction))
      return transact(node, transaction, options, callback)
    const receivedMs = this.#receipts.date(node.turn.nowMs, options.connectionAgeMs)
    if (typeof receivedMs === 'number') transact(node, { ...transaction, receivedMs }, options, callback)
    else callback(failure(receivedMs))
  }

  #run(request: ProgramRequest, options: StoreOptions, callback: (result: ProgramResponse) => void): void {
    const step = request.steps[0]
    if (step?.idempotency !== undefined && step.idempotency.deadlineMs === undefined) {
      const receivedMs = this.#receipts.date(this.#node.turn.nowMs, options.connectionAgeMs)
      if (typeof receivedMs !== 'number') return callback(failure(receivedMs))
      const idempotency = { ...step.idempotency, receivedMs }
      request = { ...request, steps: request.steps.with(0, { ...step, idempotency }) }
    }
    if ((request.scripts?.length ?? 0) === 0 && request.hasMessages !== true)
      return this.#programs.run(request, options, callback)
    this.#programs.run(request, options, (result) => {
      if (result.kind === 'failed' && outcomeByCode[result.detail.code] === 'unknown') {
        if (this.#programs.coordinated.has(request)) this.#lostMessages.addCoordinated()
        else this.#lostMessages.add(stepBucket(request.database, request.steps[0]))
      }
      callback(result)
    })
  }
}
