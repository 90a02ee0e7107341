import { DecodeError } from '../../base/index.js'
import type { KvErrorDetail } from '../../base/index.js'
import { bytesOf, COMMAND_GROUPS, keysOfCommand, PROGRAM_COMMANDS } from '../../core/programs/index.js'
import { callMethods, passCall, refuseApiCall, reportMethods, REPORTS, rowOf } from '../../ports/index.js'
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
} from '../../ports/index.js'
import { isTokenName } from '../../../protocols/cluster/index.js'
import { definitionOf, SavedKeyCursor } from '../../../protocols/kv/index.js'
import type { Block, ProgramStep, Transaction } from '../../../protocols/kv/index.js'
import { guardedPubSub } from './guarded-pubsub.js'
import type { Principal } from './principal.js'
import type { TimeSlice } from './time-slice.js'

/**
 * The estimated cost of a call, in ms. The node does that work in its own turn, where it cannot be attributed to a
 * client. So the clients' time is charged in advance, or one slice could begin the work of seconds. Reads and writes of
 * one key cost too little for that, and listings have a limit in the node.
 */
const COST_MS = { operation: 0.01, command: 0.05, watchTarget: 0.01, block: 0.02, blockByte: 0.00001 }

const failed = (detail: KvErrorDetail): Failed => ({ kind: 'failed', detail })

/** Returns the error for the first key of a transaction that the principal may not access. A check needs `read`. */
export function transactionProblem(
  principal: Principal,
  { database, checks, operations }: Transaction
): KvErrorDetail | undefined {
  let problem: KvErrorDetail | undefined
  for (const { op, key } of operations)
    problem ??= principal.keyProblem(definitionOf(op).isWrite ? 'write' : 'read', database, key)
  for (const { key } of checks) problem ??= principal.keyProblem('read', database, key)
  return problem
}

/**
 * Returns the error for the first key of these steps that the principal may not access. A script's keys are not known
 * in advance.
 */
function stepsProblem(
  principal: Principal,
  database: number,
  steps: readonly ProgramStep[]
): KvErrorDetail | undefined {
  let problem: KvErrorDetail | undefined
  for (const { commands, checks } of steps) {
    for (const { key } of checks) problem ??= principal.keyProblem('read', database, key)
    for (const words of commands) {
      const command = PROGRAM_COMMANDS.get(words[0] ?? '')
      if (command === undefined) continue
      if (COMMAND_GROUPS['scripting']?.includes(command) === true)
        return { code: 'bad_request', field: 'commands', reason: 'scripts run only at the Redis port' }
      for (const key of keysOfCommand(words))
        problem ??= principal.keyProblem(command.isWrite ? 'write' : 'read', database, bytesOf(key))
    }
  }
  return problem
}

/** Returns the error for the first key of a block that the principal may not write. */
function blockProblem(principal: Principal, { keys }: Block): KvErrorDetail | undefined {
  let problem: KvErrorDetail | undefined
  try {
    for (const at = new SavedKeyCursor(keys); !principal.isAdmin && problem === undefined && at.next();)
      problem = principal.keyProblem('write', at.database, at.key)
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    return { code: 'bad_request', field: 'block', reason: error.message }
  }
  return problem
}

/**
 * Wraps the node's API with one principal's permission checks. Each call is checked when it is made, which may be long
 * after its request was admitted, and names its `Requester`, so that the node can check again later. The required
 * permissions are those in `CALLS` and `REPORTS`.
 */
export function guardedApi(
  api: NodeApi,
  principal: Principal,
  client: Holder,
  slice: Pick<TimeSlice, 'charge'>
): NodeApi {
  const { lapse } = principal
  const requester: Requester = { client, lapse, hasToken: isTokenName(principal.name) }
  return {
    store: guardedStore(api.store, principal, requester, slice),
    pubsub: guardedPubSub(api.pubsub, principal, requester),
    get: (key, { timeoutMs, consistency }, answer) => {
      const problem = lapse?.() ?? principal.keyProblem('read', 0, key)
      if (problem === undefined) api.get(key, { timeoutMs, consistency, requester }, answer)
      else answer(failed(problem))
    },
    getNearby: ({ keys }, answer) => {
      answer(keys.map(() => undefined))
    },
    write: (operation, { timeoutMs }, answer) => {
      const problem = lapse?.() ?? principal.keyProblem('write', 0, operation.key)
      if (problem === undefined) api.write(operation, { timeoutMs, requester }, answer)
      else answer(failed(problem))
    },
    ...guardedCalls(api, principal, requester, slice),
    ...reportMethods((name) => (REPORTS[name].right === 'none' ? api : (principal.adminProblem() ?? api)))
  }
}

