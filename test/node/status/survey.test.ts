import { toLogIndex, toMemberId, toPartitionId, toRevision, toTerm } from '../../../src/base/index.ts'
import { SURVEY_DIALS_MAX, SURVEY_MS_MAX } from '../../../src/node/status/survey.ts'
import { betterClaim, type MasterClaim } from '../../../src/node/status/survey-results.ts'
import type { Picture, SurveyedMember, SurveyedPartition, SurveyRequest } from '../../../src/ports/index.ts'
import { decodeClusterFrame } from '../../../protocols/cluster/index.ts'
import { describeLeaks } from '../../../sim/run/verify.ts'
import { namedOrigin } from '../../../sim/world/identities.ts'
import { World } from '../../../sim/world/world.ts'
import type { WorldOptions } from '../../../sim/world/world.ts'
import { expect, suite } from '../../harness.ts'
import { actualMasters, startGrownCluster, waitUntilReady, writeKeys } from '../scaling-world.ts'

/**
 * How long a survey (a node's round of requests to the other members) may take, in ms. The margin is for timers, which
 * are rounded up to 10 ms.
 */
const RESPONSE_MS_MAX = SURVEY_MS_MAX + 20

/**
 * The groups a, b, c and d, e, f hold two partitions each, with a and d as their masters. The other nodes j1, j2, …
 * hold no replica.
 */
async function cluster(seed: string, joinerCount = 1, options: Partial<WorldOptions> = {}): Promise<World> {
  const world = new World({ seed, ...options })
  const names = [...'abcdef']
  for (const name of names)
    world.add(name, namedOrigin(names, { partitions: 4, groups: [names.slice(0, 3), names.slice(3)], replicas: 3 }))
  for (const name of names) world.start(name)
  for (const name of names) await waitUntilReady(world, name)
  for (let i = 1; i <= joinerCount; i++) {
    world.add(`j${i}`, { kind: 'joiner' }, [world.node('a').address])
    world.start(`j${i}`)
    await waitUntilReady(world, `j${i}`)
  }
  const knowsAll = (): boolean =>
    world
      .running()
      .every(
        ({ driver }) =>
          driver?.members().filter(({ memberId, health }) => memberId !== undefined && health === 'alive').length ===
          6 + joinerCount
      )
  for (let round = 0; round < 120 && !(actualMasters(world).join('') === 'adad' && knowsAll()); round++)
    await world.run(500)
  expect.ok(actualMasters(world).join('') === 'adad' && knowsAll(), 'the cluster has settled')
  return world
}

async function awaitResponse<Result>(
  world: World,
  request: (callback: (given: Result) => void) => void,
  withinMs: number
): Promise<Result> {
  const responses: Result[] = []
  request((given) => {
    responses.push(given)
  })
  expect.ok(await world.until(() => responses.length > 0, withinMs), `there is a response within ${withinMs} ms`)
  return responses[0] as Result
}

const partitionsAt = (world: World, name: string, withinMs = RESPONSE_MS_MAX): Promise<readonly SurveyedPartition[]> =>
  awaitResponse(
    world,
    (callback) =>
      world.node(name).driver?.survey({ sections: ['partitions'] }, ({ partitions }) => callback(partitions)),
    withinMs
  )
const membersAt = (world: World, name: string, withinMs = RESPONSE_MS_MAX): Promise<readonly SurveyedMember[]> =>
  awaitResponse(
    world,
    (callback) => world.node(name).driver?.survey({ sections: ['members'] }, ({ members }) => callback(members)),
    withinMs
  )
const mastersIn = (partitions: readonly SurveyedPartition[]): string[] =>
  partitions.map(({ master, masterState }) => `${master ?? '-'} ${masterState}`)
const confirmed = (world: World): string[] => actualMasters(world).map((name) => `${name} confirmed`)
const isSurvey = (payload: Uint8Array): boolean =>
  decodeClusterFrame(payload).some(({ kind }) => kind.startsWith('survey'))

/**
 * Makes a node behave like the previous version, whose decoder skips the messages of a survey because it does not know
 * their field numbers.
 */
function makeOld(world: World, name: string): void {
  const { driver } = world.node(name)
  expect.ok(driver)
  const input = driver.input.bind(driver)
  driver.input = (given) => {
    if (given.kind !== 'frame' || given.channel !== 'cluster' || !isSurvey(given.payload)) return input(given)
    // The tag a2 01 begins field 20, the request. It is replaced by the tag of field 31, which no version knows.
    const payload = Buffer.from(
      Buffer.from(given.payload)
        .toString('hex')
        .replace(/^(0a..)a201/, '$1fa01'),
      'hex'
    )
    input({ ...given, payload })
  }
}

