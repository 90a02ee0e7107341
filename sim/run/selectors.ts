import type { Prng } from '../../src/base/index.ts'
import { domainsOf } from '../scenario/selector.ts'
import type { VirtualNode, World } from '../world/world.ts'

/**
 * The context for resolving a selector: a string such as `any running` by which a step of a simulated scenario picks a
 * node.
 */
export interface SelectionContext {
  /** The node on which the step's event occurred. If the step has a fixed time, what the last step on nodes chose. */
  readonly it: string | undefined
  /**
   * The node that last became master of the system partition, which replicates the cluster map. Undefined if there has
   * been no master yet.
   */
  readonly coordinator: string | undefined
  /** The random number generator that chooses among several matching nodes. */
  readonly random: Prng
}

/**
 * The node that a selector matches at this moment, or undefined if there is none. A selector is a node's name, `it`,
 * `any`, `any running`, `any stopped`, `master of P`, `slave of P` or `coordinator`.
 */
export function selectNode(world: World, selector: string, context: SelectionContext): VirtualNode | undefined {
  const { it, random } = context
  switch (selector) {
    case 'it':
      return it === undefined ? undefined : world.nodes.get(it)
    case 'any':
      return draw([...world.nodes.values()], random)
    case 'any running':
      return draw(world.running(), random)
    case 'any stopped':
      return draw(
        [...world.nodes.values()].filter((node) => node.driver === undefined),
        random
      )
    case 'coordinator':
      return context.coordinator === undefined ? undefined : world.nodes.get(context.coordinator)
    default:
  }
  if (isDomain(selector)) return draw(selectNodes(world, selector, context), random)
  const [, role, partition] = /^(master|slave) of (\d+)$/.exec(selector) ?? []
  if (role === undefined) return world.nodes.get(selector)
  return draw(holders(world, Number(partition), role === 'master' ? 'master' : 'slave'), random)
}

const isDomain = (selector: string): boolean => /^(zone|machine) /.test(selector)

/** Like `selectNode`, but `all`, `zone Z` and `machine M` give all their nodes. */
export function selectNodes(world: World, selector: string, context: SelectionContext): VirtualNode[] {
  const all = [...world.nodes.values()]
  if (selector === 'all') return all
  if (selector === 'it' && isDomain(context.it ?? '')) return selectNodes(world, context.it!, context)
  if (isDomain(selector)) return all.filter(({ zones }) => domainsOf([zones]).includes(selector))
  const node = selectNode(world, selector, context)
  return node === undefined ? [] : [node]
}

/**
 * The running nodes whose replicas of the partition report this role. If there are several masters, only the one with
 * the newest term counts.
 */
function holders(world: World, partition: number, role: 'master' | 'slave'): VirtualNode[] {
  const found: VirtualNode[] = []
  let newestTerm = -1
  for (const node of world.running()) {
    const report = node.driver?.partitions()[partition]
    if (report === undefined) continue
    if (role === 'slave') {
      if (report.role === 'slave' || report.role === 'candidate' || report.role === 'installing') found.push(node)
    } else if (report.role === 'master' && (report.term ?? 0) > newestTerm) {
      newestTerm = report.term ?? 0
      found.splice(0, 1, node)
    }
  }
  return found
}

function draw<Item>(items: readonly Item[], random: Prng): Item | undefined {
  return items.length === 0 ? undefined : items[random.below(items.length)]
}
