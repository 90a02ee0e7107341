import type { GroupCommit } from './group-commit.js'

/**
 * An open read view of the disk keeps the space of all that is overwritten or deleted. The returned function says
 * whether one that is opened now has to be given up: half of the free space is gone, or the reserve has run out. One
 * that begins without any free space goes on, because little is written then, and it may be the only way to get the
 * data off this disk.
 */
export function watchFilling(commit: GroupCommit): () => boolean {
  const { freeBytes, freeSpace } = commit
  return () => commit.freeBytes < freeBytes / 2 || (freeSpace !== 'none' && commit.freeSpace === 'none')
}
