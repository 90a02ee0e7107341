import { readFileSync } from 'node:fs'
import {
  ELECTION_MS_MAX,
  ElectionTracker,
  type Facts,
  RemoteMasterCache,
  selectMembersToQuery,
  buildOverview
} from '../../src/health/index.ts'
import { toPartitionId } from '../../src/base/index.ts'
import { expect, suite } from '../harness.ts'
import { factsOf, healthyState, withMembers, withPartition } from './states.ts'

const DEAD = { health: 'dead', running: false, goneSeconds: 60 } as const
/**
 * A healthy cluster of seven. The partitions are on n0 to n5, and the map on n0 to n2. So n6 has no replica, and n5
 * only one.
 */
const seven = healthyState(7, 4)
const doubtful = withPartition(withMembers(seven, 'n2', DEAD), 0, { unavailable: ['n1'] })
const { status } = factsOf(seven)
const told = (name: string, said: Partial<Facts['surveyed'][number]> = {}): Facts['surveyed'][number] => ({
  name,
  response: 'given',
  version: '1.0.0',
  ready: true,
  freeSpace: 'ample',
  cannotReach: [],
  ...said
})
const replicaTransfer = (name: string, isIdle: boolean): Facts['surveyed'][number] =>
  told(name, { ready: false, isNew: true, replicaTransfer: { done: 1, total: 2, isIdle } })
const faulty = (name: string, kind: 'damaged' | 'lost' | 'differing'): Facts['surveyed'][number] =>
  told(name, { faults: { damaged: [], lost: [], differing: [], [kind]: [toPartitionId(0)] } })
const scrubbed = (ageDays: number, intervalDays: number, hasOwnDamage = false): Facts['surveyed'][number] =>
  told('n1', {
    scrub: {
      ageMs: ageDays * 86_400_000,
      intervalMs: intervalDays * 86_400_000,
      found: 2,
      repaired: 2,
      lostValues: 0,
      hasOwnDamage,
      differingBuckets: 0
    }
  })
const advertising = (name: string, http: string, host = '10.0.0.1', redisCluster?: string): Facts['surveyed'][number] =>
  told(name, {
    http,
    ...(redisCluster !== undefined && { redisCluster }),
    multiaddrs: [`/ip4/${host}/tcp/908${name.at(-1)}`]
  })
const surveyed = (...members: Facts['surveyed']): Facts => factsOf(seven, { surveyed: members })
const relayedBy = (...possibleRelays: string[]): Facts =>
  factsOf({ ...seven, relayed: [{ members: ['n0', 'n1'], through: 'n2', possibleRelays }] })
/**
 * Builds the health facts of a cluster with zones, by default of four nodes. The n-th letter of `letters` is the zone
 * of node n, and that of `preferring` is its preferred zone.
 */
function zoned(letters: string, preferring = '', state = healthyState(4, 4)): Facts {
  const members = state.members.map((member, at) => ({
    ...member,
    ...(letters[at] !== undefined && { zone: letters[at] }),
    ...(preferring[at] !== undefined && { preferredZone: preferring[at] })
  }))
  return factsOf({ ...state, members, preferredZone: preferring[0] })
}
/** The n-th letter is the machine of the n-th member. */
function onMachines(letters: string, state = healthyState(4, 4)): Facts {
  return factsOf({ ...state, members: state.members.map((member, at) => ({ ...member, machine: letters[at]! })) })
}
const nextOf = (facts: Facts, code: string): string =>
  buildOverview(facts).health.findings.find((finding) => finding.code === code)?.next ?? ''

