import {
  fileShapeOf,
  judgeFirstFile,
  namedShapeOf,
  runningPlan,
  SETTING_NAMES,
  valuesOf
} from '../../../core/cluster-map/index.ts'
import type { NamedShape, SettingValues } from '../../../core/cluster-map/index.ts'
import type { ClusterMap, FileSettings, SettingEdit, SettingName } from '../../../../protocols/cluster/index.ts'
import type { CoordinatorRpc } from '../../cluster/index.ts'
import { configuredSettings } from '../../cluster/index.ts'
import type { ControlContext } from '../context.ts'
import { NO_FILE } from '../../partitions/index.ts'
import { droppedOutcome, editOutcome } from './edit-outcome.ts'
import type { EditOutcome } from './edit-outcome.ts'
import type { SettingsResponse } from '../coordinator/settings-service.ts'
import type { Timer } from '../../timers.ts'

/** Milliseconds to wait for the coordinator's response. */
const RESPONSE_TIMEOUT_MS = 10_000
/**
 * How often this node checks its copy of the cluster map, in ms, while an edit of its configuration file has not taken
 * effect in the cluster yet.
 */
const CHECK_EVERY_MS = 1000
/** How long to wait before proposing a postponed edit again, in ms. A change of the map ends the wait early. */
const RETRY_MS = 10_000
/**
 * How long to wait before proposing an edit again after the coordinator abandoned the edit's plan, in ms. Only one plan
 * can run at a time, so the pause gives operators a chance to start another.
 */
const RETRY_ABORTED_MS = 60_000

const MESSAGES = {
  accepted: 'the cluster follows an edit of the configuration file',
  waiting:
    'an edit of the configuration file has to wait, and is proposed again until it is followed or a newer request replaces it',
  dropped: 'the cluster does not follow an edit of the configuration file'
} as const satisfies Record<EditOutcome['outcome'], string>

const NO_RESPONSE = 'no coordinator is elected, or it cannot be reached; "gokeydb members" shows which'

/**
 * Proposes the settings that were edited in this node's configuration file to the coordinator, and logs the outcome of
 * each (`src/core/cluster-map/SETTINGS.md`, "Files and commands"). An edit stays open, even across restarts, until its
 * plan is completed or the edit is dropped.
 */
export class ConfigEditProposer {
  readonly #node: ControlContext
  readonly #rpc: CoordinatorRpc<'settings'>
  /** The cluster-wide settings in this node's configuration file. Undefined if this node was started without a file. */
  readonly #file: (Omit<FileSettings, 'edits'> & { readonly values: SettingValues }) | undefined
  #edits: readonly SettingEdit[]
  /** Whether this node is new, and has yet to compare its file with the cluster's settings. */
  #isFirstFile: boolean
  /** For each setting that was edited in the configuration file, the last outcome of the edit that was logged. */
  readonly #outcomes = new Map<SettingName, EditOutcome>()
  /**
   * The cluster map's epoch in the coordinator's last response. Until this node's own map has reached that epoch, no
   * edit of the configuration file is marked completed or proposed again.
   */
  #respondedEpoch = 0
  #requestedMs = -Infinity
  /**
   * Set when the coordinator has abandoned the scaling plan that an edit of the configuration file started: the cluster
   * map epoch of the last such plan, and when this node noticed.
   */
  #aborted: { readonly epoch: number; readonly sinceMs: number } | undefined
  #isSilenceLogged = false
  readonly #timer: Timer

  constructor(node: ControlContext, rpc: CoordinatorRpc<'settings'>) {
    const { origin, clusterName } = node.options
    const file = configuredSettings(origin)
    this.#node = node
    this.#rpc = rpc
    const shape = file && fileShapeOf(file.partitionCount, file.placement)
    this.#file = shape && { ...file, values: valuesOf(shape) }
    this.#edits = file === undefined ? [] : (node.boot.node.edits ?? [])
    const { memberId, isJoining } = node.boot.node
    this.#isFirstFile = file !== undefined && (memberId === undefined || isJoining)
    node.timers.poll((nowMs) => {
      if (shape !== undefined && this.#isFirstFile) this.#compareFirstFile(shape, nowMs)
    })
    this.#timer = node.timers.add('propose edits of the file', (nowMs) => this.#propose(nowMs))
    if (this.#edits.length > 0) this.#timer.start(node.turn.nowMs)
    if (file !== undefined) this.#reportName(clusterName)
  }

  /**
   * Warns if the configuration file's cluster name (`value`) differs from the actual name, which cannot change. New
   * nodes could not join with that file.
   */
  #reportName(value: string): void {
    const kept = this.#node.cluster.map?.clusterName
    if (kept === undefined || kept === value) return
    const detail = `a cluster keeps the name with which it was bootstrapped; this node stays a member, but a new node cannot join with this file: set cluster.name to ${kept} again`
    this.#node.log.warn(MESSAGES.dropped, { setting: 'name', value, outcome: 'dropped', detail })
  }

  /**
   * Why the cluster does not apply an edit of this node's configuration file, as text for operators. Undefined if the
   * cluster applies the edits, or if the coordinator has not responded yet.
   */
  get rejection(): string | undefined {
    const { map } = this.#node.cluster
    const present = this.#outcomes.size === 0 || map === undefined ? undefined : valuesOf(namedShapeOf(map))
    return [...this.#outcomes].find(
      ([setting, { outcome }]) => outcome !== 'accepted' && present?.[setting] !== this.#file?.values[setting]
    )?.[1].detail
  }

  #propose(nowMs: number): void {
    const file = this.#file
    if (file === undefined) return
    if (this.#edits.length > 0) this.#timer.start(nowMs + CHECK_EVERY_MS)
    const { map, selfMember } = this.#node.cluster
    if (selfMember === undefined || map === undefined || map.epoch < this.#respondedEpoch) return
    if (this.#edits.every(({ before }) => before.length === 0) && !this.#isRetryDue(map, file.values, nowMs)) return
    this.#timer.stop()
    this.#requestedMs = nowMs
    const { values, ...settings } = file
    this.#rpc.request({ file: { ...settings, edits: this.#edits } }, RESPONSE_TIMEOUT_MS, nowMs, (response) => {
      this.#timer.start(nowMs + CHECK_EVERY_MS)
      if (response !== undefined) this.#onResponse(response, values)
      else if (!this.#isSilenceLogged)
        this.#node.log.warn('an edit of the configuration file has no response yet, and is proposed again', {
          reason: NO_RESPONSE
        })
      this.#isSilenceLogged = response === undefined
    })
  }

