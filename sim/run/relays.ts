import type { VirtualNode, World } from '../world/world.ts'

/** The members that could relay between two nodes, because both can have a direct connection with them. */
const possibleRelays = (
  { network }: World,
  nodes: readonly VirtualNode[],
  pair: readonly VirtualNode[]
): VirtualNode[] => nodes.filter((node) => pair.every(({ address }) => network.hasDirectRoute(address, node.address)))

const pairsOf = (nodes: readonly VirtualNode[]): Array<[VirtualNode, VirtualNode]> =>
  nodes.flatMap((one, at) => nodes.slice(at + 1).map((other): [VirtualNode, VirtualNode] => [one, other]))

/** How many relays may fail before some pair of these nodes has no route. Infinity if no pair needs a relay. */
export const spareRelays = (world: World, nodes: readonly VirtualNode[]): number =>
  Math.min(
    ...pairsOf(nodes)
      .filter(([one, other]) => !world.network.hasDirectRoute(one.address, other.address))
      .map((pair) => possibleRelays(world, nodes, pair).length - 1)
  )

/**
 * Finds two nodes that are disconnected, that are relayed although they could connect directly, or whose route a node
 * reports incorrectly.
 */
export function findRouteViolation(world: World, nodes: readonly VirtualNode[]): string | undefined {
  const reports = nodes.map(({ name, driver }) => ({ name, members: driver?.members() ?? [] }))
  for (const [one, other] of pairsOf(nodes)) {
    const pair = `${one.name} and ${other.name}`
    if (one.transport?.isConnected(other.peer) !== true) return `${pair} are not connected`
    // The relay may be a node that was restarting when `nodes` was listed.
    const relay = world.running().find(({ peer }) => peer === one.transport?.relayOf(other.peer))?.name
    if (relay !== undefined && world.network.hasDirectRoute(one.address, other.address))
      return `${pair} are relayed by ${relay}, although a direct way is open`
    for (const { name, members } of reports) {
      const said = members.find(({ peer }) => peer === one.peer)?.relayed.find(({ to }) => to === other.name)
      if ((said === undefined) !== (relay === undefined) || said?.through !== relay)
        return `${pair} are connected ${relay === undefined ? 'directly' : `through ${relay}`}, but ${name} says ${JSON.stringify(said)}`
    }
  }
  return undefined
}

/**
 * Returns a node that relays between two others and that can safely be killed. Undefined if there is no relay, or if no
 * node reports that the cluster tolerates a node failure.
 */
export function dispensableRelay(nodes: readonly VirtualNode[]): VirtualNode | undefined {
  if (!nodes.some(({ driver }) => (driver?.status().failureTolerance ?? 0) > 0)) return undefined
  return nodes.find(({ peer }) => pairsOf(nodes).some(([one, other]) => one.transport?.relayOf(other.peer) === peer))
}
