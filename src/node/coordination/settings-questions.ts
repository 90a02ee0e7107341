import type { NodeName, PeerId, Prng } from '../../base/index.js'
import { memberByPeer } from '../../cluster-map/index.js'
import type { FileSettings, SettingsReply, SettingsRequest } from '../../../protocols/cluster/index.js'
import type { ClusterView } from '../cluster/cluster-view.js'
import type { MessageRelay } from './message-relay.js'

/** Milliseconds between two attempts to reach the coordinator (the master of the system partition). */
const ASK_EVERY_MS = 300
/** The most questions that may wait on this node. Operators ask one at a time. */
const WAITING_MAX = 64

/** What the coordinator says about the cluster's settings. */
export type SettingsAnswer = Omit<SettingsReply, 'kind' | 'id'>

/** Answers questions about settings, if this node is the coordinator. `SettingsService` implements it. */
export interface SettingsSource {
  /**
   * @param node the member that asks, or undefined if the asking node is no member
   * @param answer is called at most once. It is not called if this node cannot answer now, and the question then has to be repeated
   */
  consider (node: NodeName | undefined, file: FileSettings | undefined, nowMs: number, answer: (answer: SettingsAnswer) => void): void
}

/** The parts of the node that the questions pass through. */
export interface SettingsQuestionsParts {
  readonly cluster: Pick<ClusterView, 'map'>
  readonly relay: Pick<MessageRelay, 'send' | 'sendToVoters'>
  readonly source: SettingsSource
}

interface Asked {
  readonly file: FileSettings | undefined
  readonly deadlineMs: number
  readonly answer: (found: SettingsAnswer | undefined) => void
}

/** Passes edits of this node's file, and questions about the cluster's settings, on to the coordinator. Only its record of requests is complete. */
export class SettingsQuestions {
  readonly #parts: SettingsQuestionsParts
  readonly #self: NodeName
  readonly #asked = new Map<number, Asked>()
  /** Starts at a random number. Otherwise a late answer to a request of an earlier process could match a new request. */
  #nextId: number
  #askAtMs = Infinity

  constructor (parts: SettingsQuestionsParts, self: NodeName, random: Prng) {
    this.#parts = parts
    this.#self = self
    this.#nextId = random.uint32()
  }

  /** Number of unanswered questions. */
  get count (): number {
    return this.#asked.size
  }

  get nextDeadlineMs (): number {
    return this.#asked.size > 0 ? this.#askAtMs : Infinity
  }

  /**
   * @param file the edits to propose, or undefined for a question that changes nothing
   * @param answer is called once, with undefined if the coordinator has not answered in time
   */
  ask (file: FileSettings | undefined, timeoutMs: number, nowMs: number, answer: (found: SettingsAnswer | undefined) => void): void {
    if (this.#asked.size >= WAITING_MAX) return answer(undefined)
    this.#asked.set(this.#nextId++, { file, deadlineMs: nowMs + timeoutMs, answer })
    this.#askAtMs = nowMs
  }

  /** Answers another node, if this node is the coordinator. */
  request (from: PeerId, { id, file }: SettingsRequest, nowMs: number): void {
    const { cluster: { map }, relay, source } = this.#parts
    source.consider(map && memberByPeer(map, from)?.name, file, nowMs, (answer) => { relay.send([from], { kind: 'settings-reply', id, ...answer }) })
  }

  reply (message: SettingsReply): void {
    this.#settle(message.id, message)
  }

  tick (nowMs: number): void {
    if (nowMs < this.#askAtMs) return
    this.#askAtMs = nowMs + ASK_EVERY_MS
    for (const [id, { file, deadlineMs }] of this.#asked) {
      if (nowMs >= deadlineMs) this.#settle(id, undefined)
      else this.#parts.source.consider(this.#self, file, nowMs, (answer) => { this.#settle(id, answer) })
      if (this.#asked.has(id)) this.#parts.relay.sendToVoters({ kind: 'settings-request', id, file })
    }
  }

  #settle (id: number, found: SettingsAnswer | undefined): void {
    const asked = this.#asked.get(id)
    this.#asked.delete(id)
    asked?.answer(found)
  }
}
