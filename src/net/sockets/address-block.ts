const IPV6_GROUP_COUNT = 8
const PREFIX_GROUP_COUNT = 4

/**
 * Returns the address block that identifies one client: an IPv4 address, or the first 64 bits of an IPv6 address, since
 * a host can choose the rest freely.
 * @param address in the form that a socket reports. Undefined if the client has disconnected
 */
export function addressBlockOf(address: string | undefined = ''): string {
  if (!address.includes(':')) return address
  if (/^::ffff:\d+\./.test(address)) return address.slice('::ffff:'.length)
  const [before = [], after = []] = address.split('::').map((part) => (part === '' ? [] : part.split(':')))
  const groups = [...before, ...Array<string>(IPV6_GROUP_COUNT - before.length - after.length).fill('0'), ...after]
  return `${groups.slice(0, PREFIX_GROUP_COUNT).join(':')}::/64`
}
