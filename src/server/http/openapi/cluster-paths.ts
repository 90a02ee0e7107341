import {
  type Operation,
  type Parameter,
  type Paths,
  type Schema,
  anyOf,
  flag,
  inQuery,
  jsonAnswer,
  list,
  number,
  object,
  orNull,
  ref,
  required,
  text,
  timeout,
  whole
} from './schema.js'

const verbose = (description: string): Parameter => inQuery('verbose', text(), '', description)
const partitions = inQuery(
  'partitions',
  { type: 'integer', minimum: 1, maximum: 1024 },
  32,
  'The number of partitions, a power of two.'
)
const member = inQuery('member', text(), 'node1', "The member's name. The default is this node.")
const leaving = object({ member: text(), leaving: flag() })

const report = (operationId: string, summary: string, schema: Schema, ...parameters: Parameter[]): Paths[string] => ({
  get: { operationId, summary, parameters, responses: { 200: jsonAnswer(`${summary}.`, schema) } }
})

const pageFile = (operationId: string, summary: string, type: string): Paths[string] => ({
  get: {
    operationId,
    summary,
    parameters: [],
    responses: { 200: { description: `${summary}.`, content: { [type]: { schema: text() } } } }
  }
})

function change(operationId: string, summary: string, schema: Schema, ...parameters: Parameter[]): Paths[string] {
  const responses = {
    200: jsonAnswer('The change is decided.', schema),
    404: jsonAnswer('There is no such member.', ref('Error')),
    409: jsonAnswer('The change is refused.', ref('Error'))
  }
  return {
    post: {
      operationId,
      summary,
      description: 'The parameters may also be in the body, as a form or as JSON.',
      parameters: [...parameters, timeout],
      responses
    }
  }
}

const readyz: Operation = {
  operationId: 'readyz',
  summary: 'Whether this node is ready for requests',
  parameters: [
    verbose('List all checks.'),
    {
      ...verbose('Also require that its replicas have caught up since its start, as a rolling restart should.'),
      name: 'caught-up'
    }
  ],
  responses: {
    200: jsonAnswer('It is.', object({ ready: flag(), 'checks?': ref('ReadinessChecks') })),
    503: jsonAnswer('It is not.', object({ error: ref('ErrorDetail'), 'checks?': ref('ReadinessChecks') }))
  }
}

const metrics: Operation = {
  operationId: 'metrics',
  summary: 'The figures of this node, for Prometheus',
  parameters: [],
  responses: {
    200: {
      description: 'In the text format of Prometheus, version 0.0.4.',
      content: { 'text/plain': { schema: text() } }
    }
  }
}

const latency = orNull(object({ p50: number(), p99: number() }, 'In ms.'))
const rates = object(
  {
    readsPerSecond: number(),
    writesPerSecond: number(),
    failuresPerSecond: number(),
    readMs: latency,
    writeMs: latency
  },
  'Of the last few seconds.'
)
const activeKey = {
  db: whole(),
  key: text(),
  'keyEncoding?': text('`base64` if the key is not UTF-8.'),
  partition: whole()
}

const activity = object({
  total: rates,
  nodes: list(
    object({ name: text(), rates: orNull(rates) }),
    'By the node that the clients asked. A member that did not answer has no rates.'
  ),
  windowSeconds: whole('The time that the lists cover.'),
  hotKeys: list(
    object({ ...activeKey, perSecond: number() }),
    'Estimated from a sample. Only keys that the token may read.'
  ),
  slowKeys: list(
    object({ ...activeKey, kind: text('`read` or `write`.'), ms: number(), node: text(), agoSeconds: whole() }),
    'Only keys that the token may read.'
  ),
  hotPartitions: list(object({ partition: whole(), perSecond: number() })),
  slowPartitions: list(object({ partition: whole(), meanMs: number(), maxMs: number() }))
})

const patterns = (what: string): Schema =>
  list(text(), `The keys that may be ${what}. One that ends with \`*\` stands for all keys with that prefix.`)
const rights = {
  admin: flag('May do everything.'),
  read: patterns('read'),
  write: patterns('written and read'),
  db: list(whole(), 'The databases in which `read` and `write` hold. By default all.')
}
const token = {
  name: text(),
  ...rights,
  createdAt: whole('In ms since 1970.'),
  expiresAt: orNull(whole()),
  expired: flag()
}

const tokens: Paths[string] = {
  ...report('listTokens', 'The tokens, without their secrets', object({ tokens: list(object(token)) })),
  post: {
    operationId: 'createToken',
    summary: 'Make a token',
    parameters: [timeout],
    requestBody: {
      required: true,
      content: {
        'application/json': {
          schema: {
            ...object({
              name: text(),
              ...rights,
              ttl: number('Seconds until the token expires. By default it never does.')
            }),
            required: ['name']
          },
          example: { name: 'web', write: ['session:*'], ttl: 86_400 }
        }
      }
    },
    responses: {
      201: jsonAnswer('The token, with its secret, which is never shown again.', object({ token: text(), ...token })),
      409: jsonAnswer('The name is taken.', ref('Error'))
    }
  },
  delete: {
    operationId: 'revokeToken',
    summary: 'Revoke a token',
    parameters: [required(inQuery('name', text(), 'web', "The token's name.")), timeout],
    responses: {
      200: jsonAnswer(
        'It is revoked, and every partition has confirmed that.',
        object({ name: text(), revoked: flag() })
      ),
      404: jsonAnswer('There is no such token.', ref('Error')),
      504: jsonAnswer('It may not hold everywhere yet. Ask again.', ref('Error'))
    }
  }
}

