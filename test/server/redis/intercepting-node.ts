import type { KvErrorDetail } from '../../../src/base/index.ts'
import { hasWrites } from '../../../src/core/redis/index.ts'
import type {
  ProgramRequest,
  MultiGetRequest,
  MultiGetValue,
  NodeApi,
  Requester,
  StoreApi
} from '../../../src/ports/index.ts'
import type { RedisNode } from '../../../src/server/redis/index.ts'
import type { Transaction } from '../../../protocols/kv/index.ts'
import type { World } from '../../../sim/world/world.ts'
import { until } from '../../waiting.ts'

/** A pending call to the store. */
export interface StoreCall {
  readonly kind: 'transact' | 'run' | 'scan' | 'clear' | 'count' | 'scripts'
  /** The transaction of a `transact` call. The node's plain `get` and `write` are shown as transactions too. */
  readonly transaction: Transaction | undefined
  /** The Redis commands (a program) that the call executes. Set only for a call of `run`. */
  readonly program: ProgramRequest | undefined
  readonly isWrite: boolean
  readonly requester: Requester | undefined
  /** Lets the store execute the call, and delivers the result. */
  pass(): void
  /** Lets the store execute the call. @returns a function that delivers the result */
  execute(): Promise<() => void>
  /** Fails the call without executing it. After `execute`, the failure replaces the store's result. */
  fail(detail: KvErrorDetail): void
  /** Completes the intercepted store call with `reply` as its result, in place of the real store's result. */
  reply(reply: unknown): void
}

/**
 * An intercepted call to `tryMultiGet`, the node's bulk read for a burst of consecutive `GET`s. The test completes it.
 */
export interface HeldBurst {
  readonly request: MultiGetRequest
  /** Passes this intercepted read on to the real node, and delivers the node's result. */
  pass(): void
  reply(values: readonly MultiGetValue[]): void
}

/**
 * How much simulated time must pass, in ms, for a blocked command such as `BLPOP` to be woken and to take its element.
 */
const WAKING_MS = 10

const pass = (call: StoreCall): void => {
  call.pass()
}

/**
 * One node of a simulated world, for servers that run in real time. The world runs only while the node has pending
 * calls, so its clock almost stands still. Every call but a blocking one goes through `onCall` first.
 */
export class InterceptingNode implements RedisNode {
  readonly world: World
  /** Decides what happens to each call. */
  onCall: (call: StoreCall) => void = pass
  /** The calls that `hold` has intercepted, oldest first. */
  readonly held: StoreCall[] = []
  /** How many store calls this node has received. */
  callCount = 0
  /** Commands with more words are too large to be atomic. Their calls are neither counted nor intercepted. */
  wordCountMax = Infinity
  #onBurst: ((burst: HeldBurst) => void) | undefined
  readonly #name: string
  #openCount = 0
  #blockedCount = 0
  #replies: Array<() => void> = []
  #isScheduled = false

  constructor(world: World, name = 'a') {
    this.#name = name
    this.world = world
  }

  /**
   * From now on, intercepts store calls and queues them in `held` instead of executing them. `which` selects the calls
   * to intercept; default: all.
   */
  hold(which: (call: StoreCall) => boolean = () => true): void {
    this.onCall = (call) => {
      if (which(call)) this.held.push(call)
      else call.pass()
    }
  }

  /** Waits for a held call, and removes it from `held`. */
  async nextHeld(): Promise<StoreCall> {
    await until('the store is called', () => this.held.length > 0)
    return this.held.shift()!
  }

  /**
   * Intercepts the next call to `tryMultiGet`, the node's bulk read for a burst of consecutive `GET`s. The test must
   * complete the call.
   */
  nextBurst(): Promise<HeldBurst> {
    return new Promise((resolve) => {
      this.#onBurst = resolve
    })
  }

  /** Stops intercepting: passes the held calls on to the store, and all later ones too. */
  release(): void {
    this.onCall = pass
    for (const call of this.held.splice(0)) call.pass()
  }

