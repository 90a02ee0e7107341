/**
 * Tests the rules for invites that depend on whether a node or its peer has the newer cluster map, and the limits on
 * commands that change the map. All signatures count as valid here.
 */
import { SYSTEM_PARTITION, toClusterId, toEpoch, toNodeName } from '../../../src/base/index.ts'
import { applyMapCommand, memberByPeer } from '../../../src/core/cluster-map/index.ts'
import { PeerAuthorizer } from '../../../src/node/cluster/peer-authorizer.ts'
import type { Hello } from '../../../src/node/cluster/connections/link.ts'
import { MapChangeValidator } from '../../../src/node/control/coordinator/map-change-validator.ts'
import { MasterReportStore } from '../../../src/node/control/coordinator/master-report-store.ts'
import { INVITE_COUNT_MAX } from '../../../protocols/cluster/index.ts'
import type { ClusterMap, GroupPlacement, InviteProof, MapCommand } from '../../../protocols/cluster/index.ts'
import { peerOf } from '../../../sim/world/identities.ts'
import { expect, suite } from '../../harness.ts'
import { fake, fakeContext } from '../fake-context.ts'
import { startGrownCluster, mapOn } from '../scaling-world.ts'

const ADD = { kind: 'add-invite', key: peerOf('key'), expiresAtMs: 10, createdAtMs: 1 } as const
const [A, B, NEW] = [peerOf('a'), peerOf('b'), peerOf('new')]

function outcomeOf(map: ClusterMap, command: MapCommand): string {
  const { outcome } = applyMapCommand(map, command)
  return typeof outcome === 'object' ? outcome.rejected : outcome
}

/** The coordinator's reason to reject a revocation of member b, if all members run and the masters report `reportOf`. */
function validateRevocationOfB(
  map: ClusterMap,
  reportOf: (partition: number) => Partial<GroupPlacement>
): string | undefined {
  const reports = new MasterReportStore(1)
  for (const partition of [SYSTEM_PARTITION, ...map.partitions.map(({ id }) => id)])
    reports.take({ partition, ...reportOf(partition) } as GroupPlacement, map.members[0]!.id, 0)
  const validator = new MapChangeValidator(
    reports,
    fake({ isPresent: () => true, isAwaited: () => true }),
    fake({ has: () => false, staysFull: () => false })
  )
  return validator.validateRevocation(map, map.members.find(({ name }) => name === 'b')?.peer ?? B, () => true)
}

suite('the rules of a closed cluster', ({ test, before }) => {
  let map: ClusterMap
  let proof: InviteProof
  before(async () => {
    const world = await startGrownCluster('rules', 'ab', 1)
    map = applyMapCommand(mapOn(world, 'a'), ADD).map
    map = { ...map, members: map.members.map((member) => ({ ...member, peer: peerOf(member.name) })) }
    proof = {
      certificate: {
        key: peerOf('later'),
        expiresAtMs: 10,
        epoch: toEpoch(map.epoch + 1),
        issuer: B,
        signature: Buffer.alloc(64)
      },
      signature: Buffer.alloc(64)
    }
  })

  const checkAtA = (believes: boolean): PeerAuthorizer =>
    new PeerAuthorizer(
      fakeContext({
        cluster: {
          map,
          epoch: map.epoch,
          selfMember: memberByPeer(map, A)?.id,
          memberOf: (peer) => memberByPeer(map, peer)?.id
        },
        time: { timeMs: () => 5 },
        signatures: { verify: () => true },
        turn: { nowMs: 0 }
      }),
      fake({}),
      () => believes,
      { clusterId: map.clusterId, members: [B], proof }
    )

  test('a node whose map is older than an invite lets its holder wait, unless that map has long been without a quorum', () => {
    const joining = { clusterId: undefined, epoch: 0, invite: proof } as Hello
    const joined = { ...joining, clusterId: map.clusterId, epoch: toEpoch(map.epoch + 2) }
    expect.equal(
      [false, true].flatMap((believes) => [joining, joined].map((hello) => checkAtA(believes).authorize(NEW, hello))),
      ['wait', 'wait', 'wait', 'accept']
    )
  })

  test('only a member with a newer map ends a member as uninvited', () => {
    const check = checkAtA(false)
    expect.equal(
      [-1, 0, 1].map((ahead) => check.isFinal(B, 'not_invited', map.epoch + ahead)),
      [false, false, true]
    )
    expect.equal(
      [check.isFinal(NEW, 'not_invited', map.epoch + 1), check.isFinal(NEW, 'revoked', map.epoch + 1)],
      [false, false]
    )
  })

  test('an invited node adopts no map of another cluster, even from a member that its invite names', () => {
    expect.equal(
      [map, { ...map, clusterId: toClusterId('2'.repeat(32)) }].map((each) => checkAtA(false).mayAdopt(B, each)),
      [true, false]
    )
  })

  test('the map takes no invite beyond its limit', () => {
    const invites = Array.from({ length: INVITE_COUNT_MAX }, () => ({
      key: NEW,
      expiresAtMs: 10,
      state: 'used' as const
    }))
    expect.is(outcomeOf({ ...map, admission: { closedEpoch: map.epoch, invites, revoked: [] } }, ADD), 'cluster_full')
  })

  test('a revocation needs --force if another voter runs, but its master reports its replica as unavailable', async () => {
    const three = mapOn(await startGrownCluster('unavailable', 'abc', 2), 'a')
    const voters = three.members.map(({ id }) => id)
    const errorIfUnavailable = (name: string, group: number | undefined): string | undefined => {
      const unavailable = three.members.filter((member) => member.name === name).map(({ id }) => id)
      return validateRevocationOfB(three, (partition) => (partition === group ? { voters, unavailable } : { voters }))
    }
    expect.match(
      errorIfUnavailable('c', SYSTEM_PARTITION) ?? '',
      /^without b, the cluster map has no quorum. First start c, or wait .*--lost b,c$/
    )
    expect.match(
      errorIfUnavailable('c', three.partitions[1]?.id) ?? '',
      /^without b, partition 1 has no quorum. First start c, or wait /
    )
    expect.equal(
      [errorIfUnavailable('c', undefined), errorIfUnavailable('b', SYSTEM_PARTITION)],
      [undefined, undefined]
    )
  })

  test('a revocation needs --force while a group grows from one voter to three', async () => {
    const three = mapOn(await startGrownCluster('growing', 'abc', 2), 'a')
    expect.match(
      validateRevocationOfB(three, () => ({ voters: [three.members[0]!.id] })) ?? '',
      /^the voters of the cluster map are changing, and its quorum may need b meanwhile. Retry .*--force$/
    )
  })

  test('the map admits no revoked peer, even with an invite, and does not declare a member lost that is revoked by force', () => {
    const revoked = applyMapCommand(applyMapCommand(map, { kind: 'revoke-node', peer: NEW, force: false }).map, {
      ...ADD,
      key: peerOf('next')
    }).map
    expect.is(
      outcomeOf(revoked, { kind: 'admit', name: toNodeName('new'), peer: NEW, invite: peerOf('next') }),
      'revoked'
    )
    expect.equal(
      [false, true].map(
        (force) => memberByPeer(applyMapCommand(map, { kind: 'revoke-node', peer: B, force }).map, B)?.leaving
      ),
      [true, false]
    )
  })
})
