import { surveyedFacts } from '../../src/health/facts.ts'
import type { SurveyedMember } from '../../src/ports/index.ts'
import { callStore, transact } from '../node/store-world.ts'
import { SYSTEM_PARTITION } from '../../src/base/index.ts'
import { PlacementReporter } from '../../src/node/control/master/placement-reporter.ts'
import {
  ElectionTracker,
  RemoteMasterCache,
  type Overview,
  selectMembersToQuery,
  buildOverview
} from '../../src/health/index.ts'
import { bucketOf } from '../../src/core/placement/index.ts'
import type { MasterNews } from '../../src/ports/index.ts'
import { namedOrigin } from '../../sim/world/identities.ts'
import type { World } from '../../sim/world/world.ts'
import { expect, suite } from '../harness.ts'
import { leave } from '../node/recovery-scenario.ts'
import { actualMasters, requestScaling, startGrownCluster, waitForPlanEnd, writeKeys } from '../node/scaling-world.ts'
import { factsOf } from './states.ts'

const SURVEY_MS = 100
/**
 * The time limit for a new node to query the other members, in ms. The node is not yet connected to all of them. A
 * request that opens a connection arrives before the handshake, so it is ignored, and retried after 250 ms.
 */
const SURVEY_WITH_DIAL_MS = SURVEY_MS + 250

/**
 * Returns the cluster overview of node `name`, after the node has queried other members once for the partitions'
 * masters. That query must finish within `limitMs`: it must not wait for a failed member.
 */
async function overviewAt(
  world: World,
  name: string,
  heard = new RemoteMasterCache(),
  limitMs = SURVEY_MS
): Promise<Overview> {
  const { driver } = world.node(name)
  const state = driver?.clusterState()
  expect.ok(driver && state)
  let news: readonly MasterNews[] | undefined
  driver.survey({ sections: ['masters'], names: selectMembersToQuery(heard.complete(state)) }, ({ masters: given }) => {
    news = given
  })
  expect.ok(await world.until(() => news !== undefined, limitMs), 'the survey ends at once')
  heard.record(news ?? [], state)
  return buildOverview(factsOf(heard.complete(driver.clusterState() ?? state), { status: driver.status() }))
}

const codesOf = ({ health }: Overview): string => [health.status, ...health.findings.map(({ code }) => code)].join(' ')

/**
 * Splits the only partition of a four-node cluster, which gives node d its first replica.
 * @returns the nodes that reported d as a holder of that replica before d actually had it
 */
async function tooEarlyInSplit(): Promise<string[]> {
  const world = await startGrownCluster('split', 'abcd', 1)
  const early = new Set<string>()
  const lists = (name: string): boolean =>
    world
      .node(name)
      .driver?.clusterState()
      ?.partitions.some(({ holders }) => holders.includes('d')) === true
  world.node('a').driver?.scale(2, { timeoutMs: 10_000 }, () => {})
  expect.ok(
    await world.until(() => {
      if (
        world
          .node('d')
          .driver?.partitions()
          .some(({ role }) => role === 'slave') === true
      )
        return true
      for (const name of [...'abcd'].filter(lists)) early.add(name)
      return false
    }, 20_000)
  )
  expect.ok(await world.until(() => [...'abcd'].every(lists), 5000))
  return [...early]
}

