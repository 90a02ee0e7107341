import protobuf from 'protobufjs'
import { startEtcd } from '../peers/etcd.js'
import { GrpcConnection } from './grpc-connection.js'
import type { Store, StoreClient } from './store.js'

/**
 * The fields of etcd's protobuf schema that are used here. Keys and events stay bytes, because they are only counted.
 */
const { root } = protobuf.parse(`
  syntax = "proto3";
  message Header { uint32 revision = 3; }
  message Compare { int32 target = 2; string key = 3; oneof value { int64 modRevision = 6; } }
  message Put { string key = 1; string value = 2; }
  message RequestOp { Put put = 2; }
  message TxnRequest { repeated Compare compare = 1; repeated RequestOp success = 2; }
  message TxnResponse { Header header = 1; bool succeeded = 2; }
  message Range { string key = 1; string rangeEnd = 2; }
  message RangeResponse { repeated bytes kvs = 2; }
  message WatchRequest { Range create = 1; }
  message WatchResponse { bool created = 3; repeated bytes events = 11; }`)
const [TxnRequest, TxnResponse, Range, RangeResponse, WatchRequest, WatchResponse] = [
  'TxnRequest',
  'TxnResponse',
  'Range',
  'RangeResponse',
  'WatchRequest',
  'WatchResponse'
].map((name) => root.lookupType(name)) as Six<protobuf.Type>
type Six<Item> = [Item, Item, Item, Item, Item, Item]
const TARGET_MOD_REVISION = 2

export const rangeOf = (prefix: string): object => ({
  key: prefix,
  rangeEnd: prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1)
})

function clientOf(connection: GrpcConnection): StoreClient {
  const transact = async (compare: object[], keys: readonly string[], value: string): Promise<number> => {
    const request = TxnRequest.encode({ compare, success: keys.map((key) => ({ put: { key, value } })) }).finish()
    const { header, succeeded } = TxnResponse.decode(
      await connection.unary('/etcdserverpb.KV/Txn', request)
    ) as unknown as { header: { revision: number }; succeeded: boolean }
    if (!succeeded) throw new Error('a condition has failed')
    return header.revision
  }
  return {
    setIf: (key, modRevision, value) => transact([{ target: TARGET_MOD_REVISION, key, modRevision }], [key], value),
    setAll: async (keys, value) => {
      await transact([], keys, value)
    },
    async list(prefix, from = prefix) {
      const answer = await connection.unary(
        '/etcdserverpb.KV/Range',
        Range.encode({ ...rangeOf(prefix), key: from }).finish()
      )
      return () => (RangeResponse.decode(answer) as unknown as { kvs: unknown[] }).kvs.length
    },
    watch: (prefix, onEvents) =>
      new Promise((resolve, reject) => {
        connection.call(
          '/etcdserverpb.Watch/Watch',
          WatchRequest.encode({ create: rangeOf(prefix) }).finish(),
          false,
          (message) => {
            const { created, events } = WatchResponse.decode(message) as unknown as {
              created: boolean
              events: unknown[]
            }
            if (created) resolve()
            else onEvents(events.length)
          },
          () => {
            reject(new Error('the watch has ended'))
          }
        )
      })
  }
}

/** Three members of etcd, through its own protocol: v3 over gRPC, not its slower JSON gateway. */
export async function startEtcdStore(directory: string): Promise<Store> {
  const {
    name,
    pids,
    set: { base },
    stop
  } = await startEtcd(directory, 'master')
  const connect: Store['connect'] = (count, sharing) => {
    const connections = Array.from({ length: sharing === 'apart' ? count : 1 }, () => new GrpcConnection(base))
    const clients = Array.from({ length: count }, (_, index) =>
      clientOf(connections[index % connections.length] as GrpcConnection)
    )
    return {
      clients,
      close: () => {
        for (const { socket } of connections) socket.destroy()
      }
    }
  }
  return { name, pids, stop, connect }
}
