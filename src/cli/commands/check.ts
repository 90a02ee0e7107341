import { isObject } from '../../client/http/index.js'
import type { Health, Json, Severity } from '../../overview/index.js'
import { NodeClient, refusalOf } from '../asking/ask-node.js'
import type { NodeAnswer, WithToken } from '../asking/ask-node.js'
import { harmlessText, jsonLine } from '../output/escapes.js'

/** The exit codes of monitoring plugins, as Nagios defined them. */
export const PLUGIN_EXIT = { ok: 0, warning: 1, critical: 2, unknown: 3 } as const satisfies Record<
  Severity | 'unknown',
  number
>

/** Monitors kill a plugin after 10 s by default, and a node needs up to 3.5 s to tell an election from a fault. */
export const CHECK_TIMEOUT_MS_DEFAULT = 8000

export interface CheckCommand {
  readonly kind: 'check'
  readonly url: string
  readonly json: boolean
  readonly timeoutMs: number
}

/** What a command prints, and its exit code. */
export interface Outcome {
  readonly text: string
  readonly code: number
}

type Verdict = Omit<Json<Health>, 'status'> & { readonly status: keyof typeof PLUGIN_EXIT }

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))

/** Text from another machine as one line that a terminal only shows. */
export const oneLine = (text: string): string => harmlessText(text).replace(/[\n\t]+/g, ' ')

/**
 * `gokeydb check`. It never rejects: whatever keeps it from getting the node's judgement is `unknown`.
 * @param present reads the token and the certificate
 */
export async function checkCluster(
  { url, json, timeoutMs }: CheckCommand,
  present: () => Promise<WithToken>
): Promise<Outcome> {
  let verdict: Verdict
  try {
    const node = new NodeClient(url, 'check', json ? ['--json'] : [], await present())
    verdict = healthIn(await node.ask('/v1/health', 'GET', timeoutMs), node)
  } catch (error) {
    verdict = { status: 'unknown', summary: messageOf(error), findings: [] }
  }
  // Monitors take what follows a "|" for performance data.
  const line = `${verdict.status.toUpperCase()}: ${oneLine(verdict.summary).replaceAll('|', '/')}\n`
  return { text: json ? jsonLine(verdict) : line, code: PLUGIN_EXIT[verdict.status] }
}

/** The judgement in an answer to `GET /v1/health`. @throws {Error} if there is none */
export function healthIn({ status, body }: NodeAnswer, node: NodeClient): Json<Health> {
  if (status === 200 && isHealth(body)) return body
  const refusal = refusalOf(body)
  if (refusal === undefined) throw node.unexpectedAnswer(status)
  if (status !== 503) throw new Error(`${node.url}: ${refusal.message}`)
  const what = `${node.url}: ${refusal.message}`
  return {
    status: 'critical',
    summary: what,
    findings: [{ code: 'not_ready', severity: 'critical', what, next: 'Ask again in a moment, or ask another node.' }]
  }
}

export const isHealth = (body: unknown): body is Json<Health> =>
  isObject(body) &&
  ['ok', 'warning', 'critical'].includes(body['status'] as string) &&
  typeof body['summary'] === 'string' &&
  Array.isArray(body['findings'])
