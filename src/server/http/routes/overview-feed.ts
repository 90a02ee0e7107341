import { stackOf } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import {
  ElectionTracker,
  type Facts,
  RemoteMasterCache,
  type Overview,
  selectMembersToQuery,
  isPlanActive,
  buildOverview,
  surveyedFacts
} from '../../../health/index.ts'
import type { ClusterState, NodeApi, SurveyedMember } from '../../../ports/index.ts'
import { toJson } from '../response/to-json.ts'

/**
 * The base interval at which the node's state is read, in ms. The intervals in this file grow with the cluster's size,
 * to keep the load constant.
 */
const POLL_MS = 100
const POLL_MS_PER_PARTITION = 0.1
/**
 * Health is re-evaluated this often, in ms, for inputs outside the cluster state: readiness, certificates and the age
 * of elections.
 */
const EVALUATE_EVERY_MS = 1000
const EVALUATE_MS_PER_PARTITION = 3
/** The base interval, in ms, at which all members are polled for their status (a survey). */
const SURVEY_EVERY_MS = 2000
const SURVEY_MS_PER_MEMBER = 200
const SURVEY_MS_PER_PARTITION = 10
/** The interval, in ms, at which other members are polled for partition masters that this node may not know of. */
const MASTERS_EVERY_MS = 1000
/**
 * In the first seconds of a failover, this node's view of the cluster is reread and other members are polled this
 * often, in ms.
 */
const FAILOVER_EVERY_MS = 50
/** How often an election in progress is checked for being overdue, in ms. */
const ELECTION_CHECK_MS = 250
/** Masters keep reporting a restarted member as unavailable for up to this many ms after it has caught up. */
const REPORT_LAG_MS = 1500
/** The interval and the timeout, in ms, for polling the coordinator about the progress of a scaling plan. */
const PLAN_EVERY_MS = 1000

/** An overview with its JSON, which all readers share. */
export interface OverviewSnapshot {
  readonly overview: Overview
  readonly json: string
}

/**
 * Receives the cluster overview each time it is recomputed, at least every few seconds. `snapshot` is the same object
 * until something changes, and undefined while the node starts.
 * @param isSettled whether the other members have had enough time to respond, and no election is in progress whose
 * outcome would change the overview
 */
export type OverviewReader = (snapshot: OverviewSnapshot | undefined, isSettled: boolean) => void

interface OverviewSources {
  readonly api: NodeApi
  readonly certificate: () => Facts['certificate']
  readonly log: Logger
}

/**
 * Computes the cluster's health overview once for all subscribed readers, and does nothing while there is no reader
 * (`src/health/DESIGN.md`).
 */
export class OverviewFeed {
  readonly #sources: OverviewSources
  #observer: ClusterObserver | undefined

  constructor(sources: OverviewSources) {
    this.#sources = sources
  }

  /** The last survey, with the figures that change constantly. Empty without a reader. */
  get members(): readonly SurveyedMember[] {
    return this.#observer?.members ?? []
  }

  /**
   * Subscribes `reader` to the cluster overview. It is first called within one polling interval, and never before this
   * method returns.
   * @returns a function that ends the subscription
   */
  subscribe(reader: OverviewReader): () => void {
    const observer = (this.#observer ??= new ClusterObserver(this.#sources))
    observer.readers.add(reader)
    observer.evaluateAtMs = 0
    return () => {
      if (!observer.readers.delete(reader) || observer.readers.size > 0) return
      clearTimeout(observer.timer)
      this.#observer = undefined
    }
  }
}

const aliveIn = (state: ClusterState | undefined): string[] =>
  (state?.members ?? []).flatMap(({ name, health, running }) => (running && health === 'alive' ? name : []))

/** Polls other nodes periodically, with at most one request in flight. */
class PeerPoller {
  #isOpen = false
  #respondedMs = -Infinity

  get hasResponse(): boolean {
    return this.#respondedMs > -Infinity
  }

