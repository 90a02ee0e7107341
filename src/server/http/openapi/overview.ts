import {
  type Paths,
  type Schema,
  flag,
  jsonAnswer,
  list,
  object,
  oneOfWords,
  orNull,
  ref,
  text,
  whole
} from './schema.js'

const names = list(text())

/** The schemas of `src/overview/overview.ts`, which explains each field. */
export const overviewSchemas: Readonly<Record<string, Schema>> = {
  Health: object({
    status: oneOfWords('ok', 'warning', 'critical'),
    summary: text('One line for people.'),
    findings: list(
      object({
        code: text('Stable; docs/how-to/is-it-well.md lists them.'),
        severity: oneOfWords('warning', 'critical'),
        what: text('What is wrong.'),
        next: text('What happens next, or what to do.')
      }),
      'The worst first.'
    )
  }),
  Overview: object({
    node: text('The node that answers.'),
    version: text(),
    clusterName: text(),
    epoch: whole(),
    failureTolerance: orNull(whole('How many more nodes can fail.')),
    health: ref('Health'),
    members: list(
      object({
        name: text(),
        health: oneOfWords('alive', 'suspect', 'dead', 'left', 'unknown'),
        http: text(),
        self: flag(),
        leaving: flag(),
        revoked: flag(),
        replicas: whole(),
        masters: whole()
      })
    ),
    partitions: list(
      object({
        partition: whole(),
        id: whole(),
        buckets: object({ first: whole(), last: whole() }),
        master: orNull(text()),
        slaves: names,
        arriving: list(text(), 'Members that are to get a replica, and do not have all of it yet.'),
        term: orNull(whole())
      })
    ),
    plan: orNull(
      object({
        state: oneOfWords('none', 'proposed', 'running', 'cancelling', 'done', 'cancelled'),
        from: whole(),
        to: whole()
      })
    )
  })
}

export const overviewPaths: Paths = {
  '/v1/health': {
    get: {
      operationId: 'health',
      summary: 'Whether all is well with the cluster',
      parameters: [],
      responses: { 200: jsonAnswer('The judgement, also if it is bad.', ref('Health')) }
    }
  },
  '/v1/overview': {
    get: {
      operationId: 'overview',
      summary: 'The cluster at a glance',
      parameters: [],
      responses: {
        200: {
          description:
            'For `Accept: text/event-stream`, one event at once and another after each change, with a comment every second in between.',
          content: {
            'application/json': { schema: ref('Overview') },
            'text/event-stream': { 'x-itemSchema': ref('Overview') }
          }
        }
      }
    }
  }
}
