import { unreachable } from '../../src/base/index.ts'
import type { Multiaddr } from '../../src/base/index.ts'
import { NODES_NAME } from '../network/name-server.ts'
import { bridge, chain, isolate, ring, split, star } from '../network/topology.ts'
import type { DirectedCut } from '../network/topology.ts'
import type { Action } from '../scenario/actions.ts'
import type { VirtualNode, World } from '../world/world.ts'
import type { ActiveFaultSet } from './active-fault-set.ts'
import { rumourFrame } from './rumour.ts'
import { selectNode } from './selectors.ts'
import type { SelectionContext } from './selectors.ts'

type FlapAction = Extract<Action, { readonly do: 'flap' }>
type AroundAction = Extract<Action, { readonly do: 'isolate' | 'bridge' | 'star' }>
export type NetworkAction = Extract<
  Action,
  {
    readonly do:
      | 'cut'
      | 'cut-one-way'
      | 'ring'
      | 'chain'
      | 'flap'
      | 'heal'
      | 'homes'
      | 'link'
      | 'lose-frames'
      | 'name'
      | 'name-server'
  }
>
export type LinkAction = Extract<
  Action,
  { readonly do: 'reset' | 'forget-flows' | 'half-open' | 'replay' | 'garble' | 'rumour' }
>
/** Reports a fault and the nodes that it affects. */
export type Note = (text: string, nodes?: readonly string[]) => void

interface Loss {
  readonly to: string
  readonly channel: string
}

export const addressesOf = (world: World): Multiaddr[] => [...world.nodes.values()].map((node) => node.address)

/** Executes the network faults of a scenario. */
export class NetworkFaultInjector {
  readonly #world: World
  readonly #activeFaults: ActiveFaultSet
  readonly #onNoEffect: (reason: string) => void
  #losses: Loss[] = []

  /** @param onNoEffect called with the reason if the fault that is being injected affects no link */
  constructor(world: World, activeFaults: ActiveFaultSet, onNoEffect: (reason: string) => void) {
    this.#world = world
    this.#onNoEffect = onNoEffect
    this.#activeFaults = activeFaults
  }

  cut(cuts: readonly DirectedCut[]): void {
    if (cuts.length === 0) this.#onNoEffect('it cuts no link between two nodes')
    for (const [from, to] of cuts) this.#world.network.cut(from, to)
  }

