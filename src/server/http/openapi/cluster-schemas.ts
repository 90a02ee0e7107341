import { type Schema, flag, list, mapOf, number, object, oneOfWords, orNull, ref, text, whole } from './schema.js'

const names = list(text())
const room = oneOfWords('ample', 'short', 'none')
const planState = oneOfWords('none', 'proposed', 'running', 'cancelling', 'done', 'cancelled')
const stepKind = oneOfWords('split', 'move', 'merge')
const setting = oneOfWords('partitions', 'placement')
const progress = object({ done: whole(), total: whole() })

/** The named schemas of the routes for nodes and the cluster. `src/ports/node-api.ts` explains each field. */
export const clusterSchemas: Readonly<Record<string, Schema>> = {
  Status: object({
    name: text(),
    peer: text('The libp2p peer id.'),
    version: text(),
    memberId: orNull(whole()),
    clusterId: orNull(text()),
    clusterName: text(),
    epoch: whole("The version of this node's cluster map."),
    coordinator: orNull(text()),
    generation: whole('How often this node has started.'),
    uptimeMs: number(),
    multiaddrs: names,
    http: text(),
    admitted: flag(),
    needsInvites: flag('Whether only invited nodes are admitted.'),
    ready: flag(),
    reasons: list(text(), 'Why the node is not ready.'),
    limits: object({
      keyBytesMax: whole(),
      valueBytesMax: whole(),
      timeoutMsMax: whole(),
      requestsMax: whole(),
      memoryBytes: orNull(whole())
    }),
    failureTolerance: orNull({ type: 'integer', description: 'How many more nodes may fail.' }),
    level: object({
      cluster: whole('Which commands the cluster accepts.'),
      known: whole('The highest level that this version knows.'),
      heldBackBy: list(object({ name: text(), reason: oneOfWords('older', 'absent', 'unconnected') })),
      advice: orNull(text())
    }),
    time: object({
      estimateMs: number('In ms since 1970.'),
      source: oneOfWords('median', 'own', 'guess'),
      clocks: whole(),
      ownClockAheadMs: number(),
      warning: orNull(text())
    }),
    requests: object({ waiting: whole(), answered: whole(), failed: whole() }),
    remembered: object({ underWay: mapOf(whole()), perPeer: mapOf(whole()), peers: whole() }),
    storage: object({
      healthy: flag(),
      durableBatch: whole(),
      freeBytes: orNull(number()),
      room,
      unstoredBytes: whole(),
      logBytes: whole()
    }),
    partitions: object({ count: whole(), replicas: whole(), masters: whole(), masterless: whole() }),
    tls: orNull(
      object(
        {
          expiresAtMs: whole('In ms since 1970.'),
          fingerprint: text('SHA-256.'),
          clientCertificates: flag('Whether clients are asked for certificates.'),
          warning: orNull(text('Set if the certificate is not valid now, or ends soon.')),
          reloadProblem: orNull(text('Why changed files are not used.'))
        },
        'The certificate that new connections get.'
      )
    ),
    routes: mapOf(
      object({ '2xx': whole('With 304.'), '4xx': whole(), '5xx': whole(), answerBytes: whole(), totalMs: whole() })
    )
  }),
  Member: object(
    {
      name: text(),
      peer: text(),
      memberId: orNull(whole()),
      health: oneOfWords('alive', 'suspect', 'dead', 'left', 'unknown'),
      sinceMs: number(),
      generation: whole(),
      incarnation: whole(),
      multiaddrs: names,
      http: text(),
      self: flag(),
      reached: orNull(flag()),
      rttMs: orNull(number()),
      localHealth: orNull(whole()),
      leaving: flag(),
      revoked: flag(),
      replicas: orNull(whole()),
      'answer?': oneOfWords('given', 'silent', 'not_asked'),
      'version?': orNull(text()),
      'ready?': orNull(flag()),
      'room?': orNull(room),
      'freeBytes?': orNull(number()),
      'cannotReach?': orNull(names)
    },
    'The fields from `answer` on come only with `verbose`.'
  ),
  Partition: object({
    partition: whole('The position in the key space.'),
    id: whole(),
    master: orNull(text()),
    slaves: names,
    preferred: orNull(text()),
    role: oneOfWords('master', 'slave', 'candidate', 'installing', 'failed', 'none'),
    term: orNull(whole()),
    commitIndex: orNull(whole()),
    appliedIndex: orNull(whole()),
    revision: orNull(whole()),
    keyCount: orNull(whole()),
    masterState: oneOfWords('confirmed', 'unconfirmed', 'none', 'unknown')
  }),
  Plan: object({
    state: planState,
    partitions: object({ from: whole(), to: whole(), now: whole() }),
    stages: list(
      object({
        kind: stepKind,
        state: oneOfWords('waiting', 'running', 'done'),
        deadlineMs: orNull(number()),
        retries: whole()
      })
    ),
    steps: progress,
    bytes: progress,
    waitingFor: text(),
    reason: text('Why the plan was cancelled.'),
    left: list(object({ kind: stepKind, partition: whole(), from: names, to: names, bytes: whole() }))
  }),
  SettingRequest: object({
    setting,
    value: text(),
    source: oneOfWords('founding', 'file', 'command', 'unknown'),
    node: orNull(text()),
    from: text(),
    epoch: whole(),
    state: oneOfWords('followed', 'replaced', 'waiting', 'dropped', 'cancelled')
  }),
  Settings: object({
    node: text(),
    epoch: whole(),
    confirmed: flag('Whether the coordinator has answered.'),
    changing: flag(),
    settings: list(object({ setting, value: text(), origin: orNull(ref('SettingRequest')), file: orNull(text()) })),
    requests: list(ref('SettingRequest'))
  }),
  ClusterMap: object({
    epoch: whole(),
    clusterId: text(),
    clusterName: text(),
    systemVoters: names,
    replicas: orNull(whole()),
    members: list(object({ name: text(), memberId: whole(), peer: orNull(text()), leaving: flag() })),
    partitions: list(
      object({
        partition: whole(),
        id: whole(),
        buckets: object({ first: whole(), last: whole() }),
        replicas: names,
        merging: flag(),
        recovery: orNull(object({ member: text(), term: whole(), empty: flag() }))
      })
    ),
    plan: orNull(
      object({ epoch: whole(), state: planState, partitions: object({ from: whole(), to: whole() }), reason: text() })
    )
  }),
  MapChanges: object(
    {
      epoch: whole("The next request's `after`."),
      changes: orNull(
        list({
          ...object({ epoch: whole(), kind: text() }, 'The other fields depend on `kind`.'),
          additionalProperties: true
        })
      ),
      map: orNull(ref('ClusterMap'))
    },
    'If the node no longer has the changes, it sends the whole map instead.'
  ),
  ReadinessChecks: list(object({ name: text(), ok: flag(), detail: text() }))
}
