import type { ScrubResult } from '../../../src/cli/output/scrub.js'
import { eventually } from '../../process/processes.js'
import { damageValue, pick } from '../matrix/faults/data-files.js'
import { requestWithRetry } from '../matrix/workloads/mixed-keys.js'
import type { Round } from './rounds.js'

/**
 * Corrupts large values on all three nodes. Some values keep an intact copy on one or two replicas. In most test
 * rounds, some values are corrupted on every replica.
 */
export async function damageAllNodes({ cluster, keys, random, describe }: Round): Promise<string> {
  const { members } = cluster
  const state = pick(random, ['stopped', 'running'] as const)
  for (let count = 0; count < 20; count++) await keys.write()
  for (const member of members) await keys.verifyReplica(member) // all replicas have caught up
  const victims = random.shuffle(keys.large)
  const doomed = victims.splice(0, random.below(3))
  const doomedKeys = doomed.map(([key]) => key)
  describe(`${state}, ${doomed.length} without a good copy`, `${state}, no good copy of [${doomedKeys.join()}]`)

  if (state === 'stopped') await Promise.all(members.map((member) => member.stop()))
  for (const [at, member] of members.entries()) {
    // For each node, one value is corrupted on this node only, and three others on every node except this one.
    const [own, ...shared] = victims.slice(4 * at, 4 * at + 4)
    for (const [, value] of own === undefined ? doomed : [own, ...doomed]) damageValue(member.directory, value, random)
    for (const [, value] of shared)
      for (const other of cluster.others(member)) damageValue(other.directory, value, random)
  }
  if (state === 'stopped') {
    for (const member of members) member.start()
    await Promise.all(members.map((member) => member.process.ready()))
  }

  const scrub = await keys.during(() => cluster.command(pick(random, members), 'scrub', '--json'), doomedKeys)
  const result = JSON.parse(scrub.out || '{}') as Partial<ScrubResult>
  const lost = (result.lost ?? []).map(({ key = '' }) => key)
  // If the nodes were running during the corruption, the scrub may report fewer lost keys than were corrupted on all
  // replicas, because a node may still have an intact value in memory.
  const isListRight =
    lost.every((key) => doomedKeys.includes(key)) && (state === 'running' || lost.length === doomed.length)
  if (!isListRight || result.damaged?.length !== 0 || scrub.code !== (lost.length === 0 ? 0 : 1))
    throw new Error(`scrub ended with ${scrub.code}: ${JSON.stringify({ ...result, repaired: undefined })}${scrub.err}`)
  for (const member of members) {
    await keys.verify(member, lost)
    for (const key of lost) {
      const response = await requestWithRetry([member], 'GET', `/v1/kv/${key}`)
      const isReported = response.body.includes('"value_lost"') && response.body.includes(key)
      if (!isReported && (state === 'stopped' || keys.validateResponse(key, response) !== undefined))
        throw new Error(`through ${member.name}, the lost ${key} is ${response.status} ${response.body.slice(0, 200)}`)
    }
  }
  if (lost.length > 0)
    await eventually(
      'check tells of the loss',
      async () => (await cluster.command(members[0], 'check')).code !== 0,
      10_000
    )

  for (const key of lost) await (random.chance(1, 2) ? keys.set(key) : keys.delete(key))
  const again = await cluster.command(members[0], 'scrub')
  if (again.code !== 0) throw new Error(`the second scrub ended with ${again.code}: ${again.out}${again.err}`)
  await cluster.waitUntilHealthy()
  for (const member of members) await keys.verifyReplica(member)
  return lost.length > 0 ? 'reported by key' : 'healed'
}
