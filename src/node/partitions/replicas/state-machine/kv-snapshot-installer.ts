import { assert, DecodeError, emptySlice, toBucket, toRevision } from '../../../../base/index.ts'
import { decodeSession, isValueRecord, KvState } from '../../../../core/kv/index.ts'
import type { WriteBuffer, Session } from '../../../../core/kv/index.ts'
import {
  bucketOfDataKey,
  DATA_KEY_OVERHEAD_BYTES,
  isDataKey,
  parseMetaKey,
  verifiedPayload
} from '../../../../core/disk-format/index.ts'
import { bucketOf } from '../../../../core/placement/index.ts'
import type { SnapshotHeader } from '../../../../../protocols/snapshot/index.ts'
import type { KvMachineCore, SnapshotInstaller } from './machine.ts'
import type { SliceChanger } from './slice-changer.ts'

type KvMachine = KvMachineCore & { readonly sliceChanger: SliceChanger; shouldSkip: unknown }

/** The part of a snapshot that has arrived so far. */
interface IncomingSnapshot {
  readonly keyCounts: number[]
  readonly sessions: Session[]
  /** Bytes of the keys and values that have arrived in this snapshot so far. */
  bytes: number
  /** The state built from the snapshot that is being installed. Undefined until the snapshot is complete. */
  state: KvState | undefined
}

/** Builds the state of a partition with keys from a snapshot. */
export class KvSnapshotInstaller implements SnapshotInstaller {
  readonly #machine: KvMachine
  readonly #writeBuffer: WriteBuffer
  #arriving: IncomingSnapshot | undefined

  constructor(machine: KvMachine, writeBuffer: WriteBuffer) {
    this.#machine = machine
    this.#writeBuffer = writeBuffer
  }

  /** Bytes of the keys and values of the snapshot that is arriving, or 0 if none is. */
  get arrivedBytes(): number {
    return this.#arriving?.bytes ?? 0
  }

  beginInstall({ slice: arriving }: SnapshotHeader, keepsState: boolean): void {
    const machine = this.#machine
    assert(
      arriving !== undefined,
      'the snapshot receiver has already rejected any header that lacks the buckets of this partition'
    )
    this.#arriving = { keyCounts: [...emptySlice(arriving.range).keyCounts], sessions: [], bytes: 0, state: undefined }
    if (keepsState) return
    machine.discard()
    // The absorbed partitions have ended, even if the state that absorbed them is dropped here.
    machine.sliceChanger.forgetAbsorbed()
    // The bucket ranges of the old state and of the snapshot begin with the same bucket. The empty state created here
    // covers both ranges, because the data in all those buckets must be deleted.
    const { first, last } = machine.slice.range
    machine.state = new KvState({
      revision: toRevision(0),
      slice: emptySlice({ first, last: toBucket(Math.max(last, arriving.range.last)) }),
      sessions: [],
      bucketOf
    })
    machine.onSliceChanged()
  }

  installRecord(key: Uint8Array, value: Uint8Array): void {
    const arriving = this.#arriving
    assert(arriving !== undefined, 'the records of a snapshot follow its header')
    if (isDataKey(key)) {
      const at = bucketOfDataKey(key) - this.#machine.state.counts.first
      const count = arriving.keyCounts[at]
      if (count === undefined) throw this.#foreign()
      if (isValueRecord(key, DATA_KEY_OVERHEAD_BYTES)) arriving.keyCounts[at] = count + 1
      arriving.bytes += key.length + value.length
      return
    }
    const meta = parseMetaKey(key)
    if (meta.kind !== 'session' || meta.partition !== this.#machine.partition) throw this.#foreign()
    arriving.sessions.push(decodeSession(meta.peer, verifiedPayload(key, value)))
  }

  #foreign(): DecodeError {
    return new DecodeError(`a snapshot of partition ${this.#machine.partition} carries a foreign record`)
  }

  checkInstall({ revision, keyCount, slice }: SnapshotHeader): void {
    const arriving = this.#arriving
    assert(slice !== undefined && arriving !== undefined, 'the end of a snapshot follows its header')
    const { keyCounts, sessions } = arriving
    const arrivedCount = keyCounts.reduce((sum, count) => sum + count, 0)
    if (keyCount !== arrivedCount)
      throw new DecodeError(
        `a snapshot of partition ${this.#machine.partition} announced ${keyCount} keys and carried ${arrivedCount}`
      )
    arriving.state = new KvState({ revision, slice: { ...slice, keyCounts }, sessions, bucketOf })
  }

  finishInstall(): void {
    const machine = this.#machine
    const state = this.#arriving?.state
    assert(state !== undefined, 'finishInstall was called without a checked snapshot')
    const { origins } = machine
    const { first, last } = machine.slice.range
    machine.discard()
    this.#arriving = undefined
    machine.shouldSkip = undefined
    machine.skippedBuckets.clear()
    machine.state = state
    // Mark the client sessions of the old and the new partition state as changed, so that `store` writes the new ones
    // and deletes those that only the old state had.
    for (const peer of [...origins, ...machine.origins]) machine.changedSessions.add(peer)
    this.#writeBuffer.replaceBuckets({ first, last: toBucket(Math.max(last, machine.slice.range.last)) })
    machine.onSliceChanged()
  }

  endInstall(): void {
    this.#arriving = undefined
  }
}
