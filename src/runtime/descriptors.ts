import { readSystemFile } from './system-file.ts'

/**
 * The shares of the process's file descriptors that client and peer connections may use. The rest is for the database
 * (LevelDB uses a fifth for its tables), log files, and connections that are still being set up. Without free
 * descriptors the database fails, and the node stops.
 */
const CLIENTS_SHARE = 2 / 5
const PEERS_SHARE = 1 / 5

/**
 * How many file descriptors this process may have open, or Infinity if the system does not report it. Node.js raises
 * the soft limit to the hard limit when it starts.
 */
export const descriptorsMax = (): number =>
  Number(/^Max open files\s+(\d+)/m.exec(readSystemFile('/proc/self/limits'))?.[1] ?? Infinity)

/**
 * The maximum numbers of client and peer connections: their shares of the descriptors, but not more than `limits`, and
 * at least one each.
 */
export function shareDescriptors(
  descriptors: number,
  limits: { readonly clients: number; readonly peers: number }
): { readonly clients: number; readonly peers: number } {
  return {
    clients: Math.max(1, Math.min(limits.clients, Math.floor(descriptors * CLIENTS_SHARE))),
    peers: Math.max(1, Math.min(limits.peers, Math.floor(descriptors * PEERS_SHARE)))
  }
}
