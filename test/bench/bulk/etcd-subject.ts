import { rmSync } from 'node:fs'
import { join } from 'node:path'
import protobuf from 'protobufjs'
import { run } from '../../acceptance/redis/programs.js'
import { temporaryDirectory } from '../../process/processes.js'
import { GrpcConnection } from '../ops/grpc-connection.js'
import { rangeOf } from '../ops/etcd-store.js'
import { startEtcd } from '../peers/etcd.js'
import { PREFIX } from './input.js'
import type { Input, Pair } from './input.js'
import type { Subject } from './subject.js'

/** etcd's limit for the operations of one transaction. */
const TRANSACTION_KEY_COUNT = 128
const WRITER_COUNT = 8
const PAGE_KEY_COUNT = 10_000

/** The fields of etcd's protobuf schema that are used here. The keys of a page stay encoded until they are checked. */
const { root } = protobuf.parse(`
  syntax = "proto3";
  message Put { string key = 1; bytes value = 2; }
  message RequestOp { Put put = 2; }
  message TxnRequest { repeated RequestOp success = 2; }
  message Range { string key = 1; string rangeEnd = 2; uint32 limit = 3; bool countOnly = 9; }
  message RangeResponse { repeated bytes kvs = 2; bool more = 3; uint32 count = 4; }
  message KeyValue { string key = 1; bytes value = 5; }
  message DeleteResponse { uint32 deleted = 2; }`)

const encode = (type: string, message: object): Uint8Array => root.lookupType(type).encode(message).finish()
const decode = (type: string, bytes: Buffer): unknown => root.lookupType(type).decode(bytes)
const pairOf = (bytes: Buffer): Pair => decode('KeyValue', bytes) as Pair

interface Page {
  readonly kvs: readonly Buffer[]
  readonly more: boolean
  readonly count: number
}

/** Three members of etcd, through gRPC and `etcdctl`. */
export async function startEtcdSubject(input: Input): Promise<Subject> {
  const directory = temporaryDirectory()
  const etcd = await startEtcd(join(directory, 'etcd'), 'master')
  const { base } = etcd.set
  const snapshot = join(directory, 'snapshot')
  const restored = join(directory, 'restored')
  const connections = Array.from({ length: WRITER_COUNT }, () => new GrpcConnection(base))
  const [reader] = connections as [GrpcConnection]
  const range = async (request: object): Promise<Page> => {
    const answer = await reader.unary('/etcdserverpb.KV/Range', encode('Range', { ...rangeOf(PREFIX), ...request }))
    return decode('RangeResponse', answer) as Page
  }
  const keysIn = async (path: string): Promise<number> =>
    (JSON.parse((await run('etcdctl', ['snapshot', 'status', path, '-w', 'json'])).out) as { totalKey: number })
      .totalKey
  let isRestored = false
  return {
    pids: etcd.pids,
    async load() {
      let next = 0
      const write = async (connection: GrpcConnection): Promise<void> => {
        while (next < input.keyCount) {
          const success = input.pairs(next, TRANSACTION_KEY_COUNT).map((put) => ({ put }))
          next += TRANSACTION_KEY_COUNT
          await connection.unary('/etcdserverpb.KV/Txn', encode('TxnRequest', { success }))
        }
      }
      await Promise.all(connections.map(write))
    },
    async count() {
      // The restored member is not started. Its database also has a few records of etcd's own.
      if (isRestored && (await keysIn(join(restored, 'member/snap/db'))) < input.keyCount)
        throw new Error('the restored database of etcd lacks keys')
      isRestored = false
      return (await range({ countOnly: true })).count
    },
    async backUp() {
      await run('etcdctl', ['snapshot', 'save', snapshot, `--endpoints=${base}`])
    },
    prepareRestore: async () => async () => {
      await run('etcdctl', ['snapshot', 'restore', snapshot, `--data-dir=${restored}`])
      isRestored = true
    },
    async scan() {
      const pages = [await range({ limit: PAGE_KEY_COUNT })]
      for (let page = pages[0]; page?.more === true; page = pages.at(-1))
        pages.push(await range({ key: `${pairOf(page.kvs.at(-1) as Buffer).key}\0`, limit: PAGE_KEY_COUNT }))
      return function* () {
        for (const { kvs } of pages) yield* kvs.map(pairOf)
      }
    },
    async page(key, limit) {
      const { kvs } = await range({ key, limit })
      return () => kvs.map(pairOf)
    },
    async deletePrefix(prefix) {
      const answer = await reader.unary('/etcdserverpb.KV/DeleteRange', encode('Range', rangeOf(prefix)))
      return (decode('DeleteResponse', answer) as { deleted: number }).deleted
    },
    readBytes: async () => undefined,
    async stop() {
      for (const { socket } of connections) socket.destroy()
      await etcd.stop()
      rmSync(directory, { recursive: true })
    }
  }
}
