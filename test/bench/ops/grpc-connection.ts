import { connect } from 'node:net'
import type { Socket } from 'node:net'

/** Frames of HTTP/2 (RFC 9113 sections 4.1 and 6). */
const FRAME = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, windowUpdate: 8 } as const
const FLAG = { endStream: 1, ack: 1, endHeaders: 4 } as const
const FRAME_HEAD_BYTES = 9
const FRAME_BYTES_MAX = 16_384
const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
const SETTING_INITIAL_WINDOW = 4
const WINDOW_BYTES = 2 ** 30
/** A gRPC message begins with a flag and its length. */
const MESSAGE_HEAD_BYTES = 5

interface Call {
  /** What has come of the next messages. */
  parts: Buffer[]
  sizeBytes: number
  readonly onMessage: (message: Buffer) => void
  readonly onEnd: () => void
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes
}

const frame = (type: number, flags: number, stream: number, payload: Buffer = Buffer.alloc(0)): Buffer =>
  Buffer.concat([uint32(payload.length).subarray(1), Buffer.of(type, flags), uint32(stream), payload])

/**
 * gRPC on a bare socket, so that the client of etcd costs as little as that of GoKeyDB; node:http2 would take processor
 * time from etcd. It is only good for this benchmark: it reads no headers, so a call has failed if it ends without a
 * message, and it does not wait for the server's window, so less than 48 KiB of requests may be under way.
 */
export class GrpcConnection {
  readonly socket: Socket
  readonly #calls = new Map<number, Call>()
  /** The path of the last call, and the block that names its headers by their indexes. */
  #known: { readonly path: string; readonly block: Buffer } | undefined
  #nextStream = 1
  #rest: Buffer = Buffer.alloc(0)
  #unconfirmedBytes = 0

  constructor(base: string) {
    const { hostname, port } = new URL(base)
    this.socket = connect({ host: hostname, port: Number(port), noDelay: true })
    this.socket
      .on('data', (bytes) => {
        this.#read(bytes)
      })
      .on('error', () => {})
      .on('close', () => {
        for (const { onEnd } of this.#calls.values()) onEnd()
      })
    const settings = frame(
      FRAME.settings,
      0,
      0,
      Buffer.concat([Buffer.of(0, SETTING_INITIAL_WINDOW), uint32(WINDOW_BYTES)])
    )
    this.socket.write(
      Buffer.concat([Buffer.from(PREFACE), settings, frame(FRAME.windowUpdate, 0, 0, uint32(WINDOW_BYTES))])
    )
  }

  unary(path: string, request: Uint8Array): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      let answer: Buffer | undefined
      this.call(
        path,
        request,
        true,
        (message) => {
          answer = message
        },
        () => {
          if (answer === undefined) reject(new Error(`${path} has failed`))
          else resolve(answer)
        }
      )
    })
  }

  /** @param isLast whether the client's side of the stream ends with this request */
  call(path: string, request: Uint8Array, isLast: boolean, onMessage: Call['onMessage'], onEnd: Call['onEnd']): void {
    const stream = this.#nextStream
    this.#nextStream += 2
    this.#calls.set(stream, { parts: [], sizeBytes: 0, onMessage, onEnd })
    const message = Buffer.concat([Buffer.of(0), uint32(request.length), request])
    const frames = [frame(FRAME.headers, FLAG.endHeaders, stream, this.#headersOf(path))]
    for (let at = 0; at < message.length; at += FRAME_BYTES_MAX) {
      frames.push(
        frame(
          FRAME.data,
          isLast && at + FRAME_BYTES_MAX >= message.length ? FLAG.endStream : 0,
          stream,
          message.subarray(at, at + FRAME_BYTES_MAX)
        )
      )
    }
    if (this.socket.writableCorked === 0) {
      // the requests of one turn go out in one system call, as with gRPC's own clients
      this.socket.cork()
      setImmediate(() => {
        this.socket.uncork()
      })
    }
    this.socket.write(Buffer.concat(frames))
  }

  /**
   * HPACK (RFC 7541): POST and http from the static table, and four headers that are spelt out once, and then named by
   * their indexes from 62 on.
   */
  #headersOf(path: string): Buffer {
    if (this.#known?.path === path) return this.#known.block
    const fixed = [0x83, 0x86]
    this.#known = { path, block: Buffer.of(...fixed, 0x80 + 65, 0x80 + 64, 0x80 + 63, 0x80 + 62) }
    const headers = [
      [':path', path],
      [':authority', 'localhost'],
      ['content-type', 'application/grpc'],
      ['te', 'trailers']
    ]
    return Buffer.concat([
      Buffer.from(fixed),
      ...headers.flatMap((header) => [
        Buffer.of(0x40),
        ...header.flatMap((text) => [Buffer.of(text.length), Buffer.from(text)])
      ])
    ])
  }

  #read(received: Buffer): void {
    const bytes = this.#rest.length === 0 ? received : Buffer.concat([this.#rest, received])
    let at = 0
    while (at + FRAME_HEAD_BYTES <= bytes.length) {
      const end = at + FRAME_HEAD_BYTES + bytes.readUIntBE(at, 3)
      if (end > bytes.length) break
      this.#take(
        bytes[at + 3] as number,
        bytes[at + 4] as number,
        bytes.readUInt32BE(at + 5),
        bytes.subarray(at + FRAME_HEAD_BYTES, end)
      )
      at = end
    }
    this.#rest = bytes.subarray(at)
  }

  #take(type: number, flags: number, stream: number, payload: Buffer): void {
    if (type === FRAME.settings || type === FRAME.ping) {
      if ((flags & FLAG.ack) === 0)
        this.socket.write(frame(type, FLAG.ack, 0, type === FRAME.ping ? payload : undefined))
      return
    }
    const call = this.#calls.get(stream)
    if (call === undefined) return
    if (type === FRAME.data) this.#takeData(call, payload)
    if (type === FRAME.reset || (type === FRAME.headers && (flags & FLAG.endStream) !== 0)) {
      this.#calls.delete(stream)
      call.onEnd()
    }
  }

  #takeData(call: Call, payload: Buffer): void {
    this.#unconfirmedBytes += payload.length
    if (this.#unconfirmedBytes > WINDOW_BYTES / 2) {
      this.socket.write(frame(FRAME.windowUpdate, 0, 0, uint32(this.#unconfirmedBytes)))
      this.#unconfirmedBytes = 0
    }
    call.parts.push(payload)
    call.sizeBytes += payload.length
    while (call.sizeBytes >= MESSAGE_HEAD_BYTES) {
      const [first] = call.parts as [Buffer]
      const end =
        MESSAGE_HEAD_BYTES + (first.length >= MESSAGE_HEAD_BYTES ? first : Buffer.concat(call.parts)).readUInt32BE(1)
      if (call.sizeBytes < end) return
      const bytes = call.parts.length === 1 ? first : Buffer.concat(call.parts)
      call.parts = bytes.length === end ? [] : [bytes.subarray(end)]
      call.sizeBytes -= end
      call.onMessage(bytes.subarray(MESSAGE_HEAD_BYTES, end))
    }
  }
}
