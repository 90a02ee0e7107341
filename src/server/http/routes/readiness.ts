import type { KvErrorDetail } from '../../../base/index.ts'
import type { ReadinessReport } from '../../../ports/index.ts'
import { readinessChecksSchema } from '../../../ports/reports/index.ts'
import { ANONYMOUS } from '../../access/index.ts'
import { type Route, jsonResponse, route, s } from '../declaration/index.ts'
import { errorObject } from '../response/error-status.ts'
import type { Exchange } from '../exchange.ts'
import { hasQueryFlag } from '../request/form.ts'
import { toJson } from '../response/to-json.ts'

export const readinessRoutes: Route[] = [
  route({
    id: 'livez',
    endpoint: 'GET /livez',
    need: 'nothing',
    summary: 'The process runs',
    responses: { 200: s.object({ live: s.boolean(), peer: s.optional(s.string("The node's peer id.")) }) },
    handle(exchange) {
      exchange.succeedJson(JSON.stringify({ live: true, peer: exchange.shared.options.peer }))
    }
  }),
  {
    id: 'readyz',
    endpoint: 'GET /readyz',
    need: 'nothing',
    summary: 'Whether this node is ready for requests',
    fields: {
      verbose: s.optional(s.string('List all checks.', '')),
      'caught-up': s.optional(
        s.string('Also require that its replicas have caught up since its start, as a rolling restart should.', '')
      )
    },
    responses: {
      200: jsonResponse('It is.', s.object({ ready: s.boolean(), checks: s.optional(readinessChecksSchema) })),
      503: jsonResponse(
        'It is not.',
        s.object({ error: s.errorDetailSchema, checks: s.optional(readinessChecksSchema) })
      )
    },
    serve(exchange) {
      respondWithReadiness(exchange, exchange.query)
    }
  }
]

/**
 * 200 if this node can serve requests, otherwise 503 with the reasons. Unauthenticated clients learn only which checks
 * fail, because the details have names and addresses of members, and paths on the disk.
 */
export function respondWithReadiness(exchange: Exchange, query: string): void {
  const report = exchange.api.readiness()
  const { ready, checks: all } = hasQueryFlag(query, 'caught-up') ? withCaughtUp(report) : report
  const checks =
    exchange.principal === ANONYMOUS
      ? all.map(({ name, ok }) => ({ name, ok, detail: 'the details need a token' }))
      : all
  const listed = hasQueryFlag(query, 'verbose') && { checks }
  if (ready) return exchange.succeedJson(toJson({ ready, ...listed }))
  const reason = checks
    .filter((check) => !check.ok)
    .map((check) => `${check.name}: ${check.detail}`)
    .join('; ')
  const detail: KvErrorDetail = { code: 'not_ready', reason: reason === '' ? 'it says so without a reason' : reason }
  exchange.fail(detail, { text: toJson({ error: errorObject(detail), ...listed }) })
}

function withCaughtUp({ ready, checks, behindCount }: ReadinessReport): Omit<ReadinessReport, 'behindCount'> {
  const ok = behindCount === 0
  const detail = ok
    ? 'no replica here is behind'
    : `${behindCount} of the replicas that belong here ${behindCount === 1 ? 'has' : 'have'} not caught up with a master since this node started, or ${behindCount === 1 ? 'waits' : 'wait'} for a repair`
  return { ready: ready && ok, checks: [...checks, { name: 'caught-up', ok, detail }] }
}
