/** Runs read-only programs at a replica, and responds to blocking commands whose wait has timed out. */
import { keyText, toRevision } from '../../../../base/index.ts'
import { bucketOf } from '../../../../core/placement/index.ts'
import { countUnread, ReadClock, runProgram, WorkLimitError } from '../../../../core/redis/index.ts'
import type { Conditions, Host, ProgramTime } from '../../../../core/redis/index.ts'
import { encodeProgramOutput, withExpiry, wordsBytes } from '../../../../../protocols/kv/index.ts'
import type {
  KeysQuery,
  KeyState,
  Program,
  ProgramOutput,
  ProgramResult,
  WaitQuery
} from '../../../../../protocols/kv/index.ts'
import { CANCELLED, failed, isApart, openAppliedKeyspace, ProgramStateReader } from '../../../partitions/index.ts'
import type { PendingRead, PreparedProgram, ReadMoment, RequestQueue } from '../../../partitions/index.ts'
import { ClientRequest } from '../../requests/client-request.ts'
import type { ReadKeyspaceCache } from './read-keyspace-cache.ts'

/**
 * Each turn serves reads only up to a budget in bytes. Read-only Redis commands are also charged for their processor
 * time: this many bytes per unit of `WorkMeter`, which is about 1 µs.
 */
const BYTES_PER_WORK = 128

/** The result of a read for a client of this node. Its output crosses no network, so it is not encoded. */
export interface LocalProgramResult extends ProgramResult {
  readonly decoded: ProgramOutput
}

const LONG_READ = 'a long command runs only at the master'

/**
 * Runs a read-only program on the replica's state, and responds to the pending request `work`.
 * @throws {DiskError | DecodeError}
 */
export function readProgram(
  queue: RequestQueue,
  work: PendingRead,
  program: Program,
  host: Host,
  keyspaces: ReadKeyspaceCache,
  moment: ReadMoment
): void {
  if (work.isCancelled === true) return work.settle(failed('misrouted', CANCELLED))
  const hasScripts = program.scripts.length > 0
  if (hasScripts && queue.isPaused) return work.settle(failed('misrouted', 'the replica rests after a long script'))
  const clock = new ReadClock(readTime(queue, moment))
  const keys = keyspaces.take(queue, program.database, clock)
  const spentBefore = keys.work.spent
  keys.beginProgram(queue.machine.revision, program.bucket)
  const { isAvailable: hasWorker, inlineWorkMax: stepWorkMax } = queue.longPrograms
  const conditions: Conditions = { isLogged: false, freeSpace: 'ample', hasWorker, stepWorkMax }
  let output: ProgramOutput | undefined
  try {
    output = runProgram(program, keys, host, conditions) as ProgramOutput
  } catch (error) {
    if (!(error instanceof WorkLimitError)) throw error
  }
  if (output !== undefined && output.stop === undefined) keyspaces.keep(keys)
  if (hasScripts) queue.countScripts(keys.work.spent - spentBefore)
  queue.countRead(BYTES_PER_WORK * (keys.work.spent - spentBefore))
  if (output !== undefined) respond(queue, work, moment, output, clock.firstExpiryMs)
  else if (!queue.replica.isMaster) work.settle(failed('not_master', LONG_READ, queue.replica.master))
  else
    queue.reads.addLongRead(work, moment, { program, prepare: () => prepareLongRead(queue, work, moment, conditions) })
}

function readTime({ machine: { counts }, timeMs }: RequestQueue, { isLocal }: ReadMoment): ProgramTime {
  const { slewEndMs } = counts
  return { passedMs: isLocal ? timeMs : counts.timeMs, timeMs, aheadMs: Math.max(0, slewEndMs - timeMs), slewEndMs }
}

