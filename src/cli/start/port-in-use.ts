import { messageOf } from '../../base/index.ts'
import type { SettingNamer } from '../../config/index.ts'
import { FLAG_OF_KEY } from './options.ts'
import type { StartSettings } from './resolve-start.ts'

const flagOf: SettingNamer = (key) => `${FLAG_OF_KEY.get(key)}${key === 'network.listen' ? ' /ip4/IP/tcp/PORT' : ''}`

/** Why a node could not start. If one of its ports is in use, the text names the setting that changes that port. */
export function startFailureText(
  error: unknown,
  { redisPort, redisClusterPort }: Partial<Pick<StartSettings, 'redisPort' | 'redisClusterPort'>>,
  nameOf = flagOf
): string {
  // Recognises a `TransportError` or a `ListenError` by its fields. Their classes are in the node's bundle, which this
  // file must not load.
  const { code, port } = Object(error) as { readonly code?: unknown; readonly port?: unknown }
  if (code !== 'address_in_use' && code !== 'EADDRINUSE') return messageOf(error)
  const portKey = port === redisPort ? 'redis_port' : port === redisClusterPort ? 'redis_cluster_port' : 'port'
  const name = nameOf(`network.${code === 'address_in_use' ? 'listen' : portKey}`)
  return `${messageOf(error)}; stop that process, or choose another port with ${name}`
}
