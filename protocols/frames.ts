import { assert, DecodeError, Reader, Writer } from './types/index.ts'
import type { Bytes } from './types/index.ts'
import { FRAME_MESSAGE_COUNT_MAX } from './limits.ts'

/**
 * How a protocol's messages are encoded. In all protocols, a frame is `repeated Message messages = 1`, and a message is
 * a `oneof`.
 */
export interface FrameCodec<Message> {
  /** The size limit of a frame, checked before decoding and after encoding. */
  readonly frameSizeBytesMax: number
  /**
   * `encodeFrames` begins another frame when this size would be exceeded. Only a frame with a single message may be
   * larger.
   */
  readonly frameSizeBytesTarget: number
  /** Estimates how many bytes `write` will write. A good estimate avoids copying bytes. */
  sizeGuess(message: Message): number
  /** Writes the message's own fields. The caller writes the enclosing frame and `oneof` field. */
  write(writer: Writer, message: Message): void
  kindField(message: Message): number
  /**
   * The decoder of each kind, by field number. A decoder returns undefined for a message that only a newer version
   * understands.
   */
  readonly decoders: ReadonlyArray<((reader: Reader) => Message | undefined) | undefined>
}

const MESSAGES = 1
/**
 * The number of the frame field that holds the epoch in which a token or node was last revoked, as far as the sender
 * knows. Only key-value and replication frames have this field. It is written first, so it can be read without decoding
 * the rest.
 */
const REVOKED_EPOCH = 2
/** The most bytes that the tags and length prefixes around one message can take. Used for size estimates. */
const ENVELOPE_SIZE_BYTES = 12
/**
 * `encodeFrameParts` does not copy values and payloads of this size or more. Shorter ones fit into Node's pool of
 * buffers, where a copy is cheap.
 */
const REFERENCED_SIZE_BYTES_MIN = 2048
/**
 * The estimated encoded size of a message, excluding its large value. The frame refers to such a value instead of
 * copying it, so its buffer needs no room for the value.
 */
const AROUND_REFERENCE_SIZE_BYTES = 128

function writeMessage<Message>(codec: FrameCodec<Message>, writer: Writer, message: Message): void {
  const sizeGuess = codec.sizeGuess(message)
  const envelope = writer.begin(MESSAGES, sizeGuess)
  const body = writer.begin(codec.kindField(message), sizeGuess)
  codec.write(writer, message)
  writer.end(body)
  writer.end(envelope)
}

function writerFor<Message>(
  codec: FrameCodec<Message>,
  messages: readonly Message[],
  sizeBytesMax: number,
  revokedEpoch = 0,
  referencedBytesMin?: number
): Writer {
  let size = revokedEpoch === 0 ? 0 : ENVELOPE_SIZE_BYTES
  for (const message of messages) {
    const guess = codec.sizeGuess(message)
    size += guess < (referencedBytesMin ?? Infinity) ? guess + ENVELOPE_SIZE_BYTES : AROUND_REFERENCE_SIZE_BYTES
  }
  const writer = new Writer(size < sizeBytesMax ? size : sizeBytesMax, referencedBytesMin)
  return revokedEpoch === 0 ? writer : writer.uint(REVOKED_EPOCH, revokedEpoch)
}

/**
 * Encodes all messages as one frame, and asserts that they fit. If they may be too large for one frame, use
 * `encodeFrames`.
 */
export function encodeFrame<Message>(codec: FrameCodec<Message>, messages: readonly Message[]): Buffer {
  assert(messages.length <= FRAME_MESSAGE_COUNT_MAX, 'more messages than a frame may hold')
  const writer = writerFor(codec, messages, codec.frameSizeBytesMax)
  for (const message of messages) writeMessage(codec, writer, message)
  assert(writer.length <= codec.frameSizeBytesMax, 'more bytes than a frame may hold')
  return writer.finish()
}

