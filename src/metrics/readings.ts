import type { CertificateReport } from '../certificates/index.js'
import type { Counters } from '../ports/index.js'

/** Counters for the answers (HTTP responses) to requests for one route, since the server started. */
export interface RouteCounts {
  '2xx': number
  '4xx': number
  '5xx': number
  answerBytes: number
  /** Milliseconds from each request to its answer, added up. */
  totalMs: number
}

/** What a node knows of itself at the moment of a scrape. */
export interface Readings {
  /** By the route's path. */
  readonly routes: ReadonlyMap<string, Readonly<RouteCounts>>
  /** The requests that both front ends have passed to the node. Undefined while it starts. */
  readonly requests: Counters['requests'] | undefined
  /** Undefined without `network.tls`. */
  readonly certificate: CertificateReport | undefined
}
