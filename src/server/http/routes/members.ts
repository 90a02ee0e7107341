import * as v from 'valibot'
import { nullable, optional } from 'valibot'
import { memoized } from '../../../base/index.js'
import { type Route, answerChange, changeAnswers, changeRoute } from '../declaration/route.js'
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
import { mentions } from '../form.js'
import { jsonBytes } from '../to-json.js'
import { freeSpace } from './status.js'

/** `src/ports/node-api.ts` explains each field. */
const memberSchema = named(
  'Member',
  object(
    {
      name: text(),
      peer: text(),
      memberId: nullable(whole()),
      health: oneOfWords('alive', 'suspect', 'dead', 'left', 'unknown'),
      sinceMs: number(),
      generation: whole(),
      incarnation: whole(),
      multiaddrs: list(text()),
      http: text(),
      self: flag(),
      reached: nullable(flag()),
      rttMs: nullable(number()),
      localHealth: nullable(whole()),
      leaving: flag(),
      revoked: flag(),
      replicas: nullable(whole()),
      answer: optional(oneOfWords('given', 'silent', 'not_asked')),
      version: optional(nullable(text())),
      ready: optional(nullable(flag())),
      room: optional(nullable(freeSpace)),
      freeBytes: optional(nullable(number())),
      cannotReach: optional(nullable(list(text())))
    },
    'The fields from `answer` on come only with `verbose`.'
  )
)

const membersJson = memoized((found: readonly object[]) => jsonBytes({ members: found }))

const lostNames = v.message(
  v.pipe(
    v.string(),
    v.transform((names) => [...new Set(names.split(',').map((name) => name.trim()))].filter((name) => name !== '')),
    v.check((names) => names.length > 0)
  ),
  'must name the members that are lost for good, separated by commas'
)

const memberChange = (change: 'leave' | 'stay', summary: string): Route =>
  changeRoute({
    id: change,
    method: 'POST',
    path: `/v1/cluster/${change}`,
    summary,
    fields: { member: optional(text("The member's name. The default is this node.", 'node1')), timeout },
    answers: changeAnswers({ member: text(), leaving: flag() }),
    handle(exchange, { member, timeout: timeoutMs }) {
      const done = { member: member ?? exchange.api.status()?.name, leaving: change === 'leave' }
      exchange.api.changeMember(member, change, { timeoutMs }, answerChange(exchange, done))
    }
  })

export const memberRoutes: Route[] = [
  {
    id: 'members',
    method: 'GET',
    path: '/v1/members',
    need: 'read',
    summary: 'The members as this node sees them',
    fields: { verbose: optional(text('Also ask each member about itself.', '')) },
    answers: { 200: object({ members: list(memberSchema) }) },
    serve(exchange) {
      const { api } = exchange
      if (!mentions(exchange.query, 'verbose')) return exchange.report('members', () => membersJson(api.members()))
      // This takes a second if a member does not answer.
      exchange.report('surveyed members', () =>
        new Promise<readonly object[]>((resolve) => {
          api.surveyMembers(resolve)
        }).then(membersJson)
      )
    }
  },
  memberChange('leave', 'Let a member hand over its copies and leave'),
  memberChange('stay', 'Cancel the leaving of a member'),
  // Partitions without a quorum continue with the copies that are left.
  changeRoute({
    id: 'recover',
    method: 'POST',
    path: '/v1/cluster/recover',
    summary: 'Declare members lost for good',
    fields: { lost: described(lostNames, 'Their names, separated by commas.', 'node2,node3'), timeout },
    answers: changeAnswers({ lost: list(text()) }),
    handle(exchange, { lost, timeout: timeoutMs }) {
      exchange.api.recover(lost, { timeoutMs }, answerChange(exchange, { lost }))
    }
  })
]
