import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { ResponseReader } from '../../support/response-reader.js'
import { startGoKeyDb } from '../../support/cluster.js'
import { EVENT_MARK } from './store.js'
import type { Store, StoreClient } from './store.js'

/** Like all keys of etcd, those of this database are in one log, so more partitions give GoKeyDB no advantage. */
const DATABASE = 1
const PAGE_KEY_COUNT = 10_000
const MARK_BYTE = EVENT_MARK.charCodeAt(0)

/** HTTP/1.1 on a bare socket, which takes less processor time from the servers than node:http. */
export class HttpConnection implements StoreClient {
  readonly socket: Socket
  #parts: Buffer[] = []
  #waiting: { resolve(body: Buffer): void; reject(error: Error): void } | undefined

  constructor(base: string) {
    const { hostname, port } = new URL(base)
    const reader = new ResponseReader(
      (status) => {
        const body = Buffer.concat(this.#parts.splice(0))
        if (status < 300) this.#waiting?.resolve(body)
        else this.#waiting?.reject(new Error(`${status} ${body.toString()}`))
      },
      (part) => this.#parts.push(part)
    )
    this.socket = connect({ host: hostname, port: Number(port), noDelay: true })
    this.socket
      .on('data', (bytes) => {
        reader.push(bytes)
      })
      .on('error', () => {})
      .on('close', () => this.#waiting?.reject(new Error('the connection was closed')))
  }

  /** @param headers whole lines @throws {Error} unless the status is 2xx */
  ask(method: string, path: string, body = '', headers = ''): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject }
      this.socket.write(
        `${method} ${path} HTTP/1.1\r\nHost: localhost\r\n${headers}${body === '' ? '' : `Content-Length: ${body.length}\r\n`}\r\n${body}`,
        'latin1'
      )
    })
  }

  async setIf(key: string, revision: number, value: string): Promise<number> {
    const body = await this.ask(
      'PUT',
      `/v1/kv/${key}?db=${DATABASE}`,
      value,
      revision === 0 ? 'If-None-Match: *\r\n' : `If-Match: "${revision}"\r\n`
    )
    return (JSON.parse(body.toString()) as { revision: number }).revision
  }

  async setAll(keys: readonly string[], value: string): Promise<void> {
    await this.ask(
      'POST',
      '/v1/batch',
      JSON.stringify({ db: DATABASE, operations: keys.map((key) => ({ op: 'set', key, value })) }),
      'Content-Type: application/json\r\n'
    )
  }

  async list(prefix: string, from = ''): Promise<() => number> {
    const pages: Buffer[] = []
    for (let cursor: string | undefined = ''; cursor !== undefined;) {
      const page = await this.ask(
        'GET',
        `/v1/kv?db=${DATABASE}&prefix=${prefix}&from=${from}&limit=${PAGE_KEY_COUNT}&cursor=${cursor}`
      )
      pages.push(page)
      cursor = /"cursor":"([^"]+)"/.exec(page.toString('latin1', page.lastIndexOf(']')))?.[1]
    }
    return () =>
      pages.reduce((count, page) => count + (JSON.parse(page.toString()) as { keys: unknown[] }).keys.length, 0)
  }

  watch(prefix: string, onEvents: (count: number) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      this.socket
        .removeAllListeners('data')
        .once('data', (head) => {
          if (head.includes('HTTP/1.1 200')) resolve() // the answer begins with the first mark
          else reject(new Error(head.toString()))
        })
        .on('data', (bytes) => {
          let count = 0
          for (let at = bytes.indexOf(MARK_BYTE); at !== -1; at = bytes.indexOf(MARK_BYTE, at + 1)) count++
          onEvents(count)
        })
      void this.ask('GET', `/v1/watch?db=${DATABASE}&prefix=${prefix}`).catch(reject)
    })
  }
}

export async function startGoKeyDbStore(directory: string): Promise<Store> {
  const {
    name,
    pids,
    set: { base },
    stop
  } = await startGoKeyDb(directory)
  const connectAll: Store['connect'] = (count) => {
    const clients = Array.from({ length: count }, () => new HttpConnection(base))
    return {
      clients,
      close: () => {
        for (const { socket } of clients) socket.destroy()
      }
    }
  }
  return { name, pids, stop, connect: connectAll }
}
