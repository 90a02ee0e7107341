import { isIP } from 'node:net'

const LOOPBACK = /^(?:(?:::ffff:)?127\.|::1$)/

export const isLoopbackAddress = (address: string): boolean => LOOPBACK.test(address)

/** Like `isLoopbackAddress`, for a host as people write it: an IP address without brackets, or a name. */
export const isLoopbackHost = (host: string): boolean =>
  host === 'localhost' || (isIP(host) !== 0 && isLoopbackAddress(host))
