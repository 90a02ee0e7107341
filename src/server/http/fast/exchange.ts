import { type BodyWriter, type HttpResponse, BaseExchange } from '../base-exchange.ts'
import type { Connection } from '../connection/connections.ts'
import type { CommonHeaders, Header } from '../response/reply.ts'
import type { HttpShared } from '../shared.ts'
import type { HeadReader, HeaderName } from './head.ts'

/** Sends responses in the order of their requests. */
interface ResponseQueue {
  readonly record: Connection
  sendReadyResponses(): void
  openStream(exchange: FastPathExchange, common: CommonHeaders, headers: readonly Header[]): BodyWriter
}

/** A request that was read without node:http, and its response. */
export class FastPathExchange extends BaseExchange {
  /** Whether the connection is closed after this response. */
  isLast: boolean
  /** The response, once it is known. The queue sends it after the responses to earlier requests. */
  response: HttpResponse | undefined
  override readonly hasTerms: boolean
  readonly #queue: ResponseQueue
  readonly #body: Buffer
  readonly #query: Buffer
  readonly #head: HeadReader

  constructor(queue: ResponseQueue, shared: HttpShared, head: HeadReader, query: Buffer, body: Buffer) {
    super(head.route.method, head.route.path, queue.record, shared, queue.record.activeAtMs)
    this.isLast = head.isLast
    this.hasTerms = head.hasTerms
    this.#body = body
    this.#head = head
    this.#queue = queue
    this.#query = query
  }

  protected override get url(): string {
    return this.#query.length === 0 ? this.path : `${this.path}?${this.#query.toString('latin1')}`
  }

  /** The value of a request header. Valid only until the next request is parsed, because the parser is reused. */
  override header(name: HeaderName): string | undefined {
    return this.#head.header(name)
  }

  /** Valid only until the next request is parsed, like `header`. */
  override get isForwarded(): boolean {
    return this.#head.isForwarded
  }

  /** Always false, because a request with a repeated header is left to node:http. */
  override isRepeated(): boolean {
    return false
  }

  /**
   * Calls `use` at once, because the body is already complete. The size limit is not checked: the fast parser only
   * accepts bodies that are smaller than any route's limit (one or two socket reads, or a `LargeRequestBuffer`).
   */
  override withBody(_sizeBytesMax: number, use: (body: Buffer) => void): void {
    if (this.reserveBodyBytes(this.#body.length)) use(this.#body)
  }

  protected override openStream(common: CommonHeaders, headers: readonly Header[]): BodyWriter {
    return this.#queue.openStream(this, common, headers)
  }

  protected override send(response: HttpResponse | undefined): void {
    this.response = response
    if (response !== undefined) this.isLast ||= this.mustClose
    this.#queue.sendReadyResponses()
  }
}
