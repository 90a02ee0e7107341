import { Semaphore } from '../../../base/index.ts'
import type { OtherProtocol } from '../../../net/sockets/index.ts'
import { keepOpen } from '../connection/connections.ts'
import type { Connection } from '../connection/connections.ts'
import { ThrottledSocketStream } from '../connection/throttled-socket-stream.ts'
import type { HttpShared } from '../shared.ts'
import { FastPathConnection } from './connection.ts'
import type { FastPathContext } from './connection.ts'
import { HeadWriter } from './response-text.ts'
import { HeadReader } from './head.ts'

/**
 * How long a client has to read its pending small responses, as a multiple of the timeout for one large response. Up to
 * 128 small responses can be pending, with 2 MiB in total.
 */
const SMALL_RESPONSES_TIMEOUT_FACTOR = 2
/**
 * The memory for `LargeRequestBuffer`s, as a share of the limit for request bodies. It is in addition to that limit.
 * These buffers are disabled on a node that queues large bodies (`BodyQueue`).
 */
const LARGE_REQUESTS_SHARE = 1 / 8

/**
 * Serves simple requests for one key, and transactions, directly, to save the 20 µs that node:http needs per request.
 * Every connection starts here. At the first request of another kind, it is handed over to node:http for good.
 * @returns the function that starts to read a new connection. `unread` is the input that was read from it already
 */
export function createFastPath(
  shared: HttpShared,
  other: OtherProtocol | undefined,
  toNodeHttp: (stream: ThrottledSocketStream) => void
): (record: Connection, unread: Buffer) => void {
  const { connections, options } = shared
  const largeBytesMax = shared.bodyQueue === undefined ? LARGE_REQUESTS_SHARE * shared.bodies.max : 0
  const context: FastPathContext = {
    shared,
    other,
    headReader: new HeadReader(options.headersBytesMax),
    headWriter: new HeadWriter(options.keepAliveTimeoutMs),
    largeRequestBudget: new Semaphore((held, sizeBytes) => held + sizeBytes <= largeBytesMax),
    open: new Set(),
    handOver(record, unread) {
      const { socket } = record
      keepOpen(record)
      record.isIdle = () =>
        record.pendingCount === 0 && socket.bytesRead === record.bytesReadAtLastResponse && socket.readableLength === 0
      const stream = new ThrottledSocketStream(record, unread, shared.gate.limits)
      record.stream = stream
      toNodeHttp(stream)
    }
  }
  let checkTimer: NodeJS.Timeout | undefined

  function tick(): void {
    // This check must come before `connection.tick`, which schedules idle connections for closing and removes them from
    // the count at once. Such a connection stays open if a request has just arrived on it. Checking afterwards could
    // stop the timer while that connection still needs it.
    if (connections.count === 0) {
      clearInterval(checkTimer)
      checkTimer = undefined
      return
    }
    for (const connection of context.open) connection.tick()
    const nowMs = performance.now()
    connections.closeStalled(nowMs, options.responseTimeoutMs * SMALL_RESPONSES_TIMEOUT_FACTOR)
    connections.forgetStrayBytes(nowMs, options.headersTimeoutMs + 2 * options.checkIntervalMs)
  }

  return (record, unread) => {
    checkTimer ??= setInterval(tick, options.checkIntervalMs).unref()
    const connection = new FastPathConnection(record, context)
    context.open.add(connection)
    if (unread.length > 0) connection.onData(unread)
  }
}
