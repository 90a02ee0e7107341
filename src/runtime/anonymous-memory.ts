import { readSystemFile } from './system-file.ts'

/**
 * The process's memory that the kernel cannot reclaim, in bytes. Unlike RSS, it excludes LevelDB's mapped tables, which
 * can put a healthy node above its limit. Undefined except on Linux.
 */
export function anonymousMemoryBytes(): number | undefined {
  const kibibytes = /^RssAnon:\s+(\d+) kB$/m.exec(readSystemFile('/proc/self/status'))?.[1]
  return kibibytes === undefined ? undefined : Number(kibibytes) * 1024
}
