const LOOPBACK = /^(?:(?:::ffff:)?127\.|::1$)/

/** Whether an address, in the form that a socket reports, is a loopback address. */
export const isLoopbackAddress = (address: string): boolean => LOOPBACK.test(address)
