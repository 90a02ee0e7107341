/** The routes of the fault lab, which a node relays to `gokeydb local` (`src/client/lab/DESIGN.md`). */
import { FAULT_KINDS } from '../../client/lab/index.js'
import type { LabAnswer, LabCall, LabStatus } from '../../client/lab/index.js'
import { readFields } from './cluster-routes.js'
import type { Route } from './data-routes.js'
import type { Exchange } from './exchange.js'
import { checkSeconds } from './fields.js'
import { formFields } from './form.js'
import { Refusal, badRequest } from './refusal.js'
import { CommonHeaders, readJsonHeaders } from './reply.js'

/** An hour. */
const FAULT_MS_MAX = 3_600_000
const faultFields = formFields('kind', 'node', 'seconds')
const repairFields = formFields('node')
const noFields = formFields()
const scenarioHeaders = new CommonHeaders(
  'Content-Type',
  'application/yaml',
  'Content-Disposition',
  'attachment; filename="lab.yaml"',
  'Cache-Control',
  'no-store'
)

/**
 * `GET /v1/lab`: the nodes, the faults and the check. Other clients than administrators only learn whether there is a
 * lab.
 */
export function labReport(exchange: Exchange): void {
  const reason =
    exchange.shared.options.lab?.isAvailable !== true
      ? 'not_local'
      : exchange.principal.isAdmin
        ? undefined
        : 'needs_admin'
  if (reason === undefined) relay(exchange, { do: 'report' })
  else exchange.succeed(JSON.stringify({ available: false, reason } satisfies LabStatus), readJsonHeaders)
}

/** `POST /v1/lab/faults?kind=kill|freeze|cut&node=NAME`, optionally with `seconds`. */
export function causeFault(exchange: Exchange, query: string): void {
  readFields(exchange, query, faultFields, ([given, node, seconds]) => {
    const kind = FAULT_KINDS.find((each) => each === String(given))
    if (kind === undefined) return exchange.fail(badRequest('kind', `must be one of ${FAULT_KINDS.join(', ')}`).detail)
    if (node === undefined) return exchange.fail(badRequest('node', 'is absent; it must be the name of a node').detail)
    const forMs = seconds === undefined ? undefined : checkSeconds('seconds', seconds, FAULT_MS_MAX)
    if (forMs instanceof Refusal) return exchange.fail(forMs.detail)
    relay(exchange, { do: 'fault', kind, node: String(node), forMs })
  })
}

/** `POST /v1/lab/repair?node=NAME`: restarts, thaws or reconnects that node. Without a name, it ends all faults. */
export function repair(exchange: Exchange, query: string): void {
  readFields(exchange, query, repairFields, ([node]) => {
    relay(exchange, { do: 'repair', node: node?.toString() })
  })
}

const withoutFields =
  (call: LabCall): Route =>
  (exchange, query) => {
    readFields(exchange, query, noFields, () => {
      relay(exchange, call)
    })
  }

/** `DELETE /v1/lab/faults`: forgets the faults that have ended. */
export const clearFaults = withoutFields({ do: 'clear' })
/** `POST /v1/lab/check` */
export const startCheck = withoutFields({ do: 'start-check' })
/** `DELETE /v1/lab/check` */
export const stopCheck = withoutFields({ do: 'stop-check' })

/** `GET /v1/lab/scenario`: the faults as a file for `gokeydb sim --scenario`. */
export function scenario(exchange: Exchange): void {
  relay(exchange, { do: 'scenario', partitions: exchange.api.map()?.partitions.length })
}

function relay(exchange: Exchange, call: LabCall): void {
  const { lab } = exchange.shared.options
  if (lab?.isAvailable !== true)
    return exchange.fail({
      code: 'change_refused',
      reason: 'only nodes that "gokeydb local" has started have a fault lab'
    })
  lab.call(
    call,
    exchange.awaitAnswer((answer: LabAnswer) => {
      if (answer.kind === 'failed') exchange.fail(answer.detail)
      else if (answer.kind === 'scenario') exchange.succeed(answer.yaml, scenarioHeaders)
      else exchange.succeed(JSON.stringify(answer.report), readJsonHeaders)
    })
  )
}
