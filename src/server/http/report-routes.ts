import { setTimeout as sleep } from 'node:timers/promises'
import { ANONYMOUS } from '../access/index.js'
import { memoized } from '../../base/index.js'
import type { KvErrorDetail } from '../../base/index.js'
import { METRICS_CONTENT_TYPE, metricsText } from '../metrics/index.js'
import type { ReadinessReport } from '../../ports/index.js'
import type { Exchange, ReportBody } from './exchange.js'
import { errorObject } from './error-status.js'
import { CommonHeaders } from './reply.js'
import { jsonBytes, toJson } from './to-json.js'

/**
 * `/status` waits until `failureTolerance` (how many nodes may fail now) is known. It checks again up to `RECHECKS_MAX`
 * times, every `RECHECK_EVERY_MS`.
 */
const RECHECKS_MAX = 5
const RECHECK_EVERY_MS = 100

export { toJson }

/**
 * `GET /status`: the state of this node. In a large cluster the node may first have to ask the coordinator (the node
 * that manages the cluster map) for the failure tolerance, which takes a moment.
 */
export function status(exchange: Exchange): void {
  const {
    api,
    shared: { options, counts }
  } = exchange
  const compute = (rechecks: number): ReportBody | Promise<ReportBody> => {
    const report = api.status()
    if (report === undefined) return { code: 'not_ready', reason: 'it is still starting' }
    if (report.failureTolerance !== undefined || rechecks === 0)
      return jsonBytes({ ...report, tls: options.tls?.report(), routes: counts.report() })
    return sleep(RECHECK_EVERY_MS).then(() => compute(rechecks - 1))
  }
  exchange.report('status', () => compute(RECHECKS_MAX))
}

const metricsHeaders = new CommonHeaders('Content-Type', METRICS_CONTENT_TYPE, 'Cache-Control', 'no-store')

/** `GET /metrics`: for Prometheus. A node that is still starting answers too, with what it has. */
export function metrics(exchange: Exchange): void {
  const {
    api,
    shared: { counts, options, gate }
  } = exchange
  exchange.report(
    'metrics',
    async () => {
      const writing = metricsText({
        certificate: options.tls?.report(),
        ...options.surroundings?.(),
        status: api.status(),
        node: api.measurements(),
        budgets: gate.limits.uses(),
        routes: counts.all()
      })
      const sinceMs = performance.now()
      const bytes = Buffer.from(await writing)
      gate.limits.slice.spend(sinceMs) // prom-client writes the text in microtasks
      return bytes
    },
    metricsHeaders
  )
}

const membersJson = memoized((found: readonly object[]) => jsonBytes({ members: found }))
const partitionsJson = memoized((found: readonly object[]) => jsonBytes({ partitions: found }))

const isVerbose = (query: string): boolean => /(?:^|&)verbose(?:=|&|$)/.test(query)
const asksCaughtUp = (query: string): boolean => /(?:^|&)caught-up(?:=|&|$)/.test(query)

/**
 * `GET /v1/members`: the membership as this node sees it. With `?verbose`, the node also asks the members about
 * themselves, which takes a second if a member does not answer.
 */
export function members(exchange: Exchange, query: string): void {
  const { api } = exchange
  if (isVerbose(query))
    exchange.report('surveyed members', () =>
      new Promise<readonly object[]>((resolve) => {
        api.surveyMembers(resolve)
      }).then(membersJson)
    )
  else exchange.report('members', () => membersJson(api.members()))
}

/**
 * `GET /v1/partitions`: the partitions and their masters (Raft leaders). The node asks the other members which
 * partitions they lead.
 */
export function partitions(exchange: Exchange): void {
  exchange.report('partitions', () =>
    new Promise<readonly object[]>((resolve) => {
      exchange.api.surveyPartitions(resolve)
    }).then(partitionsJson)
  )
}

/** `GET /livez`: 200 as long as the process can answer. */
export function livez(exchange: Exchange): void {
  exchange.succeedJson('{"live":true}')
}

/**
 * `GET /readyz`: 200 if this node can serve requests, otherwise 503 with the reasons. `?verbose` lists all checks.
 * Outsiders learn only which checks fail, because the details have names and addresses of members, and paths on the
 * disk.
 *
 * With `?caught-up`, the node's replicas must also have caught up since its start. A rolling restart waits for that
 * before it stops the next node.
 */
export function readyz(exchange: Exchange, query: string): void {
  const report = exchange.api.readiness()
  const { ready, checks: all } = asksCaughtUp(query) ? withCaughtUp(report) : report
  const checks =
    exchange.principal === ANONYMOUS
      ? all.map(({ name, ok }) => ({ name, ok, detail: 'the details need a token' }))
      : all
  const verbose = isVerbose(query)
  if (ready) {
    exchange.succeedJson(toJson(verbose ? { ready, checks } : { ready }))
    return
  }
  const reason = checks
    .filter((check) => !check.ok)
    .map((check) => `${check.name}: ${check.detail}`)
    .join('; ')
  const detail: KvErrorDetail = { code: 'not_ready', reason: reason === '' ? 'it says so without a reason' : reason }
  exchange.fail(detail, {
    text: toJson(verbose ? { error: errorObject(detail), checks } : { error: errorObject(detail) })
  })
}

function withCaughtUp({ ready, checks, behindCount }: ReadinessReport): Omit<ReadinessReport, 'behindCount'> {
  const ok = behindCount === 0
  const detail = ok
    ? 'no replica here is behind'
    : `${behindCount} of the replicas that belong here ${behindCount === 1 ? 'has' : 'have'} not caught up with a master since this node started`
  return { ready: ready && ok, checks: [...checks, { name: 'caught-up', ok, detail }] }
}
