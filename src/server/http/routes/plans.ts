import * as v from 'valibot'
import { planSchema } from '../../../ports/reports/index.ts'
import { BUCKET_COUNT, validatePartitionCount } from '../../../base/index.ts'
import { respondToChange, changeResponses, changeRoute, route, s, timeout } from '../declaration/index.ts'
import type { Exchange, ReportBody } from '../exchange.ts'
import { quote } from '../request/request-error.ts'
import { reportsOverloaded } from '../response/reply.ts'
import { jsonBytes } from '../response/to-json.ts'
import type { PlanResponse } from '../../../ports/index.ts'

const describeWrongCount = ({ input }: { readonly input: unknown }): string =>
  input === undefined
    ? 'is absent; say how many there shall be: partitions=8'
    : `${validatePartitionCount(typeof input === 'number' ? input : NaN)}, found ${quote(typeof input === 'string' ? input : JSON.stringify(input))}`

const powerOfTwo = v.message(
  v.pipe(
    v.number(),
    v.integer(),
    v.minValue(1),
    v.maxValue(BUCKET_COUNT),
    v.check((count) => validatePartitionCount(count) === undefined)
  ),
  describeWrongCount
)
const partitionCount = s.described(powerOfTwo, 'The number of partitions, a power of two.', 32)
const partitionSetting = s.described(
  v.message(v.union([powerOfTwo, s.picklist('auto')]), describeWrongCount),
  'The number of partitions, a power of two. With `auto`, the cluster splits by itself as members join.',
  32
)

export const planRoutes = [
  changeRoute({
    id: 'scale',
    endpoint: 'POST /v1/cluster/scale',
    summary: 'Start a plan that changes the number of partitions',
    fields: { partitions: partitionSetting, timeout },
    responses: changeResponses({ partitions: s.union(s.integer(), s.picklist('auto')), scaling: s.boolean() }),
    handle(exchange, { partitions, timeout: timeoutMs }) {
      const respond = respondToChange(exchange, { partitions, scaling: true })
      exchange.api.scale(partitions, { timeoutMs }, respond)
    }
  }),
  changeRoute({
    id: 'cancel',
    endpoint: 'POST /v1/cluster/cancel',
    summary: 'Revert the plan',
    fields: { timeout },
    responses: changeResponses({ cancelling: s.boolean() }),
    handle(exchange, { timeout: timeoutMs }) {
      exchange.api.cancelPlan({ timeoutMs }, respondToChange(exchange, { cancelling: true }))
    }
  }),
  route({
    id: 'plan',
    endpoint: 'GET /v1/cluster/plan',
    need: 'read',
    summary: 'The progress of the last plan, or for administrators the steps that a new one would take',
    fields: { partitions: s.optional(partitionCount), timeout },
    responses: { 200: planSchema },
    handle(exchange, { partitions, timeout: timeoutMs }) {
      queryCoordinator(exchange, `plan ${partitions} ${timeoutMs}`, async () => {
        const found = await new Promise<PlanResponse>((done) => exchange.api.plan({ partitions, timeoutMs }, done))
        return found.kind === 'failed' ? found.detail : jsonBytes(found.plan)
      })
    }
  })
]

/**
 * Responds with a report from the coordinator. Concurrent requests share one RPC only if they come from the same
 * client, whose budget it is charged to. The coordinator still computes the report only once for all clients.
 */
export function queryCoordinator(exchange: Exchange, reportKey: string, query: () => Promise<ReportBody>): void {
  const { client } = exchange
  const { coordinatorRpcs } = exchange.shared.gate.limits
  exchange.report(`${reportKey} for ${client.name}`, () =>
    coordinatorRpcs.take(client, 1) ? query().finally(() => coordinatorRpcs.release(client, 1)) : reportsOverloaded
  )
}