const CASES: ReadonlyArray<readonly [when: string, facts: Facts, verdict: string]> = [
  ['one node runs alone', factsOf(healthyState(1, 4)), 'ok'],
  ['two nodes run', factsOf(healthyState(2, 4)), 'ok'],
  ['two nodes are left of three', factsOf({ ...healthyState(2, 4), hasShrunkToTwo: true }), 'warning no_tolerance'],
  ['all members are in one zone', zoned('aaaa'), 'ok'],
  ['a zone has two of three voters', zoned('abca'), 'warning zone_needed'],
  [
    'a zone has the only relays',
    zoned('abcd', '', {
      ...healthyState(4, 4),
      relayed: [{ members: ['n0', 'n1'], through: 'n2', possibleRelays: ['n2'] }]
    }),
    'warning single_relay zone_needed'
  ],
  ['a machine has two of three voters', onMachines('xyzx'), 'warning machine_needed'],
  ['two nodes have a machine each', onMachines('xy', healthyState(2, 4)), 'ok'],
  ['a member has no zone', zoned('abc'), 'warning zone_missing'],
  ['members prefer different zones', zoned('abcd', 'aab'), 'warning zone_preferences_differ'],
  ['the preferred zone has no member', zoned('abcd', 'e'), 'warning preferred_zone_empty'],
  [
    'two members advertise one address',
    surveyed(advertising('n1', 'http://lb:80'), advertising('n2', 'http://lb:80', '10.0.0.2')),
    'warning client_address_shared'
  ],
  [
    'one of them no longer responds',
    surveyed(advertising('n1', 'http://lb:80'), { ...advertising('n2', 'http://lb:80'), response: 'not_queried' }),
    'ok'
  ],
  ['two members have no port for clients', surveyed(advertising('n1', ''), advertising('n2', '')), 'ok'],
  [
    'two machines each advertise loopback',
    surveyed(advertising('n1', 'http://127.0.0.1:80'), advertising('n2', 'http://127.0.0.1:80', '10.0.0.2')),
    'ok'
  ],
  [
    'two members of one machine advertise one cluster port',
    surveyed(...['n1', 'n2'].map((name) => advertising(name, '', '127.0.0.1', 'redis://127.0.0.1:7000'))),
    'warning redis_cluster_address_shared'
  ],
  ['two members have one relay', relayedBy('n2'), 'warning single_relay'],
  ['they could use another', relayedBy('n2', 'n3'), 'ok'],
  [
    'there is a second cluster',
    factsOf({ ...seven, otherClusters: [{ id: 'f0', memberCount: 1, nodes: [{ name: 'a', multiaddr: undefined }] }] }),
    'critical two_clusters'
  ],
  ['a new partition has no master yet', factsOf(withPartition(seven, 1, { master: undefined })), 'ok'],
  [
    'that lasts',
    factsOf(withPartition(seven, 1, { master: undefined }), { overdue: new Set([1]) }),
    'critical no_master'
  ],
  [
    'a master was just killed',
    factsOf(withPartition(withMembers(seven, 'n3', { running: false }), 3, { master: undefined })),
    'warning election member_suspect no_tolerance'
  ],
  ['a member without replicas is dead', factsOf(withMembers(seven, 'n6', DEAD)), 'warning member_dead'],
  [
    'a member was stopped',
    factsOf(withMembers(seven, 'n5', { ...DEAD, health: 'left' })),
    'warning member_stopped no_tolerance'
  ],
  [
    'no node has a name of the file',
    factsOf(withMembers(seven, 'n6', { health: 'unknown', running: false, hasJoined: false })),
    'warning member_not_joined'
  ],
  [
    'a member never came',
    factsOf(withMembers(seven, 'n6', { health: 'unknown', running: false })),
    'warning member_unknown'
  ],
  [
    'two replicas of a partition are lost',
    factsOf(withMembers(seven, 'n4 n5', DEAD)),
    'critical no_quorum member_dead no_tolerance'
  ],
  [
    'this node is in a minority',
    factsOf(withMembers(healthyState(3, 4), 'n1 n2', DEAD)),
    'critical isolated no_quorum member_dead no_coordinator'
  ],
  [
    'most members are gone, but most of those with replicas run',
    factsOf(withMembers(healthyState(9, 3), 'n3 n4 n5 n6 n7 n8', DEAD)),
    'critical no_quorum member_dead no_tolerance'
  ],
  ['a member is leaving', factsOf(withMembers(seven, 'n1', { leaving: true })), 'ok'],
  [
    'a leaving member gives nothing away',
    factsOf(withMembers(seven, 'n1', { leaving: true }), { surveyed: [replicaTransfer('n1', true)] }),
    'warning replica_transfer_stalled'
  ],
  ['a leaving member is dead', factsOf(withMembers(seven, 'n6', { ...DEAD, leaving: true })), 'warning member_leaving'],
  ['a new member receives snapshots', surveyed(replicaTransfer('n6', false)), 'ok'],
  [
    'a new member waits while another one receives snapshots',
    surveyed(replicaTransfer('n5', true), replicaTransfer('n6', false)),
    'ok'
  ],
  ['a new member receives no snapshot', surveyed(replicaTransfer('n6', true)), 'warning replica_transfer_stalled'],
  [
    "the cluster does not follow a new node's file",
    factsOf(seven, {
      status: {
        ...status,
        ready: false,
        failedChecks: [{ name: 'redundancy', ok: false, detail: 'why', cause: 'older_file' }]
      }
    }),
    'warning not_ready'
  ],
  [
    'this node has no cluster',
    factsOf(undefined, {
      status: { ...status, ready: false, failedChecks: [{ name: 'cluster', ok: false, detail: 'waiting' }] }
    }),
    'critical not_ready'
  ],
  [
    'this node is new',
    factsOf(seven, {
      status: {
        ...status,
        ready: false,
        failedChecks: [{ name: 'redundancy', ok: false, detail: 'why', cause: 'copying' }]
      }
    }),
    'ok'
  ],
  ['a replica is damaged', surveyed(faulty('n1', 'damaged')), 'warning replicas_damaged'],
  [
    'all replicas are damaged',
    surveyed(...['n0', 'n1', 'n2'].map((name) => faulty(name, 'damaged'))),
    'warning replicas_damaged'
  ],
  ['a value is lost', surveyed(faulty('n1', 'lost')), 'critical values_lost'],
  ['a replica is outvoted', surveyed(faulty('n1', 'differing')), 'warning replicas_outvoted'],
  [
    'two replicas differ, and the third has no vote',
    surveyed(faulty('n0', 'differing'), faulty('n1', 'differing'), faulty('n2', 'damaged')),
    'critical replicas_differ replicas_damaged'
  ],
  ['damage was repaired, and the scrub is a little late', surveyed(scrubbed(2, 1)), 'ok'],
  ['the scrub is long overdue', surveyed(scrubbed(3, 1)), 'warning scrub_overdue'],
  ['a record outside the buckets cannot be written again', surveyed(scrubbed(0, 1, true)), 'warning records_damaged'],
  ['the scrub is turned off', surveyed(scrubbed(3, 0)), 'ok'],
  ['two commands exceed a limit', surveyed(told('n1', { limitErrors: 2 })), 'ok'],
  [
    'commands keep exceeding a limit',
    surveyed(told('n1', { limitErrors: 2 }), told('n2', { limitErrors: 1 })),
    'warning limits_exceeded'
  ],
  ['a lock persists', surveyed(told('n3', { stalledLocks: [toPartitionId(3)] })), 'critical locks_stalled'],
  [
    'a lock waits for a partition 0 without a master',
    factsOf(withPartition(seven, 0, { master: undefined }), {
      surveyed: [told('n3', { stalledLocks: [toPartitionId(3)] })],
      overdue: new Set([0])
    }),
    'critical no_master locks_blocked'
  ],
  ['a disk hangs', factsOf(withMembers(seven, 'n5', { diskHangs: true })), 'warning disk_hangs no_tolerance'],
  [
    'disks fill up',
    surveyed(told('n1', { freeSpace: 'short' }), told('n2', { freeSpace: 'none' })),
    'warning disk_full disk_short'
  ],
  [
    'most disks of a partition are full',
    factsOf(withPartition(seven, 0, { full: ['n0', 'n1'] })),
    'critical writes_rejected'
  ],
  [
    'a replica does not respond to its master',
    factsOf(withPartition(seven, 0, { unavailable: ['n1'] })),
    'warning no_tolerance replicas_unavailable'
  ],
  [
    'a member stops while another is still reported as unavailable',
    factsOf(doubtful),
    'warning member_dead no_tolerance'
  ],
  [
    'that report stands',
    factsOf(doubtful, { overdue: new Set([0]) }),
    'critical no_quorum member_dead no_tolerance replicas_unavailable'
  ],
  [
    'members are unready or silent',
    surveyed(told('n1', { ready: false }), told('n2', { response: 'silent' })),
    'warning member_not_ready member_silent'
  ],
  [
    'a survey is older than a death',
    factsOf(withMembers(seven, 'n6', DEAD), { surveyed: [told('n6', { response: 'silent', freeSpace: 'none' })] }),
    'warning member_dead'
  ],
  [
    'two members cannot connect',
    surveyed(told('n1', { cannotReach: ['n2'] }), told('n2', { cannotReach: ['n1'] })),
    'warning members_separated'
  ],
  [
    'this node cannot connect to a master, but to its slaves',
    surveyed(told('n0', { cannotReach: ['n3'] })),
    'warning members_separated'
  ],
  [
    'this node cannot connect to any replica',
    surveyed(told('n0', { cannotReach: ['n3', 'n4', 'n5'] })),
    'critical out_of_reach members_separated'
  ],
  [
    'a master cannot connect to its slaves',
    surveyed(told('n3', { cannotReach: ['n4', 'n5'] })),
    'critical no_master members_separated'
  ],
  ['a clock is a second off', factsOf(withMembers(seven, 'n1', { clockAheadSeconds: 1 })), 'ok'],
  ['a clock is far behind', factsOf(withMembers(seven, 'n1', { clockAheadSeconds: -2 })), 'warning clock_skew'],
  ["a partition's time is a little ahead", surveyed(told('n1', { timeAheadSeconds: 2 })), 'ok'],
  ["a partition's time is ahead", surveyed(told('n1', { timeAheadSeconds: 3 })), 'warning partition_time_ahead'],
  ['the backup is overdue', surveyed(told('n0'), told('n1', { isBackupOverdue: true })), 'warning backup_overdue'],
  [
    'only a replica that lags has an old backup point',
    surveyed(told('n0', { isBackupOverdue: false }), told('n1', { isBackupOverdue: true })),
    'ok'
  ],
  ['versions differ', surveyed(told('n0'), told('n1', { version: '0.9.0' })), 'warning mixed_versions'],
  [
    'the cluster version is held back',
    factsOf(seven, {
      status: {
        ...status,
        clusterVersion: { current: 1, known: 2, heldBackBy: [{ name: 'n1', reason: 'older' }], advice: 'upgrade n1' }
      }
    }),
    'warning cluster_version_held_back'
  ],
  [
    'a certificate ends',
    factsOf(seven, { certificate: { warning: 'it expires', reloadError: 'no key' } }),
    'warning certificate certificate_reload'
  ],
  ['a plan runs', factsOf({ ...seven, plan: { state: 'running', from: 4, to: 8 } }), 'ok'],
  [
    'a plan waits',
    factsOf({ ...seven, plan: { state: 'running', from: 4, to: 8 } }, { planWaitsFor: 'n1' }),
    'warning plan_stalled'
  ]
]

