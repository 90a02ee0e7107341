import { createServer } from 'node:http'
import type { Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'

export interface ReceivedRequest {
  readonly node: number
  readonly method: string
  readonly path: string
  readonly query: URLSearchParams
  readonly body: string
}

/** What a fake node does with a request. */
export type Reply = (response: ServerResponse) => void

export const reply =
  (status: number, body: unknown, headers: Record<string, string> = {}): Reply =>
  (response) => {
    response.writeHead(status, headers).end(typeof body === 'string' ? body : JSON.stringify(body))
  }
export const rejectWith = (status: number, code: string, outcome = 'unchanged'): Reply =>
  reply(status, { error: { code, message: code, outcome } })
/**
 * Builds a response of `/v1/transactions`. The n-th of `lines` becomes the JSON result line of the request's n-th
 * transaction.
 */
export const replyWithLines = (...lines: object[]): Reply =>
  reply(200, lines.map((line, index) => `${JSON.stringify({ index, ...line })}\n`).join(''))
export const hangUp: Reply = (response) => {
  response.socket?.destroy()
}
export const staySilent: Reply = () => {}

/** Nothing listens on this port (RFC 6335 reserves it), so a connection is refused. */
export const UNREACHABLE_URL = 'http://127.0.0.1:1023'

/**
 * Runs `use` with fake HTTP nodes that share one list of responses. Each request gets the next response, and the last
 * one is repeated.
 */
export async function withFakeNodes(
  count: number,
  replies: readonly Reply[],
  use: (urls: string[], received: readonly ReceivedRequest[]) => Promise<void>
): Promise<void> {
  const received: ReceivedRequest[] = []
  const servers = await Promise.all(
    Array.from(
      { length: count },
      (_, node) =>
        new Promise<Server>((resolve) => {
          const server = createServer((request, response) => {
            void text(request).then((body) => {
              const { pathname: path, searchParams: query } = new URL(request.url ?? '', 'http://node')
              if (path === '/livez') return void response.end() // probes depend on timing, so they take no reply
              received.push({ node, method: request.method ?? '', path, query, body })
              replies[Math.min(received.length, replies.length) - 1]?.(response)
            })
          }).listen(0, '127.0.0.1', () => {
            resolve(server)
          })
        })
    )
  )
  try {
    await use(
      servers.map((server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}`),
      received
    )
  } finally {
    for (const server of servers) server.close().closeAllConnections()
  }
}
