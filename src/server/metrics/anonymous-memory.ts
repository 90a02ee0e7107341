import { readFileSync } from 'node:fs'

/**
 * The bytes of this process that the kernel cannot reclaim. The resident memory also has LevelDB's mapped tables, with
 * which a healthy node can be above its limit. Undefined except on Linux.
 */
export function anonymousMemoryBytes(): number | undefined {
  try {
    const kibibytes = /^RssAnon:\s+(\d+) kB$/m.exec(readFileSync('/proc/self/status', 'latin1'))?.[1]
    return kibibytes === undefined ? undefined : Number(kibibytes) * 1024
  } catch {
    return undefined
  }
}
