import { DecodeError } from '../../base/index.ts'
import type { KvErrorDetail } from '../../base/index.ts'
import { bytesOf, COMMAND_GROUPS, keysOfCommand, PROGRAM_COMMANDS } from '../../core/redis/index.ts'
import { callMethods, invokeCall, rejectApiCall, reportMethods, REPORTS, rowOf } from '../../ports/index.ts'
import type {
  ApiCall,
  CallMethods,
  CallName,
  CallOptions,
  Failed,
  Holder,
  NodeApi,
  PlacedKey,
  Requester,
  StoreApi,
  StoreOptions,
  WatchReader
} from '../../ports/index.ts'
import { isTokenName } from '../../../protocols/cluster/index.ts'
import { definitionOf, SavedKeyCursor } from '../../../protocols/kv/index.ts'
import type { Block, ProgramStep, Transaction } from '../../../protocols/kv/index.ts'
import { guardedPubSub } from './guarded-pubsub.ts'
import type { Principal } from './principal.ts'
import type { TimeSliceScheduler } from './time-slice.ts'

/**
 * The estimated CPU time, in ms, of each unit of an API call: an operation, a command, a watch target, a block or one
 * of its bytes. The node does this work later, when it cannot be attributed to a client. So the estimate is charged in
 * advance against the time that clients may use in one event loop iteration. Otherwise one iteration could queue
 * seconds of work. Single-key reads and writes are too cheap to be charged, and key listings have their own limit in
 * the node.
 */
const COST_MS = { operation: 0.01, command: 0.05, watchTarget: 0.01, block: 0.02, blockByte: 0.00001 }

type Slice = Pick<TimeSliceScheduler, 'charge'>

const failed = (detail: KvErrorDetail): Failed => ({ kind: 'failed', detail })

/**
 * Returns the error for the first key of a transaction that the principal may not access, or undefined. A key in the
 * transaction's `checks` (preconditions) needs the `read` permission.
 */
export function authorizeTransaction(
  principal: Principal,
  { database, checks, operations }: Transaction
): KvErrorDetail | undefined {
  let error: KvErrorDetail | undefined
  for (const { op, key } of operations)
    error ??= principal.authorizeKey(definitionOf(op).isWrite ? 'write' : 'read', database, key)
  for (const { key } of checks) error ??= principal.authorizeKey('read', database, key)
  return error
}

/**
 * Returns the error for the first key of these steps that the principal may not access. Scripts are rejected, because
 * their keys are not known in advance.
 */
function authorizeSteps(
  principal: Principal,
  database: number,
  steps: readonly ProgramStep[]
): KvErrorDetail | undefined {
  let error: KvErrorDetail | undefined
  for (const { commands, checks } of steps) {
    for (const { key } of checks) error ??= principal.authorizeKey('read', database, key)
    for (const words of commands) {
      const command = PROGRAM_COMMANDS.get(words[0] ?? '')
      if (command === undefined) continue
      if (COMMAND_GROUPS['scripting']?.includes(command) === true)
        return { code: 'bad_request', field: 'commands', reason: 'scripts run only at the Redis port' }
      for (const key of keysOfCommand(words))
        error ??= principal.authorizeKey(command.isWrite ? 'write' : 'read', database, bytesOf(key))
    }
  }
  return error
}

function scopeStep(principal: Principal, database: number, step: ProgramStep): ProgramStep {
  if (step.idempotency === undefined) return step
  const key = principal.scopeIdempotencyKey(database, step.idempotency.key)
  return { ...step, idempotency: { ...step.idempotency, key } }
}

function authorizeBlock(principal: Principal, { keys }: Block): KvErrorDetail | undefined {
  let error: KvErrorDetail | undefined
  try {
    for (const at = new SavedKeyCursor(keys); !principal.isAdmin && error === undefined && at.next();)
      error = principal.authorizeKey('write', at.database, at.key)
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    return { code: 'bad_request', field: 'block', reason: error.message }
  }
  return error
}

/**
 * Wraps the node's API with one principal's permission checks. Each call is checked when it is made, which may be long
 * after its request was admitted. The call also carries the client's identity (`Requester`), so that the node can check
 * again later. The required permissions are those in `CALLS` and `REPORTS`.
 */
export function guardedApi(api: NodeApi, principal: Principal, client: Holder, slice: Slice): NodeApi {
  const { invalidation, restrictedToken } = principal
  const requester: Requester = { client, invalidation, hasToken: isTokenName(principal.name), restrictedToken }
  return {
    store: guardedStore(api.store, principal, requester, slice),
    pubsub: guardedPubSub(api.pubsub, principal, requester),
    get: (key, { timeoutMs, consistency }, callback) => {
      const error = invalidation?.() ?? principal.authorizeKey('read', 0, key)
      if (error === undefined) api.get(key, { timeoutMs, consistency, requester }, callback)
      else callback(failed(error))
    },
    tryMultiGet: ({ keys }, callback) => {
      callback(keys.map(() => undefined))
    },
    write: (operation, { timeoutMs }, callback) => {
      const error = invalidation?.() ?? principal.authorizeKey('write', 0, operation.key)
      if (error === undefined) api.write(operation, { timeoutMs, requester }, callback)
      else callback(failed(error))
    },
    ...guardedCalls(api, principal, requester, slice),
    ...reportMethods((name) => (REPORTS[name].permission === 'none' ? api : (principal.authorizeAdmin() ?? api)))
  }
}

