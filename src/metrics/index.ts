/** `GET /metrics`: a node's figures in the text format of Prometheus (`DESIGN.md`). */
import type { Readings } from './readings.js'

export type { Readings, RouteCounts } from './readings.js'

/** Prometheus accepts this format, although it asks for OpenMetrics first. */
export const METRICS_CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8'

/** The body of `GET /metrics`. */
export async function metricsText (readings: Readings): Promise<string> {
  const { registryOf } = await import('./registry.js') // a node that is never scraped does not load prom-client
  return await registryOf(readings).metrics()
}
