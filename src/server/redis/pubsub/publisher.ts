import { bytesOf } from '../../../core/redis/index.ts'
import type { CallOptions, Publication, PublishResponse } from '../../../ports/index.ts'
import type { ProgramMessage } from '../../../../protocols/kv/index.ts'
import { CLIENT_LEFT, failureReply } from '../errors.ts'
import type { PendingCommand, ReplyQueue } from '../reply-queue.ts'
import type { Reply } from '../resp/outgoing.ts'
import type { ServerState, Unpublished } from '../server-state.ts'
import type { Session } from '../session.ts'

/**
 * If the node is too overloaded to publish a message of a committed script or transaction, publishing is retried at
 * this interval, in ms.
 */
const RETRY_MS = 20
/** What a waiting message takes in memory besides its bytes. */
const MESSAGE_OVERHEAD_BYTES = 300

export interface CommittedMessage {
  readonly publication: Publication
  settle(result: PublishResponse): void
}

/**
 * The messages of one committed script or transaction. They are published one at a time, so that backpressure from
 * other nodes throttles them.
 */
interface Committed extends Unpublished {
  readonly pending: PendingCommand
  /** The messages that are still to be published, in reverse order, so that the next one can be popped. */
  readonly messages: CommittedMessage[]
  readonly done: () => void
  /** The deadline, by `performance.now()`, for retrying a message that the node rejects as overloaded. */
  retryUntilMs?: number
}

type Waiting = { readonly pending: PendingCommand; readonly publication: Publication } | Committed

export const publishReply = (result: PublishResponse): Reply =>
  result.kind === 'published' ? result.receiverCount : failureReply(result.detail)

const isOther = ({ name }: PendingCommand): boolean => name !== 'publish' && name !== 'spublish'
const heldBytes = ({ publication: { channel, payload } }: CommittedMessage): number =>
  MESSAGE_OVERHEAD_BYTES + channel.length + payload.length

/**
 * Publishes one connection's messages in command order. Each waits until the earlier non-publishing commands have their
 * replies, so that subscribers see those commands' writes. A waiting message does not delay later commands.
 */
export class Publisher {
  readonly #server: ServerState
  readonly #session: Session
  readonly #replies: ReplyQueue
  readonly #waiting: Waiting[] = []
  /**
   * The connection's commands up to this sequence number may publish their messages, because all earlier commands that
   * they must wait for have their replies.
   */
  #readyOrder = -1
  /** The `PUBLISH` commands in flight. */
  #begunCount = 0
  /** Whether publishing is paused, because a message of a committed script or transaction is still in flight. */
  #isThrottled = false

  constructor(server: ServerState, session: Session, replies: ReplyQueue) {
    this.#server = server
    this.#session = session
    this.#replies = replies
  }

