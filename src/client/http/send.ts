/** The two ways to send one request: `fetch`, and the HTTP modules of Node.js. Neither follows a redirect. */
import type { Agent } from 'node:http'
import { abortable, invalidArgument, IS_WORKERD, onAbort } from '../database/index.ts'
import { isObject, explainTlsError, unreachable } from './failures.ts'

/** What a client presents instead of a token, to nodes with `network.tls.ca`. Both are PEM, not paths. */
export interface ClientCertificate {
  /** The client's certificate, followed by those of any intermediate authorities. */
  readonly cert: string | Uint8Array
  /** The client certificate's private key, without a passphrase. */
  readonly key: string | Uint8Array
}

/** The part of the standard `fetch` that the client uses. */
export type Fetch = (url: string, init: RequestInit) => Promise<Response>

export interface SenderOptions {
  readonly fetch?: Fetch | undefined
  readonly certificate?: ClientCertificate | undefined
  readonly ca?: string | Uint8Array | undefined
}

export interface Outgoing {
  readonly method: 'GET' | 'POST' | 'DELETE'
  /** The URL's path, with the query if there is one. */
  readonly path: string
  readonly headers?: Readonly<Record<string, string>> | undefined
  readonly body?: string | Uint8Array<ArrayBuffer> | undefined
  /** In Node.js, only requests with the same pool name share connections. */
  readonly pool?: string | undefined
}

/** A response whose headers have arrived. */
export interface Incoming {
  readonly status: number
  /** Returns a response header's value. @param name in lower case */
  header(name: string): string | undefined
  readonly body: AsyncIterable<Uint8Array>
}

export interface Sender {
  /**
   * Sends one request, without a timeout. Only the signal ends the wait, for the response and for its body.
   * @throws {GoKeyDbError} `unreachable` or `tls_failed`, with the system's error as its cause
   */
  send(url: string, request: Outgoing, signal: AbortSignal): Promise<Incoming>
  close(): void
}

/**
 * How long an idle connection is kept. The client closes it before a node or a proxy does, because a write on a closing
 * connection has an unknown outcome.
 */
