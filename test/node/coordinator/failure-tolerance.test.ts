import { SYSTEM_PARTITION, toMemberId, toPartitionId } from '../../../src/base/index.ts'
import type { KvErrorDetail } from '../../../src/base/index.ts'
import { hardStateKey } from '../../../src/core/disk-format/index.ts'
import { CoordinatorPoller } from '../../../src/node/control/member/coordinator-poller.ts'
import { failureTolerance } from '../../../src/node/control/coordinator/tolerance.ts'
import type { Replica } from '../../../src/node/partitions/replicas/replica/replica.ts'
import { DiskError } from '../../../src/ports/index.ts'
import { Timers } from '../../../src/node/timers.ts'
import { namedOrigin } from '../../../sim/world/identities.ts'
import { World } from '../../../sim/world/world.ts'
import { expect, suite } from '../../harness.ts'
import { fake, fakeContext } from '../fake-context.ts'
import { startGrownCluster, mapOn } from '../scaling-world.ts'

suite('the number of nodes that may be lost', ({ test }) => {
  test('is updated at once when a node is killed, long before the failure detector declares it dead', async () => {
    const world = await startGrownCluster('tolerance', 'abc', 4)
    const tolerances = (): Array<number | undefined> =>
      world.running().map(({ driver }) => driver?.status().failureTolerance)
    expect.ok(await world.until(() => tolerances().every((tolerance) => tolerance === 1), 30_000))
    world.crash('c', 'nothing')
    await world.run(50)
    expect.equal(tolerances(), [0, 0])
  })

  test('does not count a full disk', async () => {
    const world = await startGrownCluster('full disk', 'abc', 4)
    const tolerances = (): Array<number | undefined> =>
      world.running().map(({ driver }) => driver?.status().failureTolerance)
    expect.ok(await world.until(() => tolerances().every((tolerance) => tolerance === 1), 30_000))
    world.node('c').disk.availableBytes = -1
    await world.run(15_000)
    expect.equal(tolerances(), [0, 0, 0])
    world.crash('b', 'nothing')
    await world.run(5000)
    expect.is((await world.set('a', 'key', 'value')).kind, 'failed', 'indeed no write succeeds')
  })

  test('does not count a disk that hangs', async () => {
    const world = await startGrownCluster('hanging disk', 'abc', 4)
    const tolerances = (): Array<number | undefined> =>
      ['a', 'b'].map((name) => world.node(name).driver?.status().failureTolerance)
    expect.ok(await world.until(() => tolerances().every((tolerance) => tolerance === 1), 30_000))
    world.node('c').disk.stall(true)
    expect.ok(await world.until(() => tolerances().every((tolerance) => tolerance === 0), 20_000), tolerances().join())
    world.node('c').disk.stall(false)
  })

  test('does not count replicas that have lost their logs, and is 0 if a partition therefore has no master', async () => {
    const world = await startGrownCluster('damaged', 'abc', 2)
    const tolerances = (): string =>
      world
        .running()
        .map(({ driver }) => driver?.status().failureTolerance)
        .join()
    expect.ok(await world.until(() => tolerances() === '1,1,1', 30_000))
    for (const name of 'bc') {
      world.crash(name, 'nothing')
      expect.ok(world.node(name).disk.corrupt(hardStateKey(toPartitionId(0))))
    }
    for (const name of 'bc') world.start(name)
    await world.run(8000)
    expect.is(tolerances(), '0,0,0')
    expect.equal(
      world.running().map(({ driver }) => driver?.status().partitions.masterless),
      [1, 1, 1]
    )
  })

  test('does not count a slave whose state cannot be read', async () => {
    const world = await startGrownCluster('unreadable', 'abc', 1)
    const tolerances = (): string => ['a', 'b'].map((name) => world.node(name).driver?.status().failureTolerance).join()
    expect.ok(await world.until(() => tolerances() === '1,1', 30_000))
    const { disk } = world.node('c')
    for (let i = 0; i < 3; i++) {
      // Make a read fail on c three times. After each failure, c waits longer before it accepts a snapshot, so after
      // the third its state stays unreadable long enough to be observed.
      expect.is((await world.set('a', 'key', 'value')).kind, 'set')
      await world.run(6000)
      disk.failReads(new DiskError('read_failed', 'a simulated read error'))
      await world.get('c', 'key', { consistency: 'local', timeoutMs: 100 })
      disk.failReads(undefined)
      if (i < 2) expect.ok(await world.until(() => world.node('c').driver?.partitions()[0]?.role === 'slave', 5000))
    }
    expect.ok(await world.until(() => tolerances() === '0,0', 3000), tolerances())
    expect.ok(await world.until(() => tolerances() === '1,1', 40_000), tolerances())
  })

  test('does not count a member that its master cannot reach; a member with a full disk counts for the map, but not for keys', async () => {
    const map = mapOn(await startGrownCluster('map', 'abc', 1), 'a')
    const voters = [1, 2, 3].map(toMemberId)
    const toleranceWith = (at: 'map' | 'keys', lacking: 'full' | 'silent'): number | undefined =>
      failureTolerance({
        nowMs: 0,
        map,
        replicas: [],
        reported: () => undefined,
        relayedPairs: () => [],
        isRunning: () => true,
        isPresent: () => true,
        isFaulty: () => false,
        reportOf: (partition) => ({
          voters,
          [lacking]: (partition === SYSTEM_PARTITION) === (at === 'map') ? [toMemberId(2)] : []
        })
      })
    expect.equal(
      [
        toleranceWith('map', 'silent'),
        toleranceWith('map', 'full'),
        toleranceWith('keys', 'silent'),
        toleranceWith('keys', 'full')
      ],
      [0, 1, 0, 0]
    )
  })

  test('rises only when a new voter is committed, but falls as soon as the removal of a voter begins', async () => {
    const map = mapOn(await startGrownCluster('change', 'abc', 1), 'a')
    const toleranceWith = (committed: readonly number[], newest: readonly number[]): number | undefined =>
      failureTolerance({
        nowMs: 0,
        map,
        reported: () => undefined,
        relayedPairs: () => [],
        isRunning: () => true,
        isPresent: () => true,
        isFaulty: () => false,
        reportOf: () => undefined,
        replicas: [SYSTEM_PARTITION, toPartitionId(0)].map(
          (partition) =>
            ({
              partition,
              master: 1,
              failure: undefined,
              group: {
                isMember: true,
                configuration: { voters: newest.map(toMemberId) },
                configurationAt: () => ({ voters: committed.map(toMemberId) })
              }
            }) as unknown as Replica
        )
      })
    expect.equal(
      [toleranceWith([1, 2, 3], [1, 2, 3]), toleranceWith([1, 2], [1, 2, 3]), toleranceWith([1, 2, 3], [1, 2])],
      [1, 0, 0]
    )
  })

  test('does not count a slave that its master cannot reach although both are running, and all nodes know it within seconds', async () => {
    const world = await startGrownCluster('out of reach', 'abc', 4)
    const tolerances = (): Array<number | undefined> =>
      world.running().map(({ driver }) => driver?.status().failureTolerance)
    expect.ok(await world.until(() => tolerances().every((tolerance) => tolerance === 1), 30_000))
    world.partition(['a'], ['b'])
    expect.ok(await world.until(() => tolerances().every((tolerance) => tolerance === 0), 8000), tolerances().join())
    await world.run(20_000)
    expect.equal(tolerances(), [0, 0, 0])
    world.network.heal()
    expect.ok(await world.until(() => tolerances().every((tolerance) => tolerance === 1), 15_000), tolerances().join())
  })

  test('is restored a moment after a slave has restarted, and does not change again', async () => {
    const world = await startGrownCluster('restarts', 'abc', 64)
    const tolerances = (): string =>
      world
        .running()
        .map(({ driver }) => driver?.status().failureTolerance)
        .join()
    expect.ok(await world.until(() => tolerances() === '1,1,1', 30_000))
    for (const name of 'cb') {
      world.crash(name, 'nothing')
      await world.run(2500)
      world.start(name)
      expect.ok(await world.until(() => tolerances() === '1,1,1', 5000), tolerances())
      expect.not(await world.until(() => tolerances() !== '1,1,1', 20_000), tolerances())
    }
  })

  test('is known in a cluster that is too large for masters to report to all nodes', async () => {
    const world = await startGrownCluster('many', 'abcdefghijklmnopqrstuvwABCDEFGHJKLM', 4)
    const tolerances = (): string =>
      [...new Set(world.running().map(({ driver }) => driver?.status().failureTolerance))].join()
    await world.run(35_000) // a round of probes, after which all members know each other
    // Nodes that get no reports from masters do not know the failure tolerance yet. Reading their status here makes
    // them request it.
    expect.not.match(tolerances(), '0')
    await world.run(1000)
    expect.is(tolerances(), '1')
    const { members, partitions } = mapOn(world, 'a')
    world.lose(members.find(({ id }) => id === partitions[0]?.replicas[0])?.name ?? '')
    await world.run(12_000)
    expect.is(tolerances(), '0')
  })

  test('is requested again each time it is needed, and old responses expire', () => {
    let requested = 0
    const [turn, timers] = [{ nowMs: 0 }, new Timers()]
    const reported = new CoordinatorPoller(
      fakeContext({ turn, timers, cluster: { record: { now: { isJoining: false } } } }),
      fake({
        request: (_partitionCount, _timeoutMs, _nowMs, callback) => {
          requested++
          callback(requested === 3 ? undefined : { plan: undefined as never, tolerance: requested })
        }
      }),
      fake({})
    )
    const at = (nowMs: number): number | undefined => {
      turn.nowMs = nowMs
      const known = reported.read(nowMs)?.tolerance
      timers.run(nowMs)
      return known
    }
    expect.equal([0, 10_000, 15_000, 20_000, 60_000, 60_001, 200_000].map(at), [undefined, 1, 2, 2, 2, 4, undefined])
    expect.is(requested, 5)
  })

  test('is known soon to a named node that starts late', async () => {
    const world = new World({ seed: 'late' })
    for (const name of 'abcd') world.add(name, namedOrigin([...'abcd'], { partitions: 4 }))
    for (const name of 'abc') world.start(name)
    await world.run(10_000)
    world.start('d')
    expect.ok(await world.until(() => world.node('a').driver?.status().failureTolerance === 1, 20_000))
    expect.ok(await world.until(() => world.node('d').driver?.status().failureTolerance === 1, 3000))
  })

  test('is known after a failure of all nodes, as are the partitions without a master, even if no master has reported since', async () => {
    const world = await startGrownCluster('power failure', 'abcde', 16)
    const names = ['a', 'b', 'c', 'd', 'e']
    expect.ok(
      await world.until(() => world.running().every(({ driver }) => driver?.status().failureTolerance === 1), 60_000)
    )
    const dead = mapOn(world, 'a').partitions.filter(
      ({ replicas }) => replicas.filter((member) => member > 3).length === 2
    ).length
    expect.ok(dead > 0)
    for (const name of names) world.crash(name, 'nothing')
    for (const name of ['a', 'b', 'c']) world.start(name)
    await world.run(30_000)
    expect.equal(
      world.running().map(({ driver }) => driver?.status().partitions.masterless),
      [dead, dead, dead]
    )
    let response: readonly [KvErrorDetail | undefined] | undefined
    world.node('a').driver?.changeMember('d', 'leave', { timeoutMs: 10_000 }, (given) => {
      response = [given]
    })
    expect.ok(await world.until(() => response !== undefined, 15_000), 'there is a response')
    expect.match(JSON.stringify(response), /cannot be declared lost/)
  })
})
