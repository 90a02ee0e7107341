import type { Limits } from '../access/index.js'
import { keepFromHttpParser } from '../../net/sockets/index.js'
import { PIPELINED_REQUESTS_MAX } from './connections.js'
import type { Connection } from './connections.js'

/**
 * node:http gets at most this many bytes at a time, except for the body of an admitted client's request. It parses all
 * that it is given, and one read can hold 3000 requests, which take some KiB of memory each.
 */
const PIECE_BYTES = { admitted: 4096, anonymous: 256 }

/**
 * Gives a connection to node:http, but goes on reading it, and passes the input on only while the connection has room
 * for requests and clients have time.
 * @param toNodeHttp gives node:http the socket as if it had just been accepted
 */
export function feedNodeHttp(connection: Connection, unread: Buffer, { slice }: Limits, toNodeHttp: () => void): void {
  const { socket, slot } = connection
  keepFromHttpParser(socket)
  socket.pause()
  socket.unshift(unread)
  toNodeHttp()
  const [parse] = socket.listeners('data') as [(piece: Buffer) => void]
  const isFull = (): boolean => connection.unansweredCount >= PIPELINED_REQUESTS_MAX
  const resume = (): void => {
    if (!socket.resume().isPaused()) socket.read()
  } // `read` emits 'data' at once
  socket.off('data', parse).on('data', (chunk: Buffer) => {
    let at = 0
    // After a CONNECT, node:http has no parser for the socket any more.
    while (at < chunk.length && !socket.destroyed && Reflect.get(socket, 'parser') !== null) {
      if (slice.isOver) slot.awaitSlice(resume, 'shed')
      if (slice.isOver || isFull() || socket.isPaused()) return socket.pause().unshift(chunk.subarray(at))
      const isInBody = connection.newestRequest?.isComplete === false
      if (connection.closing && !isInBody) return // no further request is answered
      const sizeBytes = connection.closing
        ? PIECE_BYTES.admitted
        : slot.isAnonymous
          ? PIECE_BYTES.anonymous
          : isInBody
            ? chunk.length
            : PIECE_BYTES.admitted
      const piece = at === 0 && sizeBytes >= chunk.length ? chunk : chunk.subarray(at, at + sizeBytes)
      slice.run(() => {
        parse(piece)
      })
      at += sizeBytes
    }
  })
  socket.resume()
}
