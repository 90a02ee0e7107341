import * as v from 'valibot'
import { BUCKET_COUNT, partitionCountProblem } from '../../../base/index.js'
import { answerChange, changeAnswers, changeRoute, route, s, timeout } from '../declaration/index.js'
import type { Exchange, ReportBody } from '../exchange.js'
import { quote } from '../request/refusal.js'
import { reportsOverloaded } from '../answer/reply.js'
import { jsonBytes } from '../answer/to-json.js'

export const planState = s.oneOfWords('none', 'proposed', 'running', 'cancelling', 'done', 'cancelled')
const stepKind = s.oneOfWords('split', 'move', 'merge')
const progress = s.object({ done: s.whole(), total: s.whole() })

/** `src/ports/node-api.ts` explains each field. */
const planSchema = s.namedObject('Plan', {
  state: planState,
  partitions: s.object({ from: s.whole(), to: s.whole(), now: s.whole() }),
  stages: s.list(
    s.object({
      kind: stepKind,
      state: s.oneOfWords('waiting', 'running', 'done'),
      deadlineMs: s.nullable(s.number()),
      retries: s.whole()
    })
  ),
  steps: progress,
  bytes: progress,
  waitingFor: s.text(),
  reason: s.text('Why the plan was cancelled.'),
  left: s.list(
    s.object({ kind: stepKind, partition: s.whole(), from: s.list(s.text()), to: s.list(s.text()), bytes: s.whole() })
  )
})

const partitionCount = s.described(
  v.message(
    v.pipe(
      v.number(),
      v.integer(),
      v.minValue(1),
      v.maxValue(BUCKET_COUNT),
      v.check((count) => partitionCountProblem(count) === undefined)
    ),
    ({ input }) =>
      input === undefined
        ? 'is absent; say how many there shall be: partitions=8'
        : `${partitionCountProblem(typeof input === 'number' ? input : NaN)}, found ${quote(String(input as number | string))}`
  ),
  'The number of partitions, a power of two.',
  32
)

export const planRoutes = [
  changeRoute({
    id: 'scale',
    endpoint: 'POST /v1/cluster/scale',
    summary: 'Start a plan that changes the number of partitions',
    fields: { partitions: partitionCount, timeout },
    answers: changeAnswers({ partitions: s.whole(), scaling: s.flag() }),
    handle(exchange, { partitions, timeout: timeoutMs }) {
      exchange.api.scale(partitions, { timeoutMs }, answerChange(exchange, { partitions, scaling: true }))
    }
  }),
  changeRoute({
    id: 'cancel',
    endpoint: 'POST /v1/cluster/cancel',
    summary: 'Revert the plan',
    fields: { timeout },
    answers: changeAnswers({ cancelling: s.flag() }),
    handle(exchange, { timeout: timeoutMs }) {
      exchange.api.cancelPlan({ timeoutMs }, answerChange(exchange, { cancelling: true }))
    }
  }),
  route({
    id: 'plan',
    endpoint: 'GET /v1/cluster/plan',
    need: 'read',
    summary: 'The progress of the last plan, or for administrators the steps that a new one would take',
    fields: { partitions: s.optional(partitionCount), timeout },
    answers: { 200: planSchema },
    handle(exchange, { partitions, timeout: timeoutMs }) {
      askCoordinator(exchange, `plan ${partitions} ${timeoutMs}`, (done) => {
        exchange.api.plan({ partitions, timeoutMs }, (answer) => {
          done(() => (answer.kind === 'failed' ? answer.detail : jsonBytes(answer.plan)))
        })
      })
    }
  })
]

/**
 * Responds with a report from the coordinator. The RPC counts against its client's budget, so only that client's
 * requests share it. The coordinator computes once for all.
 */
export function askCoordinator(
  exchange: Exchange,
  question: string,
  ask: (done: (write: () => ReportBody) => void) => void
): void {
  const {
    client,
    shared: {
      gate: {
        limits: { questions }
      }
    }
  } = exchange
  exchange.report(`${question} for ${client.name}`, async () => {
    if (!questions.take(client, 1)) return reportsOverloaded
    const write = await new Promise(ask).finally(() => {
      questions.release(client, 1)
    })
    return write()
  })
}