function guardedCalls(
  api: CallMethods,
  principal: Principal,
  requester: Requester,
  slice: Pick<TimeSlice, 'charge'>
): CallMethods {
  const own = (given: unknown): unknown => (isCallOptions(given) ? { ...given, requester } : given)
  const readableNow = (): ((key: PlacedKey) => boolean) => {
    const hasLapsed = principal.lapse?.() !== undefined
    return ({ database, key }) => !hasLapsed && principal.may('read', database, key)
  }
  return callMethods(<Name extends CallName>(call: ApiCall<Name>) => {
    const { name, request, answer } = call
    const { right, costMs, redact } = rowOf(name)
    const isOpen = (typeof right === 'function' ? right(request) : right) === 'none'
    const problem = isOpen ? undefined : (principal.lapse?.() ?? principal.adminProblem())
    if (problem !== undefined) return refuseApiCall(call, problem)
    if (costMs !== undefined) slice.charge(costMs)
    const tell: typeof answer = (found) => {
      answer(redact === undefined ? found : redact(found, readableNow()))
    }
    return passCall(api, { name, request: request.map(own) as typeof request, answer: tell })
  })
}

const isCallOptions = (given: unknown): given is CallOptions =>
  typeof given === 'object' && given !== null && 'timeoutMs' in given

function guardedStore(
  store: StoreApi,
  principal: Principal,
  requester: Requester,
  slice: Pick<TimeSlice, 'charge'>
): StoreApi {
  // Avoids object spread, which takes V8 microseconds if it has to add a field.
  const own = ({ timeoutMs, consistency = 'linearizable', onTrace }: StoreOptions): StoreOptions => ({
    timeoutMs,
    consistency,
    onTrace,
    requester
  })
  const refuses = (problem: KvErrorDetail | undefined, answer: (failure: Failed) => void): boolean => {
    const detail = principal.lapse?.() ?? problem
    if (detail !== undefined) answer(failed(detail))
    return detail !== undefined
  }
  return {
    transact: (transaction, options, answer) => {
      if (refuses(transactionProblem(principal, transaction), answer)) return
      const { database, idempotencyKey, checks, operations } = transaction
      slice.charge((checks.length + operations.length) * COST_MS.operation)
      store.transact(
        idempotencyKey === undefined
          ? transaction
          : { ...transaction, idempotencyKey: principal.ownIdempotencyKey(database, idempotencyKey) },
        own(options),
        answer
      )
    },
    run: (request, options, answer) => {
      if (refuses(stepsProblem(principal, request.database, request.steps), answer)) return
      for (const { commands } of request.steps) slice.charge(commands.length * COST_MS.command)
      store.run(request, own(options), answer)
    },
    runBlocking: (request, options, answer) =>
      refuses(stepsProblem(principal, request.database, [request.step]), answer)
        ? () => {}
        : store.runBlocking(request, own(options), answer),
    writeBlock: (block, options, answer) => {
      if (refuses(blockProblem(principal, block), answer)) return
      slice.charge(COST_MS.block + block.keys.length * COST_MS.blockByte)
      store.writeBlock({ ...block, slot: principal.ownIdempotencyKey(0, block.slot) }, own(options), answer)
    },
    scan: (request, options, answer) => {
      if (!refuses(principal.prefixProblem('read', request.database, request.prefix), answer))
        store.scan(request, own(options), answer)
    },
    clear: (request, options, answer) => {
      if (
        !refuses(
          principal.prefixProblem('write', request.database, request.database === 'all' ? undefined : request.prefix),
          answer
        )
      )
        store.clear(request, own(options), answer)
    },
    count: (database, options, answer) => {
      if (!refuses(principal.prefixProblem('read', database), answer)) store.count(database, own(options), answer)
    },
    export: (request, options, answer) => {
      if (!refuses(principal.adminProblem(), answer)) store.export(request, own(options), answer)
    },
    watch: (request, reader) => {
      let problem: KvErrorDetail | undefined
      for (const { database, kind, key } of request.targets)
        problem ??=
          kind === 'key' ? principal.keyProblem('read', database, key) : principal.prefixProblem('read', database, key)
      const isRefused = refuses(problem, ({ detail }) => {
        reader.event({ kind: 'ended', detail, position: undefined })
      })
      slice.charge(request.targets.length * COST_MS.watchTarget)
      return isRefused
        ? { resume: () => {}, cancel: () => {} }
        : store.watch({ ...request, requester }, guardedReader(reader, principal))
    }
  }
}

/**
 * Checks the token for each event. The node's map has a revocation before any later change is applied, so no such
 * change leaks.
 */
function guardedReader(reader: WatchReader, { lapse }: Principal): WatchReader {
  if (lapse === undefined) return reader
  let hasEnded = false
  return {
    event: (event) => {
      if (hasEnded) return false
      const detail = lapse()
      hasEnded = detail !== undefined
      return reader.event(detail === undefined ? event : { kind: 'ended', detail, position: undefined })
    }
  }
}
