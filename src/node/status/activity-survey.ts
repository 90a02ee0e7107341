import type { MemberId } from '../../base/index.ts'
import type { NodeActivity } from '../../../protocols/cluster/index.ts'
import type { ActivityReport } from '../../ports/index.ts'
import { BroadcastRpc } from '../cluster/index.ts'
import type { StatusContext } from './context.ts'
import { activityReport } from './activity-report.ts'
import { selectMembersToSurvey } from './survey.ts'

/**
 * The members are queried for their activity at most this often, in ms. Clients that request it in between get the last
 * report. A client that polls every second gets a new one each time.
 */
export const ROUND_EVERY_MS = 900
/** How long one query of all members (a round) waits for replies, in ms. A later reply is used in the next round. */
export const ROUND_MS_MAX = 400
/** A member's last reply is reused for this many ms if a newer one is missing. */
export const REPLY_AGE_MS_MAX = 2500
/** The members' cached replies are dropped this many ms after they were last queried. */
const FORGET_AFTER_MS = 30_000
/** The most callers that may wait for the members' replies. Further ones are served at once, with what is known. */
const CLIENTS_MAX = 256

type ActivityCallback = (report: ActivityReport | undefined) => void

/**
 * Collects the request statistics (activity) of all members while clients request them, and serves the same queries
 * from other members (`src/node/store/requests/DESIGN.md`, "Measuring requests").
 */
export class ActivitySurvey {
  readonly #node: StatusContext
  readonly #rpc: BroadcastRpc<'activity'>
  readonly #replies = new Map<MemberId, { readonly activity: NodeActivity; readonly atMs: number }>()
  /**
   * Members that have not responded to the last query. They are queried again but not waited for, so a member that is
   * dead or runs an older version delays only one round of queries.
   */
  readonly #silent = new Set<MemberId>()
  #clients: ActivityCallback[] = []
  #report: ActivityReport | undefined
  /** The id of the last query that was sent to all members. */
  #id: number | undefined
  #beganMs = -Infinity

  constructor(node: StatusContext) {
    this.#node = node
    this.#rpc = new BroadcastRpc(node, node.calls, 'activity', {
      from: 'trusted',
      cost: 'own',
      everyMs: Infinity,
      callback: (_request, _from, reply) => {
        if (node.cluster.map !== undefined) reply({ activity: node.storeFigures().activity(node.cluster.map) })
      },
      onLateReply: (member, { id, activity }, nowMs) => {
        if (id === this.#id) this.#take(member, activity, nowMs)
      }
    })
    node.timers.every('forget activity', ROUND_EVERY_MS, (nowMs) => this.#forget(nowMs))
  }

  /** The number of callers that wait for an activity report. */
  get count(): number {
    return this.#clients.length
  }

  /** @param callback called once, after `ROUND_MS_MAX` at the latest */
  request(nowMs: number, callback: ActivityCallback): void {
    const { map } = this.#node.cluster
    if (map === undefined) return callback(undefined)
    if (this.#clients.length >= CLIENTS_MAX) return callback((this.#report ??= this.#newReport(nowMs)))
    if (this.#clients.length === 0 && nowMs < this.#beganMs + ROUND_EVERY_MS) return callback(this.#report)
    if (this.#clients.push(callback) > 1) return
    this.#beganMs = nowMs
    const awaited = new Set<MemberId>()
    this.#id = this.#rpc.request(
      {
        deadlineMs: nowMs + ROUND_MS_MAX,
        awaited,
        attempt: (send) => {
          for (const member of selectMembersToSurvey(this.#node)) {
            if (!send(member, {})) continue
            if (!this.#silent.has(member)) awaited.add(member)
            this.#silent.add(member)
          }
        },
        take: (member, { activity }, atMs) => this.#take(member, activity, atMs),
        end: (atMs) => this.#end(atMs)
      },
      nowMs
    )
  }

  #take(member: MemberId, activity: NodeActivity, nowMs: number): void {
    if (this.#silent.delete(member)) this.#replies.set(member, { activity, atMs: nowMs })
  }

  #forget(nowMs: number): void {
    if (this.#report === undefined || nowMs < this.#beganMs + FORGET_AFTER_MS) return
    this.#report = undefined
    this.#replies.clear()
    this.#silent.clear()
  }

  #end(nowMs: number): void {
    const clients = this.#clients
    this.#clients = []
    this.#report = this.#newReport(nowMs)
    for (const respond of clients) respond(this.#report)
  }

  #newReport(nowMs: number): ActivityReport | undefined {
    const { map, selfMember } = this.#node.cluster
    if (map === undefined) return undefined
    for (const [member, { atMs }] of this.#replies) if (nowMs - atMs > REPLY_AGE_MS_MAX) this.#replies.delete(member)
    const own = this.#node.storeFigures().activity(map)
    const nodes = map.members.map(({ id, name }) => ({
      name,
      activity: id === selfMember ? own : this.#replies.get(id)?.activity
    }))
    return activityReport(
      map,
      selfMember === undefined ? [...nodes, { name: this.#node.options.name, activity: own }] : nodes
    )
  }
}
