import * as v from 'valibot'
import { memoize } from '../../../base/index.ts'
import type { NodeApi, PartitionReport } from '../../../ports/index.ts'
import { memberSchema } from '../../../ports/reports/index.ts'
import { type Route, respondToChange, changeResponses, changeRoute, s, timeout } from '../declaration/index.ts'
import { hasQueryFlag } from '../request/form.ts'
import { jsonBytes } from '../response/to-json.ts'
import { timeMsOf } from './tokens.ts'
import { survey } from './partitions.ts'

const routesSchema = s.array(
  s.object({ lastBucket: s.integer(), members: s.array(s.string(), 'The master first, or else the preferred one.') }),
  'The partitions, in the order of their buckets.'
)

function routesOf(api: Pick<NodeApi, 'map' | 'partitions'>): object[] {
  // The map is the stored one, which may be older than the reports.
  const reports = new Map<number, PartitionReport>(api.partitions().map((report) => [report.id, report]))
  return (api.map()?.partitions ?? []).map(({ id, buckets, replicas }) => {
    const { master, slaves = replicas } = reports.get(id) ?? {}
    return { lastBucket: buckets.last, members: master === undefined ? slaves : [master, ...slaves] }
  })
}

const membersJson = memoize((found: readonly object[]) => jsonBytes({ members: found }))

const lostNames = v.message(
  v.pipe(
    v.string(),
    v.transform((names) => [...new Set(names.split(',').map((name) => name.trim()))].filter((name) => name !== '')),
    v.check((names) => names.length > 0)
  ),
  'must name the members that are permanently lost, separated by commas'
)

const memberChange = (change: 'leave' | 'stay', summary: string): Route =>
  changeRoute({
    id: change,
    endpoint: `POST /v1/cluster/${change}`,
    summary,
    fields: { member: s.optional(s.string("The member's name. The default is this node.", 'node1')), timeout },
    responses: changeResponses({ member: s.string(), leaving: s.boolean() }),
    handle(exchange, { member, timeout: timeoutMs }) {
      const done = { member: member ?? exchange.api.status()?.name, leaving: change === 'leave' }
      exchange.api.changeMember(member, change, { timeoutMs }, respondToChange(exchange, done))
    }
  })

export const memberRoutes: Route[] = [
  {
    id: 'members',
    endpoint: 'GET /v1/members',
    need: 'read',
    summary: 'The members as this node sees them',
    fields: {
      verbose: s.optional(s.string('Also query each member for its own status.', '')),
      routes: s.optional(s.string('Also say where each partition is. Excludes `verbose`.', ''))
    },
    responses: { 200: s.object({ members: s.array(memberSchema), routes: s.optional(routesSchema) }) },
    serve(exchange) {
      const { api } = exchange
      exchange.addHeader('X-Cluster-Time', timeMsOf(exchange))
      if (hasQueryFlag(exchange.query, 'routes'))
        return exchange.report('routes', () => jsonBytes({ members: api.members(), routes: routesOf(api) }))
      if (!hasQueryFlag(exchange.query, 'verbose')) return exchange.report('members', () => membersJson(api.members()))
      // This queries every member for its status, and takes a second if one does not respond.
      exchange.report('surveyed members', async () => membersJson(await survey(api, 'members')))
    }
  },
  memberChange('leave', 'Let a member transfer its replicas and leave'),
  memberChange('stay', 'Cancel the leaving of a member'),
  // Recovery lets partitions that have lost their quorum continue with their remaining replicas.
  changeRoute({
    id: 'recover',
    endpoint: 'POST /v1/cluster/recover',
    summary: 'Declare members permanently lost, or let partitions continue that damage has stopped',
    fields: {
      lost: s.optionalField(lostNames, 'Their names, separated by commas. Absent if all members run.', 'node2,node3'),
      timeout
    },
    responses: changeResponses({ lost: s.array(s.string()) }),
    handle(exchange, { lost = [], timeout: timeoutMs }) {
      exchange.api.recover(lost, { timeoutMs }, respondToChange(exchange, { lost }))
    }
  })
]
