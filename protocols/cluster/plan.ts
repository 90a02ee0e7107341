import { assert, DecodeError } from '../types/index.js'
import type { MemberId, Reader, Writer } from '../types/index.js'
import {
  epochFrom,
  fieldSet,
  memberFrom,
  namesByNumber,
  markSeen,
  requireFields,
  writeTruncatedString
} from '../fields.js'
import { REASON_SIZE_BYTES_MAX } from '../limits.js'
import {
  MAP_GROUP_COUNT_MAX,
  PARTITION_REPLICA_COUNT_MAX,
  PLAN_STAGE_COUNT_MAX,
  PLAN_STEP_COUNT_MAX
} from './limits.js'
import { readGroup, readMembers, writeGroup, writeMembers } from './members.js'
import type {
  ClusterShape,
  PlanStage,
  PlanState,
  PlanStep,
  PlanStepKind,
  PlanView,
  ScalePlan
} from './plan-messages.js'

/**
 * Encodes and decodes plans, which change the number of partitions. The cluster map contains a `ScalePlan`, and nodes
 * report a `PlanView`.
 */

const numberByState = {
  none: 1,
  proposed: 2,
  running: 3,
  cancelling: 4,
  done: 5,
  cancelled: 6
} as const satisfies Record<PlanState, number>
const stateByNumber = namesByNumber<PlanState>(numberByState)
const numberByKind = { split: 1, move: 2, merge: 3 } as const satisfies Record<PlanStepKind, number>
const kindByNumber = namesByNumber<PlanStepKind>(numberByKind)
const numberByStage = { waiting: 1, running: 2, done: 3 } as const satisfies Record<PlanStage['state'], number>
const stageByNumber = namesByNumber<PlanStage['state']>(numberByStage)

export function writeShape(
  writer: Writer,
  field: number,
  { partitionCount, replicaCount, groups }: ClusterShape
): void {
  assert(groups.length <= MAP_GROUP_COUNT_MAX, 'more groups than a receiver accepts')
  const begun = writer.begin(field)
  writer.uint(1, partitionCount).uint(2, replicaCount)
  for (const group of groups) writeGroup(writer, 3, group)
  writer.end(begun)
}

const SHAPE_REQUIRED = fieldSet(1, 2)

