import type { GroupCommit } from './group-commit.js'

/**
 * An open read view of the disk pins the space of overwritten and deleted data. The returned function says whether a
 * view that is opened now has to be abandoned: half of the free space is gone, or the reserve has run out. A view that
 * begins without any free space continues, because little is written then, and it may be the only way to get the data
 * off this disk.
 */
export function monitorFreeSpace(commit: GroupCommit): () => boolean {
  const { freeBytes, freeSpace } = commit
  return () => commit.freeBytes < freeBytes / 2 || (freeSpace !== 'none' && commit.freeSpace === 'none')
}
