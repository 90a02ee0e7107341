import { urlHostOf } from '../../base/index.ts'
import { HttpClusterClient, FaultLab } from '../../tools/lab/index.ts'
import type { Clock, NodeEndpoint, Layout } from '../../tools/lab/index.ts'
import type { LocalNode } from './resolve-local.ts'
import type { Supervisor } from './supervisor.ts'

/** The platform services that the command `gokeydb local` needs, such as a clock. */
export interface LocalHost {
  /** The memory that the container allows for all nodes together, or Infinity. */
  readonly containerBytes: number
  /**
   * The clock of the fault lab. It must keep running while the machine is suspended, or the lab would report keys that
   * expired meanwhile as lost.
   */
  readonly nowMs: () => number
  /** Reads a node's key from its data directory. The result signs credentials that count as an administrator's token. */
  readonly keyProofs: (directory: string) => Promise<() => string>
  /** The id of the living process that uses a data directory, if there is one. */
  readonly holderOf: (directory: string) => Promise<number | undefined>
}

/**
 * The fault lab authenticates to a node with a credential that proves possession of that node's key. It reuses one
 * credential for this many ms. A node accepts it for a minute.
 */
const PROOF_REUSED_MS = 20_000

/**
 * Creates the fault lab for a local cluster. The lab authenticates to each node with that node's key, so that it also
 * works with `network.require_token`.
 */
export function localLab(
  { nodes, layout }: { readonly nodes: readonly LocalNode[]; readonly layout: Layout },
  supervisor: Supervisor,
  io: Clock & { readonly say: (line: string) => void },
  keyProofs: LocalHost['keyProofs']
): FaultLab {
  const proofs = new Map<string, { readonly atMs: number; readonly token: Promise<string> }>()
  const tokenOf = ({ name, dataDirectory }: LocalNode): Promise<string | undefined> => {
    if (io.nowMs() - (proofs.get(name)?.atMs ?? -Infinity) > PROOF_REUSED_MS)
      proofs.set(name, { atMs: io.nowMs(), token: keyProofs(dataDirectory).then((prove) => prove()) })
    return proofs.get(name)!.token.catch(() => undefined)
  }
  const endpointOf = async (name: string): Promise<NodeEndpoint | undefined> => {
    const node = nodes.find((each) => each.name === name)
    const announced = supervisor.httpOf(name)
    const token = node === undefined || announced === undefined ? undefined : await tokenOf(node)
    if (node === undefined || announced === undefined || token === undefined) return undefined
    // Replaces the announced host with the local IP, because that host comes from `network.hosts` and may be another
    // machine.
    const url = new URL(announced)
    url.hostname = urlHostOf(node.ip)
    return { url: url.origin, token }
  }
  return new FaultLab({
    ...io,
    layout,
    processes: supervisor,
    canFreeze: process.platform !== 'win32',
    newClient: () => new HttpClusterClient(endpointOf)
  })
}
