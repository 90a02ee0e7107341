import type { MemberId, PartitionId, PeerId, Prng, Term } from '../../base/index.js'
import type {
  ClusterMap,
  MasteredPartition,
  NodeCondition,
  SurveyReply,
  SurveyRequest
} from '../../../protocols/cluster/index.js'
import type { ClusterView } from '../context/cluster-view.js'
import type { MemberHealth } from '../peers/member-health.js'
import type { MessageRelay } from '../calls/message-relay.js'

/**
 * How long a survey (a round of questions to the other members) waits for replies, in ms. This is long enough to
 * connect across the world, and short enough for a person at a terminal.
 */
export const SURVEY_MS_MAX = 1000
/**
 * How often silent members are asked again, in ms. A request is lost if it overtakes a handshake, or if a relaying
 * member cannot pass it on.
 */
const ASK_EVERY_MS = 250
/**
 * The most connections that one survey opens in a cluster without a full mesh. Each costs 10 to 40 ms of CPU time,
 * which delays requests. Members beyond this limit are not asked. The connections stay open for at least a minute, so
 * the next survey reaches further.
 */
export const SURVEY_DIALS_MAX = 16

/** What a client wants to know. */
export type SurveySubject = 'members' | 'partitions' | 'masters'

/** What a node answers to a survey. */
export type SurveyAnswer = Pick<SurveyReply, 'condition' | 'mastered' | 'reported'>

/** Describes this node. `LocalApi` implements it. */
export interface SurveySource {
  surveyAnswer(wantsReported: boolean): SurveyAnswer
}

/** The statement that a member is the master of a partition in a term. */
export interface MasterClaim {
  readonly master: MemberId
  readonly term: Term
  /** This is present only if the master made the statement itself. */
  readonly confirmed?: MasteredPartition
}

/**
 * What the members have answered. Its size is bounded: one entry per member and one per partition, however much the
 * members send.
 */
export class Findings {
  /** The members that were asked and have not answered. */
  readonly silent = new Set<MemberId>()
  readonly conditions = new Map<MemberId, NodeCondition>()
  /** For the partitions that replies have reported on, the members that wait for their data. */
  readonly arriving = new Map<PartitionId, readonly MemberId[]>()
  readonly #claims: Map<PartitionId, MasterClaim | undefined>

  /** Only claims about the partitions of `map` are kept. */
  constructor(map: ClusterMap | undefined) {
    this.#claims = new Map(map?.partitions.map(({ id }) => [id, undefined]))
  }

  /** The claim with the highest term, or undefined if no reply names a master. */
  claimOf(partition: PartitionId): MasterClaim | undefined {
    return this.#claims.get(partition)
  }

  add(member: MemberId, { condition, mastered, reported }: SurveyAnswer): void {
    this.silent.delete(member)
    this.conditions.set(member, condition)
    for (const confirmed of mastered)
      this.#claim(confirmed.partition, { master: member, term: confirmed.term, confirmed })
    for (const { partition, master, term, arriving = [] } of reported) {
      this.#claim(partition, { master, term })
      if (this.#claims.has(partition)) this.arriving.set(partition, arriving)
    }
  }

  #claim(partition: PartitionId, claim: MasterClaim): void {
    if (this.#claims.has(partition)) this.#claims.set(partition, betterClaim(this.#claims.get(partition), claim))
  }
}

/** The claim with the higher term. A term has only one master, so within a term the master's own word is preferred. */
export function betterClaim(first: MasterClaim | undefined, second: MasterClaim | undefined): MasterClaim | undefined {
  if (first === undefined || second === undefined) return first ?? second
  return second.term > first.term || (second.term === first.term && second.confirmed !== undefined) ? second : first
}

/** The parts of the node that surveys work with. */
export interface SurveysParts {
  readonly cluster: ClusterView
  readonly health: MemberHealth
  readonly relay: MessageRelay
  /**
   * Tells whether this node receives the reports that masters send about their partitions. `PlacementReports`
   * implements it.
   */
  readonly reports: { readonly isListener: boolean }
  readonly source: SurveySource
}

interface Survey {
  readonly id: number
  readonly findings: Findings
  readonly clients: Array<(findings: Findings) => void>
  readonly deadlineMs: number
  askAtMs: number
}

/**
 * Asks the other members about themselves when a client wants a report, and answers their questions (`../DESIGN.md`,
 * "Reports on the whole cluster"). Nothing is sent or kept while no client waits.
 */
export class Surveys {
  readonly #parts: SurveysParts
  readonly #running = new Map<SurveySubject, Survey>()
  /**
   * Starts at a random number. Otherwise a late answer to a request of an earlier process could match a new request.
   */
  #nextId: number

  constructor(parts: SurveysParts, random: Prng) {
    this.#parts = parts
    this.#nextId = random.uint32()
  }

