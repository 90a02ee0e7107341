import { setTimeout as sleep } from 'node:timers/promises'
import * as v from 'valibot'
import { nullable } from 'valibot'
import { METRICS_CONTENT_TYPE, metricsText } from '../../metrics/index.js'
import { route } from '../declaration/route.js'
import { described, flag, list, mapOf, named, number, object, oneOfWords, text, whole } from '../declaration/schemas.js'
import type { Exchange, ReportBody } from '../exchange.js'
import { CommonHeaders } from '../reply.js'
import { jsonBytes } from '../to-json.js'

/**
 * `/status` waits until `failureTolerance` (how many nodes may fail now) is known. It checks again up to `RECHECKS_MAX`
 * times, every `RECHECK_EVERY_MS`.
 */
const RECHECKS_MAX = 5
const RECHECK_EVERY_MS = 100

const metricsHeaders = new CommonHeaders('Content-Type', METRICS_CONTENT_TYPE, 'Cache-Control', 'no-store')

/** How much free space a node's disk has. */
export const freeSpace = oneOfWords('ample', 'short', 'none')

/** `src/ports/node-api.ts` explains each field. */
const statusSchema = named(
  'Status',
  object({
    name: text(),
    peer: text('The libp2p peer id.'),
    version: text(),
    memberId: nullable(whole()),
    clusterId: nullable(text()),
    clusterName: text(),
    epoch: whole("The version of this node's cluster map."),
    coordinator: nullable(text()),
    generation: whole('How often this node has started.'),
    uptimeMs: number(),
    multiaddrs: list(text()),
    http: text(),
    admitted: flag(),
    needsInvites: flag('Whether only invited nodes are admitted.'),
    ready: flag(),
    reasons: list(text(), 'Why the node is not ready.'),
    limits: object({
      keyBytesMax: whole(),
      valueBytesMax: whole(),
      timeoutMsMax: whole(),
      requestsMax: whole(),
      memoryBytes: nullable(whole())
    }),
    failureTolerance: nullable(described(v.pipe(v.number(), v.integer()), 'How many more nodes may fail.')),
    level: object({
      cluster: whole('Which commands the cluster accepts.'),
      known: whole('The highest level that this version knows.'),
      heldBackBy: list(object({ name: text(), reason: oneOfWords('older', 'absent', 'unconnected') })),
      advice: nullable(text())
    }),
    time: object({
      estimateMs: number('In ms since 1970.'),
      source: oneOfWords('median', 'own', 'guess'),
      clocks: whole(),
      ownClockAheadMs: number(),
      warning: nullable(text())
    }),
    requests: object({ waiting: whole(), answered: whole(), failed: whole() }),
    remembered: object({ underWay: mapOf(whole()), perPeer: mapOf(whole()), peers: whole() }),
    storage: object({
      healthy: flag(),
      durableBatch: whole(),
      freeBytes: nullable(number()),
      room: freeSpace,
      unstoredBytes: whole(),
      logBytes: whole()
    }),
    partitions: object({ count: whole(), replicas: whole(), masters: whole(), masterless: whole() }),
    tls: nullable(
      object(
        {
          expiresAtMs: whole('In ms since 1970.'),
          fingerprint: text('SHA-256.'),
          clientCertificates: flag('Whether clients are asked for certificates.'),
          warning: nullable(text('Set if the certificate is not valid now, or ends soon.')),
          reloadProblem: nullable(text('Why changed files are not used.'))
        },
        'The certificate that new connections get.'
      )
    ),
    routes: mapOf(
      object({ '2xx': whole('With 304.'), '4xx': whole(), '5xx': whole(), answerBytes: whole(), totalMs: whole() })
    )
  })
)

export const statusRoutes = [
  route({
    id: 'status',
    method: 'GET',
    path: '/status',
    need: 'read',
    summary: 'The state of this node',
    answers: { 200: statusSchema },
    handle: status
  }),
  route({
    id: 'metrics',
    method: 'GET',
    path: '/metrics',
    need: 'read',
    summary: 'The figures of this node, for Prometheus',
    answers: {
      200: { description: 'In the text format of Prometheus, version 0.0.4.', content: { 'text/plain': text() } }
    },
    handle: metrics
  })
]

/**
 * In a large cluster the node may first have to ask the coordinator for the failure tolerance, which takes a moment.
 */
function status(exchange: Exchange): void {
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

/** A node that is still starting answers too, with what it has. */
function metrics(exchange: Exchange): void {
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
