import { overloaded } from '../../../../base/index.ts'
import type { Bucket, KvErrorDetail, Revision } from '../../../../base/index.ts'
import { bucketOf } from '../../../../core/placement/index.ts'
import { bytesOf, encodeReply, NO_ARRAY } from '../../../../core/redis/index.ts'
import { VALUE_TYPES, WAIT_KEY_COUNT_MAX } from '../../../../../protocols/kv/index.ts'
import type { ByteString, ProgramStep, WaitQuery } from '../../../../../protocols/kv/index.ts'
import { validateKey } from '../../../../ports/index.ts'
import type { BlockingRequest, ProgramResponse, StoreOptions } from '../../../../ports/index.ts'
import type { ClientRequest } from '../../requests/client-request.ts'
import { failure } from '../bucket-requests.ts'
import type { CallContext } from '../bucket-requests.ts'
import { stepBucket } from './program-dispatcher.ts'
import type { ProgramDispatcher } from './program-dispatcher.ts'

/**
 * A blocked command renews its wait at the master after this many ms. The renewal fails if the client's permissions
 * have been revoked.
 */
const WAIT_MS_MAX = 60_000
const CANCEL_TIMEOUT_MS = 1000
const STOPPED: KvErrorDetail = { code: 'stopping' }
const TOO_SLOW: KvErrorDetail = { code: 'read_timeout', reason: "the master's offers expired before they were claimed" }
/**
 * After the master has offered an element to a blocked command, the command waits this many turns before it pops the
 * element, so that an earlier disconnect of its client is noticed first. Sockets are polled between turns, and one
 * with unread data reports its close only at the second poll.
 */
const CLAIM_DELAY_TURNS = 2

/** Whether a blocking command consumes nothing (`XREAD`), so that the master need not reserve an element for it. */
const isRead = ({ type, group }: BlockingRequest): boolean => type === 'stream' && group === undefined

/** A blocking command's wait at one master. */
interface Wait {
  readonly bucket: Bucket
  readonly keys: readonly ByteString[]
  readonly ticket: number
  /** The query, while it is in flight. */
  request: ClientRequest | undefined
  /** Whether the master may have the command in its queues. */
  isQueued: boolean
}

/** One blocking command, from its arrival to its response. */
interface BlockedCommand {
  readonly request: BlockingRequest
  readonly options: StoreOptions
  readonly callback: (response: ProgramResponse) => void
  /** The wait for all keys, while one partition can run the command. Its ticket is that of the command. */
  readonly whole: Wait
  /** Otherwise, there is a wait for each bucket. Empty if the keys have a common tag. */
  readonly byBucket: readonly Wait[]
  /** How many queries the command counts against the limit on blocked commands. */
  waitCount: number
  readonly arrivedMs: number
  step: ProgramStep
  /** For a blocking stream read: the revision at which it last found nothing. It waits for a later write. */
  after: Revision | undefined
  /** False while the command is being executed, and once it has ended. */
  isWaiting: boolean
  /** Whether the transaction coordinator has found nothing for the command. A timeout is linearized at that instant. */
  hasFoundNothing: boolean
  /** The epoch of a map that has proved outdated: it has one partition, but the command needed the coordinator. */
  staleEpoch: number | undefined
  isCancelled: boolean
  /**
   * When this command began to miss the master's time-limited offers of an element, by trying to pop too late.
   * Undefined if it is not missing them.
   */
  lateSinceMs: number | undefined
}

const NO_WAITS: readonly Wait[] = []

/**
 * Executes blocking Redis commands such as `BLPOP` (`StoreApi.runBlocking`). A command waits at the partition's master
 * as a read-only request, without a write sequence number. When the master reports that an element is available, this
 * node sends the command as an ordinary write. So an element is only taken for a client that is still connected
 * (`../../../partitions/replicas/DESIGN.md`, "Blocking commands").
 */
export class BlockingCommandRunner {
  readonly #node: CallContext
  readonly #programs: ProgramDispatcher
  readonly #all = new Map<BlockingRequest, BlockedCommand>()
  /** The claims and confirmations that wait for `CLAIM_DELAY_TURNS`, oldest first. */
  readonly #delayed: Array<{ readonly run: () => void; readonly dueTurn: number }> = []
  /** The tickets of the commands that are being executed, and are not cancelled. */
  readonly #claiming = new Set<number>()
  /** How many queries the blocked commands may have in flight. */
  #waitCount = 0
  #turnCount = 0

