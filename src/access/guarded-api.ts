import type { KvErrorDetail } from '../base/index.js'
import type { ActivityReport, ChangeCallback, Failed, NodeApi, PlacedKey, StoreApi } from '../ports/index.js'
import type { Transaction } from '../../protocols/kv/index.js'
import type { Principal } from './principal.js'

const failed = (detail: KvErrorDetail): Failed => ({ kind: 'failed', detail })

/** The first key of a transaction for which the principal lacks the right. A check needs `read`. */
export function transactionProblem (principal: Principal, { database, checks, operations }: Transaction): KvErrorDetail | undefined {
  let problem: KvErrorDetail | undefined
  for (const { op, key } of operations) problem ??= principal.keyProblem(op === 'get' ? 'read' : 'write', database, key)
  for (const { key } of checks) problem ??= principal.keyProblem('read', database, key)
  return problem
}

/**
 * The node as one principal may use it. Each call is checked when it is made, which may be long after its request was admitted. A new method of
 * `NodeApi` does not compile until it is decided here. Reports are passed on: who may see them is decided by the route.
 */
export function guardedApi (api: NodeApi, principal: Principal): NodeApi {
  const { lapse } = principal
  if (principal.isAdmin && lapse === undefined) return api
  const asAdmin = (answer: ChangeCallback, call: () => void): void => {
    const problem = lapse?.() ?? principal.adminProblem()
    if (problem === undefined) call()
    else answer(problem)
  }
  return {
    store: guardedStore(api.store, principal),
    get: (key, options, answer) => {
      const problem = lapse?.() ?? principal.keyProblem('read', 0, key)
      if (problem === undefined) api.get(key, options, answer)
      else answer(failed(problem))
    },
    getNearby: ({ keys }, answer) => { answer(keys.map(() => undefined)) },
    write: (operation, options, answer) => {
      const problem = lapse?.() ?? principal.keyProblem('write', 0, operation.key)
      if (problem === undefined) api.write(operation, options, answer)
      else answer(failed(problem))
    },
    changeMember: (name, change, options, answer) => { asAdmin(answer, () => { api.changeMember(name, change, options, answer) }) },
    recover: (lost, options, answer) => { asAdmin(answer, () => { api.recover(lost, options, answer) }) },
    scale: (partitions, options, answer) => { asAdmin(answer, () => { api.scale(partitions, options, answer) }) },
    cancelPlan: (options, answer) => { asAdmin(answer, () => { api.cancelPlan(options, answer) }) },
    changeTokens: (change, options, answer) => { asAdmin(answer, () => { api.changeTokens(change, options, answer) }) },
    changeAdmission: (change, options, answer) => { asAdmin(answer, () => { api.changeAdmission(change, options, answer) }) },
    accessList: () => principal.isAdmin ? api.accessList() : undefined,
    plan: (options, answer) => { api.plan(options, answer) },
    settings: (options, answer) => { api.settings(options, answer) },
    map: () => api.map(),
    watchMap: (options, answer) => api.watchMap(options, answer),
    status: () => api.status(),
    measurements: () => api.measurements(),
    members: () => api.members(),
    partitions: () => api.partitions(),
    clusterState: () => api.clusterState(),
    surveyMasters: (members, answer) => { api.surveyMasters(members, answer) },
    surveyMembers: (answer) => { api.surveyMembers(answer) },
    surveyPartitions: (answer) => { api.surveyPartitions(answer) },
    activity: (answer) => { api.activity((report) => { answer(report && readableActivity(report, principal)) }) },
    readiness: () => api.readiness()
  }
}

function readableActivity (report: ActivityReport, principal: Principal): ActivityReport {
  const hasLapsed = principal.lapse?.() !== undefined
  const isReadable = ({ database, key }: PlacedKey): boolean => !hasLapsed && principal.may('read', database, key)
  return { ...report, hotKeys: report.hotKeys.filter(isReadable), slowKeys: report.slowKeys.filter(isReadable) }
}

function guardedStore (store: StoreApi, principal: Principal): StoreApi {
  const refuses = (problem: KvErrorDetail | undefined, answer: (failure: Failed) => void): boolean => {
    const detail = principal.lapse?.() ?? problem
    if (detail !== undefined) answer(failed(detail))
    return detail !== undefined
  }
  return {
    transact: (transaction, options, answer) => {
      if (refuses(transactionProblem(principal, transaction), answer)) return
      const { database, idempotencyKey } = transaction
      store.transact(idempotencyKey === undefined ? transaction : { ...transaction, idempotencyKey: principal.ownIdempotencyKey(database, idempotencyKey) }, options, answer)
    },
    scan: (request, options, answer) => {
      if (!refuses(principal.prefixProblem('read', request.database, request.prefix), answer)) store.scan(request, options, answer)
    },
    clear: (request, options, answer) => {
      if (!refuses(principal.prefixProblem('write', request.database, request.database === 'all' ? undefined : request.prefix), answer)) store.clear(request, options, answer)
    },
    count: (database, options, answer) => {
      if (!refuses(principal.prefixProblem('read', database), answer)) store.count(database, options, answer)
    },
    snapshot: (request, options, answer) => {
      if (!refuses(principal.adminProblem(), answer)) store.snapshot(request, options, answer)
    },
    watch: (request, reader) => {
      let problem: KvErrorDetail | undefined
      for (const { database, kind, key } of request.targets) problem ??= kind === 'key' ? principal.keyProblem('read', database, key) : principal.prefixProblem('read', database, key)
      const isRefused = refuses(problem, ({ detail }) => { reader.event({ kind: 'ended', detail, position: undefined }) })
      return isRefused ? { resume: () => {}, cancel: () => {} } : store.watch(request, reader)
    }
  }
}
