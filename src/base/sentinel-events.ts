/**
 * The channels and patterns that Redis clients in Sentinel mode subscribe to (ioredis uses the first entry, node-redis
 * the others), and the channels that those patterns match.
 */
export const SENTINEL_EVENTS: ReadonlySet<string> = new Set([
  '+switch-master',
  'switch-master',
  '[-+]sdown',
  '[-+]odown',
  '+sdown',
  '-sdown',
  '+odown',
  '-odown',
  '+slave',
  '+sentinel',
  '+slave-reconf-done'
])

/**
 * Whether only an administrator may publish to a channel. That applies to Sentinel's events and keyspace notifications,
 * because clients trust them.
 * @param channel the channel's name, with one character for each byte
 */
export const isReservedChannel = (channel: string): boolean =>
  SENTINEL_EVENTS.has(channel) || /^__key(space|event)@/.test(channel)
