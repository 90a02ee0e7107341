import { spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { BUNDLE_PATH, CODE_CACHE_PATH } from '../../src/bundle.js'
import { expect, skipped, suite } from '../harness.js'

const COMPILED = fileURLToPath(new URL('../../src/', import.meta.url))
const BUNDLE = "(function (require, module, moduleUrl) { module.exports = { run: (main) => { console.log('bundle', require('node:path').basename(main), moduleUrl.endsWith('/src/bundle.js')) } } })"

/** Runs the compiled `main.js` in an imitation of `dist`. `files` maps the paths of extra files to their contents. Returns the output. */
function runAmong (files: Readonly<Record<string, string>>, ...options: string[]): string {
  const root = mkdtempSync(join(tmpdir(), 'gokeydb-bundle-'))
  try {
    const all = { 'package.json': '{ "type": "module" }', 'src/program.js': "export const run = () => { console.log('modules') }", ...files }
    for (const [path, text] of Object.entries(all)) {
      mkdirSync(dirname(join(root, path)), { recursive: true })
      writeFileSync(join(root, path), text)
    }
    for (const name of ['main.js', 'bundle.js']) copyFileSync(join(COMPILED, name), join(root, 'src', name))
    const { stdout, stderr } = spawnSync(process.execPath, [...options, join(root, 'src/main.js')], { encoding: 'utf8' })
    return (stdout + stderr).trim()
  } finally {
    rmSync(root, { recursive: true, force: true })
  }
}

suite('main.js', ({ test }) => {
  for (const { name, files, options = [], ran } of [
    { name: 'runs the bundle of a published package', files: { 'bundle/program.cjs': BUNDLE }, ran: 'bundle main.js true' },
    { name: 'runs the bundle if it was built after the last compilation', files: { 'bundle/program.cjs': BUNDLE, '.tsbuildinfo': 'a', 'bundle/.tsbuildinfo': 'a' }, ran: 'bundle main.js true' },
    { name: 'runs the bundle even if its code cache is damaged', files: { 'bundle/program.cjs': BUNDLE, [`bundle/${basename(CODE_CACHE_PATH)}`]: 'broken' }, ran: 'bundle main.js true' },
    { name: 'runs the modules if there is no bundle because only tsc ran', files: { '.tsbuildinfo': 'a' }, ran: 'modules' },
    { name: 'runs the modules if only tsc has run since the last build', files: { 'bundle/program.cjs': BUNDLE, '.tsbuildinfo': 'b', 'bundle/.tsbuildinfo': 'a' }, ran: 'modules' },
    { name: 'runs the modules if a build was interrupted', files: { 'bundle/program.cjs': '(function (', '.tsbuildinfo': 'a' }, ran: 'modules' },
    { name: 'runs the modules if source maps are enabled', files: { 'bundle/program.cjs': BUNDLE }, options: ['--enable-source-maps'], ran: 'modules' }
  ]) {
    test(name, () => { expect.is(runAmong(files, ...options), ran) })
  }
})

suite('the code cache of this build', ({ test }) => {
  test('is accepted, although the node that made it had changed flags of V8', () => {
    if (!existsSync(CODE_CACHE_PATH)) return skipped('the build made no code cache for this Node.js')
    const code = 'new vm.Script(fs.readFileSync(process.argv[1], "latin1"), { cachedData: fs.readFileSync(process.argv[2]) }).cachedDataRejected'
    expect.is(spawnSync(process.execPath, ['-p', code, BUNDLE_PATH, CODE_CACHE_PATH], { encoding: 'utf8', env: {} }).stdout.trim(), 'false')
  })
})
