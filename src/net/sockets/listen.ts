import type { Server } from 'node:net'
import type { Logger } from '../../base/index.js'

/** Where a server listens. */
export interface ListenAddress {
  readonly host: string
  readonly port: number
}

/** A server cannot listen: the address is in use, does not belong to this machine, or is not permitted. */
export class ListenError extends Error {
  override readonly name = 'ListenError'
  readonly host: string
  readonly port: number
  /** The system's code, such as `EADDRINUSE`, or empty if there is none. */
  readonly code: string

  constructor(purpose: string, { host, port }: ListenAddress, cause: Error & { readonly code?: unknown }) {
    const at = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
    const code = typeof cause.code === 'string' ? cause.code : ''
    super(`cannot listen for ${purpose} on ${at}: ${reasonByCode.get(code) ?? cause.message}`, { cause })
    this.host = host
    this.port = port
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
export function listen(
  server: Server,
  purpose: string,
  { host, port }: ListenAddress,
  log: Logger
): Promise<ListenAddress> {
  return new Promise((resolve, reject) => {
    const fail = (error: Error): void => {
      reject(new ListenError(purpose, { host, port }, error))
    }
    server.once('error', fail)
    server.listen({ host, port, backlog: BACKLOG }, () => {
      server.off('error', fail)
      server.on('error', (error) => {
        log.error(`the server for ${purpose} failed to accept`, { error: error.message })
      })
      server.on('connection', () => {
        accepted++
      })
      const address = server.address()
      resolve(
        address === null || typeof address === 'string' ? { host, port } : { host: address.address, port: address.port }
      )
    })
  })
}