  /** The number of clients that wait. */
  get count(): number {
    let count = 0
    for (const { clients } of this.#running.values()) count += clients.length
    return count
  }

  get nextDeadlineMs(): number {
    if (this.#running.size === 0) return Infinity
    return Math.min(...[...this.#running.values()].map(({ askAtMs }) => askAtMs))
  }

  /**
   * Begins a survey, or joins the one that is running on the same subject. All who wait for it get the same findings.
   * @param answer called once, when all members have answered, or after `SURVEY_MS_MAX` at the latest
   * @param isWanted limits the members that a new survey asks
   */
  ask(
    subject: SurveySubject,
    nowMs: number,
    answer: (findings: Findings) => void,
    isWanted: (member: MemberId) => boolean = () => true
  ): void {
    const { map } = this.#parts.cluster
    const running = this.#running.get(subject)
    if (running !== undefined) return void running.clients.push(answer)
    const survey: Survey = {
      id: this.#nextId++,
      findings: new Findings(map),
      clients: [answer],
      deadlineMs: nowMs + SURVEY_MS_MAX,
      askAtMs: nowMs
    }
    for (const member of map === undefined ? [] : membersToAsk(this.#parts, subject, map, isWanted))
      survey.findings.silent.add(member)
    if (survey.findings.silent.size === 0) this.#end(subject, survey)
    else this.#running.set(subject, survey)
  }

  /** Answers the question of another node. */
  request(from: PeerId, { id, wantsReported }: SurveyRequest): void {
    this.#parts.relay.send([from], { kind: 'survey-reply', id, ...this.#parts.source.surveyAnswer(wantsReported) })
  }

  reply(from: MemberId, reply: SurveyReply): void {
    for (const [subject, survey] of this.#running) {
      if (survey.id !== reply.id || !survey.findings.silent.has(from)) continue
      survey.findings.add(from, reply)
      if (survey.findings.silent.size === 0) this.#end(subject, survey)
    }
  }

  tick(nowMs: number): void {
    if (this.#running.size === 0) return
    for (const [subject, survey] of this.#running) {
      // News of masters is wanted most when a member has just failed, so it does not wait for that member.
      if (subject === 'masters') this.#giveUpOnFailed(survey.findings.silent)
      if (nowMs >= survey.deadlineMs || survey.findings.silent.size === 0) this.#end(subject, survey)
      else if (nowMs >= survey.askAtMs) {
        survey.askAtMs = Math.min(nowMs + ASK_EVERY_MS, survey.deadlineMs)
        this.#askSilent(subject, survey)
      }
    }
  }

  #giveUpOnFailed(silent: Set<MemberId>): void {
    const { health } = this.#parts
    for (const member of silent) if (!health.isPresent(member) || health.isSuspect(member)) silent.delete(member)
  }

  #askSilent(subject: SurveySubject, { id, findings }: Survey): void {
    const { cluster, relay, reports } = this.#parts
    const lacksReports = subject !== 'members' && !reports.isListener
    for (const member of findings.silent) {
      const peer = cluster.peerOf(member)
      const wantsReported = lacksReports && cluster.map?.systemVoters.includes(member) === true
      if (peer !== undefined) relay.send([peer], { kind: 'survey-request', id, wantsReported })
    }
  }

  #end(subject: SurveySubject, { findings, clients }: Survey): void {
    this.#running.delete(subject)
    const {
      cluster: { selfMember },
      source
    } = this.#parts
    if (selfMember !== undefined) findings.add(selfMember, source.surveyAnswer(false))
    for (const answer of clients) answer(findings)
  }
}

/**
 * Lists the voters of the system partition (the cluster map's Raft group) first, because they know all masters. Members
 * later in the list may be cut off by `SURVEY_DIALS_MAX`.
 */
export function membersToAsk(
  { cluster, health }: Pick<SurveysParts, 'cluster' | 'health'>,
  subject: SurveySubject,
  map: ClusterMap,
  isWanted: (member: MemberId) => boolean = () => true
): MemberId[] {
  const holders = new Set([...map.systemVoters, ...map.partitions.flatMap(({ replicas }) => replicas)])
  let dialCount = 0
  return [...new Set([...holders, ...map.members.map(({ id }) => id)])].filter((member) => {
    const peer = cluster.peerOf(member)
    if (peer === undefined || member === cluster.selfMember || !isWanted(member)) return false
    // A member whose disk hangs does not count as present, but it can still answer.
    if (!health.isPresent(member)) return health.isHanging(member) && cluster.isAccepted(peer)
    // While replicas move, the master may be a member that the map no longer lists for the partition. So in a full
    // mesh, all members are asked.
    const isFullMesh = health.isConnected(member) !== undefined
    if (isFullMesh) return true
    if (subject === 'partitions' && !holders.has(member)) return false
    return cluster.isAccepted(peer) || dialCount++ < SURVEY_DIALS_MAX
  })
}
