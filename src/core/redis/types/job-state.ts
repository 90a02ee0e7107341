/** What a job queue stores about a job besides its data. Any client can write it, so parsing accepts anything. */
import type { ByteString } from '../../../../protocols/kv/index.ts'

/** The value of a job in the hash `state`, as JSON. Times are in ms. */
export interface JobState {
  readonly addedAt: number
  /** The number of failures at which the job moves to `failed`. */
  readonly attempts: number
  /** The delay after the first failure. */
  readonly backoff: number
  /** The id that the application chose, which other jobs may share. Without one, the job's id is its uid. */
  readonly id?: ByteString | undefined
  readonly group?: ByteString | undefined
  /** The schedule whose next occurrence is added when this job ends. */
  readonly schedule?: ByteString | undefined
  /** The time of the occurrence that this job stands for. */
  readonly scheduledAt?: number | undefined
  /** The partition's `slewEndMs` when that occurrence was computed, if it had one. */
  readonly slewEnd?: number | undefined
  /** The trace context of the call that added the job. */
  readonly carrier?: ByteString | undefined
  /** The job's position in each of its FIFO lists. */
  readonly position?: number | undefined
  readonly failures?: number | undefined
  /** Set once a run has ended without completing the job. */
  readonly hasStarted?: true | undefined
  /** The lease token of the claim that holds the job. */
  readonly token?: ByteString | undefined
  /** The tokens of the last leases that have expired. Each has counted as a failure, which a release undoes. */
  readonly expiredTokens?: readonly ByteString[] | undefined
  /** Set if the job was removed while it ran. It is deleted when that run ends. */
  readonly isRemoved?: true | undefined
  /** The message of the last failure. */
  readonly error?: ByteString | undefined
  /** Set from a job's final failure until a run of `onFailed` has committed. A claim then returns it only for that. */
  readonly isUnhandled?: true | undefined
  /** Why the last run was given up without using an attempt. */
  readonly declined?: ByteString | undefined
}

/** The maximum length of a stored id, group or error message. */
export const STATE_TEXT_BYTES_MAX = 4096

export const asCount = (value: unknown): number | undefined =>
  typeof value === 'number' && Number.isSafeInteger(value) && value >= 0 ? value : undefined

/** An escape in JSON can produce a character that is not a byte. */
export const asBytes = (value: unknown): ByteString | undefined =>
  typeof value === 'string' && value.length <= STATE_TEXT_BYTES_MAX && !/[\u0100-\uffff]/.test(value)
    ? value
    : undefined

export function parseFields<Fields>(text: ByteString): Partial<Record<keyof Fields, unknown>> {
  try {
    return (JSON.parse(text) as object | null) ?? {}
  } catch {
    return {}
  }
}

/** Missing and invalid fields get defaults, with which the job runs once. */
export function parseJobState(text: ByteString): JobState {
  const fields = parseFields<JobState>(text)
  const { expiredTokens } = fields
  return {
    addedAt: asCount(fields.addedAt) ?? 0,
    attempts: asCount(fields.attempts) ?? 1,
    backoff: asCount(fields.backoff) ?? 0,
    id: asBytes(fields.id),
    group: asBytes(fields.group),
    schedule: asBytes(fields.schedule),
    scheduledAt: asCount(fields.scheduledAt),
    slewEnd: asCount(fields.slewEnd),
    carrier: asBytes(fields.carrier),
    position: asCount(fields.position),
    failures: asCount(fields.failures),
    hasStarted: fields.hasStarted === true || undefined,
    token: asBytes(fields.token),
    expiredTokens: Array.isArray(expiredTokens) ? expiredTokens.flatMap((each) => asBytes(each) ?? []) : undefined,
    isRemoved: fields.isRemoved === true || undefined,
    error: asBytes(fields.error),
    isUnhandled: fields.isUnhandled === true || undefined,
    declined: asBytes(fields.declined)
  }
}
