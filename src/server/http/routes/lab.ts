/** The routes of the fault lab, which a node relays to `gokeydb local` (`src/tools/lab/DESIGN.md`). */
import { FAULT_KINDS, type LabStatus, labSchema, labStatusSchema } from '../../../ports/reports/index.ts'
import type { LabCall } from '../../../tools/lab/index.ts'
import { type Endpoint, type Route, changeRoute, errorResponse, jsonResponse, route, s } from '../declaration/index.ts'
import type { Exchange } from '../exchange.ts'
import { readJsonHeaders, uncachedHeaders } from '../response/reply.ts'

/** The longest duration of an injected fault: one hour. */
const FAULT_MS_MAX = 3_600_000
const scenarioHeaders = uncachedHeaders('application/yaml', {
  'Content-Disposition': 'attachment; filename="lab.yaml"'
})

const rejected = errorResponse('The request is rejected, or "gokeydb local" has not started this node.')
const labResponses = { 200: jsonResponse('The lab afterwards.', labSchema), 409: rejected }

const withoutFields = (id: string, endpoint: Endpoint, summary: string, call: LabCall): Route =>
  changeRoute({
    id,
    endpoint,
    summary,
    responses: labResponses,
    handle(exchange) {
      relay(exchange, call)
    }
  })

export const labRoutes = [
  // Clients that are not administrators only learn whether a fault lab exists.
  route({
    id: 'lab',
    endpoint: 'GET /v1/lab',
    need: 'read',
    summary: 'The fault lab of "gokeydb local"',
    responses: { 200: jsonResponse('The lab, or why this client has none.', labStatusSchema) },
    handle(exchange) {
      const hasLab = exchange.shared.options.lab?.isAvailable === true
      if (hasLab && exchange.principal.isAdmin) return relay(exchange, { do: 'report' })
      const status: LabStatus = { available: false, reason: hasLab ? 'needs_admin' : 'not_local' }
      exchange.succeedJson(JSON.stringify(status))
    }
  }),
  changeRoute({
    id: 'causeFault',
    endpoint: 'POST /v1/lab/faults',
    summary: 'Kill, freeze or isolate a node',
    fields: {
      kind: s.described(
        s.picklist(...FAULT_KINDS),
        'SIGKILL, SIGSTOP, or the loss of all traffic with other nodes.',
        'cut'
      ),
      node: s.requiredString('the name of a node', "The node's name.", 'node1'),
      seconds: s.optional(
        s.seconds(
          FAULT_MS_MAX,
          'How long the fault lasts. By default until it is repaired, but 5 s if it kills or freezes the node that receives the request.',
          10
        )
      )
    },
    responses: labResponses,
    handle(exchange, { kind, node, seconds: forMs }) {
      relay(exchange, { do: 'fault', kind, node, forMs })
    }
  }),
  withoutFields('clearFaults', 'DELETE /v1/lab/faults', 'Forget the faults that have ended', { do: 'clear' }),
  changeRoute({
    id: 'repair',
    endpoint: 'POST /v1/lab/repair',
    summary: 'Restart, thaw or reconnect a node',
    fields: { node: s.optional(s.string('By default all faults end.', 'node1')) },
    responses: labResponses,
    handle(exchange, { node }) {
      relay(exchange, { do: 'repair', node })
    }
  }),
  withoutFields(
    'startCheck',
    'POST /v1/lab/check',
    'Start the workload that checks the guarantees; it stops when the lab has had no request for 30 s',
    { do: 'start-check' }
  ),
  withoutFields('stopCheck', 'DELETE /v1/lab/check', 'Stop that workload, and delete its keys', { do: 'stop-check' }),
  route({
    id: 'labScenario',
    endpoint: 'GET /v1/lab/scenario',
    need: 'admin',
    summary: 'The faults as a scenario of the simulator',
    responses: {
      200: { description: 'For "gokeydb sim --scenario FILE".', content: { 'application/yaml': s.string() } },
      409: rejected
    },
    handle(exchange) {
      relay(exchange, { do: 'scenario', partitions: exchange.api.map()?.partitions.length })
    }
  })
]

function relay(exchange: Exchange, call: LabCall): void {
  const { lab } = exchange.shared.options
  if (lab?.isAvailable !== true)
    return exchange.fail({
      code: 'change_rejected',
      reason: 'only nodes that "gokeydb local" has started have a fault lab'
    })
  lab.call(
    call,
    exchange.awaitSuccess((response) => {
      if (response.kind === 'scenario') exchange.succeed(response.yaml, scenarioHeaders)
      else exchange.succeed(JSON.stringify(response.report), readJsonHeaders)
    })
  )
}
