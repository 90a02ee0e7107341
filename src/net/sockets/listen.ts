import { once } from 'node:events'
import type { Server, AddressInfo } from 'node:net'
import type { Endpoint, Logger } from '../../base/index.ts'
import { endpointText } from '../../base/index.ts'

/** A server cannot listen: the address is in use, does not belong to this machine, or is not permitted. */
export class ListenError extends Error {
  override readonly name = 'ListenError'
  readonly port: number
  /** The system's code, such as `EADDRINUSE`, or empty if there is none. */
  readonly code: string

  constructor(purpose: string, at: Endpoint, cause: Error & { readonly code?: unknown }) {
    const code = typeof cause.code === 'string' ? cause.code : ''
    super(`cannot listen for ${purpose} on ${endpointText(at)}: ${reasonByCode.get(code) ?? cause.message}`, { cause })
    this.port = at.port
    this.code = code
  }
}

const reasonByCode: ReadonlyMap<string, string> = new Map([
  ['EADDRINUSE', 'another process listens there (EADDRINUSE)'],
  ['EADDRNOTAVAIL', 'this machine does not have that address (EADDRNOTAVAIL)'],
  ['EACCES', 'this user may not listen there (EACCES)'],
  ['ENOTFOUND', 'that host name is not known (ENOTFOUND)']
])

/**
 * Size of the kernel's accept queue, which fills while this process is busy. If it is full, clients wait seconds for
 * the next TCP retry.
 */
const BACKLOG = 4096

let accepted = 0

/**
 * The total number of connections accepted by all servers that were started with `listen`. There is one counter even if
 * the servers belong to several nodes, because they all share one event loop.
 */
export const acceptedCount = (): number => accepted

/**
 * Makes a server listen. Resolves with the actual address once the server accepts connections.
 * @param purpose what the port is for, as error messages name it
 * @throws {ListenError}
 */
export async function listen(server: Server, purpose: string, at: Endpoint, log: Logger): Promise<Endpoint> {
  await once(server.listen({ ...at, backlog: BACKLOG }), 'listening').catch((error: unknown) => {
    throw new ListenError(purpose, at, error as Error)
  })
  server.on('error', (error) => {
    log.error(`the server for ${purpose} failed to accept`, { error: error.message })
  })
  server.on('connection', () => {
    accepted++
  })
  const { address, port } = server.address() as AddressInfo
  return { host: address, port }
}
