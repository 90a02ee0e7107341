import { Counter, Gauge, Registry } from 'prom-client'
import type { CertificateReport } from '../certificates/index.js'
import type { Counters } from '../ports/index.js'
import type { Readings } from './readings.js'

const PREFIX = 'gokeydb_'
const STATUS_CLASSES = ['2xx', '4xx', '5xx'] as const

/** Adds metrics to one registry. prom-client's global one is never used, since a process may have several nodes, and metrics of its own. */
class Metrics {
  readonly registry = new Registry()

  counter<Label extends string> (name: `${string}_total`, help: string, ...labelNames: Label[]): Counter<Label> {
    return new Counter({ name: PREFIX + name, help, labelNames, registers: [this.registry] })
  }

  gauge<Label extends string> (name: string, help: string, ...labelNames: Label[]): Gauge<Label> {
    return new Gauge({ name: PREFIX + name, help, labelNames, registers: [this.registry] })
  }
}

/** A registry for one scrape. */
export function registryOf ({ routes, requests, certificate }: Readings): Registry {
  const metrics = new Metrics()
  addRoutes(metrics, routes)
  if (requests !== undefined) addRequests(metrics, requests)
  if (certificate !== undefined) addCertificate(metrics, certificate)
  return metrics.registry
}

/** Routes without requests are listed too, because Prometheus does not see the first increase of a series that appears later. */
function addRoutes (metrics: Metrics, routes: Readings['routes']): void {
  const requests = metrics.counter('http_requests_total', 'Answered HTTP requests, by route and class of status. 304 counts as 2xx.', 'route', 'status')
  const seconds = metrics.counter('http_request_seconds_total', 'Time from HTTP requests to their answers, added up.', 'route')
  const bytes = metrics.counter('http_response_bytes_total', 'Size of the bodies of HTTP answers, added up.', 'route')
  for (const [route, counts] of routes) {
    for (const status of STATUS_CLASSES) requests.inc({ route, status }, counts[status])
    seconds.inc({ route }, counts.totalMs / 1000)
    bytes.inc({ route }, counts.answerBytes)
  }
}

function addRequests (metrics: Metrics, { waiting, answered, failed }: Counters['requests']): void {
  metrics.gauge('requests_waiting', 'Requests to the store, of both protocols, that wait for their answer.').set(waiting)
  metrics.counter('requests_succeeded_total', 'Requests to the store, of both protocols, that succeeded.').inc(answered)
  metrics.counter('requests_failed_total', 'Requests to the store, of both protocols, that failed.').inc(failed)
}

function addCertificate (metrics: Metrics, { expiresAtMs, reloadProblem }: CertificateReport): void {
  metrics.gauge('tls_certificate_expiry_timestamp_seconds', 'The earliest expiry in the chain of certificates that new connections get, in seconds since 1970.').set(expiresAtMs / 1000)
  metrics.gauge('tls_reload_failed', '1 if the TLS files have changed but cannot be used, else 0.').set(reloadProblem === undefined ? 0 : 1)
}
