/** The routes of the fault lab, which a node relays to `gokeydb local` (`src/client/lab/DESIGN.md`). */
import * as v from 'valibot'
import { nullable, optional } from 'valibot'
import { FAULT_KINDS, type LabAnswer, type LabCall, type LabStatus } from '../../client/lab/index.js'
import { type Route, changeRoute, errorAnswer, jsonAnswer, route } from './declaration/route.js'
import {
  anyOf,
  described,
  list,
  named,
  number,
  object,
  oneOfWords,
  requiredText,
  seconds,
  text,
  whole
} from './declaration/schemas.js'
import type { Exchange } from './exchange.js'
import { CommonHeaders, readJsonHeaders } from './reply.js'

/** An hour. */
const FAULT_MS_MAX = 3_600_000
const scenarioHeaders = new CommonHeaders(
  'Content-Type',
  'application/yaml',
  'Content-Disposition',
  'attachment; filename="lab.yaml"',
  'Cache-Control',
  'no-store'
)

const kind = oneOfWords(...FAULT_KINDS)

const labSchema = named(
  'Lab',
  object({
    available: v.literal(true),
    node: text('The node that answers.'),
    nowMs: whole('Like all times here, since "gokeydb local" started.'),
    ownFaultSeconds: number('How long a kill or a freeze of this node lasts by default.'),
    nodes: list(
      object({ name: text(), state: oneOfWords('running', 'starting', 'killed', 'frozen', 'cut', 'stopped') })
    ),
    faults: list(
      object({
        kind,
        node: text(),
        atMs: whole(),
        endedAtMs: nullable(whole()),
        dueAtMs: nullable(whole('When it ends by itself.')),
        pauseMs: nullable(whole('The longest that a write through the other nodes took, with its retries.'))
      })
    ),
    check: nullable(
      object({
        state: oneOfWords('running', 'finishing', 'stopped'),
        prefix: text('Of all its keys.'),
        acknowledged: whole(),
        refused: whole(),
        unknown: whole(),
        reads: whole('Of a write that was acknowledged just before.'),
        foundAgain: whole('Acknowledged writes that were found some seconds later.'),
        stayedAbsent: whole('Refused writes that were not.'),
        unverified: whole('Writes that could not be read again in time.'),
        violations: object({ lost: whole(), stale: whole(), phantom: whole() }),
        examples: list(text(), 'The first violations.')
      })
    ),
    scenarioProblem: nullable(text('Why there is no scenario.'))
  })
)

const refused = errorAnswer('The request is refused, or "gokeydb local" has not started this node.')
const labAnswers = { 200: jsonAnswer('The lab afterwards.', labSchema), 409: refused }

const withoutFields = (id: string, method: Route['method'], path: string, summary: string, call: LabCall): Route =>
  changeRoute({
    id,
    method,
    path,
    summary,
    answers: labAnswers,
    handle(exchange) {
      relay(exchange, call)
    }
  })

export const labRoutes = [
  // Other clients than administrators only learn whether there is a lab.
  route({
    id: 'lab',
    method: 'GET',
    path: '/v1/lab',
    need: 'read',
    summary: 'The fault lab of "gokeydb local"',
    answers: {
      200: jsonAnswer(
        'The lab, or why this client has none.',
        anyOf(labSchema, object({ available: v.literal(false), reason: oneOfWords('not_local', 'needs_admin') }))
      )
    },
    handle(exchange) {
      const reason =
        exchange.shared.options.lab?.isAvailable !== true
          ? 'not_local'
          : exchange.principal.isAdmin
            ? undefined
            : 'needs_admin'
      if (reason === undefined) relay(exchange, { do: 'report' })
      else exchange.succeed(JSON.stringify({ available: false, reason } satisfies LabStatus), readJsonHeaders)
    }
  }),
  changeRoute({
    id: 'causeFault',
    method: 'POST',
    path: '/v1/lab/faults',
    summary: 'Kill, freeze or cut off a node',
    fields: {
      kind: described(kind, 'SIGKILL, SIGSTOP, or the loss of all traffic with other nodes.', 'cut'),
      node: requiredText('the name of a node', "The node's name.", 'node1'),
      seconds: optional(
        seconds(
          FAULT_MS_MAX,
          'How long the fault lasts. By default until it is repaired, but 5 s if it kills or freezes the node that is asked.',
          10
        )
      )
    },
    answers: labAnswers,
    handle(exchange, { kind, node, seconds: forMs }) {
      relay(exchange, { do: 'fault', kind, node, forMs })
    }
  }),
  withoutFields('clearFaults', 'DELETE', '/v1/lab/faults', 'Forget the faults that have ended', { do: 'clear' }),
  changeRoute({
    id: 'repair',
    method: 'POST',
    path: '/v1/lab/repair',
    summary: 'Restart, thaw or reconnect a node',
    fields: { node: optional(text('By default all faults end.', 'node1')) },
    answers: labAnswers,
    handle(exchange, { node }) {
      relay(exchange, { do: 'repair', node })
    }
  }),
  withoutFields(
    'startCheck',
    'POST',
    '/v1/lab/check',
    'Start the workload that checks the promises; it stops when the lab has had no request for 30 s',
    { do: 'start-check' }
  ),
  withoutFields('stopCheck', 'DELETE', '/v1/lab/check', 'Stop that workload, and delete its keys', {
    do: 'stop-check'
  }),
  route({
    id: 'labScenario',
    method: 'GET',
    path: '/v1/lab/scenario',
    need: 'admin',
    summary: 'The faults as a scenario of the simulator',
    answers: {
      200: { description: 'For "gokeydb sim --scenario FILE".', content: { 'application/yaml': text() } },
      409: refused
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
