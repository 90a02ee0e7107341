import { createServer, request, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'

/**
 * A proxy that serves a real node under `/db/`, but replaces the node's status responses with stubs. The real web UI
 * can then show states that are impractical to produce in a test, such as 50 nodes or a stalled resharding.
 */
export class StubbingProxy {
  /** Stubbed responses by path, such as `/v1/activity`. */
  readonly responses = new Map<string, unknown>()
  /** The requests that were served from `responses`, such as `POST /v1/cluster/cancel`. */
  readonly requests: string[] = []
  readonly streams = new Set<ServerResponse>()
  readonly #server: Server
  readonly #keepAlive = setInterval(() => {
    this.#write(': alive\n\n')
  }, 1000)
  #event = ''

  private constructor(nodeUrl: string) {
    this.#server = createServer((incoming, response) => {
      const path = incoming.url?.startsWith('/db/') === true ? incoming.url.slice('/db'.length) : undefined
      if (path === undefined) {
        response.writeHead(404).end()
      } else if (path === '/v1/overview' && incoming.headers.accept === 'text/event-stream') {
        response.writeHead(200, { 'Content-Type': 'text/event-stream' }).write(this.#event)
        this.streams.add(response.on('close', () => this.streams.delete(response)))
      } else if (this.responses.has(path)) {
        this.requests.push(`${incoming.method} ${path}`)
        response.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify(this.responses.get(path)))
      } else {
        incoming.pipe(
          request(nodeUrl + path, { method: incoming.method, headers: incoming.headers }, (upstream) => {
            upstream.pipe(response.writeHead(upstream.statusCode ?? 502, upstream.headers))
          }).on('error', () => response.destroy())
        )
      }
    })
  }

  static async start(nodeUrl: string): Promise<StubbingProxy> {
    const node = new StubbingProxy(nodeUrl)
    await new Promise<void>((resolve) => {
      node.#server.listen(0, '127.0.0.1', resolve)
    })
    return node
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/db/`
  }

  /** Sends an overview to all open pages, and to those that are opened later. */
  publish(overview: unknown): void {
    this.responses.set('/v1/overview', overview)
    this.#write((this.#event = `data: ${JSON.stringify(overview)}\n\n`))
  }

  stop(): void {
    clearInterval(this.#keepAlive)
    this.#server.close().closeAllConnections()
  }

  #write(text: string): void {
    for (const stream of this.streams) stream.write(text)
  }
}
