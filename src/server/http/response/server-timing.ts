import type { RequestTrace } from '../../../ports/index.ts'

/** The header `Server-Timing` (W3C), which a client requests with `X-Timing`. */

function metric(name: string, ms: number | undefined, description?: string | number): string {
  // The description is truncated and sanitized, because a failure reason may come from another node and contain any
  // characters.
  const text =
    description === undefined
      ? ''
      : `;desc="${String(description)
          .slice(0, 128)
          .replaceAll(/[^ -~]|["\\]/g, '?')}"`
  return `${name}${ms === undefined ? '' : `;dur=${ms.toFixed(2)}`}${text}`
}

function traceMetrics({ node, partition, hops, replica }: RequestTrace): string[] {
  const last = hops.at(-1)?.node ?? node
  const metrics = [
    metric('route', undefined, last === node ? node : `${node} > ${last}`),
    metric('partition', undefined, partition),
    ...hops.map((hop) => metric('hop', hop.ms, hop.failure === undefined ? hop.node : `${hop.node}: ${hop.failure}`))
  ]
  if (replica === undefined) return metrics
  metrics.push(metric('replica', replica.ms))
  if (replica.master !== undefined) metrics.push(metric('master', undefined, replica.master))
  metrics.push(metric('term', undefined, replica.term))
  if (replica.acknowledgements > 0)
    metrics.push(metric('acks', undefined, `${replica.acknowledgements} of ${replica.voters}`))
  return metrics
}

/** @param trace undefined unless the request was one transaction */
export const serverTiming = (trace: RequestTrace | undefined, totalMs: number): string =>
  [...(trace === undefined ? [] : traceMetrics(trace)), metric('total', totalMs)].join(', ')
