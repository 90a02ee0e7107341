/** The import source for a running etcd, 3.4 or newer. Reads through the JSON gateway on etcd's client port. */
import { setTimeout as sleep } from 'node:timers/promises'
import { endpointText, prefixEnd } from '../../../base/index.ts'
import { backoffMs } from '../../../client/database/index.ts'
import { parseObject, createSender } from '../../../client/http/index.ts'
import type { JsonObject } from '../../../client/http/index.ts'
import { ImportBatch } from '../import-batch.ts'
import { explainConnectionError, PASSWORD_ADVICE } from './source.ts'
import type { Batches, Server, SourceOptions } from './source.ts'

/**
 * The initial and maximum number of keys per page. etcd has no byte limit for a page, so the number is adapted to the
 * last page's size in bytes. The maximum is low because large values may follow small ones, and etcd takes about eight
 * times the size of a page to build it.
 */
const PAGE_KEY_COUNT = { first: 16, max: 64 }
/** For each page, etcd counts all keys of the requested range. A range with more keys than this is narrowed. */
const RANGE_KEY_COUNT_MAX = 1024
const PAGE_BYTES_TARGET = 8 * 1024 * 1024
/** A larger response is dropped, and fewer keys are requested. etcd advises against values above 10 MiB. */
const RESPONSE_BYTES_MAX = 4 * PAGE_BYTES_TARGET
const LEASE_REQUEST_COUNT_MAX = 16
const LEASES_REMEMBERED_MAX = 100_000
/** The status codes of gRPC. */
const CODE = { deadline: 4, denied: 7, exhausted: 8, outOfRange: 11, unavailable: 14, unauthenticated: 16 } as const
/** In etcd, a zero byte is the smallest key, and as a range end means "unbounded". */
const ZERO = Buffer.of(0)

/** In etcd's JSON, bytes are base64, numbers of 64 bits are strings, and what is empty or 0 is left out. */
interface Page {
  readonly header: { readonly revision: string }
  readonly kvs?: ReadonlyArray<{ readonly key: string; readonly value?: string; readonly lease?: string }>
  readonly more?: boolean
  /** The number of keys in the requested range. */
  readonly count?: string
}

class EtcdError extends Error {
  readonly code: number

  constructor(code: number, message: string, cause?: unknown) {
    super(message, { cause })
    this.code = code
  }
}

export async function* read(server: Server, options: SourceOptions): Batches {
  using gateway = new EtcdGatewayClient(server, options)
  const expiries = new Map<string, number | undefined>()
  const lastEnd = Buffer.from(prefixEnd(options.prefix) ?? ZERO)
  let from = options.prefix.length === 0 ? ZERO : options.prefix
  let [limit, doneCount] = [PAGE_KEY_COUNT.first, 0]
  // A range ends with the keys that share this many bytes with `from`.
  let depth = options.prefix.length
  let keyCount: number | undefined
  let revision: string | undefined
  await gateway.logIn()
  for (;;) {
    const end = Buffer.from(prefixEnd(from.subarray(0, depth)) ?? ZERO)
    const request = { key: from.toString('base64'), range_end: end.toString('base64'), limit, revision }
    const response = await gateway.request('/v3/kv/range', request).catch((error: unknown) => {
      if (!(error instanceof EtcdError)) throw error
      if (error.code === CODE.exhausted && limit > 1) limit = Math.ceil(limit / 8)
      else if (error.code === CODE.outOfRange && revision !== undefined && error.message.includes('compacted')) {
        options.note(
          `etcd has compacted revision ${revision}, so the keys after the first ${doneCount} are those of a later one`
        )
        revision = undefined
      } else throw error
    })
    if (response === undefined) continue
    const { header, kvs = [], more = false, count = '0' } = response.json as unknown as Page
    revision ??= header.revision
    keyCount ??= Number(count)
    await learnExpiries(gateway, kvs, expiries)
    const batch = new ImportBatch(options)
    for (const { key, value = '', lease } of kvs) {
      const expiresAtMs = lease === undefined ? undefined : expiries.get(lease)
      if (lease !== undefined && expiresAtMs === undefined) batch.vanishedCount++
      else batch.add({ database: 0, key: Buffer.from(key, 'base64'), value: Buffer.from(value, 'base64'), expiresAtMs })
    }
    doneCount += kvs.length
    batch.share = doneCount / Math.max(1, doneCount, keyCount)
    yield batch
    const last = kvs.at(-1)
    if (last !== undefined)
      limit = Math.min(PAGE_KEY_COUNT.max, 2 * limit, Math.ceil((kvs.length * PAGE_BYTES_TARGET) / response.sizeBytes))
    if (more) {
      if (last === undefined) throw new Error('it says that more keys follow, but sends none')
      from = Buffer.concat([Buffer.from(last.key, 'base64'), ZERO])
      if (Number(count) > RANGE_KEY_COUNT_MAX) depth = Math.min(depth + 1, from.length)
    } else if (end.equals(lastEnd)) return
    else [from, depth] = [end, end.length - 1]
  }
}