  constructor(node: CallContext, programs: ProgramDispatcher) {
    this.#node = node
    this.#programs = programs
  }

  get count(): number {
    return this.#all.size
  }

  begin(request: BlockingRequest, options: StoreOptions, callback: (response: ProgramResponse) => void): void {
    const error = this.#validate(request)
    if (error !== undefined) return callback(failure(error))
    const { database, step } = request
    const blocked: BlockedCommand = {
      request,
      options: { ...options, waitEndMs: this.#node.turn.nowMs + request.waitMs },
      callback,
      whole: this.#createWait(stepBucket(database, step), request.keys),
      byBucket: request.hasUntaggedKeys === true ? this.#divideWait(request) : NO_WAITS,
      waitCount: 0,
      arrivedMs: this.#node.turn.nowMs,
      step,
      after: undefined,
      isWaiting: false,
      hasFoundNothing: false,
      staleEpoch: undefined,
      isCancelled: false,
      lateSinceMs: undefined
    }
    this.#all.set(request, blocked)
    this.#countWaits(blocked)
    this.#start(blocked)
  }

  #createWait(bucket: Bucket, keys: readonly ByteString[]): Wait {
    return { bucket, keys, ticket: this.#node.gateway.nextId(), request: undefined, isQueued: false }
  }

  #divideWait({ database, keys }: BlockingRequest): Wait[] {
    const byBucket = new Map<Bucket, ByteString[]>()
    for (const key of keys) byBucket.getOrInsert(bucketOf(bytesOf(key), database), []).push(key)
    return Array.from(byBucket, ([bucket, own]) => this.#createWait(bucket, own))
  }

  /** Whether the command needs the transaction coordinator at the moment. */
  #isCoordinated({ byBucket, staleEpoch }: BlockedCommand): boolean {
    if (byBucket.length === 0) return false
    return !this.#node.cluster.isSinglePartition || staleEpoch === this.#node.cluster.epoch
  }

