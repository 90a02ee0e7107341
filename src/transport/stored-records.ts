import type { KadDHTComponents } from '@libp2p/kad-dht'

type Datastore = KadDHTComponents['datastore']
type Key = Parameters<Datastore['put']>[0]

/** The DHT's records have keys with this prefix. Others belong to libp2p's peer store. */
const DHT_PREFIX = '/dht/'
/** Maximum number of the DHT's records. Each node of a cluster stores one here, and replaces it every half hour. */
export const DHT_RECORDS_MAX = 4096
/**
 * Maximum bytes of one record and its key. A node's DHT record takes about 150 bytes, and the record of a peer with many addresses takes a few
 * thousand.
 */
const RECORD_SIZE_BYTES_MAX = 64 * 1024

/**
 * Limits what other nodes can store in libp2p's datastore, which is in memory. kad-dht 16 accepts any number of records from every peer that can
 * connect, and keeps them for 48 hours. If there are too many, the oldest one is deleted. A record that is too large is not stored.
 */
export function limitRecords (datastore: Datastore): void {
  /** The keys of the DHT's records, the oldest first. */
  const keys = new Map<string, Key>()
  const put = datastore.put.bind(datastore)
  const remove = datastore.delete.bind(datastore)
  datastore.put = (key, value, options) => {
    const text = key.toString()
    if (text.length + value.length > RECORD_SIZE_BYTES_MAX) return key
    if (text.startsWith(DHT_PREFIX)) {
      keys.delete(text)
      keys.set(text, key)
      const [oldest] = keys.values()
      if (keys.size > DHT_RECORDS_MAX && oldest !== undefined) void datastore.delete(oldest)
    }
    return put(key, value, options)
  }
  datastore.delete = (key, options) => {
    keys.delete(key.toString())
    return remove(key, options)
  }
}
