import type { Examination, Resolution } from '../../ports/index.ts'
import type { ClientCredentials } from '../requests/node-client.ts'
import type { ReadFile, StartSettings } from '../start/resolve-start.ts'

/** What the doctor needs to know of this process and its machine. */
export interface Machine {
  /** The GoKeyDB version. */
  readonly version: string
  /** The version of Node.js, such as `26.1.0`. */
  readonly runtimeVersion: string
  /** The container's memory limit, or Infinity. */
  readonly containerBytes: number
  readonly descriptorsMax: number
  readonly readFile: ReadFile
  /** Unix time in ms. */
  timeMs(): number
  examine(directory: string): Promise<Examination>
  /** Whether the mode of a file gives other users any permission. False if it cannot be found. */
  isExposed(path: string): boolean
  /** The peer id of the key in a data directory, if it has one that can be read. */
  peerOf(directory: string): Promise<string | undefined>
  /**
   * Tests whether the node at each address accepts the cluster secret or the fallback secret. Establishes no peer
   * connection.
   */
  tryHandshakes(
    multiaddrs: readonly string[],
    secrets: Pick<StartSettings, 'secret' | 'fallback'>
  ): Promise<Array<'accepted' | 'wrong_secret' | 'unresponsive'>>
  resolveName(multiaddr: string): Promise<Resolution>
  /**
   * Searches the LAN by mDNS for the peers that a node with these settings would find. Unlike a node, `gokeydb doctor`
   * does not announce itself.
   */
  searchLan(settings: StartSettings): Promise<Resolution>
  /** The address from which mDNS is sent, or why it cannot be. */
  lanRoute(): Promise<{ readonly from: string } | { readonly error: string }>
  /** The IPv4 addresses of the network interfaces, without loopback. */
  interfaces(): ReadonlyArray<{ readonly name: string; readonly address: string }>
  /**
   * Reads the command's token and client certificate.
   * @param withKey whether to use the node key in `--data`; false if that directory is for a node not yet started
   */
  getCredentials(withKey: boolean): Promise<ClientCredentials>
}
