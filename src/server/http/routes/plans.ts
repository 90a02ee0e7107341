import * as v from 'valibot'
import { nullable, optional } from 'valibot'
import { BUCKET_COUNT, partitionCountProblem } from '../../../base/index.js'
import { answerChange, changeAnswers, changeRoute, route } from '../declaration/route.js'
import {
  described,
  flag,
  list,
  named,
  number,
  object,
  oneOfWords,
  text,
  timeout,
  whole
} from '../declaration/schemas.js'
import type { Exchange, ReportBody } from '../exchange.js'
import { quote } from '../refusal.js'
import { reportsOverloaded } from '../reply.js'
import { jsonBytes } from '../to-json.js'

export const planState = oneOfWords('none', 'proposed', 'running', 'cancelling', 'done', 'cancelled')
const stepKind = oneOfWords('split', 'move', 'merge')
const progress = object({ done: whole(), total: whole() })

/** `src/ports/node-api.ts` explains each field. */
const planSchema = named(
  'Plan',
  object({
    state: planState,
    partitions: object({ from: whole(), to: whole(), now: whole() }),
    stages: list(
      object({
        kind: stepKind,
        state: oneOfWords('waiting', 'running', 'done'),
        deadlineMs: nullable(number()),
        retries: whole()
      })
    ),
    steps: progress,
    bytes: progress,
    waitingFor: text(),
    reason: text('Why the plan was cancelled.'),
    left: list(object({ kind: stepKind, partition: whole(), from: list(text()), to: list(text()), bytes: whole() }))
  })
)

const partitionCount = described(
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
    method: 'POST',
    path: '/v1/cluster/scale',
    summary: 'Start a plan that changes the number of partitions',
    fields: { partitions: partitionCount, timeout },
    answers: changeAnswers({ partitions: whole(), scaling: flag() }),
    handle(exchange, { partitions, timeout: timeoutMs }) {
      exchange.api.scale(partitions, { timeoutMs }, answerChange(exchange, { partitions, scaling: true }))
    }
  }),
  changeRoute({
    id: 'cancel',
    method: 'POST',
    path: '/v1/cluster/cancel',
    summary: 'Revert the plan',
    fields: { timeout },
    answers: changeAnswers({ cancelling: flag() }),
    handle(exchange, { timeout: timeoutMs }) {
      exchange.api.cancelPlan({ timeoutMs }, answerChange(exchange, { cancelling: true }))
    }
  }),
  route({
    id: 'plan',
    method: 'GET',
    path: '/v1/cluster/plan',
    need: 'read',
    summary: 'The progress of the last plan, or for administrators the steps that a new one would take',
    fields: { partitions: optional(partitionCount), timeout },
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
 * A question takes one of its client's places, so only the requests of that client share it. The coordinator computes
 * once for all.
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
