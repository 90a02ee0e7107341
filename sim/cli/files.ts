import { execFileSync } from 'node:child_process'
import { accessSync, constants, existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { decodeText, didYouMean, messageOf } from '../../src/base/index.ts'
import { escapeShell } from '../report/escape.ts'
import { formatError, readScenario } from '../scenario/index.ts'
import type { Scenario } from '../scenario/index.ts'
import { commandName } from './command-name.ts'

/** The root directory of the package. It is searched for, because this code lies at another depth in `dist/lib`. */
export const ROOT = findRoot(dirname(fileURLToPath(import.meta.url)))
export const SCENARIOS = join(ROOT, 'sim', 'scenarios')
export const SEEDS = join(ROOT, 'sim', 'seeds')

function findRoot(from: string): string {
  for (let at = from; ; at = dirname(at)) {
    if (existsSync(join(at, 'package.json'))) return at
    if (dirname(at) === at) return from
  }
}

/** The paths of the scenario files in a directory, sorted by name. */
export function scenarioFiles(directory: string): string[] {
  if (!existsSync(directory)) return []
  return readdirSync(directory)
    .filter((name) => name.endsWith('.yaml'))
    .sort()
    .map((name) => join(directory, name))
}

/** The path of a scenario that the user has named: a file of theirs, or else one that `--list` shows. */
function resolveScenario(given: string): string {
  const shipped = join(SCENARIOS, `${given.replace(/^sim\/scenarios\//, '').replace(/\.yaml$/, '')}.yaml`)
  const isFile = existsSync(given) && !statSync(given).isDirectory()
  return isFile || !scenarioFiles(SCENARIOS).includes(shipped) ? given : shipped
}

/**
 * Reads a scenario file. Returns the scenario, or one line per error, in the form `file:line:column: what is wrong`.
 */
export function loadScenario(path: string): { readonly scenario: Scenario } | { readonly errors: readonly string[] } {
  let text: string
  try {
    text = decodeText(readFileSync(resolveScenario(path)))
  } catch (error) {
    if (!existsSync(path)) {
      const names = scenarioFiles(SCENARIOS).map((file) => basename(file, '.yaml'))
      return { errors: [`${path}: there is no such file, and --list shows no such scenario${didYouMean(path, names)}`] }
    }
    return { errors: [`${path}: cannot be read: ${messageOf(error)}`] }
  }
  const result = readScenario(text, path)
  if ('scenario' in result) return result
  if (/^cluster:/m.test(text))
    return {
      errors: [`${path} is a configuration, not a scenario; run: ${commandName()} --config ${escapeShell(path)}`]
    }
  return { errors: result.errors.map((error) => formatError(path, error)) }
}

/** Why a file cannot be written, or undefined if it can. */
export function explainUnwritable(path: string): string | undefined {
  try {
    const found = statSync(path, { throwIfNoEntry: false })
    if (found?.isDirectory()) return `${path} is a directory`
    accessSync(found === undefined ? dirname(path) : path, constants.W_OK)
    return undefined
  } catch (error) {
    return `${path} cannot be written: ${messageOf(error)}`
  }
}

/** The seed of a failing scenario that was saved in `SEEDS`: the file's name without `.yaml`. */
export const seedOfFile = (path: string): string => basename(path, '.yaml')

/** The short hash of the checked-out commit; `unknown` outside a checkout. */
export function readCommitHash(): string {
  try {
    return execFileSync('git', ['rev-parse', '--short=12', 'HEAD'], { cwd: ROOT, stdio: ['ignore', 'pipe', 'ignore'] })
      .toString()
      .trim()
  } catch {
    return 'unknown' // git is missing, or this is not a checkout but an npm package
  }
}
