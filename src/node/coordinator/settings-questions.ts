import type { NodeName, PeerId, Prng } from '../../base/index.js'
import { memberByPeer } from '../../core/cluster-map/index.js'
import type { FileSettings, SettingsReply, SettingsRequest } from '../../../protocols/cluster/index.js'
import type { MessageRelay } from '../calls/message-relay.js'
import { OpenQuestions } from '../calls/open-questions.js'
import type { ClusterView } from '../context/cluster-view.js'

/**
 * What the coordinator (the node that manages the cluster map) says about the cluster's settings: the number of
 * partitions and their placement.
 */
export type SettingsAnswer = Omit<SettingsReply, 'kind' | 'id'>

/** Answers questions about settings, if this node is the coordinator. `SettingsService` implements it. */
export interface SettingsSource {
  /**
   * @param node the member that asks, or undefined if the asking node is no member
   * @param answer is called at most once. It is not called if this node cannot answer now, and the question then has to
   * be repeated
   */
  consider(
    node: NodeName | undefined,
    file: FileSettings | undefined,
    nowMs: number,
    answer: (answer: SettingsAnswer) => void
  ): void
}

/** The parts of the node that the questions pass through. */
export interface SettingsQuestionsParts {
  readonly cluster: ClusterView
  readonly relay: MessageRelay
  readonly source: SettingsSource
}

/**
 * Asks the coordinator about the cluster's settings, and tells it about edits to this node's configuration file. Only
 * the coordinator has the complete record of the setting changes that were requested.
 */
export class SettingsQuestions {
  readonly #parts: SettingsQuestionsParts
  readonly #self: NodeName
  readonly #open: OpenQuestions<FileSettings | undefined, SettingsAnswer>

  constructor(parts: SettingsQuestionsParts, self: NodeName, random: Prng) {
    this.#parts = parts
    this.#self = self
    this.#open = new OpenQuestions(random, this.#attempt.bind(this))
  }

  /** Number of unanswered questions. */
  get count(): number {
    return this.#open.count
  }

  get nextDeadlineMs(): number {
    return this.#open.nextDeadlineMs
  }

  /**
   * @param file the edits to propose, or undefined for a question that changes nothing
   * @param answer is called once, with undefined if the coordinator has not answered in time
   */
  ask(
    file: FileSettings | undefined,
    timeoutMs: number,
    nowMs: number,
    answer: (found: SettingsAnswer | undefined) => void
  ): void {
    this.#open.ask(file, timeoutMs, nowMs, answer)
  }

  /** Answers another node, if this node is the coordinator. */
  request(from: PeerId, { id, file }: SettingsRequest, nowMs: number): void {
    const {
      cluster: { map },
      relay,
      source
    } = this.#parts
    source.consider(map && memberByPeer(map, from)?.name, file, nowMs, (answer) => {
      relay.send([from], { kind: 'settings-reply', id, ...answer })
    })
  }

  reply(message: SettingsReply): void {
    this.#open.settle(message.id, message)
  }

  tick(nowMs: number): void {
    this.#open.tick(nowMs)
  }

  #attempt(id: number, file: FileSettings | undefined, isOverdue: boolean, nowMs: number): void {
    if (isOverdue) this.#open.settle(id, undefined)
    else
      this.#parts.source.consider(this.#self, file, nowMs, (answer) => {
        this.#open.settle(id, answer)
      })
    if (this.#open.isOpen(id)) this.#parts.relay.sendToVoters({ kind: 'settings-request', id, file })
  }
}