suite('the overview of simulated nodes', ({ test }) => {
  test('lists no replica before it has arrived', async () => {
    expect.equal(await tooEarlyInSplit(), [])
  })

  test('lists no replica before it has arrived, also without a report on the new partition', async () => {
    const { of } = PlacementReporter.prototype
    PlacementReporter.prototype.of = function (partition) {
      return partition === 0 || partition === SYSTEM_PARTITION ? of.call(this, partition) : undefined
    }
    try {
      expect.equal(await tooEarlyInSplit(), [])
    } finally {
      PlacementReporter.prototype.of = of
    }
  })

  test('is never critical in a rolling restart that waits for each node to catch up', async () => {
    const world = await startGrownCluster('rolling', 'abcd', 4)
    const elections = new ElectionTracker()
    const seen = new Set<string>()
    const watchUntil = async (isOver: () => boolean): Promise<void> => {
      for (let round = 0; round < 1000 && !isOver(); round++) {
        const state = world.node('d').driver?.clusterState()
        for (const { code } of buildOverview(factsOf(state, { overdue: elections.update(state, world.nowMs).overdue }))
          .health.findings)
          seen.add(code)
        await world.run(20)
      }
      expect.ok(isOver())
    }
    for (const name of 'abc') {
      const startMs = world.nowMs + 9000
      world.stop(name)
      await watchUntil(() => world.nowMs >= startMs)
      world.start(name)
      await watchUntil(
        () =>
          world.node(name).driver?.readiness().ready === true && world.node(name).driver?.readiness().behindCount === 0
      )
    }
    expect.equal(
      ['replicas_unavailable', 'no_quorum', 'no_master'].filter((code) => seen.has(code)),
      ['replicas_unavailable']
    )
  })

  test('is critical on the small side of a network cut, a warning on the large side, and ok after it', async () => {
    const world = await startGrownCluster('cut', 'abc', 4)
    await world.run(5000)
    expect.is(codesOf(await overviewAt(world, 'a')), 'ok')
    world.partition(['a'], ['b', 'c'])
    await world.run(20_000)
    expect.match(codesOf(await overviewAt(world, 'a')), /^critical isolated no_quorum/)
    expect.is(codesOf(await overviewAt(world, 'b')), 'warning member_dead no_tolerance')
    world.network.heal()
    await world.run(30_000)
    expect.is(codesOf(await overviewAt(world, 'a')), 'ok')
  })

  test('warns when two nodes are left of three, and is ok again after the edit that it advises', async () => {
    const world = await startGrownCluster('shrunk', 'abc', 1)
    world.lose('c')
    await world.run(20_000)
    expect.is(await leave(world, 'a', 'c'), undefined)
    await world.run(10_000)
    const overview = await overviewAt(world, 'a')
    expect.is(codesOf(overview), 'warning no_tolerance')
    expect.match(overview.health.findings[0]!.next, 'cluster.replicas')
    world.crash('b', 'nothing')
    world.node('b').origin = namedOrigin(['a', 'b'], { partitions: 1, replicas: 2 })
    world.start('b')
    await world.run(20_000)
    expect.is(codesOf(await overviewAt(world, 'a')), 'ok')
  })

  test('numbers the partitions as errors do, also after a split', async () => {
    const world = await startGrownCluster('numbers', 'abc', 2)
    expect.is(await requestScaling(world, 'a', 4), undefined)
    await waitForPlanEnd(world)
    world.partition(['a'], ['b', 'c'])
    await world.run(4000)
    const { partitions } = await overviewAt(world, 'a')
    const renumbered = partitions.find(({ id, partition }) => id !== partition)
    expect.ok(renumbered)
    const isInside = (bucket: number): boolean =>
      bucket >= renumbered.buckets.first && bucket <= renumbered.buckets.last
    const key = Array.from({ length: 100 }, (_, at) => `key ${at}`).find((each) =>
      isInside(bucketOf(Buffer.from(each)))
    )!
    const response = await world.get('a', key, { timeoutMs: 500 })
    expect.is(
      response.kind === 'failed' && response.detail.code === 'no_quorum' && response.detail.partition,
      renumbered.partition
    )
  })

  test('names a member whose clock is wrong, through another node', async () => {
    const world = await startGrownCluster('clock', 'abc', 2)
    world.node('c').clock.wallErrorMs = -60_500
    await world.run(30_000)
    expect.match((await overviewAt(world, 'a')).health.summary, /^The clock is off on c \(60 s behind\)/)
  })

  test("says on every node that a partition's time is ahead, until the clocks are right again", async () => {
    const world = await startGrownCluster('ahead', 'abcd', 1)
    await transact(world, 'a', [
      { op: 'set', key: Buffer.from('k'), value: Buffer.from('v'), expiry: { kind: 'after', ms: 60_000 } }
    ])
    const summariesWith = async (wallErrorMs: number): Promise<string[]> => {
      for (const { clock } of world.running()) clock.wallErrorMs = wallErrorMs
      await world.run(5000)
      const summaries = []
      for (const { name, driver } of world.running()) {
        const members = await callStore<readonly SurveyedMember[]>(world, name, (_, done) =>
          driver!.survey({ sections: ['members'] }, ({ members }) => done(members))
        )
        const facts = factsOf(driver!.clusterState(), {
          status: driver!.status(),
          surveyed: members.map(surveyedFacts)
        })
        summaries.push(buildOverview(facts).health.summary)
      }
      return summaries
    }
    for (const summary of await summariesWith(-3 * 3_600_000))
      expect.match(summary, /^The time of partitions on ., . and . is about 3 hours ahead of the clocks/, summary)
    for (const summary of await summariesWith(0)) expect.match(summary, /^Healthy/)
  })

  test('shows moves, splits and a failover on a node to which masters do not report, without a false alarm', async () => {
    const names = 'abcdefghijklmnopqrstuvwyzABCDEFGJH' // without x and I: in the simulator they have the peer id of l
    const world = await startGrownCluster('large', names, 2)
    await writeKeys(world, 20)
    await world.run(3000)
    const [viewer, heard] = ['H', new RemoteMasterCache()]
    expect.is(world.node(viewer).driver?.clusterState()?.hearsMasters, false)
    expect.is(await requestScaling(world, 'a', 4), undefined)
    const seen = new Set<string>()
    for (let round = 0; round < 600 && !seen.has('done'); round++) {
      const { partitions, plan, health } = await overviewAt(world, viewer, heard, SURVEY_WITH_DIAL_MS)
      seen
        .add(health.status === 'ok' ? 'ok' : health.summary)
        .add(`${partitions.length} partitions`)
        .add(plan?.state ?? 'running')
      if (partitions.some(({ arriving, slaves }) => arriving.length > 0 && !slaves.includes(arriving[0] ?? '')))
        seen.add('arriving')
      await world.run(20)
    }
    expect.equal([...seen].filter((each) => each !== '2 partitions').sort(), [
      '4 partitions',
      'arriving',
      'done',
      'ok',
      'running'
    ])
    await waitForPlanEnd(world)
    const victim = actualMasters(world).find((name) => name !== viewer)!
    world.crash(victim)
    expect.ok(await world.until(() => !actualMasters(world).includes(undefined), 10_000))
    await world.run(20)
    await overviewAt(world, viewer, heard, SURVEY_WITH_DIAL_MS) // the new master may not be connected yet
    expect.equal(
      (await overviewAt(world, viewer, heard)).partitions.map(({ master }) => master),
      actualMasters(world)
    )
  })
})
