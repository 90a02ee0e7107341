import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Runs `body` under umask 000, so that a file is private only if the code gives it an explicit mode. Child processes
 * inherit the umask.
 */
export async function withoutUmask<Result>(body: () => Result | Promise<Result>): Promise<Result> {
  const before = process.umask(0)
  try {
    return await body()
  } finally {
    process.umask(before)
  }
}

/** The paths below a directory that give other users any permission, sorted. */
export const openPathsIn = (directory: string): string[] =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((path) => (statSync(join(directory, path)).mode & 0o077) !== 0)
    .sort()