  /**
   * Sends a new request, unless one is in flight or the last response arrived less than `ageMs` ago.
   * @param send sends the request, and must call `done` when the response arrives
   */
  pollIfOlder(ageMs: number, send: (done: () => void) => void): void {
    if (this.#isOpen || performance.now() - this.#respondedMs < ageMs) return
    this.#isOpen = true
    send(() => {
      this.#isOpen = false
      this.#respondedMs = performance.now()
    })
  }
}

/** Collects the cluster's state and evaluates its health, for as long as any client is subscribed to the overview. */
class ClusterObserver {
  members: readonly SurveyedMember[] = []
  /** The observer ends with its last reader. */
  readonly readers = new Set<OverviewReader>()
  evaluateAtMs = 0
  timer = setTimeout(() => this.#poll(), 0).unref()
  readonly #sources: OverviewSources
  readonly #elections = new ElectionTracker()
  readonly #survey = new PeerPoller()
  readonly #plan = new PeerPoller()
  readonly #masters = new PeerPoller()
  readonly #heard = new RemoteMasterCache()
  #informants: readonly string[] = []
  #isFailover = false
  #surveyed: Facts['surveyed'] = []
  /** The members that were alive at the start of the last completed survey. */
  #surveyedAlive: ReadonlySet<string> = new Set()
  #planWaitsFor = ''
  #state: ClusterState | undefined
  #newsJson = ''
  #isElecting = false
  /**
   * The end of the grace period (`REPORT_LAG_MS`) in which masters may still report a caught-up member's replicas as
   * unavailable. -Infinity if no master does.
   */
  #lagUntilMs = -Infinity
  /**
   * The inputs from which the last overview was built, apart from the cluster state, as JSON, to detect changes. It is
   * emptied to force a rebuild when the cluster state or the masters that other members report have changed.
   */
  #factsJson = ''
  #snapshot: OverviewSnapshot | undefined

  constructor(sources: OverviewSources) {
    this.#sources = sources
  }

  #publish(snapshot: OverviewSnapshot | undefined, isSettled: boolean): void {
    for (const reader of this.readers) reader(snapshot, isSettled)
  }

  #schedulePoll(delayMs: number): void {
    clearTimeout(this.timer)
    if (this.readers.size > 0) this.timer = setTimeout(() => this.#poll(), delayMs).unref()
  }

  #poll(): void {
    const beganMs = performance.now()
    try {
      const state = this.#sources.api.clusterState()
      const partitionCount = state?.partitions.length ?? 0
      if (state !== this.#state || beganMs >= this.evaluateAtMs) {
        this.#evaluate(state, beganMs)
        const everyMs = Math.max(EVALUATE_EVERY_MS, EVALUATE_MS_PER_PARTITION * partitionCount)
        this.evaluateAtMs = beganMs + (this.#isElecting ? ELECTION_CHECK_MS : everyMs)
      }
      this.#schedulePoll(this.#isFailover ? FAILOVER_EVERY_MS : POLL_MS + POLL_MS_PER_PARTITION * partitionCount)
      this.#pollPeers(state)
    } catch (error) {
      // Only log the error: a bug in computing the overview must not stop a node that is serving keys.
      this.#sources.log.error('the overview cannot be computed', { error: stackOf(error) })
      this.#schedulePoll(EVALUATE_EVERY_MS)
      this.#publish(undefined, true)
    }
  }

  /**
   * Whether the last survey included all members that are alive now. A member that has just come back may have found
   * corruption at startup, so the health evaluation needs its response.
   */
  #isSurveyComplete(state: ClusterState | undefined): boolean {
    return aliveIn(state).every((name) => this.#surveyedAlive.has(name))
  }

