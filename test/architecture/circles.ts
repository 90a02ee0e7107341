import { posix } from 'node:path'

/** The file that a relative import in `path` refers to. */
export function targetOf(path: string, specifier: string, files: ReadonlyMap<string, string>): string {
  const target = posix.join(posix.dirname(path), specifier.replace(/\.js$/, '.ts'))
  return files.has(`${target}x`) ? `${target}x` : target
}

/**
 * Finds import cycles. Repeatedly removes each file that imports no remaining file, or that no remaining file imports.
 * What is left are the cycles, and the files on a path from one cycle to another.
 * @param imports for each file, the files that it imports, including type-only imports
 * @returns for each remaining file, the remaining files that it imports
 */
export function findCircles(imports: ReadonlyMap<string, readonly string[]>): Map<string, readonly string[]> {
  let left = new Map(imports)
  for (;;) {
    const imported = new Set([...left.values()].flat())
    const next = new Map<string, readonly string[]>()
    for (const [path, targets] of left) {
      const remaining = targets.filter((target) => left.has(target))
      if (remaining.length > 0 && imported.has(path)) next.set(path, remaining)
    }
    if (next.size === left.size) return next
    left = next
  }
}