  #countWaits(blocked: BlockedCommand): void {
    const count = this.#isCoordinated(blocked) ? blocked.byBucket.length : 1
    this.#waitCount += count - blocked.waitCount
    blocked.waitCount = count
  }

  #start(blocked: BlockedCommand): void {
    // Stream reads run once before they wait: `XREAD` to find its start position, `XREADGROUP` to find its consumer.
    if (blocked.request.type === 'stream') this.#try(blocked, true)
    else this.#wait(blocked)
  }

  #validate({ keys }: BlockingRequest): KvErrorDetail | undefined {
    // Blocked commands get half of the request limit. The rest is for the commands that will wake them.
    if (2 * this.#waitCount >= this.#node.options.tuning.requestsMax)
      return overloaded(`${this.#all.size} commands are blocked`)
    if (keys.length > WAIT_KEY_COUNT_MAX)
      return { code: 'bad_request', field: 'keys', reason: `a command can wait for at most ${WAIT_KEY_COUNT_MAX}` }
    let error: KvErrorDetail | undefined
    for (const key of keys) error ??= validateKey(bytesOf(key))
    return error
  }

  /**
   * Cancels a blocked command such as `BLPOP`, which then fails with the error `stopping`. If the command's attempt to
   * pop is already in flight and finds an element, the command succeeds instead.
   */
  cancel(request: BlockingRequest): void {
    const blocked = this.#all.get(request)
    if (blocked === undefined || blocked.isCancelled) return
    blocked.isCancelled = true
    this.#claiming.delete(blocked.whole.ticket)
    if (blocked.isWaiting) this.#end(blocked, failure(STOPPED))
  }

  /** Cancels all blocked commands, before the node stops. */
  cancelAll(): void {
    for (const request of this.#all.keys()) this.cancel(request)
  }

  /**
   * Retries the blocking commands (such as `BLPOP`) for which the master has announced an available element, if their
   * retry is due. To be called after the turn has handled its pending inputs, because those may cancel commands.
   */
  sendClaims(): void {
    for (let next = this.#delayed[0]; next !== undefined && next.dueTurn <= this.#turnCount; next = this.#delayed[0]) {
      this.#delayed.shift()
      next.run()
    }
  }

  /** Calls `done` with those of the tickets whose commands are being executed for a client that has not left. */
  confirmClaims(tickets: readonly number[], done: (confirmed: readonly number[]) => void): void {
    this.#delay(() => done(tickets.filter((ticket) => this.#claiming.has(ticket))))
  }

  #delay(run: () => void): void {
    this.#delayed.push({ run, dueTurn: this.#turnCount + CLAIM_DELAY_TURNS })
  }

  /**
   * To be called at the end of each turn. Counts it, and schedules another one if a woken command, such as `BLPOP`, has
   * yet to take its element.
   */
  endTurn(): void {
    this.#turnCount++
    if (this.#delayed.length > 0) this.#node.scheduler.requestTurn()
  }

  #acceptOffer(blocked: BlockedCommand): void {
    // A command that pops an element is delayed briefly, to notice first if its client has disconnected. A stream read
    // removes nothing, so it runs at once.
    if (isRead(blocked.request)) this.#try(blocked)
    else this.#delay(() => this.#try(blocked))
  }

  #acceptRenewedOffer(blocked: BlockedCommand): void {
    const { nowMs } = this.#node.turn
    blocked.lateSinceMs ??= nowMs
    if (nowMs - blocked.lateSinceMs < blocked.options.timeoutMs) this.#acceptOffer(blocked)
    else this.#end(blocked, failure(TOO_SLOW))
  }

  #leftMs({ request, arrivedMs }: BlockedCommand): number {
    return Math.max(0, Math.ceil(arrivedMs + request.waitMs - this.#node.turn.nowMs))
  }

  #query(blocked: BlockedCommand, wait: Wait, waitMs: number, timeoutMs: number): WaitQuery {
    const { request, after, arrivedMs } = blocked
    return {
      kind: 'wait',
      database: request.database,
      keys: wait.keys.map((key) => ({ key: bytesOf(key) })),
      typeTag: VALUE_TYPES.indexOf(request.type),
      after,
      group: request.group,
      peer: this.#node.gateway.self,
      ticket: wait.ticket,
      arrivedBeforeMs: Math.round(this.#node.turn.nowMs - arrivedMs) + timeoutMs,
      endsBeforeMs: timeoutMs - waitMs,
      isRenewed: waitMs < this.#leftMs(blocked),
      isCoordinated: wait === blocked.whole || isRead(request) ? undefined : true
    }
  }

  /** Sends the waits that are not in flight. After a split or merge, it first ends those of the other form. */
  #wait(blocked: BlockedCommand): void {
    const { whole, byBucket } = blocked
    const isCoordinated = this.#isCoordinated(blocked)
    for (const wait of isCoordinated ? [whole] : byBucket) this.#leaveQueue(blocked, wait)
    this.#countWaits(blocked)
    blocked.isWaiting = true
    for (const wait of isCoordinated ? byBucket : [whole])
      if (blocked.isWaiting && wait.request === undefined) this.#sendWait(blocked, wait)
  }

  #sendWait(blocked: BlockedCommand, wait: Wait): void {
    const { gateway, turn } = this.#node
    const { options } = blocked
    const waitMs = Math.min(WAIT_MS_MAX, this.#leftMs(blocked))
    // Rounded up to seconds, because the gateway keeps a separate list of pending requests for each distinct timeout.
    const timeoutMs = 1000 * Math.ceil((waitMs + options.timeoutMs) / 1000)
    const query = this.#query(blocked, wait, waitMs, timeoutMs)
    wait.isQueued = true
    wait.request = gateway.query(
      wait.bucket,
      query,
      { timeoutMs, requester: options.requester, waitEndMs: options.waitEndMs },
      (found) => {
        wait.request = undefined
        // Ignoring a wake-up is safe: if the command sends this wait again, the master looks at the keys again.
        if (!blocked.isWaiting) return
        blocked.isWaiting = false
        if (found.kind === 'failed') return this.#end(blocked, found)
        if (found.result.isReady) return this.#acceptOffer(blocked)
        wait.isQueued = query.isRenewed
        if (wait === blocked.whole || this.#leftMs(blocked) > 0) this.#resume(blocked)
        else this.#onBucketTimeout(blocked)
      },
      turn.nowMs
    )
  }

  /**
   * Times a command out once all its waits have. They have found nothing at different instants, between which an element
   * may have moved from key to key. So an `EXISTS`, which takes no locks, has to confirm it.
   */
  #onBucketTimeout(blocked: BlockedCommand): void {
    const { request, options, step, byBucket } = blocked
    blocked.isWaiting = byBucket.some((wait) => wait.request !== undefined)
    if (blocked.isWaiting) return
    if (byBucket.length === 1 || blocked.hasFoundNothing) return this.#resume(blocked)
    const { database, protocol, keys } = request
    const exists = { database, protocol, steps: [{ ...step, commands: [['exists', ...keys]] }], hasUntaggedKeys: true }
    this.#programs.run(exists, { ...options, consistency: 'linearizable' }, (response) => {
      if (response.kind === 'failed') this.#end(blocked, response)
      else if (response.replies[0] === encodeReply(0, protocol)) this.#resume(blocked)
      else this.#acceptOffer(blocked)
    })
  }

  #try(blocked: BlockedCommand, isFirst = false): void {
    if (blocked.isCancelled) return this.#end(blocked, failure(STOPPED))
    const { request, options, step, whole } = blocked
    const { database, protocol } = request
    const isCoordinated = this.#isCoordinated(blocked)
    // An offer from before a split would delay other programs, because its claim goes elsewhere.
    if (isCoordinated) this.#leaveQueue(blocked, whole)
    const isOrdered = request.group !== undefined && !isFirst // the master waits for its offer to be claimed
    const program = { database, protocol, steps: [step], isOrdered, hasUntaggedKeys: isCoordinated }
    const onResult = (response: ProgramResponse): void => {
      this.#claiming.delete(whole.ticket)
      const isRerouted = !isCoordinated && this.#programs.coordinated.has(program)
      if (isRerouted) blocked.staleEpoch = this.#node.cluster.epoch
      whole.isQueued = !isCoordinated && (isRerouted || response.kind === 'failed' || response.stop !== undefined)
      if (response.kind === 'failed') return this.#end(blocked, response)
      if (response.stop?.kind === 'offer') return this.#acceptRenewedOffer(blocked)
      // The coordinator cannot tell that `XREADGROUP` has not blocked yet. Without a ticket, it gives the proper error.
      if (isFirst && (isCoordinated || isRerouted) && response.replies[0]?.startsWith('-UNBLOCKED') === true)
        return this.#programs.run(program, options, onResult)
      blocked.hasFoundNothing ||= isCoordinated // or else the command ends now
      // A null reply to `XREADGROUP` means that it has only created its consumer, so the command still has to wait.
      if (request.group !== undefined && response.replies[0] === encodeReply(NO_ARRAY, protocol))
        return this.#resume(blocked)
      if (response.stop?.kind !== 'blocked') return this.#end(blocked, response)
      blocked.lateSinceMs = undefined
      blocked.step = { ...step, commands: [response.stop.words] }
      if (isRead(request)) blocked.after = response.revision
      // The first attempt of `XREADGROUP` does not look for entries, so query the master even after the timeout.
      else if (isFirst && !blocked.isCancelled) return this.#wait(blocked)
      this.#resume(blocked)
    }
    this.#claiming.add(whole.ticket)
    this.#programs.run(program, options, onResult, whole.ticket)
  }

  /** Continues a blocking command (such as `BLPOP`) that found no element: it waits again, or times out. */
  #resume(blocked: BlockedCommand): void {
    if (blocked.isCancelled) return this.#end(blocked, failure(STOPPED))
    if (this.#leftMs(blocked) > 0) return this.#wait(blocked)
    const replies = [encodeReply(NO_ARRAY, blocked.request.protocol)]
    this.#end(blocked, {
      kind: 'ran',
      revision: 0 as Revision,
      hasOffers: false,
      replies,
      messages: [],
      stop: undefined
    })
  }

  /**
   * Removes a blocked command from a master's wait queue. Otherwise the master would offer it an element, wait in
   * vain for it to take the element, and then consider this node stalled.
   */
  #leaveQueue(blocked: BlockedCommand, wait: Wait): void {
    if (!wait.isQueued) return
    const { gateway, turn } = this.#node
    wait.isQueued = false
    if (wait.request !== undefined) gateway.withdraw(wait.request, STOPPED)
    const query = { ...this.#query(blocked, wait, 0, 0), keys: [], group: undefined }
    gateway.query(wait.bucket, query, { timeoutMs: CANCEL_TIMEOUT_MS }, () => {}, turn.nowMs)
  }

  #end(blocked: BlockedCommand, given: ProgramResponse): void {
    blocked.isWaiting = false
    this.#leaveQueue(blocked, blocked.whole)
    for (const wait of blocked.byBucket) this.#leaveQueue(blocked, wait)
    this.#all.delete(blocked.request)
    this.#waitCount -= blocked.waitCount
    blocked.callback(given)
  }
}
