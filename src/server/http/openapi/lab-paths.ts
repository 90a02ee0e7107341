import { FAULT_KINDS } from '../../../client/lab/index.js'
import {
  type Operation,
  type Parameter,
  type Paths,
  type Schema,
  anyOf,
  inQuery,
  jsonAnswer,
  list,
  number,
  object,
  oneOfWords,
  orNull,
  ref,
  required,
  text,
  whole
} from './schema.js'

const refused = jsonAnswer('The request is refused, or "gokeydb local" has not started this node.', ref('Error'))
const kind = oneOfWords(...FAULT_KINDS)

const act = (operationId: string, summary: string, ...parameters: Parameter[]): Operation => ({
  operationId,
  summary,
  parameters,
  responses: { 200: jsonAnswer('The lab afterwards.', ref('Lab')), 409: refused }
})

/** The routes of the fault lab. */
export const labPaths: Paths = {
  '/v1/lab': {
    get: {
      operationId: 'lab',
      summary: 'The fault lab of "gokeydb local"',
      responses: {
        200: jsonAnswer(
          'The lab, or why this client has none.',
          anyOf(ref('Lab'), object({ available: { const: false }, reason: oneOfWords('not_local', 'needs_admin') }))
        )
      }
    }
  },
  '/v1/lab/faults': {
    post: act(
      'causeFault',
      'Kill, freeze or cut off a node',
      required(inQuery('kind', kind, 'cut', 'SIGKILL, SIGSTOP, or the loss of all traffic with other nodes.')),
      required(inQuery('node', text(), 'node1', "The node's name.")),
      inQuery(
        'seconds',
        number(),
        10,
        'How long the fault lasts. By default until it is repaired, but 5 s if it kills or freezes the node that is asked.'
      )
    ),
    delete: act('clearFaults', 'Forget the faults that have ended')
  },
  '/v1/lab/repair': {
    post: act(
      'repair',
      'Restart, thaw or reconnect a node',
      inQuery('node', text(), 'node1', 'By default all faults end.')
    )
  },
  '/v1/lab/check': {
    post: act(
      'startCheck',
      'Start the workload that checks the promises; it stops when the lab has had no request for 30 s'
    ),
    delete: act('stopCheck', 'Stop that workload, and delete its keys')
  },
  '/v1/lab/scenario': {
    get: {
      operationId: 'labScenario',
      summary: 'The faults as a scenario of the simulator',
      responses: {
        200: { description: 'For "gokeydb sim --scenario FILE".', content: { 'application/yaml': { schema: text() } } },
        409: refused
      }
    }
  }
}

export const labSchemas: Readonly<Record<string, Schema>> = {
  Lab: object({
    available: { const: true },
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
        endedAtMs: orNull(whole()),
        dueAtMs: orNull(whole('When it ends by itself.')),
        pauseMs: orNull(whole('The longest that a write through the other nodes took, with its retries.'))
      })
    ),
    check: orNull(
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
    scenarioProblem: orNull(text('Why there is no scenario.'))
  })
}
