import { spawnSync } from 'node:child_process'
import { copyFileSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, suite } from '../harness.ts'
import { temporaryDirectory } from '../process/processes.ts'

const root = temporaryDirectory()
const write = (path: string, text: string): void => {
  writeFileSync(join(root, path), text)
}
const program = (word: string): string =>
  `export const run = (): void => { console.log('${word}', import.meta.url.split('/').at(-2)) }`

const building = (...folders: string[]): string => folders.map((name) => `building dist/${name}`).join('\n')

function node(...args: string[]): string {
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' })
  return `${status === 0 ? '' : 'failed: '}${stdout}${stderr}`.trim()
}

suite('the build, of a small imitation of the project', ({ test, before }) => {
  before(() => {
    for (const folder of [
      'src/ui',
      'src/app',
      'src/embedded',
      'src/client/level',
      'src/client/stores',
      'sim/report/page'
    ])
      mkdirSync(join(root, folder), { recursive: true })
    for (const file of ['build.js', 'tsconfig.json', 'package.json', 'package-lock.json', 'src/main.ts'])
      copyFileSync(file, join(root, file))
    symlinkSync(resolve('node_modules'), join(root, 'node_modules'))
    for (const file of [
      'src/index.ts',
      'src/client.ts',
      'src/testing.ts',
      'src/client/level/index.ts',
      ...['express-session', 'express-rate-limit', 'keyv'].map((name) => `src/client/stores/${name}.ts`),
      'src/app/backup-worker.ts',
      'src/embedded/traced-files.js',
      'sim/main.ts',
      'src/ui/main.tsx',
      'src/ui/index.html',
      'src/app/program-worker.ts',
      'src/app/start-node.ts',
      'src/app/worker.ts',
      'sim/report/page/main.ts',
      'src/unused.ts'
    ])
      write(file, '')
    write('src/app/program.ts', program('first'))
  })

  test('says what it does, and does nothing the second time', () => {
    expect.is(node('build.js'), building('page', 'report', 'lib', 'bundle'))
    expect.is(node('build.js'), '')
  })

  test('makes commands that run from the bundle', () => {
    expect.equal([node('dist/src/main.js'), node('dist/lib/main.js')], ['first bundle', 'first bundle'])
  })

  test('is not used by the sources, and follows their changes', () => {
    write('src/app/program.ts', program('second'))
    expect.equal(
      [node('src/main.ts'), node('build.js', 'bundle'), node('dist/src/main.js')],
      ['second app', building('bundle'), 'second bundle']
    )
  })

  test('notices a deleted source', () => {
    rmSync(join(root, 'src/unused.ts'))
    expect.is(node('build.js', 'bundle'), building('bundle'))
  })

  test('fails for as long as a source has a syntax error', () => {
    write('src/app/program.ts', 'export const = 1')
    for (const attempt of ['first', 'second'])
      expect.match(node('build.js'), /^failed: .*src\/app\/program.ts:1:/s, attempt)
  })
})