const invite = { key: text('Its public key.'), expiresAt: whole('In ms since 1970.') }

const invites: Paths[string] = {
  ...report(
    'listInvites',
    'Which nodes may join',
    object({
      required: flag('Only invited nodes are admitted.'),
      invites: list(
        object({ ...invite, state: text('`unused`, `used` or `cancelled`.') }),
        'Those that have not expired.'
      ),
      revoked: list(text(), 'Peer ids.')
    })
  ),
  post: {
    operationId: 'createInvite',
    summary: 'Invite one node. From then on, only invited nodes are admitted',
    parameters: [inQuery('ttl', number(), 600, 'Seconds until the invite expires. The default is 600.'), timeout],
    responses: {
      201: jsonAnswer(
        'The text for `gokeydb join`, which is never shown again.',
        object({ invite: text(), ...invite })
      ),
      409: jsonAnswer('There are too many invites.', ref('Error'))
    }
  },
  delete: {
    operationId: 'cancelInvites',
    summary: 'Cancel all unused invites',
    parameters: [inQuery('required', flag(), true, 'With `false`, nodes need no invite from now on.'), timeout],
    responses: {
      200: jsonAnswer('They are cancelled.', object({ cancelled: flag() })),
      409: jsonAnswer('Another change came in between.', ref('Error'))
    }
  }
}

/** The routes for nodes and the cluster. */
export const clusterPaths: Paths = {
  '/': report(
    'home',
    'The paths of a node that is ready; with `Accept: text/html`, the web page',
    object({ name: text(), ready: flag(), paths: list(text()) })
  ),
  '/page.js': pageFile('pageScript', 'The script of the web page', 'text/javascript'),
  '/page.css': pageFile('pageStyles', 'The styles of the web page', 'text/css'),
  '/openapi.json': report('openapi', 'This document', { type: 'object' }),
  '/livez': report('livez', 'The process runs', object({ live: flag() })),
  '/readyz': { get: readyz },
  '/status': report('status', 'The state of this node', ref('Status')),
  '/metrics': { get: metrics },
  '/v1/activity': report(
    'activity',
    'What clients ask of the whole cluster: rates, latencies, and the hottest and slowest keys and partitions',
    activity
  ),
  '/v1/members': report(
    'members',
    'The members as this node sees them',
    object({ members: list(ref('Member')) }),
    verbose('Also ask each member about itself.')
  ),
  '/v1/partitions': report(
    'partitions',
    'All partitions with their masters',
    object({ partitions: list(ref('Partition')) })
  ),
  '/v1/cluster/map': report(
    'map',
    'The cluster map, or its changes',
    anyOf(ref('ClusterMap'), ref('MapChanges')),
    inQuery('after', whole(), 0, 'Wait for the changes after this epoch of the map.'),
    timeout
  ),
  '/v1/cluster/config': report(
    'config',
    'The settings that the cluster follows, with their origins',
    ref('Settings'),
    timeout
  ),
  '/v1/cluster/plan': report(
    'plan',
    'The progress of the last plan, or for administrators the steps that a new one would take',
    ref('Plan'),
    partitions,
    timeout
  ),
  '/v1/rights': report(
    'rights',
    'What the asking client may do',
    object({ name: text('Of its token, or else in brackets, such as `(local)`.'), ...rights })
  ),
  '/v1/tokens': tokens,
  '/v1/invites': invites,
  '/v1/cluster/revoke': change(
    'revokeNode',
    'Shut a node out for good',
    object({ member: text(), revoked: flag() }),
    required(inQuery('member', text(), 'node2', "The member's name, or a peer id.")),
    inQuery('force', flag(), false, 'Even if partitions lose their quorum.')
  ),
  '/v1/cluster/scale': change(
    'scale',
    'Start a plan that changes the number of partitions',
    object({ partitions: whole(), scaling: flag() }),
    required(partitions)
  ),
  '/v1/cluster/cancel': change('cancel', 'Revert the plan', object({ cancelling: flag() })),
  '/v1/cluster/leave': change('leave', 'Let a member hand over its copies and leave', leaving, member),
  '/v1/cluster/stay': change('stay', 'Cancel the leaving of a member', leaving, member),
  '/v1/cluster/recover': change(
    'recover',
    'Declare members lost for good',
    object({ lost: list(text()) }),
    required(inQuery('lost', text(), 'node2,node3', 'Their names, separated by commas.'))
  )
}
