import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'
import { run } from './programs.js'

const SOURCE = resolve('test/acceptance/redis/packages')
/**
 * What is fetched is kept here for the next run. Below `test`, the compiler, the linter and the architecture tests
 * would meet it.
 */
export const CACHE = resolve('node_modules/.cache/gokeydb-redis')
const INSTALLED = join(CACHE, 'packages')

let installed: Promise<string> | undefined

async function install(): Promise<string> {
  const mark = join(INSTALLED, 'node_modules/.installed-from')
  const lock = readFileSync(join(SOURCE, 'package-lock.json'), 'utf8')
  cpSync(SOURCE, INSTALLED, { recursive: true })
  if (existsSync(mark) && readFileSync(mark, 'utf8') === lock) return INSTALLED
  await run('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund', '--prefix', INSTALLED], { cwd: INSTALLED })
  writeFileSync(mark, lock)
  return INSTALLED
}

/** The folder in which the npm clients can be imported. The first call installs them. */
export const packagesFolder = (): Promise<string> => (installed ??= install())

/** Imports one of the npm clients. */
export async function load<Module>(name: string): Promise<Module> {
  const importHere = createRequire(join(await packagesFolder(), 'package.json'))('./import.cjs') as (
    name: string
  ) => Promise<Module>
  return importHere(name)
}
