/**
 * A closed-loop load generator on raw sockets, for the Redis protocol and HTTP. Unlike redis-benchmark and wrk, it runs
 * for fractions of a second, and sends sequences of requests. It only finds the ends of responses, so that it takes
 * little CPU time from the servers.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { ResponseReader } from '../../support/response-reader.ts'
import type { Load } from '../runner.ts'
import { range, runClients } from './common.ts'

/** What a connection sends at once, in Latin-1, and how many responses it then waits for. */
export interface Step {
  readonly text: string
  readonly responseCount: number
}

/**
 * Creates the parser of one connection. The parser throws if a response is an error, and may use the bytes only during
 * the call.
 */
export type Protocol = (onResponse: () => void) => (bytes: Buffer) => void

const [LINE_FEED, MINUS, ZERO, BULK, ARRAY] = Buffer.from('\n-0$*')
const SHOWN_BYTES_MAX = 200
const SILENCE_MS_MAX = 60_000
const input = Buffer.alloc(1024 * 1024)

/**
 * RESP2. An error is also found inside an array, as in the reply to `EXEC`.
 * @param allowsNothing whether a reply may be nil or an empty array, as that of a pop from an empty list is
 */
export const resp =
  ({ allowsNothing }: { readonly allowsNothing: boolean }): Protocol =>
  (onResponse) => {
    /** The elements that the reply's arrays still lack, and the bytes that its bulk string does. */
    let [elementCount, skippedBytes] = [0, 0]
    /** The current line: its first byte, or 0 before that, and the number that follows. */
    let [type, number, isNil] = [0, 0, false]
    const endLine = (): void => {
      if (elementCount > 0) elementCount--
      else if (!allowsNothing && (isNil || (type === ARRAY && number === 0))) throw new Error('a reply has nothing')
      if (type === ARRAY && !isNil) elementCount += number
      if (type === BULK && !isNil) skippedBytes = number + 2
      type = number = 0
      isNil = false
    }
    return (bytes) => {
      for (let at = 0; at < bytes.length;) {
        if (skippedBytes > 0) {
          const count = Math.min(skippedBytes, bytes.length - at)
          skippedBytes -= count
          at += count
        } else {
          const byte = bytes[at++]!
          if (type === 0 && byte === MINUS) throw new Error(bytes.toString('latin1', at, at + SHOWN_BYTES_MAX).trim())
          if (type === 0) type = byte
          else if (byte === LINE_FEED) endLine()
          else if (byte === MINUS) isNil = type === BULK || type === ARRAY
          else if (byte >= ZERO!) number = 10 * number + byte - ZERO!
        }
        if (type === 0 && skippedBytes === 0 && elementCount === 0) onResponse()
      }
    }
  }

/** HTTP/1.1. The status 207 says that a part of a batch has failed. */
export const http: Protocol = (onResponse) => {
  const reader = new ResponseReader((status) => {
    if (status >= 300 || status === 207) throw new Error(`a response has the status ${status}`)
    onResponse()
  })
  return (bytes) => reader.push(Buffer.from(bytes)) // the reader keeps incomplete lines
}

class Connection {
  readonly socket: Socket
  #awaitedCount = 0
  #pending = Promise.withResolvers<void>()

  constructor(port: number, protocol: Protocol) {
    const read = protocol(() => {
      if (--this.#awaitedCount === 0) this.#pending.resolve()
    })
    const callback = (count: number): boolean => {
      try {
        read(input.subarray(0, count))
      } catch (error) {
        this.socket.destroy(error as Error)
      }
      return true
    }
    const fail = (error: Error): void => {
      if (this.#awaitedCount > 0) this.#pending.reject(error)
    }
    this.socket = connect({ port, host: '127.0.0.1', noDelay: true, onread: { buffer: input, callback } })
      .on('error', fail)
      .on('close', () => fail(new Error('the server has closed a connection')))
  }

  send({ text, responseCount }: Step): Promise<void> {
    if (this.socket.destroyed) return Promise.reject(this.socket.errored ?? new Error('a connection is closed'))
    this.#awaitedCount = responseCount
    this.#pending = Promise.withResolvers()
    this.socket.write(text, 'latin1')
    return this.#pending.promise
  }
}

/**
 * Creates a load in which each connection repeats a cycle of steps. Each step counts as an operation. A run ends with
 * whole cycles, so that one step can undo another.
 */
export async function socketLoad(
  port: number,
  protocol: Protocol,
  connectionCount: number,
  nextCycle: (connection: number) => readonly Step[]
): Promise<Required<Load>> {
  const connections = range(connectionCount).map(() => new Connection(port, protocol))
  const close = (error?: Error): void => {
    for (const { socket } of connections) socket.destroy(error)
  }
  let hasProgressed = false
  const runCycle = async (connection: number): Promise<number> => {
    const steps = nextCycle(connection)
    for (const step of steps) {
      await connections[connection]!.send(step)
      hasProgressed = true
    }
    return steps.length
  }
  const checkProgress = (): void => {
    if (!hasProgressed) close(new Error(`port ${port} has not responded for ${SILENCE_MS_MAX} ms`))
    hasProgressed = false
  }
  await Promise.all(connections.map(({ socket }) => once(socket, 'connect')))
  return {
    run({ seconds }) {
      const timer = setInterval(checkProgress, SILENCE_MS_MAX)
      return runClients(connectionCount, seconds, runCycle).finally(() => clearInterval(timer))
    },
    close: async () => close()
  }
}