/** Adds the expiry of each lease in `kvs` to `expiries`. A lease that is gone gets undefined. */
async function learnExpiries(
  gateway: EtcdGatewayClient,
  kvs: NonNullable<Page['kvs']>,
  expiries: Map<string, number | undefined>
): Promise<void> {
  if (expiries.size > LEASES_REMEMBERED_MAX) expiries.clear()
  const unknown = [...new Set(kvs.flatMap(({ lease }) => (lease === undefined || expiries.has(lease) ? [] : lease)))]
  const learn = async (lease: string): Promise<void> => {
    const seconds = Number((await gateway.request('/v3/lease/timetolive', { ID: lease })).json['TTL'] ?? 0)
    // Adds a second, because etcd rounds the remaining time down, and a key must not expire early.
    expiries.set(lease, seconds < 0 ? undefined : Date.now() + 1000 * (seconds + 1))
  }
  while (unknown.length > 0) await Promise.all(unknown.splice(0, LEASE_REQUEST_COUNT_MAX).map(learn))
}

interface EtcdResponse {
  readonly json: JsonObject
  readonly sizeBytes: number
}

class EtcdGatewayClient {
  readonly #server: Server
  readonly #timeoutMs: number
  readonly #sender: ReturnType<typeof createSender>
  #token: string | undefined
  #hasResponded = false
  #isClosed = false

  constructor(server: Server, { ca, certificate, timeoutMs }: SourceOptions) {
    this.#server = server
    this.#timeoutMs = timeoutMs
    this.#sender = createSender({ ca, certificate })
  }

  async logIn(): Promise<void> {
    const { user: name, password } = this.#server
    if (name === '') return
    this.#token = undefined
    this.#token = String((await this.#post('/v3/auth/authenticate', { name, password })).json['token'])
  }

  /** Retries a request while etcd restarts or elects a leader, and after its token has expired. */
  async request(path: string, body: object): Promise<EtcdResponse> {
    const endMs = performance.now() + this.#timeoutMs
    let isTokenStale = false
    for (let attempt = 1; ; attempt++) {
      try {
        if (isTokenStale) await this.logIn()
        isTokenStale = false
        return await this.#post(path, body)
      } catch (error) {
        if (!(error instanceof EtcdError) || !this.#hasResponded || this.#isClosed || performance.now() > endMs)
          throw error
        if (error.code === CODE.unauthenticated || /auth store|auth token/.test(error.message)) isTokenStale = true
        else if (error.code !== CODE.unavailable && error.code !== CODE.deadline) throw error
        await sleep(backoffMs(attempt))
      }
    }
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#sender.close()
  }

  async #post(path: string, body: object): Promise<EtcdResponse> {
    const { isTls } = this.#server
    const headers = this.#token === undefined ? {} : { authorization: this.#token }
    const signal = AbortSignal.timeout(this.#timeoutMs)
    const chunks: Uint8Array[] = []
    let [status, sizeBytes] = [0, 0]
    try {
      const url = `${isTls ? 'https' : 'http'}://${endpointText(this.#server)}`
      const incoming = await this.#sender.send(
        url,
        { method: 'POST', path, headers, body: JSON.stringify(body) },
        signal
      )
      status = incoming.status
      for await (const chunk of incoming.body) {
        if ((sizeBytes += chunk.length) > RESPONSE_BYTES_MAX) break
        chunks.push(chunk)
      }
    } catch (error) {
      const reason = signal.aborted
        ? `it has not responded within ${this.#timeoutMs / 1000} s`
        : explainConnectionError((error as Error).cause ?? error)
      const advice = !isTls && /hang up|ECONNRESET|Parse Error/.test(reason) ? '; if it wants TLS, write etcds://' : ''
      throw new EtcdError(CODE.unavailable, `${reason}${advice}`, error)
    }
    if (sizeBytes > RESPONSE_BYTES_MAX)
      throw new EtcdError(CODE.exhausted, `one of its values has more than ${RESPONSE_BYTES_MAX} bytes`)
    const text = Buffer.concat(chunks)
    const json = parseObject(text)
    if (status === 200 && json?.['header'] !== undefined) {
      this.#hasResponded = true
      return { json, sizeBytes }
    }
    const { code, message } = json ?? {}
    if (typeof code === 'number' && typeof message === 'string')
      throw new EtcdError(code, `${message}${adviceOn(code, message)}`)
    if (text.includes('CommonName'))
      throw new Error(
        "etcd's gateway takes no client certificate with a common name while users are enabled; use one without, and a password"
      )
    throw new EtcdError(
      status >= 500 ? CODE.unavailable : 0,
      `${path} responded with ${status}; this must be the client port of etcd 3.4 or newer, with enable-grpc-gateway`
    )
  }
}

function adviceOn(code: number, message: string): string {
  if (code === CODE.denied)
    return '; use a user who may read all keys, or give the keys that this one may read with --prefix'
  return /user name|password/.test(message) ? `; ${PASSWORD_ADVICE}` : ''
}
