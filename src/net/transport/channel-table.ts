import {
  CLUSTER_PROTOCOL,
  KV_PROTOCOL,
  KV_VALUES_PROTOCOL,
  MEMBERSHIP_PROTOCOL,
  PUBSUB_PROTOCOL,
  REPLICATION_PROTOCOL,
  URGENT_REPLICATION_PROTOCOL
} from '../../../protocols/index.ts'
import { channelLimits } from '../../ports/index.ts'
import type { ChannelLimit, ChannelName } from '../../ports/index.ts'
import type { Priority } from './write-scheduler.ts'

export interface ChannelRules extends ChannelLimit {
  readonly protocol: string
  readonly priority: Priority
}

/** The seven channels (long-lived streams) between two peers, each with its protocol id, priority and limits. */
export const channelTable: Readonly<Record<ChannelName, ChannelRules>> = {
  cluster: { protocol: CLUSTER_PROTOCOL, priority: 'control', ...channelLimits.cluster },
  membership: { protocol: MEMBERSHIP_PROTOCOL, priority: 'probes', ...channelLimits.membership },
  replication: { protocol: REPLICATION_PROTOCOL, priority: 'bulk', ...channelLimits.replication },
  urgent: { protocol: URGENT_REPLICATION_PROTOCOL, priority: 'control', ...channelLimits.urgent },
  kv: { protocol: KV_PROTOCOL, priority: 'bulk', ...channelLimits.kv },
  values: { protocol: KV_VALUES_PROTOCOL, priority: 'bulk', ...channelLimits.values },
  pubsub: { protocol: PUBSUB_PROTOCOL, priority: 'bulk', ...channelLimits.pubsub }
}

export const channelNames = Object.keys(channelTable) as readonly ChannelName[]

/**
 * The protocol id of the private Kademlia DHT. It differs from the default id, so peers of other libp2p networks stay
 * out of the routing table.
 */
export const DHT_PROTOCOL = '/gokeydb/kad/1.0.0'

/**
 * Each byte on a stream of this protocol is sent back. It confirms the arrival of bulk data (`BulkCongestionWindow`).
 */
export const ECHO_PROTOCOL = '/gokeydb/echo/1.0.0'

/**
 * Circuit relay v2: a node sends its request to a relay on a `hop` stream, and the relay calls the destination on a
 * `stop` stream.
 */
export const HOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/hop'
export const STOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/stop'
