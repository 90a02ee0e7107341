/**
 * The protocol between the host and the worker (`src/app/worker.ts`). Each posted message is a list of commands or
 * notices.
 */
import { afterTick } from '../client/database/index.ts'
import type {
  Addresses,
  Bytes,
  ChannelEvent,
  ErrorCode,
  Message,
  Outcome,
  Program,
  RequestOptions,
  ScanRequest,
  StoreEvent,
  SubscribeRequest,
  Transaction,
  WatchRequest
} from '../client/database/index.ts'

export interface ThreadData {
  /**
   * The options that were passed to `open`, not validated yet, without those that only the host thread uses
   * (`HOST_OPTIONS`).
   */
  readonly settings: Readonly<Record<string, unknown>>
  readonly hasLogger: boolean
  readonly canBeCut: boolean
  /** The current time of the test clock that was passed as `OpenOptions.clock`. Undefined without such a clock. */
  readonly testTimeMs: number | undefined
  /** Set while the worker handles commands. It is shared memory, because an exiting host cannot await a message. */
  readonly runningFlag: Int32Array
}

export type Call =
  | { readonly method: 'transact'; readonly transaction: Transaction }
  | { readonly method: 'run'; readonly program: Program }
  | { readonly method: 'scan'; readonly request: ScanRequest }
  | { readonly method: 'clear'; readonly database: number; readonly prefix: Bytes }
  | { readonly method: 'count'; readonly database: number }
  | { readonly method: 'publish'; readonly messages: readonly Message[] }
  | { readonly method: 'members' | 'failureTolerance' | 'leave' }
  | { readonly method: 'http'; readonly request: HttpRequest }
  | { readonly method: 'setCut'; readonly isCut: boolean }
  | { readonly method: 'setTestTime'; readonly timeMs: number }

export interface HttpRequest {
  readonly method: string
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | Uint8Array | undefined
}

export interface HttpResult {
  readonly status: number
  readonly headers: Record<string, string>
  readonly body: Uint8Array<ArrayBuffer>
}

/** A `GoKeyDbError` as plain data, because a structured clone of the error would lose its fields. */
export interface Failure {
  readonly code: ErrorCode
  readonly outcome: Outcome
  readonly message: string
}

export type Command =
  | {
      readonly kind: 'call'
      readonly id: number
      readonly call: Call
      readonly timeoutMs: number
      readonly consistency: RequestOptions['consistency']
    }
  | { readonly kind: 'watch'; readonly id: number; readonly request: WatchRequest }
  | { readonly kind: 'subscribe'; readonly id: number; readonly request: SubscribeRequest }
  /** Ends a watch or a subscription, or the retries of a call. */
  | { readonly kind: 'cancel'; readonly id: number }
  /**
   * Flow control: the application's thread has consumed `sizeBytes` of events, so the worker may send that many more
   * bytes for the watch or subscription `id`.
   */
  | { readonly kind: 'credit'; readonly id: number; readonly sizeBytes: number }
  /** The host has consumed one log line, so the worker may send another. */
  | { readonly kind: 'logged' }
  /** Tells the cluster that the node will stop. It keeps serving until `close`. */
  | { readonly kind: 'prepare-close' }
  /** Stops the node, and ends the thread. If the node is still starting, it reports why it is not ready. */
  | { readonly kind: 'close' }
  /** Ends the thread at once. */
  | { readonly kind: 'kill' }

export type Notice =
  | { readonly kind: 'ready'; readonly addresses: Addresses }
  | { readonly kind: 'response'; readonly id: number; readonly result: unknown }
  /** A call has failed, or a watch or subscription has ended. */
  | { readonly kind: 'failed'; readonly id: number; readonly failure: Failure }
  | {
      readonly kind: 'event'
      readonly id: number
      readonly event: StoreEvent | ChannelEvent
      readonly sizeBytes: number
    }
  /** A line of JSON, as `createLogger` writes it. */
  | { readonly kind: 'log'; readonly line: string }
  /** Why the thread is about to end. */
  | { readonly kind: 'ending'; readonly failure: Failure }

/** Batches items into one message, until `defer` calls back. `flush` posts them at once. */
export function createBatcher<Item>(
  port: { postMessage(items: Item[]): void },
  defer = afterTick
): { readonly send: (item: Item) => void; readonly flush: () => void } {
  const items: Item[] = []
  const flush = (): void => {
    if (items.length > 0) port.postMessage(items.splice(0))
  }
  return {
    send: (item) => {
      if (items.push(item) === 1) defer(flush)
    },
    flush
  }
}