export function readShape(reader: Reader): ClusterShape {
  let seen = 0
  let partitionCount = 0
  let replicaCount = 0
  const groups: MemberId[][] = []
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0:
        requireFields('cluster shape', seen, SHAPE_REQUIRED)
        return { partitionCount, replicaCount, groups }
      case 1:
        partitionCount = reader.uint()
        break
      case 2:
        replicaCount = reader.uint()
        break
      case 3:
        if (groups.length === MAP_GROUP_COUNT_MAX) throw new DecodeError('too many groups')
        groups.push(readGroup(reader.message()).map(memberFrom))
        continue
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

/** Writes the fields of `ScalePlan`. */
export function writeScalePlan(writer: Writer, plan: ScalePlan): void {
  writer.uint(1, plan.epoch).uint(2, numberByState[plan.state])
  writeShape(writer, 3, plan.from)
  writeShape(writer, 4, plan.to)
  writer.uint(5, plan.stepCount).uint(6, plan.sizeBytes)
  writeTruncatedString(writer, 7, plan.reason, REASON_SIZE_BYTES_MAX)
  if (plan.cancelledByOperator === true) writer.bool(8, true)
}

const SCALE_PLAN_REQUIRED = fieldSet(1, 2, 3, 4, 5, 6, 7)

/**
 * @throws {DecodeError} if the plan is malformed, and also if its state is unknown, because a node must understand the
 * whole cluster map
 */
export function readScalePlan(reader: Reader): ScalePlan {
  let seen = 0
  let epoch = 0
  let state = 0
  let from: ClusterShape | undefined
  let to: ClusterShape | undefined
  let stepCount = 0
  let sizeBytes = 0
  let reason = ''
  let isByOperator = false
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0: {
        requireFields('plan', seen, SCALE_PLAN_REQUIRED)
        const named = stateByNumber[state]
        if (named === undefined || named === 'none' || named === 'proposed' || from === undefined || to === undefined)
          throw new DecodeError(`a cluster map with an incomplete plan, or one in state ${state}`)
        return {
          epoch: epochFrom(epoch),
          state: named,
          from,
          to,
          stepCount,
          sizeBytes,
          reason,
          ...(isByOperator ? { cancelledByOperator: true } : {})
        }
      }
      case 1:
        epoch = reader.uint()
        break
      case 2:
        state = reader.uint()
        break
      case 3:
        from = readShape(reader.message())
        break
      case 4:
        to = readShape(reader.message())
        break
      case 5:
        stepCount = reader.uint()
        break
      case 6:
        sizeBytes = reader.uint()
        break
      case 7:
        reason = reader.string(REASON_SIZE_BYTES_MAX)
        break
      case 8:
        isByOperator = reader.bool()
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}

/** Writes the fields of `PlanView`. */
export function writePlanView(writer: Writer, view: PlanView): void {
  assert(
    view.left.length <= PLAN_STEP_COUNT_MAX && view.stages.length <= PLAN_STAGE_COUNT_MAX,
    'a plan with more steps than a receiver accepts'
  )
  writer.uint(1, numberByState[view.state]).uint(2, view.from).uint(3, view.to).uint(4, view.now)
  writer.uint(5, view.stepsDone).uint(6, view.stepsTotal).uint(7, view.bytesDone).uint(8, view.bytesTotal)
  writeTruncatedString(writer, 9, view.waitingFor, REASON_SIZE_BYTES_MAX)
  writeTruncatedString(writer, 10, view.reason, REASON_SIZE_BYTES_MAX)
  for (const { kind, state, deadlineMs, retries } of view.stages) {
    const begun = writer.begin(11)
    writer.uint(1, numberByKind[kind]).uint(2, numberByStage[state]).uint(3, retries)
    if (deadlineMs !== undefined) writer.uint(4, deadlineMs)
    writer.end(begun)
  }
  for (const { kind, partition, from, to, bytes } of view.left) {
    assert(from.length > 0 && to.length > 0, 'a plan step without source or target replicas')
    const begun = writer.begin(12)
    writer.uint(1, numberByKind[kind]).uint(2, partition).uint(3, bytes)
    writeMembers(writer, 4, from)
    writeMembers(writer, 5, to)
    writer.end(begun)
  }
}

const VIEW_REQUIRED = fieldSet(1, 2, 3, 4, 5, 6, 7, 8, 9, 10)

/**
 * Returns undefined if the plan's state or the kind of a step has an unknown value, sent by a newer version.
 * @throws {DecodeError}
 */
export function readPlanView(reader: Reader): PlanView | undefined {
  const numbers = [0, 0, 0, 0, 0, 0, 0, 0, 0]
  const stages: Array<PlanStage | undefined> = []
  const left: Array<PlanStep | undefined> = []
  let seen = 0
  let waitingFor = ''
  let reason = ''
  for (;;) {
    const field = reader.field()
    if (field === 0) {
      requireFields('plan view', seen, VIEW_REQUIRED)
      const [, state = 0, from = 0, to = 0, now = 0, stepsDone = 0, stepsTotal = 0, bytesDone = 0, bytesTotal = 0] =
        numbers
      const named = stateByNumber[state]
      if (named === undefined || !isKnown(stages) || !isKnown(left)) return undefined
      return {
        state: named,
        from,
        to,
        now,
        stepsDone,
        stepsTotal,
        bytesDone,
        bytesTotal,
        waitingFor,
        reason,
        stages,
        left
      }
    }
    if (field <= 8) numbers[field] = reader.uint()
    else if (field === 9) waitingFor = reader.string(REASON_SIZE_BYTES_MAX)
    else if (field === 10) reason = reader.string(REASON_SIZE_BYTES_MAX)
    else {
      if (field === 11) stages.push(readStage(reader.message(), stages.length))
      else if (field === 12) left.push(readStep(reader.message(), left.length))
      else reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
}

const isKnown = <Part>(parts: ReadonlyArray<Part | undefined>): parts is readonly Part[] => !parts.includes(undefined)

const STAGE_REQUIRED = fieldSet(1, 2, 3)

function readStage(reader: Reader, count: number): PlanStage | undefined {
  if (count === PLAN_STAGE_COUNT_MAX) throw new DecodeError('too many stages of a plan')
  const numbers: Array<number | undefined> = [undefined, 0, 0, 0, undefined]
  let seen = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field > 4) {
      reader.skip()
      continue
    }
    numbers[field] = reader.uint()
    seen = markSeen(seen, field)
  }
  requireFields('plan stage', seen, STAGE_REQUIRED)
  const kind = kindByNumber[numbers[1] ?? 0]
  const state = stageByNumber[numbers[2] ?? 0]
  return kind === undefined || state === undefined
    ? undefined
    : { kind, state, retries: numbers[3] ?? 0, deadlineMs: numbers[4] }
}

const STEP_REQUIRED = fieldSet(1, 2, 3, 4, 5)

function readStep(reader: Reader, count: number): PlanStep | undefined {
  if (count === PLAN_STEP_COUNT_MAX) throw new DecodeError('too many steps of a plan')
  const numbers = [0, 0, 0, 0]
  let from: MemberId[] = []
  let to: MemberId[] = []
  let seen = 0
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field <= 3) numbers[field] = reader.uint()
    else if (field === 4) from = readMembers(reader.message(), PARTITION_REPLICA_COUNT_MAX)
    else if (field === 5) to = readMembers(reader.message(), PARTITION_REPLICA_COUNT_MAX)
    else {
      reader.skip()
      continue
    }
    seen = markSeen(seen, field)
  }
  requireFields('plan step', seen, STEP_REQUIRED)
  if (from.length === 0 || to.length === 0) throw new DecodeError('a plan step without source or target replicas')
  const kind = kindByNumber[numbers[1] ?? 0]
  return kind === undefined ? undefined : { kind, partition: numbers[2] ?? 0, bytes: numbers[3] ?? 0, from, to }
}
