import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, suite } from '../../harness.js'
import { temporaryDirectory } from '../../process/processes.js'
import { differences, installedVersions, lockedVersions } from './versions.js'

const NEEDED = { 'node_modules/@scope/a': '1.0.0', 'node_modules/@scope/a/node_modules/b': '2.0.0' }
const LOCK = JSON.stringify({
  packages: {
    '': { version: '0.1.0' },
    ...Object.fromEntries(Object.entries(NEEDED).map(([path, version]) => [path, { version }])),
    'node_modules/linter': { version: '3.0.0', dev: true },
    'node_modules/only-linux': { version: '4.0.0', optional: true }
  }
})

function differencesOf(installed: Readonly<Record<string, string>>): string[] {
  const root = temporaryDirectory()
  mkdirSync(join(root, 'node_modules/.bin'), { recursive: true })
  for (const [path, version] of Object.entries(installed)) {
    mkdirSync(join(root, path), { recursive: true })
    writeFileSync(join(root, path, 'package.json'), JSON.stringify({ version }))
  }
  return differences(lockedVersions(LOCK), installedVersions(root))
}

suite('the comparison of installed packages with the lock file', ({ test }) => {
  for (const { name, installed, found } of [
    { name: 'accepts exactly the packages that the program needs', installed: NEEDED, found: [] },
    {
      name: 'finds another version of a nested package',
      installed: { ...NEEDED, 'node_modules/@scope/a/node_modules/b': '2.0.1' },
      found: ['node_modules/@scope/a/node_modules/b: tested 2.0.0, installed 2.0.1']
    },
    {
      name: 'finds a missing package',
      installed: { 'node_modules/@scope/a': '1.0.0' },
      found: ['node_modules/@scope/a/node_modules/b: tested 2.0.0, installed none']
    },
    {
      name: 'finds a package for only one platform',
      installed: { ...NEEDED, 'node_modules/only-linux': '4.0.0' },
      found: ['node_modules/only-linux: tested none, installed 4.0.0']
    }
  ]) {
    test(name, () => {
      expect.equal(differencesOf(installed), found)
    })
  }
})
