import { setTimeout as sleep } from 'node:timers/promises'
import * as v from 'valibot'
import { METRICS_CONTENT_TYPE, metricsText } from '../../metrics/index.js'
import { route, s } from '../declaration/index.js'
import type { Exchange, ReportBody } from '../exchange.js'
import { CommonHeaders } from '../answer/reply.js'
import { jsonBytes } from '../answer/to-json.js'

/**
 * `/status` waits until `failureTolerance` (how many nodes may fail now) is known. It checks again up to `RECHECKS_MAX`
 * times, every `RECHECK_EVERY_MS`.
 */
const RECHECKS_MAX = 5
const RECHECK_EVERY_MS = 100

const metricsHeaders = new CommonHeaders('Content-Type', METRICS_CONTENT_TYPE, 'Cache-Control', 'no-store')

/** How much free space a node's disk has. */
export const freeSpace = s.oneOfWords('ample', 'short', 'none')

export const zones = s.optional(
  s.list(
    s.object({ name: s.text(), mayFail: s.nullable(s.flag('Whether all its nodes may fail now.')) }),
    'Absent if no member has a zone.'
  )
)

export const replicaTransfer = s.optional(
  s.object(
    {
      done: s.whole('Partitions of which it has a complete replica that is to stay.'),
      total: s.whole('Partitions of which it will probably have one.'),
      idleMs: s.whole('For how long there has been no progress.')
    },
    'Absent unless the node is new, is leaving, or lacks replicas that belong on it.'
  )
)

export const scrubFields = {
  intervalMs: s.whole('The period of the background scrub, or 0 if it is turned off.'),
  ageMs: s.whole('For how long the bucket that has waited longest has not been read.'),
  found: s.whole('Damaged records, since the node started.'),
  repaired: s.whole(),
  lostValues: s.whole('Keys of which no node has a good copy now.'),
  hasOwnDamage: s.flag('Whether a record outside the buckets is damaged, and could not be written again.'),
  differingBuckets: s.whole('Buckets in which this replica differs from another one.')
}

/** `src/ports/node-api.ts` explains each field. */
const statusSchema = s.namedObject('Status', {
  name: s.text(),
  peer: s.text('The libp2p peer id.'),
  version: s.text(),
  memberId: s.nullable(s.whole()),
  clusterId: s.nullable(s.text()),
  clusterName: s.text(),
  epoch: s.whole("The version of this node's cluster map."),
  coordinator: s.nullable(s.text()),
  generation: s.whole('How often this node has started.'),
  uptimeMs: s.number(),
  multiaddrs: s.list(s.text()),
  http: s.text(),
  admitted: s.flag(),
  needsInvites: s.flag('Whether only invited nodes are admitted.'),
  ready: s.flag(),
  reasons: s.list(s.text(), 'Why the node is not ready.'),
  limits: s.object({
    keyBytesMax: s.whole(),
    valueBytesMax: s.whole(),
    timeoutMsMax: s.whole(),
    requestsMax: s.whole(),
    memoryBytes: s.nullable(s.whole())
  }),
  failureTolerance: s.nullable(s.described(v.pipe(v.number(), v.integer()), 'How many more nodes may fail.')),
  replicaTransfer,
  zones,
  clusterVersion: s.object({
    current: s.whole('Which commands the cluster accepts.'),
    known: s.whole('The highest cluster version that this release knows.'),
    heldBackBy: s.list(s.object({ name: s.text(), reason: s.oneOfWords('older', 'absent', 'unconnected') })),
    advice: s.nullable(s.text())
  }),
  time: s.object({
    estimateMs: s.number('Unix time in ms.'),
    source: s.oneOfWords('median', 'own', 'guess'),
    clocks: s.whole(),
    ownClockAheadMs: s.number(),
    warning: s.nullable(s.text())
  }),
  requests: s.object({ waiting: s.whole(), succeeded: s.whole(), failed: s.whole() }),
  remembered: s.object({ inFlight: s.mapOf(s.whole()), perPeer: s.mapOf(s.whole()), peers: s.whole() }),
  storage: s.object({
    healthy: s.flag(),
    durableBatch: s.whole(),
    freeBytes: s.nullable(s.number()),
    freeSpace,
    unstoredBytes: s.whole(),
    rangeReadBytes: s.whole(),
    logBytes: s.whole()
  }),
  integrity: s.object({
    ...scrubFields,
    dueBuckets: s.whole('Buckets that wait to be read now.'),
    damagedBuckets: s.whole('Buckets that wait for a repair.'),
    readBytes: s.whole('Read by scrubs, since the node started.'),
    fetchedBytes: s.whole('Fetched for repairs.'),
    differences: s.whole('How often a bucket was found to differ.'),
    resyncs: s.whole('How often a replica was replaced because it was outvoted.'),
    rewritten: s.whole('Damaged records outside the buckets that were written again or dropped.')
  }),
  partitions: s.object({ count: s.whole(), replicas: s.whole(), masters: s.whole(), masterless: s.whole() }),
  tls: s.nullable(
    s.object(
      {
        expiresAtMs: s.whole('Unix time in ms.'),
        fingerprint: s.text('SHA-256.'),
        clientCertificates: s.flag('Whether client certificates are requested.'),
        warning: s.nullable(s.text('Set if the certificate is not valid now, or ends soon.')),
        reloadError: s.nullable(s.text('Why changed files are not used.'))
      },
      'The certificate that new connections get.'
    )
  ),
  routes: s.mapOf(
    s.object({
      '2xx': s.whole('With 304.'),
      '4xx': s.whole(),
      '5xx': s.whole(),
      responseBytes: s.whole(),
      totalMs: s.whole()
    })
  )
})

export const statusRoutes = [
  route({
    id: 'status',
    endpoint: 'GET /status',
    need: 'read',
    summary: 'The state of this node',
    answers: { 200: statusSchema },
    handle: status
  }),
  route({
    id: 'metrics',
    endpoint: 'GET /metrics',
    need: 'read',
    summary: 'The figures of this node, for Prometheus',
    answers: {
      200: { description: 'In the text format of Prometheus, version 0.0.4.', content: { 'text/plain': s.text() } }
    },
    handle: metrics
  })
]

/**
 * In a large cluster the node may first have to query the coordinator for the failure tolerance, which takes a moment.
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

/** Serves `/metrics`. A node that is still starting responds too, with the metrics that it has. */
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
