import { SYSTEM_PARTITION, unlessUndecodable } from '../../../base/index.ts'
import type { PeerId } from '../../../base/index.ts'
import {
  encodeSides,
  historyChangesKey,
  KEY_PREFIX,
  parseMetaKey,
  sequenceOf
} from '../../../core/disk-format/index.ts'
import type { IntegrityContext } from '../context.ts'

/** The components of the node that own its metadata records. */
export interface RecordOwners extends Pick<IntegrityContext, 'cluster' | 'commit' | 'replicas' | 'doubleBuffer'> {
  readonly peerManager: { remember(peer: PeerId): void }
  readonly watches: { dropChunk(sequence: number, reason: string): void }
}

/**
 * Rewrites a damaged metadata record from memory, or drops it if the node can do without it.
 * @returns false if neither is possible
 */
export function repairMetadataRecord(parts: RecordOwners, key: Uint8Array, reason: string): boolean {
  const { cluster, commit, peerManager, replicas, doubleBuffer, watches } = parts
  commit.afterUrgentFlush(() => {})
  if (key[0] === KEY_PREFIX.historyChanges && key.length === historyChangesKey(0).length) {
    watches.dropChunk(sequenceOf(key), reason)
    return true
  }
  const meta = unlessUndecodable(() => parseMetaKey(key)) // the key itself may be damaged
  switch (meta?.kind) {
    case 'node':
    case 'map':
    case 'bootstrap':
    case 'cluster-version':
      cluster.storeAgain()
      return true
    case 'sides':
      commit.put(key, encodeSides(doubleBuffer.now))
      return true
    case 'peer':
      commit.delete(key) // deleted first, in case the peer is no longer known
      peerManager.remember(meta.peer)
      return true
    case 'watched':
      commit.delete(key) // the record is rewritten while there are watches
      return true
    case 'history-label':
      watches.dropChunk(meta.sequence, reason)
      return true
    case 'log':
      replicas.get(meta.partition)?.writer.dropLogRecord(meta.firstIndex)
      return replicas.get(meta.partition)?.writer.storeAgain() === true
    case 'system-map':
      return replicas.get(SYSTEM_PARTITION)?.writer.storeAgain() === true
    case 'hard-state':
    case 'log-start':
    case 'replica-state':
    case 'session':
      if (meta.kind === 'session') replicas.queue(meta.partition)?.machine.storeSessionsAgain()
      return replicas.get(meta.partition)?.writer.storeAgain() === true
    case 'batch': // every batch rewrites this record
    case 'scrub': // rewritten after each finding
    case 'draft': // deleted with the draft, and not needed at startup
      return true
    default:
      return false
  }
}
