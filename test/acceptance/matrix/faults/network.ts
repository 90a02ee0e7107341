import type { NetworkTestCluster } from '../../network/cluster.js'
import { NETWORKS, switchPortOf, TRANSLATED } from '../network-lab.js'
import type { NetworkLab } from '../network-lab.js'
import { pause } from '../../../waiting.js'

/**
 * The network and the cluster that a fault acts on, and which machines hold the leading roles when the fault begins.
 */
export interface FaultContext {
  readonly lab: NetworkLab
  readonly cluster: NetworkTestCluster
  /** The machine whose node is the master of the most partitions. */
  readonly master: number
  /** The machine whose node is the coordinator, which decides where replicas should be. */
  readonly coordinator: number
}

export interface Fault {
  readonly name: string
  /** @returns the machines that the fault isolates from most others; writes sent to their nodes are allowed to fail */
  begin(scene: FaultContext): readonly number[] | Promise<readonly number[]>
}

const NOBODY: readonly number[] = []

const plugs = (machines: readonly number[]): string =>
  `{ ${machines.flatMap((machine) => NETWORKS.map((network) => `"${switchPortOf(machine, network)}"`)).join(', ')} }`
/**
 * The beginning of an nftables rule for packets that these machines send (`from`) or receive (`to`). A rule must be on
 * one line.
 */
const from = (...machines: readonly number[]): string => `iifname ${plugs(machines)}`
const to = (...machines: readonly number[]): string => `oifname ${plugs(machines)}`

/** Rules that silently drop all packets from and to these machines. */
const silenced = (...machines: readonly number[]): string[] => [`${from(...machines)} drop`, `${to(...machines)} drop`]

/**
 * Rules that imitate a firewall that has lost its state: a matching TCP packet is dropped unless the firewall has seen
 * its connection's SYN.
 */
const forgetful = (...matches: readonly string[]): string[] =>
  matches.flatMap((match) => [
    `${match} tcp flags & (syn | ack) == syn add @known { ip saddr . tcp sport . ip daddr . tcp dport } accept`,
    `${match} ip saddr . tcp sport . ip daddr . tcp dport @known accept`,
    `${match} ip daddr . tcp dport . ip saddr . tcp sport @known accept`,
    `${match} meta l4proto tcp drop`
  ])

function isolate(lab: NetworkLab, ...machines: readonly number[]): readonly number[] {
  lab.filter(...silenced(...machines))
  return machines
}

/**
 * Adds firewall rules, and returns the machines that they isolate, which is always an empty list. So use it only for
 * rules that still let each machine reach most others.
 */
function filter(lab: NetworkLab, rules: readonly string[]): readonly number[] {
  lab.filter(...rules)
  return NOBODY
}

const oneWay = (machine: number, next: number): string => `${from(machine)} ${to(next)}`
const bothWays = (machine: number, next: number): string[] => [oneWay(machine, next), oneWay(next, machine)]
const lost = (...matches: readonly string[]): string[] => matches.map((match) => `${match} drop`)

/** Picks a machine other than `machine`, but never the one behind NAT. */
const other = (machine: number): number => (machine % (TRANSLATED - 1)) + 1

const FLAPS = 3
const FLAP_MS = 1000

export const FAULTS: readonly Fault[] = [
  // Faults that isolate some machines.
  {
    name: "a node's cables are pulled",
    begin: ({ lab, master }) => {
      for (const network of NETWORKS) lab.pull(other(master), network)
      return [other(master)]
    }
  },
  { name: 'the master is isolated without notice', begin: ({ lab, master }) => isolate(lab, master) },
  { name: 'the coordinator is isolated without notice', begin: ({ lab, coordinator }) => isolate(lab, coordinator) },
  {
    name: 'two nodes are isolated, one of them the master',
    begin: ({ lab, master }) => isolate(lab, master, other(master))
  },
  {
    name: 'two nodes are cut off together, one of them the master',
    begin: ({ lab, master }) => {
      const pair = [master, other(master)]
      lab.filter(`${from(...pair)} ${to(...pair)} accept`, ...silenced(...pair))
      return pair
    }
  },
  {
    name: 'all packets from the master are lost',
    begin: ({ lab, master }) => {
      lab.filter(...lost(from(master)))
      return [master]
    }
  },
  {
    name: 'all packets to the master are lost',
    begin: ({ lab, master }) => {
      lab.filter(...lost(to(master)))
      return [master]
    }
  },
  {
    name: 'a node is restarted while it is isolated',
    begin: async ({ lab, cluster, master }) => {
      isolate(lab, master)
      await cluster.restart(master)
      return [master]
    }
  },

  // The faults from here on are partial: every machine still reaches most others.
  {
    name: "one network's switch is off",
    begin: ({ lab }) => {
      lab.switchOff('red')
      return NOBODY
    }
  },
  {
    name: "the master's cable to one network is pulled",
    begin: ({ lab, master }) => {
      lab.pull(master, 'blue')
      return NOBODY
    }
  },
  {
    name: 'the master and a slave do not reach each other',
    begin: ({ lab, master }) => filter(lab, lost(...bothWays(master, other(master))))
  },
  {
    name: 'all packets from the master to one slave are lost',
    begin: ({ lab, master }) => filter(lab, lost(oneWay(master, other(master))))
  },
  {
    name: 'a firewall forgets the connections of a pair',
    begin: ({ lab, master }) => filter(lab, forgetful(...bothWays(master, other(master))))
  },
  {
    name: 'a firewall forgets the connections of the master',
    begin: ({ lab, master }) => filter(lab, forgetful(from(master), to(master)))
  },
  { name: 'a firewall forgets all connections', begin: ({ lab }) => filter(lab, forgetful('')) },
  {
    name: 'the router of a node behind NAT restarts',
    begin: ({ lab }) => {
      lab.restartRouter()
      return NOBODY
    }
  },
  {
    name: 'the master gets other addresses',
    begin: ({ lab, master }) => {
      for (const network of NETWORKS) lab.readdress(master, network)
      return NOBODY
    }
  },
  {
    name: 'the master is behind a slow line',
    begin: ({ lab, master }) => {
      lab.slowDown(master, 512)
      return NOBODY
    }
  },
  {
    name: "a tenth of the master's packets are lost",
    begin: ({ lab, master }) =>
      filter(
        lab,
        [from(master), to(master)].map((match) => `${match} numgen random mod 10 == 0 drop`)
      )
  },
  {
    name: 'the master is cut off every other second',
    begin: async ({ lab, master }) => {
      for (let flap = 0; flap < FLAPS; flap++) {
        isolate(lab, master)
        await pause(FLAP_MS)
        lab.repair()
        await pause(FLAP_MS)
      }
      return [master]
    }
  },
  {
    name: 'the master is restarted while another node is isolated',
    begin: async ({ lab, cluster, master }) => {
      const cut = isolate(lab, other(master))
      await cluster.restart(master)
      return cut
    }
  }
]