  add(pending: PendingCommand, publication: Publication): void {
    const isNext = this.#replies.pendingCount === this.#begunCount + 1
    if (isNext && !this.#session.presence.isAbandoned) this.#begin(pending, publication)
    else this.#waiting.push({ pending, publication })
  }

  /**
   * Publishes the pub/sub messages that a script or transaction produced, now that it has committed, and then calls
   * `done`. They are published even if the client has left. Until then they are charged to the reply budget, which
   * throttles the connection's further scripts.
   */
  addCommitted(pending: PendingCommand, messages: readonly CommittedMessage[], done: () => void): void {
    if (messages.length === 0) return done()
    for (const message of messages) this.#replies.budget.hold(heldBytes(message))
    const at = this.#waiting.findLastIndex((other) => other.pending.order < pending.order) + 1
    const committed: Committed = {
      pending,
      messages: messages.toReversed(),
      done,
      advance: () => committed.messages.length > 0 && this.#advance()
    }
    this.#waiting.splice(at, 0, committed)
    this.#server.unpublished.add(committed)
    this.#replies.changed()
  }

  /**
   * Charges a message that a script has published to its client's rate limits. If publishing the message fails, that is
   * only logged, because an error would replace the script's reply, which may hold a popped element.
   */
  admitScriptMessage({ isShard, channel, payload }: ProgramMessage): CommittedMessage {
    this.#session.permit.client.countScriptMessage(channel.length + payload.length)
    return {
      publication: { kind: isShard ? 'shard' : 'channel', channel: bytesOf(channel), payload: bytesOf(payload) },
      settle: (result) => {
        if (result.kind === 'failed')
          this.#server.gate.log.warn("a script's message could not be published", { code: result.detail.code })
      }
    }
  }

  /**
   * Publishes the waiting messages that are no longer held up by earlier commands. Must be called whenever a command
   * has received its reply.
   */
  readonly proceed = (): void => {
    if (this.#waiting.length === 0) return
    const { slice } = this.#server.gate.limits
    const commits = this.#server.unpublished.values()
    let oldest = commits.next().value
    for (let next = this.#findReady(); next !== undefined; next = this.#findReady()) {
      if (slice.isOver) return this.#session.permit.awaitSlice(this.proceed, 'wait')
      const sinceMs = performance.now()
      // Publishes the messages of scripts and transactions in commit order, across connections. Otherwise a subscriber
      // could get an outdated message last.
      if (oldest === undefined || !('messages' in next)) this.#advance()
      else if (!oldest.advance()) oldest = commits.next().value
      slice.spend(sinceMs)
    }
  }

  /** The first queued entry, or undefined if publishing is throttled or an earlier command still lacks its reply. */
  #findReady(): Waiting | undefined {
    const next = this.#isThrottled ? undefined : this.#waiting[0]
    if (next === undefined || next.pending.order <= this.#readyOrder) return next
    this.#readyOrder = this.#replies.firstPending(isOther)?.order ?? this.#replies.nextOrder - 1
    return next.pending.order <= this.#readyOrder ? next : undefined
  }

  /** Publishes one message. @returns false if none is ready */
  #advance(): boolean {
    const next = this.#findReady()
    if (next === undefined) return false
    if ('messages' in next) this.#publishNext(next)
    else {
      this.#waiting.shift()
      // Fails the `PUBLISH` if the client has left and its writes are being dropped, because a write sent before the
      // message may be missing. If the node is stopping, the command already has its reply.
      if (this.#session.presence.isAbandoned) next.pending.done(failureReply(CLIENT_LEFT))
      else this.#begin(next.pending, next.publication)
    }
    return true
  }

  #publishNext(committed: Committed): void {
    const { pending, messages } = committed
    const message = messages.at(-1)!
    this.#isThrottled = true
    this.#server.node.pubsub.publish(message.publication, this.#optionsOf(pending), (result) => {
      if (result.kind === 'failed' && result.detail.code === 'overloaded') {
        committed.retryUntilMs ??= performance.now() + this.#server.options.timeoutMs
        if (performance.now() < committed.retryUntilMs) return void setTimeout(this.#resume, RETRY_MS)
      }
      if (result.kind === 'failed') this.#server.node.pubsub.reportLoss()
      messages.pop()
      this.#replies.budget.hold(-heldBytes(message))
      message.settle(result)
      this.#resume()
      if (messages.length > 0) return
      this.#waiting.splice(this.#waiting.indexOf(committed), 1)
      this.#server.unpublished.delete(committed)
      committed.done()
    })
  }

  readonly #resume = (): void => {
    this.#isThrottled = false
    this.#replies.changed()
  }

  #begin(pending: PendingCommand, publication: Publication): void {
    this.#begunCount++
    this.#server.node.pubsub.publish(publication, this.#optionsOf(pending), (result) => {
      this.#begunCount--
      pending.done(publishReply(result))
    })
  }

  #optionsOf({ store }: PendingCommand): CallOptions {
    return { timeoutMs: this.#server.options.timeoutMs, requester: store.requester }
  }
}