suite('the health evaluation', ({ test }) => {
  for (const [when, facts, verdict] of CASES) {
    test(`is "${verdict}" when ${when}`, () => {
      const { health } = buildOverview(facts)
      expect.is([health.status, ...health.findings.map(({ code }) => code)].join(' '), verdict)
      for (const text of [health.summary, ...health.findings.flatMap(({ what, next }) => [what, next])])
        expect.match(text, /^(?!.*undefined)\S.*[.)]$/)
    })
  }

  test('does not count a replica that is not intact towards the tolerance, but still counts its vote', () => {
    for (const kind of ['damaged', 'lost', 'differing'] as const) {
      expect.is(buildOverview(surveyed(faulty('n1', kind))).failureTolerance, 0)
      expect.is(buildOverview(surveyed(faulty('n1', kind), faulty('n2', kind))).partitions[0]?.master, 'n0')
    }
  })

  test('has exactly the codes that its documentation page lists', () => {
    const table = readFileSync('docs/how-to/health-checks.md', 'utf8').split('## Findings')[1] ?? ''
    const documented = table.split('\n').flatMap((row) => row.split('|')[1]?.match(/(?<=`)\w+(?=`)/g) ?? [])
    expect.equal(documented.sort(), [...new Set(CASES.flatMap(([, , verdict]) => verdict.split(' ').slice(1)))].sort())
  })

  test('says whether a machine may fail, and otherwise which nodes it has', () => {
    expect.equal(
      ['wxyz', 'xxxx', 'xyzx'].map((letters) => buildOverview(onMachines(letters)).health.summary),
      [
        'Healthy: 4 nodes, 4 partitions; any 1 node may fail; any one of 4 machines may fail.',
        'Healthy: 4 nodes, 4 partitions; any 1 node may fail; all on one machine.',
        'The loss of machine x (n0 and n3) can stop partitions 2 and 3.'
      ]
    )
  })

  test('says whether a zone may fail, and otherwise which partitions need it', () => {
    const summaryOf = (facts: Facts): string => buildOverview(facts).health.summary
    expect.is(
      summaryOf(zoned('abcd', 'b')),
      'Healthy: 4 nodes, 4 partitions; any 1 node may fail; any one of 4 zones may fail; masters prefer zone b.'
    )
    expect.is(summaryOf(zoned('abca')), 'The loss of zone a can stop partitions 2 and 3.')
    const far = zoned('abcd', '', { ...healthyState(4, 4), hearsMasters: false })
    expect.is(summaryOf(far), 'Healthy: 4 nodes, 4 partitions; any 1 node may fail.')
    expect.is(
      summaryOf({ ...far, status: { ...status, zones: [{ name: 'c', mayFail: false }] } }),
      'The loss of zone c can stop some partitions.'
    )
  })

  test('says when the replicas of a dead member are replaced, or why they are not', () => {
    expect.match(
      nextOf(factsOf(withMembers(seven, 'n5', DEAD)), 'member_dead'),
      'will be replaced on other nodes in about 4 minutes'
    )
    expect.match(
      nextOf(factsOf(withMembers(seven, 'n5', { ...DEAD, goneSeconds: 301 })), 'member_dead'),
      'are being replaced'
    )
    expect.match(nextOf(factsOf(withMembers(seven, 'n6', DEAD)), 'member_dead'), 'No replicas depend on it')
    expect.match(nextOf(factsOf(withMembers(healthyState(3, 4), 'n2', DEAD)), 'member_dead'), 'There is no other node')
    expect.match(
      nextOf(factsOf(withMembers(seven, 'n1 n2', DEAD)), 'member_dead'),
      'cannot be replaced without a quorum'
    )
  })

  test('promises no replacement of replicas that the file places, or that have no quorum, and advises leave only with a quorum', () => {
    const placed = { ...seven, isPlacedByFile: true }
    expect.match(
      nextOf(factsOf(withMembers(placed, 'n5', { ...DEAD, goneSeconds: 301 })), 'member_dead'),
      /^Its replicas are not moved .*-node=n5", and start a new node/
    )
    expect.match(
      nextOf(factsOf(withMembers(placed, 'n4 n5', DEAD)), 'member_dead'),
      /^Their replicas are not moved .* Start them again\.$/
    )
    expect.is(
      nextOf(factsOf(withMembers(seven, 'n4 n5', DEAD)), 'member_dead'),
      'Some of their replicas cannot be replaced without a quorum. Start them again.'
    )
  })

  test('names no master and no tolerance in a minority, whatever was last heard', () => {
    const { partitions, failureTolerance, members } = buildOverview(
      factsOf(withMembers(healthyState(3, 3), 'n1 n2', { running: false }))
    )
    expect.equal([partitions.map(({ master }) => master), failureTolerance], [[undefined, undefined, undefined], 0])
    expect.equal(
      members.map(({ health, replicas, masters }) => `${health} ${replicas} ${masters}`),
      ['alive 3 0', 'suspect 3 0', 'suspect 3 0']
    )
  })

  test('stays short with 50 nodes and 1,024 partitions', () => {
    const { health } = buildOverview(
      factsOf(withMembers(healthyState(50, 1024), Array.from({ length: 20 }, (_, at) => `n${at + 10}`).join(' '), DEAD))
    )
    expect.equal(
      health.findings.map(({ code }) => code),
      ['no_quorum', 'member_dead', 'no_tolerance']
    )
    expect.match(health.summary, /^\d+ of 1024 partitions have no quorum without n10, n11, n12, n13, n14 and 15 more/)
    expect.ok(JSON.stringify(health).length < 1500)
  })
})

