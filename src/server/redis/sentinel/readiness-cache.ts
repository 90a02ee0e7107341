/** Decides which node this node's clients should use (`../DESIGN.md`, "Sentinel"). */
import type { MemberReport, Picture, ReadinessReport, SurveyedMember } from '../../../ports/index.ts'
import type { RedisNode } from '../options.ts'

/**
 * The cached result of polling the members for their readiness is fresh for this many ms. After that, they are polled
 * again.
 */
const FRESH_MS = 1000
/**
 * While a slow poll of the members' readiness is in flight, the previous result is still used up to this age, in ms.
 */
const USABLE_MS = 5000
/**
 * The longest that a Sentinel query waits for a survey, in ms from its start. Clients tend to query just after a member
 * has failed. A survey then takes a second, which may exceed their timeout.
 */
const SURVEY_WAIT_MS = 200

export interface ClusterReadiness {
  /** This node's own member record. Undefined while the node is starting. */
  readonly self: MemberReport | undefined
  /** Ready and not leaving. */
  readonly isServing: boolean
  /** The other members that are ready and not leaving, by name. */
  readonly ready: readonly MemberReport[]
  /** The members that do not respond to this node, but may be running. */
  readonly unseen: readonly MemberReport[]
  /**
   * Where clients should connect. `here`: to this node, which is also the fallback if no node can serve. `ready`: to a
   * ready member. `unseen`: to a member that this node cannot reach, if this node is isolated from most members, has
   * no cluster, or rejects requests because of a second cluster.
   */
  readonly place: 'here' | 'ready' | 'unseen'
}

/**
 * Determines which members are ready to serve clients.
 * @param surveyed the result of the last poll of the members. Undefined if no recent poll has ended; connected members
 * then count as ready
 */
export function computeReadiness(
  { ready: isReady, checks }: Pick<ReadinessReport, 'ready' | 'checks'>,
  members: readonly MemberReport[],
  surveyed: readonly SurveyedMember[] | undefined
): ClusterReadiness {
  const self = members.find((member) => member.self)
  const said = new Map(surveyed?.map(({ peer, ready }) => [peer, ready]))
  const [ready, unseen]: [MemberReport[], MemberReport[]] = [[], []]
  let seenCount = self?.memberId === undefined ? 0 : 1
  for (const member of members) {
    if (member.self || member.memberId === undefined || member.revoked) continue
    if (member.health === 'left' || member.isDown === true) continue
    const presumed = member.reached === false ? undefined : true
    const reply = member.health !== 'alive' ? undefined : surveyed === undefined ? presumed : said.get(member.peer)
    if (reply === undefined) unseen.push(member)
    else seenCount++
    if (reply === true && !member.leaving) ready.push(member)
  }
  // Clients would wait here in vain, while their other sentinels may belong to the cluster that serves.
  const isDuplicate = checks.some(({ name, ok }) => name === 'unique' && !ok)
  const isCutOff = unseen.length > seenCount || self?.replicas === undefined || isDuplicate
  const isServing = isReady && self?.leaving !== true
  return {
    self,
    isServing,
    ready,
    unseen,
    place: isServing ? 'here' : ready.length > 0 ? 'ready' : isCutOff ? 'unseen' : 'here'
  }
}

interface Survey {
  readonly ended: Promise<void>
  /** Resolves when the survey of the members' readiness has ended, or after `SURVEY_WAIT_MS` if that is sooner. */
  readonly waited: Promise<void>
}

/** Caches which members are ready. Surveys them only on demand, and at most once a second. */
export class ReadinessCache {
  readonly #node: RedisNode
  #last: { readonly members: readonly SurveyedMember[]; readonly atMs: number } | undefined
  #survey: Survey | undefined

  constructor(node: RedisNode) {
    this.#node = node
  }

  /**
   * Returns which members are ready, for a client's Sentinel query. If the cached result is stale, it waits at most
   * `SURVEY_WAIT_MS` for a new poll of the members.
   */
  async getCached(): Promise<ClusterReadiness> {
    await this.#refresh()?.waited
    return this.getCurrent()
  }

  /** Returns which members are ready, after waiting for a fresh poll of the members, which takes up to a second. */
  async getFresh(): Promise<ClusterReadiness> {
    await this.#refresh()?.ended
    return this.getCurrent()
  }

  get #ageMs(): number {
    return performance.now() - (this.#last?.atMs ?? -Infinity)
  }

  /** Returns which members are ready, without a new poll. */
  getCurrent(): ClusterReadiness {
    const node = this.#node
    return computeReadiness(node.readiness(), node.members(), this.#ageMs < USABLE_MS ? this.#last?.members : undefined)
  }

  #refresh(): Survey | undefined {
    if (this.#survey !== undefined || this.#ageMs < FRESH_MS) return this.#survey
    const ended = new Promise<Picture>((resolve) => {
      this.#node.survey({ sections: ['members'] }, resolve)
    }).then(({ members }) => {
      this.#last = { members, atMs: performance.now() }
      this.#survey = undefined
    })
    const late = new Promise<void>((resolve) => setTimeout(resolve, SURVEY_WAIT_MS).unref())
    return (this.#survey = { ended, waited: Promise.race([ended, late]) })
  }
}