/**
 * Encodes all messages, in order, in as few frames as possible. A new frame begins when the next message would take the
 * current frame over the target size or over `FRAME_MESSAGE_COUNT_MAX` messages. A single message always fits into a
 * frame, because the sizes of its parts are limited. Returns no frame if there are no messages.
 * @param revokedEpoch see `readRevokedEpoch`
 */
export function encodeFrames<Message>(
  codec: FrameCodec<Message>,
  messages: readonly Message[],
  revokedEpoch = 0
): Buffer[] {
  // The cast is safe: all values are copied into the frames, so each frame is a single buffer.
  return splitIntoFrames(codec, messages, revokedEpoch, undefined) as Buffer[]
}

/**
 * Like `encodeFrames`, but the frames refer to large values and payloads instead of holding copies. Those must not be
 * changed afterwards.
 */
export function encodeFrameParts<Message>(
  codec: FrameCodec<Message>,
  messages: readonly Message[],
  revokedEpoch = 0
): Bytes[] {
  return splitIntoFrames(codec, messages, revokedEpoch, REFERENCED_SIZE_BYTES_MIN)
}

function splitIntoFrames<Message>(
  codec: FrameCodec<Message>,
  messages: readonly Message[],
  revokedEpoch: number,
  referencedBytesMin: number | undefined
): Bytes[] {
  const frames: Bytes[] = []
  let writer = writerFor(codec, messages, codec.frameSizeBytesTarget, revokedEpoch, referencedBytesMin)
  let count = 0
  for (const message of messages) {
    const before = writer.length
    writeMessage(codec, writer, message)
    assert(writer.length - before <= codec.frameSizeBytesMax, 'a message with more bytes than a frame may hold')
    count++
    if (count > 1 && (writer.length > codec.frameSizeBytesTarget || count > FRAME_MESSAGE_COUNT_MAX)) {
      frames.push(writer.finishParts(before))
      writer = writerFor(codec, [message], codec.frameSizeBytesMax, revokedEpoch, referencedBytesMin)
      writeMessage(codec, writer, message)
      count = 1
    }
  }
  if (count > 0) frames.push(writer.finishParts())
  return frames
}

/**
 * Reads from a frame the cluster map epoch of the latest revocation that its sender knows of, or 0 if none. @throws
 * {DecodeError}
 */
export function readRevokedEpoch(payload: Uint8Array): number {
  if (payload[0] !== REVOKED_EPOCH << 3) return 0
  const reader = new Reader(payload)
  reader.field()
  return reader.uint()
}

/**
 * Decodes a frame's messages, in order, and skips those that only a newer version understands.
 * @throws {DecodeError}
 */
export function decodeFrame<Message>(codec: FrameCodec<Message>, payload: Uint8Array): Message[] {
  if (payload.length > codec.frameSizeBytesMax)
    throw new DecodeError(`a frame of ${payload.length} bytes, at most ${codec.frameSizeBytesMax} allowed`)
  const reader = new Reader(payload)
  const messages: Message[] = []
  let count = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field !== MESSAGES) {
      reader.skip()
      continue
    }
    count++
    if (count > FRAME_MESSAGE_COUNT_MAX)
      throw new DecodeError(`more than ${FRAME_MESSAGE_COUNT_MAX} messages in a frame`)
    const message = decodeOneof(codec.decoders, reader.message())
    if (message !== undefined) messages.push(message)
  }
  return messages
}

/**
 * Decodes a `oneof`, in which at most one known field may be set. Returns undefined if only a newer version understands
 * the message.
 * @throws {DecodeError} if there are two known fields
 */
export function decodeOneof<Message>(
  decoders: ReadonlyArray<((reader: Reader) => Message | undefined) | undefined>,
  reader: Reader
): Message | undefined {
  let message: Message | undefined
  let known = false
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    const decode = decoders[field]
    if (decode === undefined) {
      reader.skip()
      continue
    }
    if (known) throw new DecodeError('two kinds in one message')
    known = true
    message = decode(reader.message())
  }
  return message
}
