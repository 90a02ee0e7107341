import { Prng } from '../../base/index.ts'
import type { MemberId } from '../../base/index.ts'
import { holdersOf } from '../../core/cluster-map/index.ts'
import { EMPTY_PICTURE } from '../../ports/index.ts'
import type { Picture, SurveyRequest } from '../../ports/index.ts'
import { BroadcastRpc, createIdGenerator } from '../cluster/index.ts'
import type { NodeView, StatusContext } from './context.ts'
import { SurveyResults } from './survey-results.ts'
import { masterNews, surveyedMembers, surveyedPartitions, surveyResponse } from './surveyed-reports.ts'

/**
 * How long a survey waits for replies, in ms. This is long enough to connect across the world, and short enough for a
 * person at a terminal.
 */
export const SURVEY_MS_MAX = 1000
/** How often silent members are queried again, in ms. A request is lost if it overtakes a handshake, or a dial fails. */
const RETRY_EVERY_MS = 250
/**
 * The most connections that one survey opens in a cluster without a full mesh. Each costs 10 to 40 ms of CPU time,
 * which delays requests. Members beyond this limit are not queried. The connections stay open for at least a minute, so
 * the next survey reaches further.
 */
export const SURVEY_DIALS_MAX = 16

type Sections = SurveyRequest['sections']

interface ActivitySource {
  readonly count: number
  request(nowMs: number, callback: (activity: Picture['activity']) => void): void
}

/**
 * Polls the other members when a client wants a picture of the cluster, and serves their queries (`DESIGN.md`, "The
 * survey"). Nothing is sent or kept while no client waits.
 */
export class Surveyor {
  readonly #node: StatusContext
  readonly #view: () => NodeView
  readonly #activity: ActivitySource
  readonly #rpc: BroadcastRpc<'survey'>
  /** For each request that is being served, the callbacks that wait for its picture. */
  readonly #running = new Map<string, Array<(part: Partial<Picture>) => void>>()

  constructor(node: StatusContext, view: () => NodeView, activity: ActivitySource) {
    this.#node = node
    this.#view = view
    this.#activity = activity
    this.#rpc = new BroadcastRpc(node, node.calls, 'survey', {
      from: 'trusted',
      cost: 'own',
      nextId: createIdGenerator(new Prng(`${node.options.seed}/surveys`).uint32()),
      everyMs: RETRY_EVERY_MS,
      startMode: 'deferred',
      callback: ({ wantsReported }, _from, reply) => reply(surveyResponse(view(), wantsReported))
    })
  }

  /** The number of callers that wait for a survey. */
  get count(): number {
    return this.#running.values().reduce((count, callbacks) => count + callbacks.length, this.#activity.count)
  }

  /**
   * Starts a survey, or joins a running one for the same request.
   * @param callback called once, when all members have responded, or after `SURVEY_MS_MAX` at the latest
   */
  request({ sections, names }: SurveyRequest, callback: (picture: Picture) => void): void {
    const polled = sections.filter((section) => section !== 'activity')
    const wantsActivity = sections.includes('activity')
    let missingCount = Number(wantsActivity) + Number(polled.length > 0)
    let picture = EMPTY_PICTURE
    const add = (part: Partial<Picture>): void => {
      picture = { ...picture, ...part }
      if (--missingCount === 0) callback(picture)
    }
    if (missingCount === 0) callback(picture)
    // The activity has an RPC of its own, which is paced because clients poll it continuously.
    if (wantsActivity) this.#activity.request(this.#node.turn.nowMs, (activity) => add({ activity }))
    if (polled.length > 0) this.#share(polled, names, add)
  }

  #share(sections: Sections, names: SurveyRequest['names'], callback: (part: Partial<Picture>) => void): void {
    const key = JSON.stringify([sections, names])
    const callbacks = this.#running.getOrInsert(key, [])
    if (callbacks.push(callback) > 1) return
    const { map } = this.#node.cluster
    const wanted = names && new Set(map?.members.flatMap(({ id, name }) => (names.includes(name) ? id : [])))
    const isWanted = (member: MemberId): boolean => wanted?.has(member) ?? true
    this.poll(sections, isWanted, (findings) => {
      this.#running.delete(key)
      const view = this.#view()
      const part = {
        members: sections.includes('members') ? surveyedMembers(view, findings) : [],
        partitions: sections.includes('partitions') ? surveyedPartitions(view, findings) : [],
        masters: sections.includes('masters') ? masterNews(view, findings) : []
      }
      for (const each of callbacks) each(part)
    })
  }

  /** Queries the wanted members now. The coordinator calls this directly, so that it never gets earlier replies. */
  poll(sections: Sections, isWanted: (member: MemberId) => boolean, end: (findings: SurveyResults) => void): void {
    const { cluster, health, rebalancer, turn } = this.#node
    const isOnly = (section: Sections[number]): boolean => sections.every((each) => each === section)
    const findings = new SurveyResults(cluster.map)
    for (const member of selectMembersToSurvey(this.#node, isWanted, isOnly('partitions'))) findings.silent.add(member)
    this.#rpc.request(
      {
        deadlineMs: turn.nowMs + SURVEY_MS_MAX,
        awaited: findings.silent,
        // The masters are needed most during a failover, so absent or suspected members are not waited for.
        shouldStopWaiting: (member) => isOnly('masters') && (!health.isPresent(member) || health.isSuspect(member)),
        attempt: (send) => {
          const lacksReports = !isOnly('members') && !rebalancer.reports.isListener
          for (const member of findings.silent)
            send(member, { wantsReported: lacksReports && cluster.map?.systemVoters.includes(member) === true })
        },
        take: (member, reply) => findings.add(member, reply),
        end: () => {
          if (cluster.selfMember !== undefined) findings.add(cluster.selfMember, surveyResponse(this.#view(), false))
          end(findings)
        }
      },
      turn.nowMs
    )
  }
}

/**
 * Lists the voters of the system partition first, because they know all masters. Members later in the list may be
 * omitted because of `SURVEY_DIALS_MAX`.
 */
export function selectMembersToSurvey(
  { cluster, health }: StatusContext,
  isWanted: (member: MemberId) => boolean = () => true,
  dialsOnlyHolders = false
): MemberId[] {
  const { map } = cluster
  if (map === undefined) return []
  const holders = holdersOf(map)
  let dialCount = 0
  return [...new Set([...holders, ...map.members.map(({ id }) => id)])].filter((member) => {
    const peer = cluster.peerOf(member)
    if (peer === undefined || member === cluster.selfMember || !isWanted(member)) return false
    // A member whose disk hangs does not count as present, but it can still respond.
    if (!health.isPresent(member)) return health.isHanging(member) && cluster.isAccepted(peer)
    // While replicas move, the master may be a member that the map no longer lists for the partition. So in a full
    // mesh, all members are queried.
    const isFullMesh = health.isConnected(member) !== undefined
    if (isFullMesh) return true
    if (dialsOnlyHolders && !holders.has(member)) return false
    return cluster.isAccepted(peer) || dialCount++ < SURVEY_DIALS_MAX
  })
}
