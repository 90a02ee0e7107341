/** Measures the cost of repairs and scrubs. */
import { Prng } from '../../../src/base/index.js'
import { formatSize, formatTable } from '../../../src/cli/output/text.js'
import { each } from '../../process/processes.js'
import { damageValue, listDataFiles, flipBit } from '../matrix/faults/data-files.js'
import { requestWithRetry, randomText } from '../matrix/workloads/mixed-keys.js'
import { classifyOutcome } from './one-node.js'
import { showProgress } from './rounds.js'
import { DamageTestCluster } from './cluster.js'

const LARGE_COUNT = 1000
/** Small values per MB of large ones, so that LevelDB's tables hold mostly values, as in production. */
const SMALL_PER_MEGABYTE = 100
const SHARE_MAX = 0.01

/** Writes `megabytes` MB of large values, plus 1 % of that in small ones. @returns the first value */
export async function fill({ members }: DamageTestCluster, megabytes: number): Promise<string> {
  const bytes = Math.min(1_000_000, Math.max(20_000, (megabytes * 1_000_000) / LARGE_COUNT))
  const count = Math.ceil((megabytes * 1_000_000) / bytes)
  const first = randomText(bytes)
  await each([...Array(count).keys()], 4, async (at) => {
    showProgress(at / count, `writing ${megabytes} MB`)
    await requestWithRetry(members, 'PUT', `/v1/kv/large-${at}`, at === 0 ? first : randomText(bytes))
  })
  await each([...Array(megabytes).keys()], 4, async (batch) => {
    const operations = Array.from({ length: SMALL_PER_MEGABYTE }, (_, at) => ({
      op: 'set',
      key: `{${batch}}small-${at}`,
      value: randomText(100)
    }))
    await requestWithRetry(members, 'POST', '/v1/batch', JSON.stringify({ operations }))
  })
  showProgress()
  return first
}

/**
 * Compares the bytes that a slave receives to repair one flipped bit (including its startup and a scrub) with those for
 * a full resync.
 */
export const measureRepairCost = (seed: number, megabytes: number, trials: number): Promise<string> =>
  DamageTestCluster.with(1, async (cluster) => {
    const random = new Prng(seed)
    const [, , member] = cluster.members
    const value = await fill(cluster, megabytes)
    const rows: Array<{ what: string; outcome: string; bytes: number }> = []
    const measure = async (what: string, damage: () => void | Promise<void>): Promise<(typeof rows)[number]> => {
      showProgress(rows.length / (trials + 2), what)
      await member.stop()
      await damage()
      if (member.process.exit !== undefined) member.start()
      const exits = await cluster.heal(member).catch((error: unknown) => {
        throw Object.assign(error as Error, { details: cluster.recentWarnings })
      })
      const row = { what, outcome: await classifyOutcome(member, exits), bytes: member.peerBytes() }
      rows.push(row)
      return row
    }
    await cluster.waitUntilHealthy()
    const resync = await measure('an empty disk', () => cluster.replace(member))
    const bit = await measure('a bit in a large value', () => damageValue(member.directory, value, random))
    if ((await requestWithRetry([member], 'GET', '/v1/kv/large-0?consistency=local')).body !== value)
      throw new Error('the repaired value is wrong')
    for (let trial = 0; trial < trials; trial++)
      await measure('a bit in a table', () => {
        const tables = listDataFiles(member.directory, 'LevelDB table')
        let at = random.below(tables.reduce((sum, { size }) => sum + size, 0))
        for (const { path, size } of tables) {
          if (at < size) return flipBit(path, at, random)
          at -= size
        }
      })
    showProgress()
    const shareOf = (bytes: number): string => `${((100 * bytes) / resync.bytes).toFixed(2)} %`
    console.log(
      formatTable([
        ['DAMAGE', 'OUTCOME', 'RECEIVED', 'OF A NEW REPLICA'],
        ...rows.map(({ what, outcome, bytes }) => [what, outcome, formatSize(bytes), shareOf(bytes)])
      ])
    )
    const figure = `${formatSize(bit.bytes)} against ${formatSize(resync.bytes)}, ${shareOf(bit.bytes)}, with --seed ${seed}`
    if (bit.outcome !== 'by value' || bit.bytes >= SHARE_MAX * resync.bytes)
      throw new Error(`${bit.outcome}: ${figure}`)
    return figure
  })
