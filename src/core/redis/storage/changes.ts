/** Turns the old and new versions of records into the effects that are logged. */
import type { Bucket } from '../../../base/index.ts'
import {
  GARBAGE_ID_BYTES,
  PROGRAM_PART_OVERHEAD_BYTES,
  STRING_TAG,
  VALUE_TYPES
} from '../../../../protocols/kv/index.ts'
import type { ByteString, KeyEffect, TreeEffect, ValueType } from '../../../../protocols/kv/index.ts'
import { bytesOf } from './byte-strings.ts'
import { RecordContent } from './record-content.ts'

/** An immutable version of an existing key. */
export interface Entry {
  readonly type: ValueType
  readonly revision: number
  /** When the key expires, on the Raft log's clock, which may be ahead of real time (`ProgramClock.aheadMs`). */
  readonly expiresAtMs: number | undefined
  /** The key's stored record: a string's value, or the root of a collection's B+trees. */
  readonly content: RecordContent
  /** Set after changes that keep the key's revision (`changeSilently`): the key's version before the first of them. */
  readonly silentSince?: Entry
}

interface Change<Value> {
  readonly before: Value | undefined
  after: Value | undefined
}

interface KeyChange extends Change<Entry> {
  readonly key: ByteString
  /**
   * Several batched commands that change the same key are merged into one change. This lists the revision that each of
   * them gave the key.
   */
  readonly revisions: number[]
}

export const keepsRevision = (before: Entry | undefined, after: Entry | undefined): boolean =>
  after !== undefined && after.revision === before?.revision

/** Whether a key has changed only in ways that keep its revision, and so are invisible to `WATCH` and watchers. */
export const isSilentChange = (before: Entry | undefined, after: Entry | undefined): boolean =>
  after?.silentSince !== undefined && after.silentSince === (before?.silentSince ?? before)

export const keyEffect = (
  key: ByteString,
  before: Entry | undefined,
  after: Entry | undefined,
  revisionOffsets?: Uint8Array
): KeyEffect => ({
  key: bytesOf(key),
  patch: after?.content.patchFrom(before?.content),
  typeTag: after === undefined ? STRING_TAG : VALUE_TYPES.indexOf(after.type),
  expiresAtMs: after?.expiresAtMs,
  keepsRevision: keepsRevision(before, after),
  isSilent: isSilentChange(before, after),
  revisionOffsets
})

/** The effect that sets a key to a string without an expiry, whatever the key holds. */
export const stringEffect = (key: ByteString, value: ByteString, revision: number): KeyEffect =>
  keyEffect(key, undefined, { type: 'string', revision, expiresAtMs: undefined, content: RecordContent.of(value) })

/**
 * Builds the log entry's change (effect) for one B+tree record, usually as a diff against `before`. The exception is a
 * record of the garbage stack, which lists the roots of trees awaiting deletion: it is logged in full. Its old content
 * may differ between replicas, because a replica that has lost a collection's root cannot add that root.
 */
export const treeEffect = (
  id: ByteString,
  before: RecordContent | undefined,
  after: RecordContent | undefined
): TreeEffect => ({ id: bytesOf(id), patch: after?.patchFrom(id.length === GARBAGE_ID_BYTES ? undefined : before) })

/**
 * Whether the watch events of two successive changes differ only in their revisions. Never true for a string, whose
 * event includes its value.
 */
const hasSameEvent = ({ before, after }: KeyChange, next: Entry | undefined): boolean =>
  after !== undefined &&
  after.type !== 'string' &&
  after.type === next?.type &&
  after.expiresAtMs === next.expiresAtMs &&
  !keepsRevision(before, after) &&
  !keepsRevision(after, next)

/**
 * Merges the changes of several Redis calls that run as one batch, so that a record which they change repeatedly is
 * updated only once (`../DESIGN.md`, "Batches").
 */
export class ChangeMerger {
  /** An upper bound on the bytes that the merged changes will take in the Raft log entry. */
  bytes = 0
  readonly #keys: KeyChange[] = []
  readonly #lastByKey = new Map<ByteString, KeyChange>()
  readonly #trees = new Map<Bucket, Map<ByteString, Change<RecordContent>>>()

  addKey(key: ByteString, before: Entry | undefined, after: Entry | undefined, revision: number): void {
    const last = this.#lastByKey.get(key)
    this.bytes +=
      1 + (after?.type === 'string' ? after.content.patchBytesMax(before?.content) : (after?.content.length ?? 0))
    if (last !== undefined && (hasSameEvent(last, after) || isSilentChange(last.before, after))) {
      this.bytes -= last.after?.content.length ?? 0
      last.after = after
      last.revisions.push(revision)
      return
    }
    const change = { key, before, after, revisions: [revision] }
    this.bytes += PROGRAM_PART_OVERHEAD_BYTES.effect + key.length
    this.#keys.push(change)
    this.#lastByKey.set(key, change)
  }

  addTreeRecord(
    bucket: Bucket,
    id: ByteString,
    before: RecordContent | undefined,
    after: RecordContent | undefined
  ): void {
    let changes = this.#trees.get(bucket)
    if (changes === undefined) this.#trees.set(bucket, (changes = new Map<ByteString, Change<RecordContent>>()))
    const last = changes.get(id)
    this.bytes += (after?.length ?? 0) + (last ? -(last.after?.length ?? 0) : PROGRAM_PART_OVERHEAD_BYTES.effect)
    if (last === undefined) changes.set(id, { before, after })
    else last.after = after
  }

  /** @param revision the partition's newest revision after the batch */
  buildEffects(revision: number): { keys: KeyEffect[]; trees: Map<Bucket, TreeEffect[]> } {
    const keys = this.#keys.map(({ key, before, after, revisions }) =>
      keyEffect(key, before, after, Buffer.from(revisions.map((each) => revision - each)))
    )
    const trees = new Map<Bucket, TreeEffect[]>()
    for (const [bucket, changes] of this.#trees) {
      const effects: TreeEffect[] = []
      for (const [id, { before, after }] of changes) if (before !== after) effects.push(treeEffect(id, before, after))
      trees.set(bucket, effects)
    }
    return { keys, trees }
  }
}
