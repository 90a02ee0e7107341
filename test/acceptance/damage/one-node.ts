import { damageAnyFile, damageOldSegment, pick, readFileVersions } from '../matrix/faults/data-files.js'
import type { Round } from './rounds.js'
import type { Exit, RestartableNode } from './cluster.js'

const NO_COUNTS = { repaired: 0, corrected: 0, snapshotsReceived: 0 }

/**
 * Names the most expensive way in which a node had to recover from injected corruption. Returns `no loss` if the node
 * noticed nothing, which means that the corruption hit unused bytes.
 */
export async function classifyOutcome(
  member: RestartableNode,
  exits: readonly Exit[],
  before = NO_COUNTS
): Promise<string> {
  if (exits.includes('crash')) return 'crash'
  if (exits.includes('remedy')) return 'new node'
  const { repaired, corrected, snapshotsReceived } = await member.counts()
  if (snapshotsReceived > before.snapshotsReceived) return 'resync'
  if (repaired > before.repaired) return 'by value'
  if (corrected > before.corrected) return 'corrected'
  return exits.length > 0 ? 'restart' : 'no loss'
}

/**
 * One test round: damages a random file of one node, which is stopped, killed or running at the time. Returns the
 * outcome, which contains `later` if it occurred only at the node's next start.
 */
export async function damageOneNode({ cluster, keys, random, describe }: Round): Promise<string> {
  const member = pick(random, cluster.members)
  const state = pick(random, ['stopped', 'killed', 'running'] as const)
  // Half of the rounds damage stored values, which the node must then fetch from its peers. They are targeted on
  // purpose, because corruption in most other files just stops the node.
  const isAtValues = random.chance(1, 2)
  const older = isAtValues ? new Map<string, Buffer>() : readFileVersions(member.directory)
  for (let count = 0; count < 20; count++) await keys.write()
  const outcome = await keys.during(async () => {
    if (state === 'stopped') await member.stop()
    if (state === 'killed') await member.process.kill()
    const before = state === 'running' ? await member.counts() : NO_COUNTS
    const values = keys.large.map(([, value]) => value)
    const atValues = isAtValues ? damageOldSegment(member.directory, values, random) : undefined
    const { file, damage } = atValues ?? damageAnyFile(member.directory, older, random)
    describe(`${atValues ? 'live values' : file.kind}: ${damage}`, `${state} ${member.name}, ${file.name} ${damage}`)
    const heal = async (since = before): Promise<string> => {
      const exits = await cluster.heal(member)
      // Tolerate a crash only for a damaged table: LevelDB maps its tables into memory, and trusts parts of them.
      if (exits.includes('crash') && file.kind !== 'LevelDB table') throw new Error(`${member.name} has crashed`)
      return classifyOutcome(member, exits, exits.length > 0 ? NO_COUNTS : since)
    }
    if (state !== 'running') {
      member.start()
      return heal()
    }
    const atOnce = await heal()
    if (atOnce === 'new node') return atOnce
    // Restart the node, so that damage hidden by open files and caches shows now and not in the next round.
    await member.stop()
    member.start()
    const later = await heal(NO_COUNTS)
    if (later === 'new node' && file.kind !== 'LevelDB table')
      throw new Error(`"Healthy" was not true: ${member.name} then refused to start`)
    return later === 'no loss' ? atOnce : `${later} later`
  })
  await keys.verifyReplica(member)
  await keys.verify(pick(random, cluster.others(member)))
  return outcome
}