  /** Lets this many ms of the cluster's time pass. */
  advance(ms: number): void {
    const endUs = this.world.events.nowUs + ms * 1000
    while (this.world.events.step(endUs));
    if (this.#replies.length > 0) this.#schedule()
  }

  timeMs(): number {
    return this.#driver.timeMs(this.world.node(this.#name).clock.nowMs(this.world.events.nowUs))
  }

  readonly accessList: NodeApi['accessList'] = () => this.#driver.accessList()
  readonly isSinglePartition: NodeApi['isSinglePartition'] = () => this.#driver.isSinglePartition()
  readonly measurements: NodeApi['measurements'] = () => this.#driver.measurements()
  readonly status: NodeApi['status'] = () => this.#driver.status()
  readiness: NodeApi['readiness'] = () => this.#driver.readiness()
  members: NodeApi['members'] = () => this.#driver.members()
  readonly map: NodeApi['map'] = () => this.#driver.map()
  partitions: NodeApi['partitions'] = () => this.#driver.partitions()
  survey: NodeApi['survey'] = (request, callback) => {
    this.#driver.survey(request, callback)
    this.advance(1)
  }

  readonly namedClients: NodeApi['namedClients'] = (callback) => {
    this.#call('count', undefined, {}, callback, (told) => {
      this.#driver.namedClients(told)
    })
  }

  readonly kill: NodeApi['kill'] = (target, callback) => {
    this.#call('count', undefined, {}, callback, (told) => this.#driver.kill(target, told))
  }

  readonly keyspace: NodeApi['keyspace'] = (options, callback) => {
    this.#call('count', undefined, options, callback, (told) => this.#driver.keyspace(options, told))
  }

  recoveryCount: NodeApi['recoveryCount'] = () => this.#driver.recoveryCount()
  readonly loadedScripts: NodeApi['loadedScripts'] = () => this.#driver.loadedScripts()
  readonly changeScripts: NodeApi['changeScripts'] = (change, options, callback) => {
    this.#call('scripts', undefined, options, callback, (told) => this.#driver.changeScripts(change, options, told))
  }

  readonly refreshScripts: NodeApi['refreshScripts'] = (callback) => {
    this.#call('scripts', undefined, {}, callback, (told) => this.#driver.refreshScripts(told))
  }

  readonly get: NodeApi['get'] = (key, options, callback) => {
    this.#call(
      'transact',
      { database: 0, checks: [], operations: [{ op: 'get', key }], onFailure: 'abort' },
      options,
      callback,
      (told) => {
        this.#driver.get(key, options, told)
      }
    )
  }

  /**
   * The node's bulk read for consecutive `GET`s. While a test intercepts calls, it reads no key, so that the server
   * falls back to ordinary reads, which reach `onCall` as transactions.
   */
  readonly tryMultiGet: NodeApi['tryMultiGet'] = (request, reply) => {
    const burst = {
      request,
      reply,
      pass: () => {
        this.#call('transact', undefined, request, reply, (told) => {
          this.#driver.tryMultiGet(request, told)
        })
      }
    }
    const onBurst = this.#onBurst
    this.#onBurst = undefined
    if (onBurst !== undefined) onBurst(burst)
    else if (this.onCall !== pass) reply(request.keys.map(() => undefined))
    else burst.pass()
  }

  readonly write: NodeApi['write'] = (operation, options, callback) => {
    this.#call(
      'transact',
      { database: 0, checks: [], operations: [operation], onFailure: 'abort' },
      options,
      callback,
      (told) => {
        this.#driver.write(operation, options, told)
      }
    )
  }

  readonly store: StoreApi = {
    transact: (transaction, options, callback) => {
      this.#call('transact', transaction, options, callback, (told) => {
        this.#driver.store.transact(transaction, options, told)
      })
    },
    run: (request, options, callback) => {
      const [count, countMax] = [request.steps[0]?.commands[0]?.length ?? 0, this.wordCountMax]
      if (count > countMax)
        return queueMicrotask(() =>
          callback({ kind: 'failed', detail: { code: 'batch_too_large', what: 'bytes', count, countMax } })
        )
      this.#call('run', request, options, callback, (told) => {
        this.#driver.store.run(request, options, told)
      })
    },
    runBlocking: (request, options, callback) => {
      this.#blockedCount++
      const cancel = this.#driver.store.runBlocking(request, options, (given) => {
        this.#blockedCount--
        this.#replies.push(() => callback(given))
      })
      this.#schedule()
      return () => {
        cancel()
        this.#schedule()
      }
    },
    scan: (request, options, callback) => {
      this.#call('scan', undefined, options, callback, (told) => {
        this.#driver.store.scan(request, options, told)
      })
    },
    clear: (request, options, callback) => {
      this.#call('clear', undefined, options, callback, (told) => {
        this.#driver.store.clear(request, options, told)
      })
    },
    count: (database, options, callback) => {
      this.#call('count', undefined, options, callback, (told) => {
        this.#driver.store.count(database, options, told)
      })
    },
    writeBlock: (block, options, callback) => {
      this.#call('transact', undefined, options, callback, (told) => {
        this.#driver.store.writeBlock(block, options, told)
      })
    },
    export: (request, options, callback) => {
      this.#driver.store.export(request, options, callback)
    },
    watch: (request, reader) => this.#driver.store.watch(request, reader)
  }

  get pubsub(): NodeApi['pubsub'] {
    return this.#driver.pubsub
  }

  /** The full node API, for the HTTP server. Only `get`, `write`, `store` and `keyspace` advance the simulation. */
  get api(): NodeApi {
    return new Proxy(this.#driver, {
      get: (driver, name) => {
        const found: unknown =
          name === 'get' || name === 'write' || name === 'store' || name === 'keyspace'
            ? this[name]
            : Reflect.get(driver, name)
        return typeof found === 'function' ? (found.bind(driver) as unknown) : found
      }
    })
  }

  get #driver(): NonNullable<ReturnType<World['node']>['driver']> {
    const { driver, fatal } = this.world.node(this.#name)
    if (driver === undefined) throw new Error(`the node has ended: ${fatal}`)
    return driver
  }

  #call<Reply>(
    kind: StoreCall['kind'],
    request: Transaction | ProgramRequest | undefined,
    { requester }: { readonly requester?: Requester | undefined },
    callback: (reply: Reply) => void,
    send: (told: (reply: Reply) => void) => void
  ): void {
    this.callCount++
    const [program, transaction] = request !== undefined && 'steps' in request ? [request] : [undefined, request]
    const run = (told: (reply: Reply) => void): void => {
      this.#openCount++
      send((given) => {
        this.#openCount--
        this.#replies.push(() => {
          told(given)
        })
      })
      this.#schedule()
    }
    this.onCall({
      kind,
      transaction,
      program,
      requester,
      isWrite:
        kind === 'clear' ||
        hasWrites(program?.steps ?? []) ||
        transaction?.operations.some(({ op }) => op !== 'get') === true,
      pass: () => {
        run(callback)
      },
      execute: () =>
        new Promise((resolve) => {
          run((given) => {
            resolve(() => {
              callback(given)
            })
          })
        }),
      fail: (detail) => {
        callback({ kind: 'failed', detail } as Reply)
      },
      reply: (given) => {
        callback(given as Reply)
      }
    })
  }

  /**
   * Schedules a run of the simulation until a pending store call has a result. The result callbacks are called only
   * after that run, because the simulator would catch their exceptions, such as failed assertions.
   */
  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => {
      this.#isScheduled = false
      while (this.#replies.length === 0 && this.#openCount > 0 && this.#driver !== undefined)
        this.world.events.step(Infinity)
      if (this.#blockedCount > 0) this.advance(WAKING_MS)
      const replies = this.#replies
      this.#replies = []
      if (this.#openCount > 0) this.#schedule()
      for (const reply of replies) reply()
    })
  }
}
