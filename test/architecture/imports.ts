import { posix } from 'node:path'
import {
  layerOf,
  IMPURE_EXCEPTIONS,
  IMPURE_NAMES,
  isNodeEntryFile,
  isPublicFile,
  moduleOf,
  RULES,
  WALL_CLOCK_FILES
} from './layers.ts'
import type { ModuleRules } from './layers.ts'
import { scanSource } from './syntax.ts'
import type { NameUse, Specifier } from './syntax.ts'

const RESTRICTED_NAMES = new Set([...IMPURE_NAMES, 'Math'])

/** One violated rule. */
export interface Violation {
  readonly path: string
  readonly line: number
  readonly rule:
    | 'layer'
    | 'entry-file'
    | 'package'
    | 'purity'
    | 'wall-clock'
    | 'missing'
    | 'extension'
    | 'computed'
    | 'harness'
    | 'unknown-module'
  readonly message: string
}

/**
 * Checks the imports of every file against the rules in `layers.ts`. Keys are paths from the root
 * (`src/core/kv/index.ts`), values are the sources.
 */
export function checkImports(files: ReadonlyMap<string, string>): Violation[] {
  return [...files].flatMap(([path, source]) => checkFile(path, source, files))
}

/** The file that a relative import in `path` refers to. */
const targetOf = (path: string, specifier: string): string => posix.join(posix.dirname(path), specifier)

/** `entry` and all files that it imports, directly or through others. Imports of types count too. */
export function findReachableFiles(entry: string, files: ReadonlyMap<string, string>): string[] {
  const reached = new Set([entry])
  for (const path of reached) {
    for (const { text } of scanSource(path, files.get(path) ?? '', new Set()).specifiers)
      if (text?.startsWith('.') === true) reached.add(targetOf(path, text))
  }
  return [...reached]
}

/** One line for each violation, for a failed test. */
export const formatViolations = (violations: readonly Violation[]): string =>
  violations.map(({ path, line, rule, message }) => `${path}:${line} [${rule}] ${message}`).join('\n')

type Report = (line: number, rule: Violation['rule'], message: string) => void

function checkFile(path: string, source: string, files: ReadonlyMap<string, string>): Violation[] {
  const violations: Violation[] = []
  const report: Report = (line, rule, message) => {
    violations.push({ path, line, rule, message })
  }
  const module = moduleOf(path)
  const rules = module === undefined ? undefined : RULES[module]
  if (module !== 'test' && rules === undefined) {
    report(
      1,
      'unknown-module',
      `lies in no known module; put it into one, or add the module "${module ?? ''}" to test/architecture/layers.ts`
    )
    return violations
  }
  if (module === 'node' && layerOf(path) === undefined) {
    report(
      1,
      'unknown-module',
      'lies in no known subsystem of src/node; put it into one, or add the subsystem to NODE_SUBSYSTEMS in test/architecture/layers.ts'
    )
  }
  const { specifiers, uses } = scanSource(path, source, RESTRICTED_NAMES)
  for (const specifier of specifiers) checkSpecifier(path, specifier, rules, files, report)
  if (rules?.pure === true) checkPurity(uses, IMPURE_EXCEPTIONS[path] ?? [], report)
  else if (path.startsWith('src/') && module !== 'ui' && !WALL_CLOCK_FILES.has(path)) checkClock(uses, report)
  return violations
}

function checkSpecifier(
  path: string,
  { text, line }: Specifier,
  rules: ModuleRules | undefined,
  files: ReadonlyMap<string, string>,
  report: Report
): void {
  if (text === undefined) {
    if (rules !== undefined && path !== 'src/main.ts' && path !== 'src/embedded/tracer-hint.ts')
      report(line, 'computed', 'what is imported must be a plain string')
    return
  }
  if (!text.startsWith('.')) {
    checkPackage(path, text, line, rules, report)
    return
  }
  if (!/\.tsx?$/.test(text)) report(line, 'extension', `"${text}" must end in .ts or .tsx`)
  const target = targetOf(path, text)
  if (!files.has(target) && !files.has(target.replace(/\.ts$/, '.d.ts')))
    report(line, 'missing', `"${text}" leads to ${target}, which is not there`)
  if (rules === undefined) return // tests may import anything
  const from = moduleOf(path)
  const to = moduleOf(target)
  if (from === 'node' && to === 'node') checkLayer(path, target, line, report)
  if (from === to || rules.files?.includes(target) === true) return
  if (to === undefined || !rules.modules.includes(to)) {
    report(line, 'layer', `${from ?? path} may not import from ${to ?? target} (${text})`)
  } else if (!isPublicFile(target)) {
    report(line, 'entry-file', `"${text}" bypasses the entry file of ${to}; import from its index.ts`)
  }
}

/** A file of src/node may import from its own subsystem, and from the entry files of lower ones. */
function checkLayer(path: string, target: string, line: number, report: Report): void {
  const from = layerOf(path)
  const to = layerOf(target)
  if (from === undefined || from === to) return
  if (to === undefined || to > from) report(line, 'layer', `${path} may not import ${target}, which lies above it`)
  else if (!isNodeEntryFile(target))
    report(line, 'entry-file', `${target} lies inside another subsystem; import from that subsystem's index.ts`)
}

function checkPackage(path: string, text: string, line: number, rules: ModuleRules | undefined, report: Report): void {
  const name = text.startsWith('node:')
    ? text
    : text
        .split('/')
        .slice(0, text.startsWith('@') ? 2 : 1)
        .join('/')
  if (name === 'uvu' && path !== 'test/harness.ts' && path !== 'test/batch.ts') {
    report(line, 'harness', 'uvu passes falsely in several ways; import { suite, expect } from test/harness.ts')
  }
  if (rules === undefined) return
  const allowed = rules.packages.includes(name) || (name.startsWith('node:') && rules.packages.includes('node:'))
  if (!allowed) report(line, 'package', `"${text}" does not belong into this module`)
}

/**
 * Reports uses of global names that give access to the clock, randomness, timers, promises or the process. Property
 * names and object keys that are spelled the same do not count.
 */
function checkPurity(uses: readonly NameUse[], exceptions: readonly string[], report: Report): void {
  for (const { text, line, property } of uses) {
    if (exceptions.includes(text)) continue
    if (text !== 'Math') report(line, 'purity', `${text}: time and chance come in as data, and nothing here waits`)
    else if (property === 'random') report(line, 'purity', 'Math.random: chance comes in as a Prng')
    else if (property === undefined) report(line, 'purity', 'Math: name the function, as in Math.floor')
  }
}

/**
 * Reports each use of `Date`. Timers and deadlines must use `performance.now()`, which is not affected by setting the
 * clock.
 */
function checkClock(uses: readonly NameUse[], report: Report): void {
  for (const { text, line } of uses) {
    if (text === 'Date') report(line, 'wall-clock', 'Date: decide by performance.now(), which never goes back')
  }
}
