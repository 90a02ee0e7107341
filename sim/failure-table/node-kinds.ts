import { countText, listText } from '../../src/base/index.ts'
import { runScenario } from '../run/index.ts'
import { canSpare } from '../run/safety.ts'
import type { SafetyContext } from '../run/safety.ts'
import { readScenario } from '../scenario/index.ts'
import { LayoutError } from './layout.ts'
import type { Layout } from './layout.ts'
import { writeFailure } from './scenario-text.ts'

/** A node that stands for all with the same roles. */
export interface NodeKind {
  /** Its position in the layout. */
  readonly index: number
  /** Such as `coordinator and master of 2 partitions`. */
  readonly roles: string
  /** Whether every partition and the map keep a majority without it. */
  readonly isDispensable: boolean
}

/**
 * Starts the cluster once, to see which roles its nodes get. The most important kind comes first.
 * @throws {LayoutError} if the simulator cannot run the cluster
 */
export async function findNodeKinds(layout: Layout, seed: string): Promise<NodeKind[]> {
  const read = readScenario(writeFailure(layout, 'no failure', [], 1000), 'survey')
  if ('errors' in read)
    throw new LayoutError(
      read.errors.map(({ message }) => `${layout.source} cannot be simulated: ${message}`).join('\n')
    )
  const { scenario } = read
  let kinds: NodeKind[] = []
  const { violations } = await runScenario(
    { ...scenario, probesEveryUs: undefined, expect: { ...scenario.expect, heals: false } },
    { seed, onWarm: (cluster) => void (kinds = kindsOf(cluster)) }
  )
  if (violations[0] !== undefined)
    throw new LayoutError(`${layout.source} fails without a fault: ${violations[0].text}`)
  return kinds
}

function kindsOf(cluster: SafetyContext): NodeKind[] {
  const nodes = [...cluster.world.nodes.values()].map((node, index) => {
    const held = node.driver?.partitions().filter(({ role }) => role !== 'none') ?? []
    const masterCount = held.filter(({ role }) => role === 'master').length
    const isCoordinator = node.driver?.status().coordinator === node.name
    const role = masterCount > 0 ? 'master' : 'slave'
    const roles = listText([
      ...(isCoordinator ? ['coordinator'] : []),
      held.length === 0 ? 'without replicas' : `${role} of ${countText(masterCount || held.length, 'partition')}`
    ])
    const isDispensable = canSpare(cluster, node)
    const kind = [isCoordinator, role, held.length > 0, isDispensable].join()
    return { index, roles, isDispensable, kind, masterCount, isCoordinator, heldCount: held.length }
  })
  nodes.sort(
    (a, b) =>
      b.masterCount - a.masterCount || Number(b.isCoordinator) - Number(a.isCoordinator) || b.heldCount - a.heldCount
  )
  return [...Map.groupBy(nodes, ({ kind }) => kind).values()].map(([first]) => first!)
}
