import type { MemberId, PeerId, Prng } from '../../base/index.js'
import type { ActivityReply, ActivityRequest, NodeActivity } from '../../../protocols/cluster/index.js'
import type { ActivityCallback, ActivityReport } from '../../ports/index.js'
import type { RequestMeter } from '../requests/request-meter.js'
import { activityReport } from './activity-report.js'
import { membersToAsk } from './survey.js'
import type { SurveysParts } from './survey.js'

/**
 * A round of questions begins at most this often, in ms; other clients get the last report. A client that asks every
 * second gets a new one each time.
 */
export const ROUND_EVERY_MS = 900
/** How long a round waits for replies, in ms. A later reply is used in the next round. */
export const ROUND_MS_MAX = 400
/** A reply stands in for a missing one for this many ms. */
export const REPLY_AGE_MS_MAX = 2500
/** Everything is forgotten this many ms after the last round began. */
const FORGET_AFTER_MS = 30_000
/** The most clients that wait for a round. Further ones are answered at once, with what is known. */
const CLIENTS_MAX = 256

export interface ActivitySurveyParts extends Pick<SurveysParts, 'cluster' | 'health' | 'relay'> {
  readonly meter: RequestMeter
}

/**
 * Collects the activity of all members while clients ask for it, and answers the questions of other members
 * (`../DESIGN.md`, "Measuring requests").
 */
export class ActivitySurvey {
  readonly #parts: ActivitySurveyParts
  readonly #name: string
  readonly #replies = new Map<MemberId, { readonly activity: NodeActivity; readonly atMs: number }>()
  /**
   * Members that have not answered their last question. They are asked again but not waited for, so a dead or older
   * member delays only one round.
   */
  readonly #silent = new Set<MemberId>()
  readonly #awaited = new Set<MemberId>()
  #clients: ActivityCallback[] = []
  #report: ActivityReport | undefined
  #id: number
  #beganMs = -Infinity

  constructor(parts: ActivitySurveyParts, name: string, random: Prng) {
    this.#parts = parts
    this.#name = name
    this.#id = random.uint32()
  }

  /** The number of clients that wait. */
  get count(): number {
    return this.#clients.length
  }

  get nextDeadlineMs(): number {
    return this.#clients.length === 0 ? Infinity : this.#beganMs + ROUND_MS_MAX
  }

  /** @param answer called once, after `ROUND_MS_MAX` at the latest */
  ask(nowMs: number, answer: ActivityCallback): void {
    const { cluster, relay } = this.#parts
    if (cluster.map === undefined) return answer(undefined)
    if (this.#clients.length >= CLIENTS_MAX) return answer((this.#report ??= this.#newReport(nowMs)))
    if (this.#clients.length === 0 && nowMs < this.#beganMs + ROUND_EVERY_MS) return answer(this.#report)
    if (this.#clients.push(answer) > 1) return
    this.#beganMs = nowMs
    this.#id++
    for (const member of membersToAsk(this.#parts, 'members', cluster.map)) {
      const peer = cluster.peerOf(member)
      if (peer === undefined || !relay.send([peer], { kind: 'activity-request', id: this.#id })) continue
      if (!this.#silent.has(member)) this.#awaited.add(member)
      this.#silent.add(member)
    }
    if (this.#awaited.size === 0) this.#end(nowMs)
  }

  /** Answers the question of another member. */
  request(from: PeerId, { id }: ActivityRequest, nowMs: number): void {
    const {
      cluster: { map },
      relay
    } = this.#parts
    if (map !== undefined)
      relay.send([from], { kind: 'activity-reply', id, activity: this.#parts.meter.activity(map, nowMs) })
  }

  reply(from: MemberId, { id, activity }: ActivityReply, nowMs: number): void {
    if (id !== this.#id || !this.#silent.delete(from)) return
    this.#replies.set(from, { activity, atMs: nowMs })
    if (this.#awaited.delete(from) && this.#awaited.size === 0) this.#end(nowMs)
  }

  tick(nowMs: number): void {
    if (nowMs >= this.nextDeadlineMs) this.#end(nowMs)
    if (this.#report === undefined || nowMs < this.#beganMs + FORGET_AFTER_MS) return
    this.#report = undefined
    this.#replies.clear()
    this.#silent.clear()
  }

  #end(nowMs: number): void {
    const clients = this.#clients
    this.#clients = []
    this.#awaited.clear()
    this.#report = this.#newReport(nowMs)
    for (const answer of clients) answer(this.#report)
  }

  #newReport(nowMs: number): ActivityReport | undefined {
    const { map, selfMember } = this.#parts.cluster
    if (map === undefined) return undefined
    for (const [member, { atMs }] of this.#replies) if (nowMs - atMs > REPLY_AGE_MS_MAX) this.#replies.delete(member)
    const own = this.#parts.meter.activity(map, nowMs)
    const nodes = map.members.map(({ id, name }) => ({
      name,
      activity: id === selfMember ? own : this.#replies.get(id)?.activity
    }))
    return activityReport(map, selfMember === undefined ? [...nodes, { name: this.#name, activity: own }] : nodes)
  }
}
