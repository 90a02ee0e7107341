import type { ClientUsage } from '../../access/index.ts'
import type { Connection } from '../connection/connections.ts'
import type { HttpShared } from '../shared.ts'

/**
 * Responses of this size or larger count against the server's memory limit for large responses. `response.end` is
 * called only when the kernel has all bytes of such a response. If it were called earlier, node:http would treat the
 * connection as idle, and a server shutdown would close the connection in mid-response. Smaller responses fit into the
 * socket's buffers.
 */
export const LARGE_RESPONSE_BYTES_MIN = 16 * 1024

export interface LargeResponse {
  readonly onWriteStart: () => void
  /** To be called when the kernel has the whole response. */
  readonly onFlushed: () => void
}

/**
 * Tracks a large response whose size the caller has reserved in `responses` for `client`. The reservation is released
 * when the response is sent or its connection closes. The connection is closed if the client does not read the response
 * within `responseTimeoutMs`. This timeout restarts whenever the client finishes reading an earlier large response on the
 * same connection.
 */
export function awaitLargeResponse(
  { largeResponses, onClose, socket }: Connection,
  client: ClientUsage,
  sizeBytes: number,
  { responses, options }: Pick<HttpShared, 'responses' | 'options'>
): LargeResponse {
  let timer: NodeJS.Timeout | undefined
  function onWriteStart(): void {
    timer = setTimeout(() => {
      socket.destroy()
    }, options.responseTimeoutMs)
    largeResponses.add(timer)
  }
  function onFlushed(): void {
    if (!onClose.delete(onFlushed)) return
    responses.release(client, sizeBytes)
    if (timer === undefined) return
    clearTimeout(timer)
    largeResponses.delete(timer)
    for (const later of largeResponses) later.refresh()
  }
  onClose.add(onFlushed)
  return { onWriteStart, onFlushed }
}