export const IDLE_MS_MAX = 4000
/** The `fetch` error codes of Node.js and Bun that mean no connection was made. Browsers expose no such codes. */
const UNCONNECTED_CODES = ['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'UND_ERR_CONNECT_TIMEOUT', 'ConnectionRefused']

const { process: host } = globalThis as { readonly process?: Partial<NodeJS.Process> }
const pemOf = (pem: string | Uint8Array): string => (typeof pem === 'string' ? pem : new TextDecoder().decode(pem))

/**
 * Creates the `Sender` for this runtime: one that uses the HTTP modules of Node.js, or `fetch`.
 * @param onClosed called when a server has closed a connection; `fetch` does not report that
 * @throws {GoKeyDbError} if the options cannot be used in this runtime
 */
export function createSender(
  { fetch: given, certificate, ca }: SenderOptions,
  onClosed?: (url: string) => void
): Sender {
  const hasModules = given === undefined && !IS_WORKERD && host?.getBuiltinModule !== undefined
  if (certificate === undefined && ca === undefined) {
    // Use `fetch` in Deno and Bun, because they only emulate the HTTP modules of Node.js.
    const isNode = hasModules && host?.versions?.['deno'] === undefined && host?.versions?.['bun'] === undefined
    return isNode ? moduleSender({}, onClosed) : fetchSender(given ?? ((url, init) => fetch(url, init)))
  }
  if (!hasModules)
    throw invalidArgument(
      `options.${certificate === undefined ? 'ca' : 'certificate'}`,
      given === undefined ? 'needs Node.js' : 'and options.fetch exclude each other'
    )
  const error = certificate && validateCertificate(certificate)
  if (error !== undefined) throw invalidArgument('options.certificate', `cannot be used: ${error}`)
  if (ca !== undefined && !pemOf(ca).includes('-----BEGIN '))
    throw invalidArgument('options.ca', 'is not PEM; give the contents of the file, not its path')
  const own = certificate && { cert: pemOf(certificate.cert), key: pemOf(certificate.key) }
  return moduleSender({ ...own, ...(ca !== undefined && { ca: pemOf(ca) }) }, onClosed)
}

/** Why a certificate cannot be presented, or undefined if it can. The text never quotes the key. Needs Node.js. */
export function validateCertificate({ cert, key }: ClientCertificate): string | undefined {
  const { createPrivateKey, X509Certificate } = process.getBuiltinModule('node:crypto')
  let error = 'the client certificate is not PEM; it needs a line "-----BEGIN CERTIFICATE-----"'
  try {
    // Pass the certificate as a string. Given bytes, `X509Certificate` would also accept DER, which node:tls rejects.
    const certificate = new X509Certificate(pemOf(cert))
    error =
      'the key of the client certificate is not PEM, or needs a passphrase; "openssl pkey -in FILE" prints it without one'
    return certificate.checkPrivateKey(createPrivateKey(pemOf(key)))
      ? undefined
      : 'the key does not match the client certificate; give the key that it was made for'
  } catch {
    return error
  }
}

/** Sends with node:http and node:https, over connections that it keeps open. */
export function moduleSender(
  tls: Partial<Record<'cert' | 'key' | 'ca', string> & { rejectUnauthorized: boolean }>,
  onClosed?: (url: string) => void
): Sender {
  const agents = new Map<string, Agent>()
  return {
    send: (url, { method, path, headers, body, pool = '' }, signal) =>
      new Promise((resolve, reject) => {
        const isTls = url.startsWith('https:')
        const module = process.getBuiltinModule(isTls ? 'node:https' : 'node:http')
        const agentName = isTls ? `TLS ${pool}` : pool
        const agent =
          agents.get(agentName) ?? new module.Agent({ keepAlive: true, timeout: IDLE_MS_MAX, ...(isTls && tls) })
        agents.set(agentName, agent)
        let isConnected = false
        const sent = module.request(url, { method, path, headers, agent, signal }, (response) => {
          resolve({
            status: response.statusCode ?? 0,
            header: (header) => response.headers[header]?.toString(),
            body: response
          })
        })
        sent.on('socket', (socket) => {
          if (!sent.reusedSocket) socket.once('end', () => onClosed?.(url))
          if (socket.connecting)
            socket.once(isTls ? 'secureConnect' : 'connect', () => {
              isConnected = true
            })
          else isConnected = true
        })
        sent.on('error', (error) => {
          reject(unreachable(url, signal.aborted ? signal.reason : error, isConnected))
        })
        sent.end(body)
      }),
    close() {
      for (const agent of agents.values()) agent.destroy()
    }
  }
}

function fetchSender(send: Fetch): Sender {
  return {
    async send(url, { method, path, headers = {}, body }, signal) {
      try {
        const init = { method, headers, body: body ?? null, signal, redirect: 'manual' } as const
        // Wrapped in `abortable`, because a custom `fetch` may ignore the signal.
        const response = await abortable(send(`${url}${path}`, init), signal, () => signal.reason as Error)
        return {
          status: response.status,
          header: (name) => response.headers.get(name) ?? undefined,
          body: readChunks(response, signal)
        }
      } catch (error) {
        const cause = isObject(error) && isObject(error['cause']) ? error['cause'] : error
        const { code, message } = isObject(cause) ? cause : {}
        const isUnconnected =
          UNCONNECTED_CODES.includes(String(code)) || explainTlsError(url, String(code), String(message)) !== undefined
        throw unreachable(url, cause, !isUnconnected)
      }
    },
    close() {}
  }
}

/** Yields the chunks of a response's body. Uses a reader, because Safari cannot iterate a stream. */
async function* readChunks({ body }: Response, signal: AbortSignal): AsyncGenerator<Uint8Array, void> {
  if (body === null) return
  const reader = (body as ReadableStream<Uint8Array>).getReader()
  const cancel = (): void => void reader.cancel().catch(() => false)
  const stop = onAbort(signal, cancel)
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value
    signal.throwIfAborted()
  } finally {
    stop()
    cancel()
  }
}