suite('elections', ({ test }) => {
  test('are overdue after a while without a master, and begin anew after one', () => {
    const elections = new ElectionTracker()
    const electing = withPartition(seven, 2, { master: undefined })
    const at = (state: typeof seven, nowMs: number): unknown => Object.values(elections.update(state, nowMs))
    expect.equal(at(electing, 0), [new Set(), true])
    expect.equal(at(electing, ELECTION_MS_MAX), [new Set([2]), false])
    expect.equal(at(seven, ELECTION_MS_MAX + 1), [new Set(), false])
    expect.equal(at(electing, ELECTION_MS_MAX + 2), [new Set(), true])
    expect.equal(at(doubtful, 2 * ELECTION_MS_MAX), [new Set(), true])
    expect.equal(at(doubtful, 3 * ELECTION_MS_MAX), [new Set([0]), false])
  })
})

suite('cached remote masters', ({ test }) => {
  const orphaned = withPartition(withMembers(seven, 'n3', { running: false }), 3, { master: undefined })

  test('are requested only from the running replicas of a partition without one', () => {
    expect.equal(
      [
        selectMembersToQuery(seven),
        selectMembersToQuery(orphaned),
        selectMembersToQuery({ ...seven, hearsMasters: false })
      ],
      [[], ['n4', 'n5'], ['n1', 'n2']]
    )
  })

  test('count if their term is newer, they run, and no replica here knows better', () => {
    const heard = new RemoteMasterCache()
    heard.record([{ id: 3, master: 'n4', term: 3, arriving: undefined }], orphaned)
    heard.record([{ id: 3, master: 'n5', term: 2, arriving: undefined }], orphaned)
    const states = [
      orphaned,
      withPartition(orphaned, 3, { term: 4 }),
      withPartition(orphaned, 3, { isLocal: true }),
      withMembers(orphaned, 'n4', DEAD)
    ]
    expect.equal(
      states.map((state) => heard.complete(state).partitions[3]?.master),
      ['n4', undefined, undefined, undefined]
    )
  })
})