  #pollPeers(state: ClusterState | undefined): void {
    const { api } = this.#sources
    const { members = [], partitions = [] } = state ?? {}
    const surveyEveryMs = Math.max(
      SURVEY_EVERY_MS,
      SURVEY_MS_PER_MEMBER * members.length,
      SURVEY_MS_PER_PARTITION * partitions.length
    )
    this.#survey.pollIfOlder(this.#isSurveyComplete(state) ? surveyEveryMs : 0, (done) => {
      api.survey({ sections: ['members'] }, (picture) => {
        this.members = picture.members
        this.#surveyed = picture.members.map(surveyedFacts)
        this.#surveyedAlive = new Set(aliveIn(state))
        this.#onResponse(done)
      })
    })
    if (state !== undefined && this.#informants.length > 0) {
      this.#masters.pollIfOlder(this.#isFailover ? FAILOVER_EVERY_MS / 2 : MASTERS_EVERY_MS, (done) => {
        api.survey({ sections: ['masters'], names: this.#informants }, ({ masters: news }) => {
          const newsJson = JSON.stringify(news)
          if (newsJson === this.#newsJson) return done()
          this.#newsJson = newsJson
          this.#heard.record(news, this.#state ?? state)
          this.#factsJson = ''
          this.#onResponse(done)
        })
      })
    }
    if (!isPlanActive(state?.plan)) {
      this.#planWaitsFor = ''
      return
    }
    this.#plan.pollIfOlder(PLAN_EVERY_MS, (done) => {
      api.plan({ partitions: undefined, timeoutMs: PLAN_EVERY_MS }, (response) => {
        this.#planWaitsFor = response.kind === 'plan' ? response.plan.waitingFor : ''
        this.#onResponse(done)
      })
    })
  }

  /**
   * Handles a peer's response. Defers the evaluation to a timer, because the node's state may be half updated during
   * this call.
   */
  #onResponse(done: () => void): void {
    done()
    this.evaluateAtMs = 0
    this.#schedulePoll(0)
  }

  #evaluate(known: ClusterState | undefined, nowMs: number): void {
    if (known !== this.#state) this.#factsJson = ''
    // If the cluster map has changed, apply the other members' reports again, by clearing their cached JSON
    // (`#newsJson`). Reports about partitions that the old map did not have were dropped the first time.
    if (known?.epoch !== this.#state?.epoch) this.#newsJson = ''
    this.#state = known
    const state = known && this.#heard.complete(known)
    const status = this.#sources.api.status()
    if (status === undefined) return this.#publish(undefined, true)
    const { overdue, isInProgress } = this.#elections.update(state, nowMs)
    this.#isElecting = isInProgress
    // Elections count as a failover only while a member is down. During a failover this feed polls faster. Partition
    // splits cause elections too, but may last minutes and do not justify fast polling.
    this.#isFailover = isInProgress && state?.members.some(({ running }) => !running) === true
    this.#informants = state === undefined ? [] : selectMembersToQuery(state)
    const { name, version, clusterName, ready, failedChecks, failureTolerance, clusterVersion } = status
    const { zones = [], machines = [] } = status
    const facts: Facts = {
      status: { name, version, clusterName, ready, failedChecks, failureTolerance, clusterVersion, zones, machines },
      partitioning: { auto: status.partitioning.auto, advice: status.partitioning.advice },
      state,
      overdue,
      surveyed: this.#surveyed,
      planWaitsFor: this.#planWaitsFor,
      certificate: this.#sources.certificate()
    }
    const factsJson = JSON.stringify({ ...facts, state: undefined, overdue: [...overdue] })
    if (factsJson !== this.#factsJson) {
      const overview = buildOverview(facts)
      const json = toJson(overview)
      if (json !== this.#snapshot?.json) this.#snapshot = { overview, json }
      this.#factsJson = factsJson
    }
    if (this.#snapshot?.overview.health.findings.some(({ code }) => code === 'replicas_unavailable') !== true)
      this.#lagUntilMs = -Infinity
    else if (this.#lagUntilMs === -Infinity) this.#lagUntilMs = nowMs + REPORT_LAG_MS
    this.#publish(
      this.#snapshot,
      this.#survey.hasResponse &&
        this.#isSurveyComplete(state) &&
        !isInProgress &&
        nowMs >= this.#lagUntilMs &&
        (this.#plan.hasResponse || !isPlanActive(state?.plan))
    )
  }
}
