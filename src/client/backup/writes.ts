/** The transactions of a restore. Each has checks that make a late copy of it fail (`DESIGN.md`, "Restore"). */
import { isUtf8 } from 'node:buffer'
import { GoKeyDbError } from '../database/index.js'
import { parseObject } from '../http/index.js'
import { TRANSACTION_OPERATION_COUNT_MAX } from '../../../protocols/kv/index.js'
import type { SavedKey } from '../../../protocols/kv/index.js'
import type { Cluster } from './cluster.js'
import { BackupError, messageOf } from './errors.js'
import { shaped } from './format.js'
import { inGroups } from './key-streams.js'
import type { GroupLimits } from './key-streams.js'
import type { KeyName } from './lost-keys.js'

/** The keys of one transaction must share a bucket and a database. With its last value, one has at most 1.25 MiB. */
const TRANSACTION: GroupLimits = {
  sizeBytesTarget: 256 * 1024,
  countMax: TRANSACTION_OPERATION_COUNT_MAX,
  belongTogether: (one, next) => one.bucket === next.bucket && one.database === next.database
}
/**
 * Transactions that arrive together share a log entry and an fsync. More than this would only wait at the master, and
 * be refused as overload.
 */
const RUNNING_COUNT_MAX = 32
const RUNNING_BYTES_MAX = 2 * 1024 * 1024
/**
 * A check fails after a lost answer, or if its key has just expired. If that happens this often in a row, a client is
 * writing.
 */
const ATTEMPTS_MAX = 32

/** For messages. */
export const keyName = ({ key, database }: KeyName): string =>
  `${isUtf8(key) ? JSON.stringify(Buffer.from(key).toString()) : `0x${Buffer.from(key).toString('hex')}`} of database ${database}`

/** The index of the check that has failed, and the revision of its key, which is 0 if the key is absent. */
interface Conflict {
  readonly check: number
  readonly revision: number
}

/** Sends a transaction. @returns undefined if it is committed @throws {GoKeyDbError} */
export async function post(cluster: Cluster, json: string): Promise<Conflict | undefined> {
  const { status, body } = await cluster.ask({
    method: 'POST',
    path: '/v1/batch',
    headers: { 'content-type': 'application/json' },
    body: json,
    effect: 'repeatable',
    answerCodes: ['condition_failed']
  })
  if (status !== 412) return undefined
  const conflict = shaped<Conflict>(parseObject(body), ['check', 'revision'])
  if (conflict === undefined) throw new BackupError('the answer is not that of a GoKeyDB node; check the address')
  return conflict
}

/**
 * Base64 even for text: its size is known, whereas JSON's escapes make a value of control characters six times as long.
 */
const base64 = (bytes: Uint8Array): string => (bytes as Buffer).toString('base64')

const keyJson = ({ key }: SavedKey): string => `"keyEncoding":"base64","key":"${base64(key)}"`

const operationJson = (saved: SavedKey): string =>
  saved.value === undefined
    ? `{"op":"delete",${keyJson(saved)}}`
    : `{"op":"set",${keyJson(saved)},"encoding":"base64","value":"${base64(saved.value)}"${saved.expiresAtMs === undefined ? '' : `,"expiresAt":${saved.expiresAtMs}`}}`

function ignoreLostValue(error: unknown): void {
  if (!(error instanceof GoKeyDbError && error.code === 'value_lost')) throw error
}

/**
 * Commits operations on `keys`, under the check that one of them has its present revision, or else that all are absent.
 */
async function commit(
  cluster: Cluster,
  keys: readonly SavedKey[],
  operationsJson: string,
  mayExist: boolean
): Promise<void> {
  const first = keys[0] as SavedKey
  /** A key that exists, if one is known. */
  let guard: { readonly saved: SavedKey; readonly revision: number } | undefined
  const attempt = async (operations: string): Promise<boolean> => {
    const checked = guard === undefined ? keys : [guard.saved]
    const condition = guard === undefined ? '"absent":true' : `"revision":${guard.revision}`
    const checks = checked.map((saved) => `{${keyJson(saved)},${condition}}`).join(',')
    const conflict = await post(cluster, `{"db":${first.database},"checks":[${checks}],"operations":[${operations}]}`)
    if (conflict === undefined) return true
    guard =
      conflict.revision === 0 ? undefined : { saved: checked[conflict.check] ?? first, revision: conflict.revision }
    return false
  }
  // Finds the guard without sending the values, and is not logged.
  if (mayExist) await attempt(`{"op":"get",${keyJson(first)}}`).catch(ignoreLostValue)
  try {
    for (let count = 0; count < ATTEMPTS_MAX; count++) if (await attempt(operationsJson)) return
  } catch (error) {
    ignoreLostValue(error)
    // A key that has lost its revision too allows no check, and can only be overwritten.
    await post(cluster, `{"db":${first.database},"operations":[${operationsJson}]}`)
    return
  }
  throw new BackupError(`the key ${keyName(guard?.saved ?? first)} keeps changing; stop the clients that write`)
}

/** Transactions that run together. After the first failure no further one begins. */
export class Writes {
  readonly #cluster: Cluster
  readonly #mayExist: boolean
  #count = 0
  #sizeBytes = 0
  /** Never a `GoKeyDbError`, which a walk would take for a lost export, and begin again although the time is over. */
  #failure: BackupError | undefined
  #wake = (): void => {}

  /** `mayExist` says whether the cluster is likely to have the keys already. It matters only for speed. */
  constructor(cluster: Cluster, { mayExist }: { readonly mayExist: boolean }) {
    this.#cluster = cluster
    this.#mayExist = mayExist
  }

  /**
   * Begins to set the keys, and to delete those without a value, as soon as there is capacity.
   * @throws {BackupError} if an earlier write has failed
   */
  async add(keys: readonly SavedKey[]): Promise<void> {
    for (const group of inGroups(keys, TRANSACTION)) {
      const json = group.map(operationJson).join(',')
      await this.#until(
        () =>
          this.#count === 0 || (this.#count < RUNNING_COUNT_MAX && this.#sizeBytes + json.length <= RUNNING_BYTES_MAX)
      )
      this.#count++
      this.#sizeBytes += json.length
      void commit(this.#cluster, group, json, this.#mayExist)
        .catch((cause: unknown) => {
          this.#failure ??= new BackupError(messageOf(cause), { cause })
        })
        .finally(() => {
          this.#count--
          this.#sizeBytes -= json.length
          this.#wake()
        })
    }
  }

  /** Waits for all writes. @throws {BackupError} if one has failed */
  end(): Promise<void> {
    return this.#until(() => this.#count === 0)
  }

  async #until(condition: () => boolean): Promise<void> {
    while (!condition())
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    if (this.#failure !== undefined) throw this.#failure
  }
}