  /**
   * Cuts links so that the given node is isolated, is the only bridge between two sides, or is the centre of a star.
   */
  around(action: AroundAction, { name, address }: VirtualNode, note: (text: string) => void): void {
    const all = addressesOf(this.#world)
    switch (action.do) {
      case 'isolate':
        note(`isolate ${name} (${action.direction})`)
        this.cut(isolate(all, address, action.direction))
        return
      case 'bridge':
        note(`only ${name} sees both sides`)
        this.cut(bridge(all, address))
        return
      case 'star':
        note(`all nodes reach only ${name}`)
        this.cut(star(all, address))
        return
      default:
        unreachable(action)
    }
  }

  /** Cuts a zone or a machine off. Its nodes still reach each other. */
  isolateTogether(
    { direction }: AroundAction & { readonly do: 'isolate' },
    nodes: readonly VirtualNode[],
    note: Note
  ): void {
    const inside = nodes.map(({ address }) => address)
    const outside = addressesOf(this.#world).filter((address) => !inside.includes(address))
    note(
      `isolate ${list(nodes)} (${direction})`,
      nodes.map(({ name }) => name)
    )
    this.cut(inside.flatMap((address) => isolate(outside, address, direction)))
  }

  /**
   * Applies a fault that affects the network as a whole, such as a cut between groups of nodes.
   * @param names resolves selectors, such as 'any running', to nodes
   */
  toNetwork(action: NetworkAction, note: Note, names: (selectors: readonly string[]) => VirtualNode[]): void {
    const world = this.#world
    switch (action.do) {
      case 'cut': {
        const groups = action.groups.map((group) => names(group).map((node) => node.name))
        note(`cut ${groups.map((group) => group.join(' ')).join(' | ')}`)
        this.cut(split(groups.map((group) => group.map((name) => world.node(name).address))))
        return
      }
      case 'cut-one-way': {
        const from = names(action.from)
        const to = names(action.to)
        note(`cut ${list(from)} → ${list(to)}`)
        this.cut(from.flatMap((a) => to.filter((b) => b !== a).map((b) => [a.address, b.address] as const)))
        return
      }
      case 'ring':
        note('every node reaches only its neighbours in a ring')
        this.cut(ring(addressesOf(world)))
        return
      case 'chain':
        note('every node reaches only its neighbours in a chain')
        this.cut(chain(addressesOf(world)))
        return
      case 'flap':
        this.#flap(
          action,
          action.groups.map((group) => names(group)),
          note
        )
        return
      case 'heal':
        note('heal')
        world.network.heal()
        return
      case 'homes': {
        const homes = action.groups.map((group) => names(group))
        note(homes.length === 0 ? 'all nodes are public' : `behind NAT: ${homes.map(list).join(' | ')}`)
        world.network.setHomes(homes.map((home) => home.map(({ address }) => address)))
        return
      }
      case 'name': {
        const listed = action.lists.length === 0 ? [...world.nodes.values()] : names(action.lists)
        const dead = Array.from({ length: action.deadCount }, (_, i) => `/ip4/10.0.0.0/tcp/${i + 1}` as Multiaddr)
        note(`the name lists ${list(listed)}, and ${dead.length} dead addresses`)
        for (const address of dead.filter((_, i) => i % 2 === 0)) world.network.makeUnreachable(address)
        world.network.names.records.set(NODES_NAME, () => [...dead, ...listed.map(({ address }) => address)])
        return
      }
      case 'name-server':
        note(`the name server is ${action.fault} for ${ms(action.forUs)}`)
        this.#activeFaults.endLater(action.forUs, world.network.names.disturb(action.fault))
        return
      case 'lose-frames': {
        const nodes = names([action.to])
        const losses: Loss[] = nodes.map(({ peer }) => ({ to: peer, channel: action.channel }))
        note(
          `frames for ${list(nodes)} on the channel ${action.channel} are lost for ${ms(action.forUs)}`,
          nodes.map(({ name }) => name)
        )
        this.#losses.push(...losses)
        world.network.isLost = (_from, to, channel) =>
          this.#losses.some((loss) => loss.to === to && loss.channel === channel)
        this.#activeFaults.endLater(action.forUs, () => {
          this.#losses = this.#losses.filter((loss) => !losses.includes(loss))
        })
        return
      }
      case 'link': {
        const from = names([action.from])
        const to = names([action.to])
        const pairs = from.flatMap((a) => to.filter((b) => b !== a).map((b) => [a, b] as const))
        note(
          `link ${list(from)} → ${list(to)}: ${JSON.stringify(action.set)}`,
          from.map((node) => node.name)
        )
        if (pairs.length === 0) this.#onNoEffect('it names no link between two nodes')
        for (const [a, b] of pairs) world.network.setLink(a.address, b.address, action.set)
        const end = (): void => {
          for (const [a, b] of pairs) world.network.setLink(a.address, b.address, undefined)
        }
        if (action.forUs !== undefined) this.#activeFaults.endLater(action.forUs, end)
        else this.#activeFaults.add(end)
        return
      }
      default:
        unreachable(action)
    }
  }

  /**
   * Repeatedly cuts groups of nodes off from each other, and heals the network again. Each healing also ends all other
   * cuts.
   */
  #flap(action: FlapAction, groups: ReadonlyArray<readonly VirtualNode[]>, note: Note): void {
    const world = this.#world
    const cuts = split(groups.map((group) => group.map((node) => node.address)))
    const endUs = world.events.nowUs + action.forUs
    let isCut = false
    const flip = (): void => {
      if (!this.#activeFaults.has(end)) return
      if (world.events.nowUs >= endUs) {
        end()
        return
      }
      isCut = !isCut
      note(isCut ? `cut ${groups.map(list).join(' | ')}` : 'heal')
      if (isCut) this.cut(cuts)
      else world.network.heal()
      world.events.after(action.everyUs, flip)
    }
    const end = (): void => {
      this.#activeFaults.delete(end)
      if (isCut) world.network.heal()
    }
    this.#activeFaults.add(end)
    flip()
  }

  /** Applies a fault to the connections from one node to another. */
  toLink(action: LinkAction, from: VirtualNode, to: VirtualNode, note: Note, selection: SelectionContext): void {
    const world = this.#world
    const { network } = world
    const nodes = [from.name, to.name]
    switch (action.do) {
      case 'reset':
        note(`reset ${from.name} – ${to.name}`, nodes)
        network.reset(from.address, to.address)
        return
      case 'forget-flows':
        note(`a firewall forgets the connections ${from.name} – ${to.name}`, nodes)
        network.forgetFlows(from.address, to.address)
        return
      case 'half-open':
        note(`half-open ${from.name} → ${to.name} for ${ms(action.forUs)}`, nodes)
        network.halfOpen(from.address, to.address, action.forUs)
        return
      case 'replay':
        note(`replay ${action.channel} ${from.name} → ${to.name}, ${ms(action.delayUs)} later`, nodes)
        network.replay(from.address, to.address, action.channel, action.forUs, action.delayUs)
        return
      case 'garble':
        note(`garble ${action.channel} ${from.name} → ${to.name}`, nodes)
        network.garble(from.address, to.address, action.channel, selection.random)
        return
      case 'rumour': {
        const about = selectNode(world, action.about, selection)
        const frame = about === undefined || about === to ? undefined : rumourFrame(world, from, to, about, action.says)
        if (about === undefined || frame === undefined) return
        note(`rumour ${from.name} → ${to.name}: ${about.name} is ${action.says}`, [...nodes, about.name])
        network.forge(from.address, to.address, 'membership', frame)
      }
    }
  }
}

const ms = (us: number): string => `${us / 1000} ms`
const list = (nodes: readonly VirtualNode[]): string => nodes.map((node) => node.name).join(' ')
