import type { CallOptions, Publication, PublishAnswer } from '../../../ports/index.js'
import { CLIENT_LEFT, failureReply } from '../errors.js'
import type { PendingCommand, ReplyQueue } from '../reply-queue.js'
import type { Reply } from '../resp/outgoing.js'
import type { ServerState } from '../server-state.js'
import type { Session } from '../session.js'

const replyOf = (answer: PublishAnswer): Reply =>
  answer.kind === 'published' ? answer.receiverCount : failureReply(answer.detail)

const isOther = ({ name }: PendingCommand): boolean => name !== 'publish' && name !== 'spublish'

/**
 * Passes the messages of one connection to the node, in their order. Each waits until the other commands before it are
 * answered, so that its subscribers find what those have written. It holds up no later command.
 */
export class Publisher {
  readonly #server: ServerState
  readonly #session: Session
  readonly #replies: ReplyQueue
  readonly #waiting: Array<{ readonly pending: PendingCommand; readonly publication: Publication }> = []
  /** Those that the node has not answered. */
  #begunCount = 0

  constructor(server: ServerState, session: Session, replies: ReplyQueue) {
    this.#server = server
    this.#session = session
    this.#replies = replies
  }

  add(pending: PendingCommand, publication: Publication): void {
    const isNext = this.#replies.unansweredCount === this.#begunCount + 1
    if (isNext && !this.#session.presence.isAbandoned) this.#begin(pending, publication)
    else this.#waiting.push({ pending, publication })
  }

  /** To be called when a command has got its reply. */
  readonly proceed = (): void => {
    if (this.#waiting.length === 0) return
    const { slice } = this.#server.gate.limits
    const endOrder = this.#replies.firstUnanswered(isOther)?.order ?? Infinity
    for (let next = this.#waiting[0]; next !== undefined && next.pending.order < endOrder; next = this.#waiting[0]) {
      if (slice.isOver) return this.#session.slot.awaitSlice(this.proceed, 'wait')
      const sinceMs = performance.now()
      this.#waiting.shift()
      // A write before it may have been dropped. A stopping node has answered it already.
      if (this.#session.presence.isAbandoned) next.pending.done(failureReply(CLIENT_LEFT))
      else this.#begin(next.pending, next.publication)
      slice.spend(sinceMs)
    }
  }

  /**
   * Publishes the messages of a committed transaction, and then calls `done`.
   * @param publications at least one, by their places in `replies`, which get the node's answers
   */
  publishAll(
    pending: PendingCommand,
    publications: ReadonlyMap<number, Publication>,
    replies: Reply[],
    done: () => void
  ): void {
    let openCount = publications.size
    this.#server.gate.limits.slice.run(() => {
      for (const [at, publication] of publications)
        this.#server.node.pubsub.publish(publication, this.#optionsOf(pending), (answer) => {
          replies[at] = replyOf(answer)
          if (--openCount === 0) done()
        })
    })
  }

  #begin(pending: PendingCommand, publication: Publication): void {
    this.#begunCount++
    this.#server.node.pubsub.publish(publication, this.#optionsOf(pending), (answer) => {
      this.#begunCount--
      pending.done(replyOf(answer))
    })
  }

  #optionsOf({ store }: PendingCommand): CallOptions {
    return { timeoutMs: this.#server.options.timeoutMs, requester: store.requester }
  }
}
