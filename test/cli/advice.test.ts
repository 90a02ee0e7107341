import { buildAdvice, INVITE_ADVICE, OTHER_NAME_ADVICE } from '../../src/cli/output/advice.ts'
import type { AdvisedMember, AdvisedStatus } from '../../src/cli/output/advice.ts'
import { expect, suite } from '../harness.ts'

const members = (...healths: Array<AdvisedMember['health'] | 'awaited'>): AdvisedMember[] =>
  healths.map((health, at) => ({
    name: 'abcde'[at]!,
    health: health === 'awaited' ? 'unknown' : health,
    peer: health === 'awaited' ? '' : `P${at}`,
    memberId: at + 1,
    leaving: false
  }))
const advice = (all: readonly AdvisedMember[], status: AdvisedStatus): readonly string[] =>
  buildAdvice(all, { name: 'a', partitions: { count: 4, masterless: 0 }, ...status }, '10.0.0.1:8080')
const NOT_YET =
  'no node may be lost now; one may once each partition has 3 replicas that have caught up: if a node has just started, try again in a moment'

suite('advice below the table of members', ({ test }) => {
  test('names who holds the cluster version back, and a clock that is far off', () => {
    const status = {
      name: 'a',
      clusterVersion: { current: 1, advice: 'c runs an older version' },
      time: { warning: 'the clock of this node is 9.0 s behind' }
    }
    expect.equal(advice(members('alive', 'alive', 'alive'), status), [
      'the cluster version is 1, so the cluster rejects the operations of newer releases: c runs an older version',
      'the clock of a is 9.0 s behind'
    ])
    expect.equal(
      advice(members('alive', 'alive', 'alive'), {
        clusterVersion: { current: 2, advice: null },
        time: { warning: null }
      }),
      []
    )
  })

  test('says whether a machine may be lost', () => {
    const about = (...verdicts: boolean[]): string | undefined =>
      advice(members('alive', 'alive', 'alive'), {
        failureTolerance: 1,
        machines: verdicts.map((mayFail, at) => ({ name: 'xyz'[at]!, mayFail }))
      })[0]
    expect.is(about(true, true, true), 'any one machine may be lost now')
    expect.is(about(false), 'all nodes are on one machine, which must not be lost')
    expect.is(about(true, false), 'these machines must not be lost now: y ("gokeydb check" says why)')
  })

  test('says how many nodes may be lost', () => {
    expect.equal(advice(members('alive', 'alive', 'alive'), { failureTolerance: 1 }), [
      'any one node may be lost now, and everything can still be read and written'
    ])
    expect.match(
      advice(members('alive', 'alive', 'alive', 'alive', 'alive'), { failureTolerance: 2 }).join(),
      /^any 2 nodes may/
    )
    expect.equal(advice(members('alive', 'alive'), { failureTolerance: 0 }), [
      'no node may be lost now; to survive the loss of one node, a cluster needs 3 nodes and 3 replicas'
    ])
    expect.equal(advice(members('alive', 'alive', 'alive'), { failureTolerance: 0 }), [NOT_YET])
  })

  test("does not say that a node may be lost below a new node's warning that replicas are missing", () => {
    const failedChecks = [{ name: 'redundancy', ok: false, detail: 'why', cause: 'copying' } as const]
    expect.equal(advice(members('alive', 'alive', 'alive'), { failureTolerance: 1, failedChecks }), [
      'wait until a is ready before you stop or replace another node'
    ])
    expect.equal(advice(members('alive', 'alive', 'alive'), { failureTolerance: 0, failedChecks }), [NOT_YET])
  })

  test('names each missing member, and the command to use if that member is lost permanently', () => {
    expect.equal(advice(members('alive', 'unknown', 'dead', 'awaited'), { failureTolerance: 0 }), [
      'b cannot be reached: start it, or if it is permanently lost: gokeydb leave 10.0.0.1:8080 -node=b',
      'c cannot be reached: start it, or if it is permanently lost: gokeydb leave 10.0.0.1:8080 -node=c',
      `d has not joined yet: start it; ${OTHER_NAME_ADVICE}`,
      'no other node may be lost now'
    ])
  })

  test('does not suggest starting a member whose successor is waiting, and says how to remove a name that is not used', () => {
    const [a, b, c] = members('alive', 'dead', 'awaited') as [AdvisedMember, AdvisedMember, AdvisedMember]
    expect.equal(
      advice([a, b, { ...c, replicas: 0 }, { name: 'b', health: 'alive', peer: 'new', memberId: null }], {}),
      [
        'a new node waits to replace b, which cannot be reached; if the old one is permanently lost: gokeydb leave 10.0.0.1:8080 -node=b',
        'c has not joined, and no replicas are assigned to it: start it, or if it is no longer needed: gokeydb leave 10.0.0.1:8080 -node=c'
      ]
    )
  })

  test('suggests neither starting members nor a recovery if they reject this node', () => {
    const advised = (cause?: 'wrong_secret' | 'no_invite'): string =>
      advice(members('alive', 'unknown', 'unknown'), {
        failedChecks: [{ name: 'masters', ok: false, detail: 'why', ...(cause && { cause }) }],
        partitions: { count: 4, masterless: 4 }
      }).join()
    expect.match(advised(), /recover/)
    expect.not.match(advised('wrong_secret') + advised('no_invite'), /recover|start one/)
  })

  test('does not suggest declaring a node lost if that node is needed for a quorum', () => {
    expect.equal(
      advice(members('alive', 'dead', 'dead'), { failureTolerance: 0, partitions: { count: 4, masterless: 3 } }),
      [
        '3 of 4 partitions have no master: they accept no writes, and can only be read with consistency=local',
        'b, c cannot be reached: start one of them again, with the disk it had',
        'only if none of their disks can be read any more: gokeydb recover 10.0.0.1:8080 --lost b,c'
      ]
    )
    expect.match(
      advice([{ name: 'a', health: 'alive', peer: 'P', memberId: null }, ...members('dead', 'dead')], {
        partitions: { count: 4, masterless: 4 }
      }).at(-1) ?? '',
      /^if no disk can be read any more, the data is lost/,
      'a node that was never admitted has no replicas'
    )
    const leaver: AdvisedMember = { name: 'e', health: 'dead', peer: 'P', memberId: 5, leaving: true }
    expect.match(
      advice([...members('alive', 'dead', 'awaited'), leaver], { partitions: { count: 4, masterless: 3 } }).at(-1) ??
        '',
      /--lost b,e$/,
      'a leaving member may have the only replica, and one that never joined has none'
    )
  })

  test('says which members cannot reach a running member, and at which address', () => {
    const [a, b, c] = members('alive', 'alive', 'alive') as [AdvisedMember, AdvisedMember, AdvisedMember]
    const unconnected = {
      ...c,
      reached: false,
      sinceMs: 20_000,
      multiaddrs: ['/ip4/10.0.0.3/tcp/9080'],
      cannotReach: null
    }
    expect.equal(advice([{ ...a, cannotReach: ['c'] }, { ...b, cannotReach: ['c'] }, unconnected], {}), [
      'a, b cannot reach c, although c runs: check the firewalls between them, at /ip4/10.0.0.3/tcp/9080'
    ])
    expect.equal(advice([{ ...a, cannotReach: [] }, unconnected], {}), [], 'it may have crashed a moment ago')
  })

  test('ignores nodes that are not members, and members that are leaving', () => {
    const all: AdvisedMember[] = [
      ...members('alive', 'alive', 'alive'),
      { name: 'c', health: 'dead', peer: 'P', memberId: null },
      { name: 'e', health: 'dead', peer: 'P', memberId: 5, leaving: true }
    ]
    expect.is(advice(all, { failureTolerance: 1 }).length, 1)
  })

  test('does not say how many nodes may be lost before there is a cluster', () => {
    expect.equal(
      advice([{ name: 'a', health: 'alive', peer: 'P', memberId: null }], {
        failureTolerance: 0,
        partitions: { count: 0, masterless: 0 }
      }),
      []
    )
  })

  test('says why the queried node is not ready, and that its disk is nearly full', () => {
    expect.equal(advice(members('alive'), { reasons: ['admitted: why'], storage: { freeSpace: 'short' } }), [
      'a is not ready: admitted: why',
      'the disk of a is nearly full: free some space, or delete keys'
    ])
    expect.equal(advice(members('alive'), {}), [], 'an empty status')
  })

  test('does not advise to start a revoked node, or a new one without an invite', () => {
    const [a, b, c] = members('alive', 'dead', 'dead') as [AdvisedMember, AdvisedMember, AdvisedMember]
    const [revoked, stuck] = [{ ...b, revoked: true }, { partitions: { count: 4, masterless: 4 } }]
    expect.equal(advice([a, revoked], {}), [])
    expect.equal(advice([a, revoked], stuck).slice(1), [
      'b is revoked, and cannot come back: gokeydb recover 10.0.0.1:8080 --lost b'
    ])
    expect.equal(advice([a, revoked, c], stuck).slice(1), [
      'c cannot be reached: start it again, with the disk it had',
      'only if its disk cannot be read any more: gokeydb recover 10.0.0.1:8080 --lost b,c'
    ])
    expect.is(advice(members('alive', 'awaited'), { needsInvites: true }).at(-1), INVITE_ADVICE)
    expect.equal(advice(members('alive', 'alive'), { needsInvites: true }), [])
  })
})
