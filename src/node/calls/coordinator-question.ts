import type { PeerId, Prng } from '../../base/index.js'
import { messageOf } from './calls.js'
import type { Access, Answered, Answerer, Asked, Calls, QuestionName } from './calls.js'
import type { MessageRelay } from './message-relay.js'
import { idsFrom, OpenCalls } from './open-calls.js'
import type { Call, Schedule } from './open-calls.js'

/** The retry interval of RPCs to the coordinator, in ms. */
const ASK_EVERY_MS = 300
/** The maximum number of pending RPCs of one kind. Operators send one request at a time, so this is plenty. */
export const WAITING_MAX = 64

/** The retry schedule of all RPCs to the coordinator. */
export const coordinatorSchedule = (random: Prng): Schedule => ({
  nextId: idsFrom(random.uint32()),
  everyMs: ASK_EVERY_MS,
  pace: 'in-rounds'
})

interface Declaration<Name extends QuestionName> extends Access {
  /**
   * Runs on every voter of the map, and replies only on the coordinator. `from` is undefined for this node's own
   * requests.
   */
  readonly answer: Answerer<Name, PeerId | undefined>
  /**
   * Whether the handler has no side effects. If so, this node tries to handle its own request even after the deadline.
   */
  readonly isReadOnly: boolean
}

/** Both sides of an RPC to the coordinator: sends requests to it, and handles them if this node is the coordinator. */
export class CoordinatorQuestion<Name extends QuestionName> {
  readonly #relay: MessageRelay
  readonly #name: Name
  readonly #declared: Declaration<Name>
  readonly #open: OpenCalls<Call & { readonly answer: (found: Answered<Name>) => void }>

  constructor(calls: Calls, name: Name, random: Prng, declared: Declaration<Name>) {
    this.#relay = calls.relay
    this.#name = name
    this.#declared = declared
    this.#open = new OpenCalls(coordinatorSchedule(random))
    calls.addTicks(this.#open)
    calls.answer(name, declared, declared.answer)
    calls.onReply(name, (reply) => this.#open.close(reply.id)?.answer(reply))
  }

  /** Number of pending requests. */
  get count(): number {
    return this.#open.count
  }

  /** @param answer is called once, with undefined if too many requests are pending or no response arrives in time */
  ask(
    request: Asked<Name>,
    timeoutMs: number,
    nowMs: number,
    answer: (found: Answered<Name> | undefined) => void
  ): void {
    if (this.#open.count >= WAITING_MAX) return answer(undefined)
    const attempt = (id: number, atMs: number): void => {
      this.#declared.answer(request, undefined, (found) => this.#open.close(id)?.answer(found), atMs)
      if (this.#open.get(id) !== undefined) this.#relay.sendToVoters(messageOf(`${this.#name}-request`, id, request))
    }
    const giveUp = (atMs: number): void => {
      let last: Answered<Name> | undefined
      if (this.#declared.isReadOnly) this.#declared.answer(request, undefined, (found) => (last = found), atMs)
      answer(last)
    }
    this.#open.open({ deadlineMs: nowMs + timeoutMs, attempt, giveUp, answer }, nowMs)
  }
}
