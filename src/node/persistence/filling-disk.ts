import type { GroupCommit } from './group-commit.js'

/**
 * Returns a function that says whether a read view of the disk that is opened now has to be abandoned. An open view
 * keeps overwritten and deleted data on the disk. It has to be abandoned once half of the free space is gone, or the
 * reserve has run out. A view that is opened without any free space may continue, because little is written then, and
 * the view may be the only way to get the data off this disk.
 */
export function monitorFreeSpace(commit: GroupCommit): () => boolean {
  const { freeBytes, freeSpace } = commit
  return () => commit.freeBytes < freeBytes / 2 || (freeSpace !== 'none' && commit.freeSpace === 'none')
}