function prepareLongRead(
  queue: RequestQueue,
  work: PendingRead,
  moment: ReadMoment,
  conditions: Conditions
): PreparedProgram {
  const { timeMs, isTimeKnown } = queue
  return {
    time: readTime(queue, moment),
    conditions,
    isAwaited: () => false,
    finish({ output, firstExpiryMs, counts }) {
      const outcome = output as ProgramOutput
      // The read is linearized at its beginning, so only a key that had expired by then matters. The time may have been
      // logged since, so `respond` cannot tell.
      const mayBeStale = firstExpiryMs !== undefined && (!isTimeKnown || firstExpiryMs <= timeMs)
      const isKilledOrLate = outcome.replies.length === 1 && counts.limitsExceeded.time > 0
      if (mayBeStale && !isKilledOrLate && !moment.isLocal && work.isTimeLogged !== true)
        queue.reads.readAgainAfterTime(work)
      else respond(queue, work, moment, outcome, undefined)
    }
  }
}

/** Responds to a read-only program, unless it has to run again because it may have seen an expired key. */
function respond(
  queue: RequestQueue,
  work: PendingRead,
  { isLocal, ageMsMax }: ReadMoment,
  outcome: ProgramOutput,
  firstExpiryMs: number | undefined
): void {
  queue.countRead(wordsBytes(outcome.replies))
  if (!isLocal && queue.reads.waitsForTime(work, firstExpiryMs)) return
  const revision = toRevision(queue.machine.revision)
  const result: ProgramResult | LocalProgramResult =
    work instanceof ClientRequest
      ? { kind: 'program', revision, output: undefined, hasOffers: false, decoded: outcome }
      : { kind: 'program', revision, output: encodeProgramOutput(outcome), hasOffers: false }
  work.settle({ kind: 'query', result: { kind: 'program', result }, ageMsMax })
}

/**
 * Serves one pass of an optimistic read.
 * @throws {DiskError | DecodeError}
 */
export function readKeyStates(
  queue: RequestQueue,
  work: PendingRead,
  { names, bytesMax }: KeysQuery,
  { isLocal, ageMsMax }: ReadMoment,
  recoveryCount: number
): void {
  const { machine } = queue
  const reader = new ProgramStateReader(machine, 0)
  const passedMs = isLocal ? queue.timeMs : machine.counts.timeMs
  const states: KeyState[] = []
  let bytes = 0
  for (const { name, needsValue } of names) {
    if (!machine.owns(reader.bucketOf(name))) break
    const record = reader.key(name)
    if (record === undefined || (record.expiresAtMs ?? Infinity) <= passedMs) {
      const revision = Math.max(record?.revision ?? 0, reader.tombstone('deletions', name))
      states.push({ exists: false, revision, sizeBytes: undefined, text: undefined })
      continue
    }
    if (!isLocal && queue.reads.waitsForTime(work, record.expiresAtMs)) return
    const sizeBytes = record.typeTag === undefined ? record.sizeBytes : undefined
    const text = needsValue && bytes + (sizeBytes ?? Infinity) <= bytesMax ? record.read() : undefined
    bytes += text?.length ?? 0
    states.push(withExpiry({ exists: true, revision: record.revision, sizeBytes, text }, record.expiresAtMs))
  }
  queue.countRead(bytes + BYTES_PER_WORK * states.length)
  work.settle({ kind: 'query', result: { kind: 'keys', states, revision: machine.revision, recoveryCount }, ageMsMax })
}

/**
 * Responds to the query with which a blocking command, such as `XREAD`, waits for data. The result is "ready" if one of
 * the query's keys exists with a revision above `after`, or if its consumer group has new entries or is gone.
 * @throws {DiskError | DecodeError}
 */
export function endWait({ machine }: RequestQueue, work: PendingRead, query: WaitQuery): void {
  const { database, keys, group, after = -1 } = query
  const isReady =
    isApart(machine, work.bucket, query) ||
    keys.some(({ key }) =>
      group !== undefined
        ? countUnread(openAppliedKeyspace(machine, database), keyText(key), group.name) !== 0
        : (machine.head(bucketOf(key, database), key, database)?.revision ?? -1) > after
    )
  work.settle({ kind: 'query', result: { kind: 'wait', isReady }, ageMsMax: 0 })
}
