import { SYSTEM_PARTITION, toLogIndex, toMemberId, toPartitionId, toTerm } from '../../../src/base/index.ts'
import { applyMapCommand } from '../../../src/core/cluster-map/index.ts'
import { findGroups } from '../../../src/core/placement/index.ts'
import type { MapPartition } from '../../../protocols/cluster/index.ts'
import { nodeName, peerOf } from '../../core/cluster-map/harness.ts'
import { expect, suite } from '../../harness.ts'
import { CoordinatorFixture, leave, REPLACE_AFTER_MS } from '../coordinator-fixture.ts'

suite('the coordinator', ({ test }) => {
  test('if too few members can be reached for all replicas, places one replica on an absent member if the number of reachable ones is even, otherwise none', () => {
    for (const [members, missed, replicaCount] of [
      [5, 1, 5],
      [5, 2, 3],
      [4, 1, 3],
      [4, 2, 3]
    ] as const) {
      const fixture = new CoordinatorFixture(members, 1, { replicaCount: members })
      const nowMs = fixture.settle(0)
      for (let member = 0; member < missed; member++) fixture.goneSince.set(members - member, nowMs)
      fixture.settle(nowMs + REPLACE_AFTER_MS)
      expect.is(fixture.map.partitions[0]?.replicas.length, replicaCount, `${missed} of ${members} cannot be reached`)
    }
  })

  test('moves nothing for a second after a leave request, so that the next member to leave does not get the replicas of the first', () => {
    const fixture = new CoordinatorFixture(5, 8)
    const nowMs = fixture.settle(0) + 10_000
    leave(fixture, 5)
    expect.equal(fixture.commands(nowMs), [])
    leave(fixture, 4)
    expect.equal(fixture.commands(nowMs + 900), [])
    expect.equal(fixture.commands(nowMs + 1800), [], 'the second request starts a second of its own')
    const commands = fixture.commands(nowMs + 2500)
    expect.ok(commands.length > 0)
    for (const command of commands)
      if (command.kind === 'place')
        expect.not(command.to.includes(toMemberId(4)) && !command.from.includes(toMemberId(4)))
  })

  test('begins the next balancing move of a large partition as soon as the last one has ended', () => {
    const fixture = new CoordinatorFixture(4, 8)
    const nowMs = fixture.settle(0)
    for (const { id, replicas } of fixture.map.partitions) {
      fixture.map = applyMapCommand(fixture.map, {
        kind: 'place',
        partition: id,
        from: replicas,
        to: [1, 2, 3].map(toMemberId)
      }).map
    }
    const movedMs: number[] = []
    for (let atMs = nowMs; atMs < nowMs + 10_000; atMs += 500) {
      fixture.report()
      for (const command of fixture.commands(atMs)) {
        if (command.kind === 'place' && command.to.some((member) => !command.from.includes(member)))
          movedMs.push(atMs - nowMs)
      }
    }
    expect.equal(movedMs, [0, 500, 1000, 1500, 2000, 2500])
  })

  test('moves many small partitions at a time beside large ones, and partitions of 100 KB or 1 MB nearly as fast', () => {
    /**
     * Counts the coordinator's periodic checks until a new member has its share of the partitions. Returns one count
     * for the small partitions, and one for the large ones.
     */
    const checksUntilBalanced = (largeBytes: number, largeCount: number): [small: number, large: number] => {
      const fixture = new CoordinatorFixture(3, 128)
      fixture.partitionBytes = 1000
      for (let nowMs = 0; nowMs < 10_000; nowMs += 500) {
        fixture.report()
        fixture.commands(nowMs)
      }
      for (let id = 0; id < largeCount; id++) fixture.sizesBytes.set(id, largeBytes)
      fixture.map = applyMapCommand(fixture.map, { kind: 'admit', name: nodeName(4), peer: peerOf(4) }).map
      const lastCheck: [number, number] = [0, 0]
      for (let check = 1; check <= Math.max(...lastCheck) + 10; check++) {
        fixture.report()
        for (const command of fixture.commands(10_000 + check * 500)) {
          if (command.kind === 'place' && command.partition !== SYSTEM_PARTITION)
            lastCheck[Number(fixture.sizesBytes.has(command.partition))] = check
        }
      }
      expect.equal(fixture.load, [96, 96, 96, 96])
      return lastCheck
    }
    const [alone] = checksUntilBalanced(0, 0)
    expect.ok(alone <= 12, `${alone} checks`)
    for (const [largeBytes, largeCount] of [
      [70_000, 1],
      [2 ** 30, 1],
      [2 ** 30, 16]
    ] as const) {
      const [small] = checksUntilBalanced(largeBytes, largeCount)
      expect.ok(small <= 2 * alone, `${small} checks beside ${largeCount} of ${largeBytes} bytes, ${alone} alone`)
    }
    for (const sizeBytes of [100_000, 1_000_000]) {
      const [, medium] = checksUntilBalanced(sizeBytes, 128)
      expect.ok(medium <= 2 * alone, `${medium} checks for 128 partitions of ${sizeBytes} bytes`)
    }
  })

  test('moves fewer partitions at a time if the same bytes are many small keys', () => {
    const firstMoves = (keyCount: number): number => {
      const fixture = new CoordinatorFixture(3, 128) // so many that the limit on bytes applies before `balancingMovesMax`
      const nowMs = fixture.settle(0)
      fixture.partitionBytes = 3_000_000
      fixture.keyCount = keyCount
      fixture.map = applyMapCommand(fixture.map, { kind: 'admit', name: nodeName(4), peer: peerOf(4) }).map
      fixture.report()
      return fixture
        .commands(nowMs)
        .filter((command) => command.kind === 'place' && command.partition !== SYSTEM_PARTITION).length
    }
    expect.equal([firstMoves(3), firstMoves(25_000)], [11, 1])
  })

  test('places the replicas of all partitions evenly, a few partitions at a time', () => {
    const fixture = new CoordinatorFixture(4, 16)
    fixture.report()
    const first = fixture.commands(0).filter(({ kind }) => kind === 'place')
    expect.ok(first.length > 0 && first.length <= 8, `${first.length} at once`)
    expect.equal(fixture.commands(500), []) // no master has reported the new replicas yet
    const small = new CoordinatorFixture(4, 128)
    small.partitionBytes = 1000
    small.report()
    const many = small.commands(0).filter(({ kind }) => kind === 'place')
    expect.ok(many.length > 8 && many.length <= 64, `${many.length} small ones at once`)
    fixture.settle(1000)
    expect.equal(fixture.load, [12, 12, 12, 12])
    const masters = new CoordinatorFixture(3, 32)
    const nowMs = masters.settle(0)
    for (const [number, { replicas }] of masters.map.partitions.entries()) {
      masters.map = applyMapCommand(masters.map, {
        kind: 'place',
        partition: toPartitionId(number),
        from: replicas,
        to: [1, 2, 3].map(toMemberId)
      }).map
    }
    masters.settle(nowMs) // changes only the order of each partition's replicas: the first one is the preferred master
    const firsts = masters.map.members.map(
      ({ id }) => masters.map.partitions.filter(({ replicas }) => replicas[0] === id).length
    )
    expect.equal(
      firsts.sort((a, b) => a - b),
      [10, 11, 11]
    )
  })

  test('proposes nothing without reports from masters, while another node coordinates, or if the configuration file places the replicas', () => {
    expect.equal(new CoordinatorFixture(4, 16).commands(0), [])
    const other = new CoordinatorFixture(4, 16)
    other.report()
    other.isCoordinator = false
    expect.equal(other.commands(0), [])
    expect.is(other.timers.nextDeadlineMs, Infinity)
    const placed = new CoordinatorFixture(4, 16, { placed: true })
    placed.report()
    expect.equal(placed.commands(0), [])
  })

  test('proposes nothing while the map is changing: a partition that is to move must not be split as well', () => {
    const fixture = new CoordinatorFixture(4, 16)
    fixture.report()
    fixture.isMapChanging = true
    expect.equal(fixture.commands(0), [])
    fixture.isMapChanging = false
    expect.ok(fixture.commands(100).length > 0)
  })

  test('replaces a member that was unreachable for long, even if this node became the coordinator only a moment ago', () => {
    const fixture = new CoordinatorFixture(5, 4)
    fixture.settle(0)
    fixture.goneSince.set(2, 20_000)
    fixture.isCoordinator = false
    for (let nowMs = 20_000; nowMs < 20_000 + REPLACE_AFTER_MS; nowMs += 500) expect.equal(fixture.commands(nowMs), [])
    fixture.isCoordinator = true
    expect.ok(fixture.commands(20_500 + REPLACE_AFTER_MS).length > 0)
  })

  test('replaces no member while its own disk hangs, and starts the waiting time anew when the disk works again', () => {
    const fixture = new CoordinatorFixture(5, 4)
    fixture.settle(0)
    fixture.goneSince.set(2, 20_000)
    fixture.isOwnDiskHanging = true
    for (let nowMs = 20_000; nowMs < 20_000 + 2 * REPLACE_AFTER_MS; nowMs += 500)
      expect.equal(fixture.commands(nowMs), [])
    fixture.isOwnDiskHanging = false
    const fromMs = 20_000 + 2 * REPLACE_AFTER_MS
    for (let nowMs = fromMs; nowMs < fromMs + REPLACE_AFTER_MS; nowMs += 500) expect.equal(fixture.commands(nowMs), [])
    expect.ok(fixture.commands(fromMs + REPLACE_AFTER_MS + 2000).length > 0)
  })

  test('if this node was isolated before it became the coordinator, replaces an absent member only after the full waiting time, and balances nothing before', () => {
    const fixture = new CoordinatorFixture(5, 4)
    fixture.settle(0)
    fixture.isCoordinator = false
    fixture.reachesMost = false
    fixture.commands(50_000)
    fixture.isCoordinator = true
    fixture.goneSince.set(2, 20_000)
    const held = fixture.load[1]!
    expect.ok(held > 0)
    // Admit a sixth member. It would get replicas at once if the coordinator rebalanced now.
    fixture.map = applyMapCommand(fixture.map, { kind: 'admit', name: nodeName(6), peer: peerOf(6) }).map
    for (let nowMs = 60_000; nowMs < 60_000 + REPLACE_AFTER_MS; nowMs += 500) expect.equal(fixture.commands(nowMs), [])
    fixture.settle(60_000 + REPLACE_AFTER_MS)
    expect.is(fixture.load[1], 0)
    expect.ok(fixture.map.partitions.every(({ replicas }) => replicas.length === 3))
    expect.not(fixture.map.systemVoters.includes(toMemberId(2)) && fixture.map.systemVoters.length < 3)
  })

  test('chooses another new voter of the map if the first choice is lost too, and both lost members can then be removed', () => {
    const fixture = new CoordinatorFixture(3, 1)
    const nowMs = fixture.settle(0)
    const admit = (number: number): void => {
      fixture.map = applyMapCommand(fixture.map, { kind: 'admit', name: nodeName(number), peer: peerOf(number) }).map
    }
    const votersAt = (atMs: number): readonly number[] => {
      fixture.commands(atMs)
      return [...fixture.map.systemVoters].sort((a, b) => a - b)
    }
    const seated = fixture.map.systemVoters
    fixture.goneSince.set(3, nowMs)
    admit(4)
    expect.equal(votersAt(nowMs + REPLACE_AFTER_MS - 2000), [1, 2, 3])
    expect.equal(votersAt(nowMs + REPLACE_AFTER_MS), [1, 2, 4])
    fixture.goneSince.set(4, nowMs + REPLACE_AFTER_MS)
    // The Raft group of the cluster map has not changed its voters yet, so its last report names the old ones.
    fixture.report([SYSTEM_PARTITION])
    expect.equal(seated.length, 3)
    expect.equal(votersAt(nowMs + REPLACE_AFTER_MS + 2000), [1, 2, 3])
    admit(5)
    expect.equal(votersAt(nowMs + REPLACE_AFTER_MS + 4000), [1, 2, 5])
    leave(fixture, 3)
    leave(fixture, 4)
    fixture.settle(nowMs + REPLACE_AFTER_MS + 6000)
    expect.equal(
      fixture.map.members.map(({ id }) => id),
      [1, 2, 5]
    )
  })

  test('replicas stay on an unreachable member if no other member can hold them', () => {
    const fixture = new CoordinatorFixture(3, 4)
    let nowMs = fixture.settle(0)
    fixture.goneSince.set(2, nowMs)
    for (const endMs = nowMs + 5 * REPLACE_AFTER_MS; nowMs < endMs; nowMs += 500)
      expect.equal(fixture.commands(nowMs), [])
    expect.equal(fixture.load, [4, 4, 4])
  })

  test('removes a leaving member only when every master has reported a group without that member, not as soon as the map places nothing there', () => {
    const fixture = new CoordinatorFixture(4, 4)
    let nowMs = fixture.settle(0)
    leave(fixture, 1)
    for (let i = 0; i < 20 && fixture.load[0]! > 0; i++, nowMs += 500) {
      expect.not(fixture.commands(nowMs).some(({ kind }) => kind === 'remove'))
      fixture.report([2]) // the master of partition 2 sends no report
    }
    for (let i = 0; i < 10; i++, nowMs += 500) {
      fixture.report([2])
      expect.not(fixture.commands(nowMs).some(({ kind }) => kind === 'remove'))
    }
    nowMs = fixture.settle(nowMs)
    expect.equal(
      fixture.map.members.map(({ id }) => id),
      [2, 3, 4]
    )
    expect.ok(fixture.map.partitions.every(({ replicas }) => replicas.length === 3))
  })

  test('does not remove a leaving member because of a report that is older than a placement on that member', () => {
    const fixture = new CoordinatorFixture(4, 2)
    let nowMs = fixture.settle(0)
    const [{ id: partition, replicas }] = fixture.map.partitions as [MapPartition]
    const leaver = fixture.map.members.map(({ id }) => id).find((member) => !replicas.includes(member))!
    const there = [...replicas.slice(0, 2), leaver]
    fixture.map = applyMapCommand(fixture.map, { kind: 'place', partition, from: replicas, to: there }).map
    leave(fixture, leaver)
    for (let i = 0; i < 20; i++, nowMs += 500) {
      // Withhold the status report of this partition's master. Without it, the coordinator cannot rule out that the
      // master is adding a replica on the leaving member.
      fixture.report([partition])
      expect.not(fixture.commands(nowMs).some(({ kind }) => kind === 'remove'))
    }
    expect.not(fixture.map.partitions.some((placed) => placed.replicas.includes(leaver)))
    fixture.settle(nowMs)
    expect.not(fixture.map.members.some(({ id }) => id === leaver))
  })

  test('does not remove a leaving member because of reports from its own earlier time as coordinator: another coordinator may have placed a replica there since', () => {
    const fixture = new CoordinatorFixture(4, 2)
    let nowMs = fixture.settle(0)
    const [{ id: partition, replicas }] = fixture.map.partitions as [MapPartition]
    const leaver = fixture.map.members.map(({ id }) => id).find((member) => !replicas.includes(member))!
    leave(fixture, leaver)
    for (let i = 0; i < 20; i++, nowMs += 500) {
      fixture.report([partition])
      fixture.commands(nowMs)
    }
    fixture.report()
    fixture.isCoordinator = false
    fixture.commands(nowMs)
    const there = [...replicas.slice(0, 2), leaver]
    for (const command of [
      { kind: 'stay', member: leaver },
      { kind: 'place', partition, from: replicas, to: there },
      { kind: 'leave', member: leaver },
      { kind: 'place', partition, from: there, to: replicas }
    ] as const)
      fixture.map = applyMapCommand(fixture.map, command).map
    fixture.isCoordinator = true
    for (let i = 0; i < 10; i++, nowMs += 500) {
      expect.not(fixture.commands(nowMs + 500).some(({ kind }) => kind === 'remove'))
      fixture.report([partition])
    }
    fixture.settle(nowMs + 500)
    expect.not(fixture.map.members.some(({ id }) => id === leaver))
  })

  test('does not remove an absent member while no master has reported a partition: the member may have a vote that the partition lacks', () => {
    const before = new CoordinatorFixture(5, 1)
    const nowMs = before.settle(0)
    const fixture = new CoordinatorFixture(5, 1)
    fixture.map = before.map
    const [, ...lost] = fixture.map.partitions[0]?.replicas ?? []
    const leaver = fixture.map.members
      .map(({ id }) => id)
      .find((member) => fixture.map.partitions[0]?.replicas.includes(member) === false)!
    for (const member of [...lost, leaver]) fixture.goneSince.set(member, nowMs)
    leave(fixture, leaver)
    let atMs = nowMs
    while (fixture.map.members.some(({ id }) => id === leaver) && atMs < nowMs + 20 * REPLACE_AFTER_MS) {
      fixture.report([toPartitionId(0)])
      fixture.commands((atMs += 500))
    }
    expect.ok(
      fixture.map.members.some(({ id }) => id === leaver),
      `removed after ${atMs - nowMs} ms`
    )
    for (const member of lost) fixture.goneSince.delete(member)
    fixture.settle(atMs + 500)
    expect.not(fixture.map.members.some(({ id }) => id === leaver))
  })

  test('does not replace a member that has just returned although masters still report it as silent, even if another node coordinated while it was away', () => {
    const fixture = new CoordinatorFixture(5, 4)
    let nowMs = fixture.settle(fixture.settle(0) + REPLACE_AFTER_MS)
    fixture.isCoordinator = false
    fixture.goneSince.set(2, nowMs)
    for (const endMs = nowMs + REPLACE_AFTER_MS; nowMs <= endMs; nowMs += 500) fixture.commands(nowMs)
    fixture.silent.add(2)
    fixture.report()
    fixture.goneSince.delete(2)
    fixture.commands(nowMs)
    fixture.isCoordinator = true
    expect.equal(fixture.commands(nowMs + 500), [])
  })

  test('an older report does not undo a newer one', () => {
    const fixture = new CoordinatorFixture(3, 1)
    fixture.report()
    const report = (index: number, voters: number[]): void => {
      fixture.coordinator.report(
        [
          {
            partition: toPartitionId(0),
            term: toTerm(2),
            index: toLogIndex(index),
            voters: voters.map(toMemberId),
            learners: [],
            slice: undefined,
            mapEpoch: fixture.map.epoch
          }
        ],
        toMemberId(1)
      )
    }
    report(9, [1, 2])
    report(5, [1])
    expect.equal(
      fixture
        .commands(0)
        .filter(({ kind, ...rest }) => kind === 'place' && 'partition' in rest && rest.partition !== SYSTEM_PARTITION),
      []
    )
  })

  test('a partition without a quorum does not prevent lost replicas of other partitions from being replaced', () => {
    for (const isHeard of [true, false]) lacksQuorum(isHeard)
  })

  /**
   * Tests the coordinator after three of six members are lost, which leaves some partitions without a quorum.
   * @param isHeard whether this node was already the coordinator before the machines were lost, and so has the masters'
   * reports from then
   */
  function lacksQuorum(isHeard: boolean): void {
    const before = new CoordinatorFixture(6, 16)
    const nowMs = before.settle(0)
    const fixture = isHeard ? before : new CoordinatorFixture(6, 16)
    fixture.map = before.map
    // Two of one replica group, and one of the other.
    const [one = [], other = []] = findGroups(before.map.partitions.map(({ replicas }) => replicas))
    const lost: number[] = [...one.slice(-2), ...other.slice(-1)]
    for (const member of lost) fixture.goneSince.set(member, nowMs)
    const hasLost = ({ replicas }: MapPartition): boolean => replicas.some((member) => lost.includes(member))
    const stuck = fixture.map.partitions
      .filter(({ replicas }) => replicas.filter((member) => lost.includes(member)).length === 2)
      .map(({ id }) => id)
    expect.ok(stuck.length > 0 && fixture.map.partitions.filter(hasLost).length > stuck.length)
    const placement = JSON.stringify(fixture.map.partitions.filter(({ id }) => stuck.includes(id)))
    for (let atMs = nowMs; atMs < nowMs + 8 * REPLACE_AFTER_MS; atMs += 500) {
      fixture.commands(atMs)
      fixture.report(stuck)
    }
    expect.equal(
      fixture.map.partitions.filter(hasLost).map(({ id }) => id),
      stuck
    )
    expect.is(
      JSON.stringify(fixture.map.partitions.filter(({ id }) => stuck.includes(id))),
      placement,
      'a member that returns is expected to have the replicas that it had'
    )
  }

  test('a partition that is permanently lost prevents only the holder of its last replica from leaving, and new members do not wait for its replicas', () => {
    for (const isHeard of [true, false]) {
      const before = new CoordinatorFixture(7, 8)
      let nowMs = before.settle(0)
      const fixture = isHeard ? before : new CoordinatorFixture(7, 8)
      fixture.map = before.map
      const [, first = 0, second = 0] = fixture.map.partitions[0]?.replicas ?? []
      for (const member of [first, second]) fixture.goneSince.set(member, nowMs)
      const lost = fixture.map.partitions.filter(
        ({ replicas }) => replicas.includes(toMemberId(first)) && replicas.includes(toMemberId(second))
      )
      const others = fixture.map.members.map(({ id }) => id).filter((id) => !fixture.goneSince.has(id))
      const holder = others.find((id) => lost.some(({ replicas }) => replicas.includes(id))) ?? toMemberId(0)
      const free = others.find((id) => !lost.some(({ replicas }) => replicas.includes(id))) ?? toMemberId(0)
      expect.match(
        fixture.coordinator.validator.validateLeave(fixture.map, holder) ?? '',
        /has a replica of partition 0, which cannot be moved/
      )
      expect.not(fixture.coordinator.validator.isNeeded(fixture.map, holder, nowMs), 'the others may return')
      expect.is(fixture.coordinator.validator.validateLeave(fixture.map, free), undefined)
      leave(fixture, free)
      for (const endMs = nowMs + 4 * REPLACE_AFTER_MS; nowMs < endMs; nowMs += 500) {
        fixture.commands(nowMs)
        fixture.report(lost.map(({ id }) => id))
      }
      expect.ok(
        fixture.coordinator.validator.isNeeded(fixture.map, holder, nowMs),
        'a leave that began earlier could never end'
      )
      expect.not(fixture.map.members.some(({ id }) => id === free))
      expect.is(fixture.coordinator.countUnderReplicated(fixture.map, nowMs), 0)
    }
  })

  test('replicas of a lost member are missing even while their replacement has to wait for a move that only balances the load', () => {
    const fixture = new CoordinatorFixture(4, 8)
    const nowMs = fixture.settle(0)
    fixture.goneSince.set(4, nowMs)
    fixture.map = applyMapCommand(fixture.map, { kind: 'lose', member: toMemberId(4) }).map
    fixture.map = applyMapCommand(fixture.map, { kind: 'admit', name: nodeName(5), peer: peerOf(5) }).map
    const moving = fixture.map.partitions.find(({ replicas }) => !replicas.includes(toMemberId(4)))!
    const { id, range, replicas } = moving
    fixture.map = applyMapCommand(fixture.map, {
      kind: 'place',
      partition: id,
      from: replicas,
      to: [...replicas.slice(0, 2), toMemberId(5)]
    }).map
    fixture.report([id])
    fixture.coordinator.report(
      [
        {
          partition: id,
          voters: replicas,
          learners: [toMemberId(5)],
          incomplete: [toMemberId(5)],
          term: toTerm(1),
          index: toLogIndex(1e6),
          mapEpoch: fixture.map.epoch,
          slice: { range, keyCount: 0, sizeBytes: 2 ** 30, seal: undefined }
        }
      ],
      toMemberId(1)
    )
    expect.is(fixture.coordinator.countUnderReplicated(fixture.map, nowMs), fixture.load[3])
  })

  test('keeps a new node waiting while the map has too few voters, because a live member is not connected', () => {
    const fixture = new CoordinatorFixture(3, 1)
    let nowMs = fixture.settle(0)
    fixture.map = { ...fixture.map, systemVoters: [toMemberId(1)] }
    fixture.disconnectedMembers.add(3)
    nowMs = fixture.settle(nowMs)
    expect.equal(
      [fixture.map.systemVoters.length, fixture.coordinator.countUnderReplicated(fixture.map, nowMs)],
      [2, 1]
    )
    fixture.disconnectedMembers.clear()
    nowMs = fixture.settle(nowMs)
    expect.is(fixture.coordinator.countUnderReplicated(fixture.map, nowMs), 0)
  })
})
