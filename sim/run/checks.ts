import { SYSTEM_PARTITION, unreachable } from '../../src/base/index.ts'
import type { ClusterObserver } from '../observe/index.ts'
import type { Check } from '../scenario/actions.ts'
import { selectNodes } from './selectors.ts'
import type { SelectionContext } from './selectors.ts'
import type { VirtualNode, World } from '../world/world.ts'

/** How long a scenario's check waits at most for its condition to hold, in virtual µs. */
export function checkTimeoutUs(check: Check): number {
  return check.kind === 'running' ? 0 : check.withinUs
}

/** Describes why a check's condition does not hold. Returns undefined if it holds. */
export function evaluateCheck(
  check: Check,
  { world, observer }: { readonly world: World; readonly observer: ClusterObserver },
  context: SelectionContext
): string | undefined {
  switch (check.kind) {
    case 'one-master': {
      const masters = mastersOf(world, check.partition)
      return masters.length === 1
        ? undefined
        : `partition ${check.partition} has ${masters.length === 0 ? 'no master' : `the masters ${masters.join(', ')}`}`
    }
    case 'no-master-among': {
      const names = check.nodes.flatMap((selector) => selectNodes(world, selector, context)).map(({ name }) => name)
      const masters = mastersOf(world, check.partition).filter((name) => names.includes(name))
      return masters.length === 0
        ? undefined
        : `${masters.join(', ')} is still a master of partition ${check.partition}`
    }
    case 'master': {
      const wanted = selectNodes(world, check.node, context).map(({ name }) => name)
      const masters = mastersOf(world, check.partition)
      return masters.length === 1 && wanted.includes(masters[0]!)
        ? undefined
        : `${wanted.join(' or ') || check.node} should be the master of partition ${check.partition}, but the masters are: ${masters.join(', ') || 'none'}`
    }
    case 'running': {
      const nodes = selectNodes(world, check.node, context)
      const node = nodes.find(({ driver }) => (driver !== undefined) !== check.running) ?? nodes[0]
      const isRunning = node?.driver !== undefined
      return isRunning === check.running
        ? undefined
        : `${node?.name ?? check.node} ${isRunning ? 'runs' : `does not run${node?.fatal === undefined ? '' : `: ${node.fatal}`}`}`
    }
    case 'caught-up':
      return describeLag(world, check.partition)
    case 'other-clusters': {
      const countAt = ({ driver }: VirtualNode): number => driver?.clusterState()?.otherClusters.length ?? 0
      const wrong = world.running().find((node) => countAt(node) !== check.count)
      return wrong && `${wrong.name} knows of ${countAt(wrong)} other clusters instead of ${check.count}`
    }
    case 'unstored-max':
    case 'log-max': {
      const counter = check.kind === 'log-max' ? 'logBytes' : 'unstoredBytes'
      const bytesAt = ({ driver }: VirtualNode): number => driver?.status().storage[counter] ?? 0
      const wrong = world.running().find((node) => bytesAt(node) > check.sizeBytes)
      return wrong && `${wrong.name} has ${bytesAt(wrong)} ${counter}, more than ${check.sizeBytes}`
    }
    case 'partitions':
      return observer.findPlanViolation(
        world.running().map(({ name }) => name),
        check.count
      )
    default:
      return unreachable(check)
  }
}

function mastersOf(world: World, partition: number): string[] {
  return world
    .running()
    .filter((node) => node.driver?.partitions()[partition]?.role === 'master')
    .map((node) => node.name)
}

/**
 * Describes how the replicas of a partition differ in their indexes, revisions or numbers of keys. Returns undefined if
 * they are equal. The system partition, which replicates the cluster map, is checked differently: every node, voter or
 * not, must be ready and have the same version of the map.
 * @param except nodes that are ignored
 */
export function describeLag(
  world: World,
  partition: number,
  except: ReadonlySet<string> = new Set()
): string | undefined {
  if (partition === SYSTEM_PARTITION) return mapLag(world.running().filter((node) => !except.has(node.name)))
  const states = new Map<string, string>()
  for (const node of world.running()) {
    if (except.has(node.name)) continue
    const report = node.driver?.partitions()[partition]
    if (report === undefined) return `${node.name} has no map`
    if (report.role === 'none') continue
    if (report.role === 'installing' || report.role === 'failed')
      return `partition ${partition} on ${node.name} is ${report.role}`
    states.set(
      `applied ${report.appliedIndex} of ${report.commitIndex}, revision ${report.revision}, ${report.keyCount} keys`,
      node.name
    )
  }
  return states.size <= 1
    ? undefined
    : `partition ${partition}: ${[...states].map(([state, name]) => `${name} ${state}`).join('; ')}`
}

function mapLag(nodes: readonly VirtualNode[]): string | undefined {
  const epochs = new Map<number, string>()
  for (const { name, driver } of nodes) {
    if (driver === undefined) continue
    const broken = driver.readiness().checks.find((check) => !check.ok)
    if (broken !== undefined) return `${name} is not ready: ${broken.name}: ${broken.detail}`
    epochs.set(driver.status().epoch, name)
  }
  return epochs.size <= 1
    ? undefined
    : `system partition: ${[...epochs].map(([epoch, name]) => `${name} has the map of epoch ${epoch}`).join('; ')}`
}