suite('a survey of the partitions', ({ test }) => {
  test('finds all masters and their keys through any node, also one without replicas, and does not wait if all respond', async () => {
    const world = await cluster('any node')
    await writeKeys(world, 20)
    for (const { name } of world.running())
      expect.equal(mastersIn(await partitionsAt(world, name, 50)), confirmed(world), name)
    const partitions = await partitionsAt(world, 'j1')
    expect.equal(
      partitions.map(({ role, slaves }) => `${role} ${slaves.join('')}`),
      ['none bc', 'none ef', 'none bc', 'none ef']
    )
    expect.is(
      partitions.reduce((sum, { keyCount = NaN }) => sum + keyCount, 0),
      20
    )
  })

  test('never confirms a crashed master, and finds its successors as soon as they are elected', async () => {
    const world = await cluster('failover')
    world.crash('a')
    const first = await partitionsAt(world, 'j1')
    expect.not.ok(mastersIn(first).includes('a confirmed'))
    expect.ok(await world.until(() => !actualMasters(world).includes(undefined), 10_000))
    for (const name of ['j1', 'b', 'f'])
      expect.equal(mastersIn(await partitionsAt(world, name)), confirmed(world), name)
  })

  test('names the successors of a master that was replaced while it was paused, also through that master', async () => {
    const world = await cluster('replaced')
    world.pause('a', 3_000_000)
    const isReplaced = (place: number): boolean =>
      [...'bc'].some((name) => world.node(name).driver?.partitions()[place]?.role === 'master')
    expect.ok(await world.until(() => isReplaced(0) && isReplaced(2), 2900))
    await world.run(100) // the successors' reports reach a's connections
    world.partition(['a'], ['b', 'c'])
    expect.ok(await world.until(() => world.events.nowUs >= world.node('a').pausedUntilUs, 4000))
    expect.match(
      mastersIn(await partitionsAt(world, 'a')).join(),
      /^([bc] unconfirmed,d confirmed,?){2}$/,
      'it cannot reach its successors'
    )
    expect.match(mastersIn(await partitionsAt(world, 'j1')).join(), /^([bc] confirmed,d confirmed,?){2}$/)
  })

  test('keeps the claim with the highest term, and within a term that of the master itself, in any order of the responses', () => {
    const confirmedIn = (term: number): MasterClaim => ({
      master: toMemberId(term),
      term: toTerm(term),
      confirmed: {
        partition: toPartitionId(0),
        term: toTerm(term),
        commitIndex: toLogIndex(1),
        appliedIndex: toLogIndex(1),
        revision: toRevision(0),
        keyCount: 0
      }
    })
    const worstFirst = [undefined, confirmedIn(1), { master: toMemberId(2), term: toTerm(2) }, confirmedIn(2)]
    worstFirst.forEach((first, i) => {
      worstFirst.forEach((second, j) => {
        expect.is(betterClaim(first, second), worstFirst[Math.max(i, j)])
      })
    })
  })

  test('says that the master is unknown if most replicas are lost', async () => {
    const world = await cluster('lost')
    for (const name of 'ab') world.crash(name)
    expect.ok(
      await world.until(
        () =>
          world
            .node('j1')
            .driver?.members()
            .filter(({ health }) => health === 'dead').length === 2,
        60_000
      )
    )
    expect.equal(mastersIn(await partitionsAt(world, 'j1', 50)), [
      '- unknown',
      'd confirmed',
      '- unknown',
      'd confirmed'
    ])
  })

  test('says that there is no master if all replicas respond and none is the master', async () => {
    const world = await cluster('none')
    world.partition(['a'], ['b'], ['c'])
    expect.ok(await world.until(() => actualMasters(world).join() === ',d,,d', 30_000))
    expect.equal(mastersIn(await partitionsAt(world, 'j1')), ['- none', 'd confirmed', '- none', 'd confirmed'])
  })

  test('reaches a master behind a firewall through a relay', async () => {
    const world = await cluster('firewall')
    world.network.hasRelays = true
    world.partition(['j1'], ['a'])
    const isRelayed = (): boolean => world.node('j1').transport?.relayOf(world.node('a').peer) !== undefined
    expect.ok(await world.until(isRelayed, 60_000))
    expect.equal(mastersIn(await partitionsAt(world, 'j1')), confirmed(world))
  })
})

