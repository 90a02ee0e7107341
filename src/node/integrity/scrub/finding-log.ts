import { keyText } from '../../../base/index.ts'
import type { Bucket } from '../../../base/index.ts'
import { ALL_BUCKETS } from '../../../core/disk-format/index.ts'
import { SCRUB_FINDING_COUNT_MAX, SCRUB_RECORD_SIZE_BYTES_MAX } from '../../../../protocols/cluster/index.ts'
import type { ScrubFinding, ScrubProgress } from '../../../../protocols/cluster/index.ts'
import type { IntegrityContext } from '../context.ts'
import { DAMAGED, DIFFERS, OWN_RECORDS } from './ledger.ts'
import type { ScrubLedger } from './ledger.ts'

const LOST = 'no replica has a good copy'
/** A finding's `reason` is cut to this many characters, so that the longest list of findings fits into a frame. */
const REASON_LENGTH_MAX = 160

/** The most recent findings of this process's scrubber, for `gokeydb scrub`. */
export class ScrubFindingLog {
  readonly #node: IntegrityContext
  readonly #ledger: ScrubLedger
  /** The problems that the scrub has found, each with the time of its discovery, oldest first. */
  readonly #found = new Map<string, { readonly finding: ScrubFinding; readonly atMs: number }>()
  /** How many of the scrub's findings were dropped because this log was full, and when the newest of them was found. */
  #dropped = { count: 0, atMs: -Infinity }

  constructor(node: IntegrityContext, ledger: ScrubLedger) {
    this.#node = node
    this.#ledger = ledger
  }

  /**
   * Records a problem that the scrub has found, and replaces any earlier one of the same kind about the same record or
   * bucket.
   */
  add({ kind, state, bucket, record, reason }: ScrubFinding): void {
    const name = nameOf(kind, bucket, record) + (bucket === undefined ? reason : '')
    this.#found.delete(name)
    if (state === 'lost') return // `RecordRepairer` tracks lost records
    // Copy the key: it is a view into a larger read buffer, which it would keep in memory.
    const key = record && Uint8Array.from(record.subarray(0, SCRUB_RECORD_SIZE_BYTES_MAX))
    const finding = { kind, state, bucket, record: key, reason: reason.slice(0, REASON_LENGTH_MAX) }
    this.#found.set(name, { finding, atMs: this.#node.turn.nowMs })
    for (const [oldest, { atMs }] of this.#found) {
      if (this.#found.size <= SCRUB_FINDING_COUNT_MAX) return
      this.#found.delete(oldest)
      this.#dropped = { count: this.#dropped.count + 1, atMs }
    }
  }

  /** Resets the count of dropped findings for a new scrub run. */
  beginRun(): void {
    this.#dropped = { count: 0, atMs: -Infinity }
  }

  /** Lists all lost records, then the other findings since `sinceMs`, each with its current repair state. */
  since(sinceMs: number): Pick<ScrubProgress, 'findings' | 'omittedCount'> {
    const all = new Map<string, ScrubFinding>()
    for (const { bucket, key } of this.#node.repairs.lostIn(ALL_BUCKETS)) {
      const record = key.subarray(0, SCRUB_RECORD_SIZE_BYTES_MAX)
      all.set(nameOf('damaged', bucket, record), { kind: 'damaged', state: 'lost', bucket, record, reason: LOST })
    }
    for (const [name, { finding, atMs }] of this.#found) {
      if (atMs < sinceMs || all.has(name)) continue
      const isOpen = this.#ledger.has(finding.bucket ?? OWN_RECORDS, finding.kind === 'damaged' ? DAMAGED : DIFFERS)
      all.set(name, isOpen ? finding : { ...finding, state: 'repaired' })
    }
    const findings = [...all.values()].slice(0, SCRUB_FINDING_COUNT_MAX)
    const droppedCount = this.#dropped.atMs >= sinceMs ? this.#dropped.count : 0
    return { findings, omittedCount: all.size - findings.length + droppedCount }
  }
}

const nameOf = (kind: ScrubFinding['kind'], bucket: Bucket | undefined, record: Uint8Array | undefined): string =>
  `${kind} ${bucket} ${record === undefined ? '' : keyText(record)}`
