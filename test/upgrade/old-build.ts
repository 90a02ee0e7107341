import { execFileSync } from 'node:child_process'
import { symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { temporaryDirectory } from '../process/processes.js'

/** The last commit whose build knows only commands of level 1. */
const OLD_COMMIT = '2b308697'

/** The root of the repository, from `dist/test/upgrade`. */
export const ROOT = fileURLToPath(new URL('../../..', import.meta.url))

/**
 * The main program of the version before levels.
 * @param checkout a directory in which that version is built; if undefined, it is built from the git history, with this checkout's `node_modules`
 */
export function oldMain (checkout: string | undefined): string {
  return join(checkout === undefined ? buildFromHistory() : resolve(checkout), 'dist', 'src', 'main.js')
}

function buildFromHistory (): string {
  const directory = temporaryDirectory()
  const archive = join(directory, 'source.tar')
  console.log(`building ${OLD_COMMIT}`)
  execFileSync('git', ['archive', '--output', archive, OLD_COMMIT], { cwd: ROOT, stdio: 'inherit' })
  execFileSync('tar', ['-xf', archive], { cwd: directory, stdio: 'inherit' })
  symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'))
  execFileSync('npm', ['run', '--silent', 'build'], { cwd: directory, stdio: 'inherit' })
  return directory
}
