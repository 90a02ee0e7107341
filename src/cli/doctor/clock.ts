import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { get } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { promisify } from 'node:util'
import type { Endpoint } from '../../base/index.ts'
import { formatList } from '../../health/index.ts'
import { createDiagnosisFactories } from './diagnosis.ts'
import type { Diagnosis } from './diagnosis.ts'
import type { Machine } from './machine.ts'

const { ok, skipped, warning } = createDiagnosisFactories('clock')

const REQUEST_TIMEOUT_MS = 2000
/** The skew from which the nodes themselves warn. */
const SKEW_WARNING_MS = 2000
export const SET_THE_CLOCK = 'Set the clock, and keep it right with NTP: timedatectl set-ntp true'

export const formatSkew = (aheadMs: number): string =>
  `${(Math.abs(aheadMs) / 1000).toFixed(1)} s ${aheadMs > 0 ? 'ahead of' : 'behind'}`

/** Whether clock skew certainly exceeds the threshold. @param errorMs the uncertainty of the measurement */
export const isSkewed = (aheadMs: number, errorMs: number): boolean => Math.abs(aheadMs) - errorMs > SKEW_WARNING_MS

export type NamedEndpoint = Endpoint & { readonly name: string }
type Reading = { readonly name: string; readonly aheadMs: number; readonly errorMs: number }

/**
 * Compares this machine's clock with those of running nodes. If none runs, it checks with systemd whether NTP has set
 * the clock.
 */
export async function diagnoseClock(others: readonly NamedEndpoint[], machine: Machine): Promise<Diagnosis> {
  const readings = (await Promise.all(others.map((other) => measureSkew(other, machine)))).flat()
  const far = readings.filter(({ aheadMs, errorMs }) => isSkewed(aheadMs, errorMs))
  if (far[0] !== undefined) {
    return warning(
      'clock_skew',
      `This machine's clock is ${formatSkew(far[0].aheadMs)} that of ${far[0].name}${far.length > 1 ? `, and far from ${far.length - 1} more` : ''}.`,
      `Find out which one is wrong. ${SET_THE_CLOCK}`
    )
  }
  if (readings.length > 0)
    return ok('clock', `This machine's clock agrees with ${formatList(readings.map(({ name }) => name))}.`)
  const query = ['show', '--property=NTPSynchronized', '--value']
  const ran = await promisify(execFile)('timedatectl', query, { timeout: REQUEST_TIMEOUT_MS }).catch(() => undefined)
  const response = ran?.stdout.trim()
  if (response === 'yes') return ok('clock', 'The clock is synchronized by NTP.')
  if (response === 'no')
    return warning(
      'clock_unsynchronized',
      'The clock is not synchronized by NTP, so keys may expire early or late.',
      SET_THE_CLOCK
    )
  return skipped(
    'clock',
    'There is no running node to compare the clock with, and timedatectl does not say whether NTP runs.'
  )
}

/**
 * Measures how far this machine's clock is ahead of the `Date` header in a node's response, which has a resolution of
 * one second. Returns one measurement, or none if no response with that header arrives.
 */
async function measureSkew({ host, port, name }: NamedEndpoint, machine: Machine): Promise<Reading[]> {
  const sentMs = machine.timeMs()
  const request = get({ host, port, path: '/livez', agent: false, signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) })
  request.on('error', () => {}) // `once` stops listening at the response
  const [response] = (await once(request, 'response').catch(() => [])) as IncomingMessage[]
  const [dateMs, nowMs] = [Date.parse(response?.headers.date ?? ''), machine.timeMs()]
  response?.destroy()
  if (Number.isNaN(dateMs)) return []
  return [{ name, aheadMs: (sentMs + nowMs) / 2 - (dateMs + 500), errorMs: 500 + (nowMs - sentMs) / 2 }]
}