suite('a survey of the members', ({ test }) => {
  test('reports the version, the readiness and the free space on the disk of each member', async () => {
    const world = await cluster('members')
    world.node('e').disk.isFull = true
    world.node('f').driver?.drain()
    const members = await membersAt(world, 'j1', 50)
    expect.equal(
      members.map(({ response, version, localHealth }) => [response, version, localHealth]),
      members.map(() => ['given', '0.0.0', 0])
    )
    expect.equal(
      members
        .filter(({ freeSpace }) => freeSpace !== 'ample')
        .map(({ name, freeSpace, freeBytes }) => [name, freeSpace, freeBytes]),
      [['e', 'none', 0]]
    )
    expect.equal(
      members.filter(({ name }) => name === 'a' || name === 'f').map(({ ready }) => ready),
      [true, false]
    )
  })

  test('has the wanted sections together, and leaves the others empty', async () => {
    const world = await startGrownCluster('sections', 'abc', 2)
    const sizesOf = async (...sections: SurveyRequest['sections']) => {
      const { members, partitions, masters, activity } = await awaitResponse<Picture>(
        world,
        (callback) => world.node('a').driver?.survey({ sections }, callback),
        RESPONSE_MS_MAX
      )
      return [members.length, partitions.length, masters.length, activity?.nodes.length]
    }
    expect.equal(await sizesOf('members', 'partitions', 'masters', 'activity'), [3, 2, 2, 3])
    expect.equal(await sizesOf('activity', 'masters'), [0, 0, 2, 3])
    expect.equal(await sizesOf(), [0, 0, 0, undefined])
  })

  test('gives all who wait for a silent member the same report, and keeps nothing', async () => {
    const world = await cluster('silent')
    const { driver } = world.node('j1')
    world.pause('f', 1_500_000)
    const reports: Array<readonly SurveyedMember[]> = []
    for (let i = 0; i < 100; i++)
      driver?.survey({ sections: ['members'] }, ({ members }) => {
        reports.push(members)
      })
    expect.ok(await world.until(() => reports.length > 0, RESPONSE_MS_MAX))
    await world.run(5000)
    expect.equal([reports.length, new Set(reports).size], [100, 1])
    const shown = reports[0]
      ?.filter(({ name }) => name >= 'e')
      .map(({ name, response, version }) => `${name} ${response} ${version}`)
    expect.equal(shown, ['j1 given 0.0.0', 'e given 0.0.0', 'f silent undefined'], 'the late responses change nothing')
    expect.is(describeLeaks(driver?.counts()), '')
  })
})

suite('surveys', ({ test }) => {
  test('send nothing unless a client requests one', async () => {
    const world = await cluster('idle')
    let count = 0
    world.network.onSent = (_from, _to, channel, payload) => {
      if (channel === 'cluster' && isSurvey(payload)) count++
    }
    await partitionsAt(world, 'j1')
    await world.run(30_000)
    expect.is(count, 2 * 6, 'each other member got one request and sent one reply')
  })

  test('leave a member of the previous version connected, and show what it does not tell as unknown', async () => {
    const world = await cluster('old')
    makeOld(world, 'a')
    let connectCount = 0
    const connect = world.network.connect.bind(world.network)
    world.network.connect = (...all) => {
      connectCount++
      connect(...all)
    }
    expect.equal(mastersIn(await partitionsAt(world, 'j1')), [
      'a unconfirmed',
      'd confirmed',
      'a unconfirmed',
      'd confirmed'
    ])
    for (let i = 0; i < 10; i++) {
      const old = (await membersAt(world, 'j1')).find(({ name }) => name === 'a')
      expect.equal(
        [old?.health, old?.reached, old?.response, old?.version, old?.freeSpace],
        ['alive', true, 'silent', undefined, undefined]
      )
    }
    expect.is(connectCount, 0)
  })

  test('find all masters in a large cluster without a full mesh, and open few connections at a time', async () => {
    const world = await cluster('large', 54, { tuning: { meshMembersMax: 40 } })
    const { driver, transport } = world.node('j54')
    const connectionCount = (): number =>
      world.running().filter(({ peer }) => transport?.isConnected(peer) === true).length
    expect.equal(mastersIn(await partitionsAt(world, 'j54')), confirmed(world))
    const before = connectionCount()
    const givenCount = async (): Promise<number> =>
      (await membersAt(world, 'j54')).filter(({ response }) => response === 'given').length
    expect.ok(1 + before + SURVEY_DIALS_MAX < 60, `${before} connections are few enough for the limit to matter`)
    expect.is(await givenCount(), 1 + before + SURVEY_DIALS_MAX)
    await givenCount()
    await givenCount()
    expect.is(await givenCount(), 60)
    makeOld(world, 'd')
    expect.is(driver?.partitions()[1]?.master, undefined, 'masters do not report to this node')
    expect.equal(
      mastersIn(await partitionsAt(world, 'j54')),
      ['a confirmed', 'd unconfirmed', 'a confirmed', 'd unconfirmed'],
      'the voters know the silent master'
    )
  })
})