  /** Once this node is a member, turns the settings that only its file has into edits, and logs other differences. */
  #compareFirstFile(file: NamedShape, nowMs: number): void {
    const { cluster, log } = this.#node
    const { map, selfMember } = cluster
    if (selfMember === undefined || map === undefined) return
    this.#isFirstFile = false
    const [values, present] = [valuesOf(file), valuesOf(namedShapeOf(map))]
    if (SETTING_NAMES.every((setting) => values[setting] === present[setting])) return
    this.#rpc.request({ file: undefined }, RESPONSE_TIMEOUT_MS, nowMs, (response) => {
      this.#isFirstFile = response === undefined
      if (response === undefined) return
      for (const setting of SETTING_NAMES) {
        const verdict = judgeFirstFile(map, response.requests, file, setting)
        if (verdict === 'same' || this.#edits.some((edit) => edit.setting === setting)) continue
        const value = values[setting]
        if (verdict === 'edited') {
          this.#keep([...this.#edits, { setting, before: [NO_FILE] }])
          this.#timer.start(nowMs)
        } else {
          const { detail } = droppedOutcome(response.requests, setting, value, verdict.reason)
          log.warn("this new node's configuration file differs from the cluster", { setting, value, detail })
        }
      }
    })
  }

  /**
   * Forgets the edits of the configuration file that the coordinator has accepted and that this node's cluster map
   * shows as fully applied. Returns whether to propose the remaining edits again now.
   */
  #isRetryDue(map: ClusterMap, values: SettingValues, nowMs: number): boolean {
    const { health, log } = this.#node
    if (runningPlan(map) !== undefined) return false
    const present = valuesOf(namedShapeOf(map))
    const completed = this.#edits.filter(
      ({ setting }) => this.#outcomes.get(setting)?.outcome === 'accepted' && present[setting] === values[setting]
    )
    for (const { setting } of completed)
      log.info('an edit of the configuration file has been fully applied', { setting, value: values[setting] })
    if (completed.length > 0) this.#keep(this.#edits.filter((edit) => !completed.includes(edit)))
    if (this.#edits.length === 0) return false
    const { plan } = map
    const abandoned =
      plan?.state === 'cancelled' && plan.cancelledByOperator !== true
        ? valuesOf(namedShapeOf(map, plan.to))
        : undefined
    const givenUp = this.#edits.filter(
      ({ setting }) => abandoned?.[setting] === values[setting] && present[setting] !== values[setting]
    )
    if (plan === undefined || givenUp.length === 0)
      return map.epoch > this.#respondedEpoch || nowMs >= this.#requestedMs + RETRY_MS
    if (this.#aborted?.epoch !== plan.epoch) {
      this.#aborted = { epoch: plan.epoch, sinceMs: nowMs }
      for (const { setting } of givenUp)
        this.#report(setting, values, {
          outcome: 'waiting',
          detail: `${plan.reason}; it is proposed again once no member is missing`,
          isWarning: true
        })
    }
    return (
      nowMs >= Math.max(this.#aborted.sinceMs + RETRY_ABORTED_MS, this.#requestedMs + RETRY_MS) &&
      map.members.every(({ id }) => health.isPresent(id))
    )
  }

  #onResponse(response: SettingsResponse, values: SettingValues): void {
    this.#respondedEpoch = response.epoch
    for (const { setting } of this.#edits)
      this.#report(setting, values, editOutcome(response, setting, values[setting], this.#node.options.name))
    const open = this.#edits.filter(({ setting }) => this.#outcomes.get(setting)?.outcome !== 'dropped')
    if (open.length < this.#edits.length || open.some(({ before }) => before.length > 0))
      this.#keep(open.map(({ setting }) => ({ setting, before: [] })))
  }

  #report(setting: SettingName, values: SettingValues, found: EditOutcome): void {
    const { outcome, detail, isWarning } = found
    if (this.#outcomes.get(setting)?.detail === detail) return
    this.#outcomes.set(setting, found)
    this.#node.log[isWarning ? 'warn' : 'info'](MESSAGES[outcome], { setting, value: values[setting], outcome, detail })
  }

  #keep(edits: readonly SettingEdit[]): void {
    this.#edits = edits
    this.#node.cluster.record.update({ edits })
  }
}