function guardedCalls(api: CallMethods, principal: Principal, requester: Requester, slice: Slice): CallMethods {
  const own = (given: unknown): unknown => (isCallOptions(given) ? { ...given, requester } : given)
  const readableNow = (): ((key: PlacedKey) => boolean) => {
    const isInvalidated = principal.invalidation?.() !== undefined
    return ({ database, key }) => !isInvalidated && principal.may('read', database, key)
  }
  const isDatabaseReadable = (database: number): boolean =>
    (principal.invalidation?.() ?? principal.authorizePrefix('read', database)) === undefined
  return callMethods(<Name extends CallName>(call: ApiCall<Name>) => {
    const { name, request, respond } = call
    const { permission, costMs, redact } = rowOf(name)
    const isOpen = (typeof permission === 'function' ? permission(request) : permission) === 'none'
    const error = isOpen ? undefined : (principal.invalidation?.() ?? principal.authorizeAdmin())
    if (error !== undefined) return rejectApiCall(call, error)
    if (costMs !== undefined) slice.charge(costMs)
    const tell: typeof respond = (found) => {
      respond(redact === undefined ? found : redact(found, readableNow(), isDatabaseReadable))
    }
    return invokeCall(api, { name, request: request.map(own) as typeof request, respond: tell })
  })
}

const isCallOptions = (given: unknown): given is CallOptions =>
  typeof given === 'object' && given !== null && 'timeoutMs' in given

function guardedStore(store: StoreApi, principal: Principal, requester: Requester, slice: Slice): StoreApi {
  // Copies the options and adds `requester`. Avoids object spread, which takes V8 microseconds if it has to add a
  // field.
  const own = (
    { timeoutMs, consistency = 'linearizable', onTrace, connectionAgeMs }: StoreOptions,
    caller = requester
  ): StoreOptions => ({ timeoutMs, consistency, onTrace, connectionAgeMs, requester: caller })
  const rejectIfError = (error: KvErrorDetail | undefined, callback: (failure: Failed) => void): boolean => {
    const detail = principal.invalidation?.() ?? error
    if (detail !== undefined) callback(failed(detail))
    return detail !== undefined
  }
  return {
    transact: (transaction, options, callback) => {
      if (rejectIfError(authorizeTransaction(principal, transaction), callback)) return
      const { database, idempotencyKey, checks, operations } = transaction
      slice.charge((checks.length + operations.length) * COST_MS.operation)
      store.transact(
        idempotencyKey === undefined
          ? transaction
          : { ...transaction, idempotencyKey: principal.scopeIdempotencyKey(database, idempotencyKey) },
        own(options),
        callback
      )
    },
    run: (request, options, callback) => {
      if (rejectIfError(authorizeSteps(principal, request.database, request.steps), callback)) return
      for (const { commands, checks } of request.steps)
        slice.charge(commands.length * COST_MS.command + checks.length * COST_MS.operation)
      store.run(
        { ...request, steps: request.steps.map((step) => scopeStep(principal, request.database, step)) },
        own(options, { ...requester, ...options.connection }),
        callback
      )
    },
    runBlocking: (request, options, callback) =>
      rejectIfError(authorizeSteps(principal, request.database, [request.step]), callback)
        ? () => {}
        : store.runBlocking(request, own(options), callback),
    writeBlock: (block, options, callback) => {
      if (rejectIfError(authorizeBlock(principal, block), callback)) return
      slice.charge(COST_MS.block + block.keys.length * COST_MS.blockByte)
      store.writeBlock({ ...block, slot: principal.scopeIdempotencyKey(0, block.slot) }, own(options), callback)
    },
    scan: (request, options, callback) => {
      if (!rejectIfError(principal.authorizePrefix('read', request.database, request.prefix), callback))
        store.scan(request, own(options), callback)
    },
    clear: (request, options, callback) => {
      const prefix = request.database === 'all' ? undefined : request.prefix
      if (!rejectIfError(principal.authorizePrefix('write', request.database, prefix), callback))
        store.clear(request, own(options), callback)
    },
    count: (database, options, callback) => {
      if (!rejectIfError(principal.authorizePrefix('read', database), callback))
        store.count(database, own(options), callback)
    },
    export: (request, options, callback) => {
      if (!rejectIfError(principal.authorizeAdmin(), callback)) store.export(request, own(options), callback)
    },
    watch: (request, reader) => {
      let error: KvErrorDetail | undefined
      for (const { database, kind, key } of request.targets)
        error ??=
          kind === 'key'
            ? principal.authorizeKey('read', database, key)
            : principal.authorizePrefix('read', database, key)
      const isRejected = rejectIfError(error, ({ detail }) => {
        reader.event({ kind: 'ended', detail, position: undefined })
      })
      slice.charge(request.targets.length * COST_MS.watchTarget)
      return isRejected
        ? { resume: () => {}, cancel: () => {} }
        : store.watch({ ...request, requester }, guardedReader(reader, principal))
    }
  }
}

/**
 * Wraps a watch's reader so that the token is checked for each event, and the watch ends once the token is invalid. The
 * node learns of a revocation before it applies any later key change, so no such change reaches the client.
 */
function guardedReader(reader: WatchReader, { invalidation }: Principal): WatchReader {
  if (invalidation === undefined) return reader
  let hasEnded = false
  return {
    hasCapacity: () => reader.hasCapacity?.() !== false,
    event: (event) => {
      if (hasEnded) return false
      const detail = invalidation()
      hasEnded = detail !== undefined
      return reader.event(detail === undefined ? event : { kind: 'ended', detail, position: undefined })
    }
  }
}
