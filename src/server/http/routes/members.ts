import * as v from 'valibot'
import { memoized } from '../../../base/index.js'
import { type Route, answerChange, changeAnswers, changeRoute, s, timeout } from '../declaration/index.js'
import { mentions } from '../request/form.js'
import { jsonBytes } from '../answer/to-json.js'
import { replicaTransfer, freeSpace, scrubFields } from './status.js'

export const relayedSchema = s.list(
  s.object({ to: s.text(), through: s.nullable(s.text()) }),
  'The members to which it has no direct way, each with the member that relays.'
)

/** `src/ports/node-api.ts` explains each field. */
const memberSchema = s.namedObject(
  'Member',
  {
    name: s.text(),
    peer: s.text(),
    memberId: s.nullable(s.whole()),
    health: s.oneOfWords('alive', 'suspect', 'dead', 'left', 'unknown'),
    sinceMs: s.number(),
    generation: s.whole(),
    incarnation: s.whole(),
    multiaddrs: s.list(s.text()),
    http: s.text(),
    self: s.flag(),
    reached: s.nullable(s.flag()),
    isDown: s.optional(s.flag('Only if its machine refused the last attempt to connect.')),
    relayed: relayedSchema,
    rttMs: s.nullable(s.number()),
    localHealth: s.nullable(s.whole()),
    leaving: s.flag(),
    zone: s.optional(s.text('Absent if it has none.')),
    revoked: s.flag(),
    replicas: s.nullable(s.whole()),
    hasNoReplicas: s.optional(s.flag('Only for a member without replicas.')),
    response: s.optional(s.oneOfWords('given', 'silent', 'not_queried')),
    version: s.optional(s.nullable(s.text())),
    ready: s.optional(s.nullable(s.flag())),
    isNew: s.optional(s.flag('It is not ready only because it is new, and replicas are still missing.')),
    replicaTransfer,
    faults: s.optional(
      s.object(
        { damaged: s.list(s.whole()), lost: s.list(s.whole()), differing: s.list(s.whole()) },
        'The ids of the partitions whose replicas there are not intact. Absent if all are.'
      )
    ),
    scrub: s.optional(s.object(scrubFields)),
    freeSpace: s.optional(s.nullable(freeSpace)),
    freeBytes: s.optional(s.nullable(s.number())),
    cannotReach: s.optional(s.nullable(s.list(s.text())))
  },
  'The fields from `response` on come only with `verbose`.'
)

const membersJson = memoized((found: readonly object[]) => jsonBytes({ members: found }))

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
    fields: { member: s.optional(s.text("The member's name. The default is this node.", 'node1')), timeout },
    answers: changeAnswers({ member: s.text(), leaving: s.flag() }),
    handle(exchange, { member, timeout: timeoutMs }) {
      const done = { member: member ?? exchange.api.status()?.name, leaving: change === 'leave' }
      exchange.api.changeMember(member, change, { timeoutMs }, answerChange(exchange, done))
    }
  })

export const memberRoutes: Route[] = [
  {
    id: 'members',
    endpoint: 'GET /v1/members',
    need: 'read',
    summary: 'The members as this node sees them',
    fields: { verbose: s.optional(s.text('Also query each member for its own status.', '')) },
    answers: { 200: s.object({ members: s.list(memberSchema) }) },
    serve(exchange) {
      const { api } = exchange
      if (!mentions(exchange.query, 'verbose')) return exchange.report('members', () => membersJson(api.members()))
      // This takes a second if a member does not respond.
      exchange.report('surveyed members', () =>
        new Promise<readonly object[]>((resolve) => {
          api.surveyMembers(resolve)
        }).then(membersJson)
      )
    }
  },
  memberChange('leave', 'Let a member transfer its replicas and leave'),
  memberChange('stay', 'Cancel the leaving of a member'),
  // Partitions without a quorum continue with the replicas that are left.
  changeRoute({
    id: 'recover',
    endpoint: 'POST /v1/cluster/recover',
    summary: 'Declare members permanently lost, or let partitions continue that damage has stopped',
    fields: {
      lost: s.optional(
        s.described(lostNames, 'Their names, separated by commas. Absent if all members run.', 'node2,node3')
      ),
      timeout
    },
    answers: changeAnswers({ lost: s.list(s.text()) }),
    handle(exchange, { lost = [], timeout: timeoutMs }) {
      exchange.api.recover(lost, { timeoutMs }, answerChange(exchange, { lost }))
    }
  })
]
