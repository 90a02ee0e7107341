import { spawnSync } from 'node:child_process'
import { appendFileSync, mkdtempSync, rmSync, statfsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * Mounts a new file system of `sizeBytes` in a new directory, and returns the directory. Returns undefined if tests may
 * not mount file systems.
 */
export function mount(sizeBytes: number): string | undefined {
  if (process.platform !== 'linux') return undefined
  const directory = mkdtempSync(join(tmpdir(), 'gokeydb-small-'))
  if (spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${sizeBytes}`, 'tmpfs', directory]).status === 0) return directory
  rmSync(directory, { recursive: true })
  return undefined
}

/**
 * Fills a disk until at most `leftBytes` are free, and returns a function that frees the space again. Free space is
 * measured before each chunk, because a node may be writing to the same disk.
 */
export function takeSpace(directory: string, leftBytes = 0): () => void {
  const file = join(directory, 'other')
  const chunk = Buffer.alloc(1024 * 1024)
  for (;;) {
    const { bavail, bsize } = statfsSync(directory)
    const excessBytes = bavail * bsize - leftBytes
    if (excessBytes <= 0)
      return () => {
        rmSync(file, { force: true })
      }
    try {
      appendFileSync(file, chunk.subarray(0, excessBytes))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
    }
  }
}

export function unmount(directory: string): void {
  spawnSync('umount', ['-l', directory])
  rmSync(directory, { recursive: true, force: true })
}
