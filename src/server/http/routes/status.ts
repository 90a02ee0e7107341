import { setTimeout as sleep } from 'node:timers/promises'
import { STARTING } from '../../../ports/index.ts'
import { statusFields } from '../../../ports/reports/index.ts'
import { METRICS_CONTENT_TYPE, metricsText } from '../../metrics/index.ts'
import { route, s } from '../declaration/index.ts'
import type { Exchange, ReportBody } from '../exchange.ts'
import { uncachedHeaders } from '../response/reply.ts'
import { jsonBytes } from '../response/to-json.ts'

/**
 * `/status` waits until `failureTolerance` (how many nodes may fail now) is known. It checks again up to `RECHECKS_MAX`
 * times, every `RECHECK_EVERY_MS`.
 */
const RECHECKS_MAX = 5
const RECHECK_EVERY_MS = 100

const metricsHeaders = uncachedHeaders(METRICS_CONTENT_TYPE)

const statusSchema = s.namedObject('Status', {
  ...statusFields,
  tls: s.nullable(
    s.object(
      {
        expiresAtMs: s.integer('Unix time in ms.'),
        fingerprint: s.string('SHA-256.'),
        clientCertificates: s.boolean('Whether client certificates are requested.'),
        warning: s.nullable(s.string('Set if the certificate is not valid now, or ends soon.')),
        reloadError: s.nullable(s.string('Why changed files are not used.'))
      },
      'The certificate that new connections get.'
    )
  ),
  routes: s.record(
    s.object({
      '2xx': s.integer('With 304.'),
      '4xx': s.integer(),
      '5xx': s.integer(),
      responseBytes: s.integer(),
      totalMs: s.integer()
    })
  )
})

export const statusRoutes = [
  route({
    id: 'status',
    endpoint: 'GET /status',
    need: 'read',
    summary: 'The state of this node',
    responses: { 200: statusSchema },
    handle: status
  }),
  route({
    id: 'metrics',
    endpoint: 'GET /metrics',
    need: 'read',
    summary: 'The figures of this node, for Prometheus',
    responses: {
      200: { description: 'In the text format of Prometheus, version 0.0.4.', content: { 'text/plain': s.string() } }
    },
    handle: metrics
  })
]

/** In a large cluster, the node may first have to query the coordinator for the failure tolerance. */
function status(exchange: Exchange): void {
  const { options, counts } = exchange.shared
  const compute = (rechecks: number): ReportBody | Promise<ReportBody> => {
    const report = exchange.api.status()
    if (report === undefined) return STARTING
    if (report.failureTolerance !== undefined || rechecks === 0)
      return jsonBytes({ ...report, tls: options.tls?.report(), routes: counts.report() })
    return sleep(RECHECK_EVERY_MS).then(() => compute(rechecks - 1))
  }
  exchange.report('status', () => compute(RECHECKS_MAX))
}

/** Serves `/metrics`. A node that is still starting responds too, with the metrics that it has. */
function metrics(exchange: Exchange): void {
  const { counts, options, gate } = exchange.shared
  exchange.report(
    'metrics',
    async () => {
      const writing = metricsText({
        certificate: options.tls?.report(),
        ...options.adapterStats?.(),
        status: exchange.api.status(),
        node: exchange.api.measurements(),
        budgets: gate.limits.uses(),
        routes: counts.byPath
      })
      const sinceMs = performance.now()
      const bytes = Buffer.from(await writing)
      gate.limits.slice.spend(sinceMs) // prom-client writes the text in microtasks
      return bytes
    },
    metricsHeaders
  )
}
