import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { cpus, release, totalmem } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The project's directory, seen from `dist/test/bench`. */
export const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
/** Ignored by git. */
const RESULTS = 'bench-results'

/** The metadata in a results file: enough to judge the results and to repeat the run. */
export interface Provenance {
  readonly name: string
  readonly date: string
  /** Undefined if this is not a git clone, or if git is missing. */
  readonly commit: string | undefined
  /** Whether the measured code may differ from that commit, because files known to git were changed. */
  readonly isDirty: boolean | undefined
  readonly machine: {
    readonly cpu: string
    readonly cores: number
    readonly memoryMib: number
    readonly kernel: string
    readonly node: string
  }
}

/**
 * Writes `NAME.json` and, beside it, one `NAME-PLOT.svg` for each plot. Existing files are overwritten.
 * @param plots SVGs by name
 * @param directory by default the project's `bench-results`, whatever the working directory is
 * @returns path of the JSON file
 */
export function writeResults(
  name: string,
  results: unknown,
  plots: Readonly<Record<string, string>> = {},
  directory = join(ROOT, RESULTS)
): string {
  mkdirSync(directory, { recursive: true })
  for (const [plot, svg] of Object.entries(plots)) writeFileSync(join(directory, `${name}-${plot}.svg`), svg)
  const path = join(directory, `${name}.json`)
  writeFileSync(path, `${JSON.stringify({ ...provenanceOf(name), results }, undefined, 2)}\n`)
  return path
}

/** What `writeResults` has last written under this name. Undefined if there is no such file. */
export function readResults(name: string): unknown {
  const path = join(ROOT, RESULTS, `${name}.json`)
  return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as { results: unknown }).results : undefined
}

export function provenanceOf(name: string): Provenance {
  const changed = git('status', '--porcelain', '--untracked-files=no', '--', '.', ':!docs', ':!README.md')
  return {
    name,
    date: new Date().toISOString(),
    commit: git('rev-parse', 'HEAD'),
    isDirty: changed === undefined ? undefined : changed !== '',
    machine: {
      cpu: cpus()[0]?.model.trim() ?? 'unknown',
      cores: cpus().length,
      memoryMib: Math.round(totalmem() / 1024 ** 2),
      kernel: release(),
      node: process.version
    }
  }
}

function git(...words: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync('git', words, { cwd: ROOT, encoding: 'utf8' })
  return status === 0 ? stdout.trim() : undefined
}
