/**
 * Searches the program, and the files of `npm test`, for what only some operating systems have. It matches text, so it
 * finds the usual mistakes on Linux, and does not replace a run on the other systems.
 */
import { posix } from 'node:path'
import { expect, suite } from '../harness.ts'
import type { Feature } from '../platform.ts'
import { tierOf } from '../tiers.ts'
import { readSources } from './sources.ts'

const PATTERNS = {
  '/proc': /['"`>]\/(?:proc|sys)\b|\b(?:cpuSeconds|residentMib|proportionalMib)\(/,
  'several loopback addresses': /(?:listen|localAddress|host)\b.*\b127\.0\.0\.(?!1\b)/,
  'a POSIX shell': /\(\s*'(?:ba)?sh',|ScriptedTerminal\.open|node_modules\/\.bin\//,
  signals: /\bkill\(-|(?<!stopSignals)\.(?:kill|signal)\(.*'SIG(?!KILL)|cluster\.terminate\(/,
  'file modes': /\bmode & 0o|\bwithoutUmask\(/,
  'symbolic links': /\bsymlink(?:Sync)?\((?!.*'junction')/,
  'forward slashes': /import\.meta\.url\)\.pathname|(?:readdir\w*\(.*recursive|\.parentPath)(?![^]{0,200}replaceAll)/
} satisfies Partial<Record<Feature | 'forward slashes', RegExp>>

/** The files that may use a feature without `skipWithout`. */
const ALLOWED: Readonly<Record<string, readonly string[]>> = {
  // These have a fallback for other systems, or are not reached there.
  'src/cli/commands/lock.ts': ['signals'],
  'src/cli/data/process-group.ts': ['/proc', 'signals'],
  'src/cli/top/screen.ts': ['signals'],
  'src/tools/lab/process-freezer.ts': ['signals'],
  'src/tools/transfer/sources/level.ts': ['symbolic links'],
  'src/disk/level/claim.ts': ['/proc'],
  'src/disk/level/compaction-thread.ts': ['/proc'],
  'src/disk/level/examination.ts': ['file modes'],
  'src/net/transport/identity.ts': ['file modes'],
  'src/runtime/anonymous-memory.ts': ['/proc'],
  'src/runtime/descriptors.ts': ['/proc'],
  'src/runtime/machine-id.ts': ['/proc'],
  'src/runtime/memory-limit.ts': ['/proc'],
  'test/platform.ts': ['/proc'],
  'test/run.ts': ['signals'],
  // The cases that call these helpers are skipped.
  'test/bench/runner.ts': ['/proc'],
  'test/bench/sweep/bulk.ts': ['signals'],
  'test/permissions.ts': ['file modes', 'forward slashes'],
  'test/process/documentation-page.ts': ['a POSIX shell'],
  'test/support/cluster.ts': ['signals'],
  'test/support/usage.ts': ['/proc']
}

/** The program, the runner, the quick test files, and the helpers that those import. */
function selectFiles(sources: ReadonlyMap<string, string>): Set<string> {
  const isRoot = (path: string): boolean =>
    path.startsWith('src/') || path === 'test/run.ts' || (path.endsWith('.test.ts') && tierOf(path) === 'quick')
  const paths = new Set([...sources.keys()].filter(isRoot))
  for (const path of paths)
    for (const [, target = ''] of sources.get(path)?.matchAll(/ from '(\..*)\.ts'$/gm) ?? [])
      paths.add(posix.join(posix.dirname(path), `${target}.ts`))
  paths.delete('test/architecture/portability.test.ts')
  return paths
}

/**
 * The features that a source uses unguarded. A use in a test case needs `skipWithout` in that case, and a use above
 * the first case needs it anywhere in the file.
 */
function findUnguarded(source: string): string[] {
  const code = source.replaceAll(/^ *(?:\/\/|\/?\*).*/gm, '')
  const parts = code.split(/^ +test\(/m)
  return Object.entries(PATTERNS).flatMap(([feature, pattern]) =>
    parts.some((part, at) => pattern.test(part) && !(at === 0 ? code : part).includes(`skipWithout('${feature}')`))
      ? feature
      : []
  )
}

suite('features that only some operating systems have', ({ test }) => {
  test('are used only with a fallback, or in test cases that are skipped without them', () => {
    const sources = readSources()
    const paths = [...selectFiles(sources)]
    expect.ok(paths.includes('test/process/processes.ts'), 'imports are followed')
    const found = paths.flatMap((path) =>
      findUnguarded(sources.get(path) ?? '')
        .filter((feature) => ALLOWED[path]?.includes(feature) !== true)
        .map((feature) => `${path} assumes ${feature}: see test/platform.ts`)
    )
    expect.equal(found, [])
  })

  test('are found in planted code, even if another case is skipped', () => {
    for (const [feature, line] of [
      ['/proc', "readFileSync('/proc/net/tcp')"],
      ['several loopback addresses', "server.listen(0, '127.0.0.2')"],
      ['a POSIX shell', "spawn('sh', ['-c', line])"],
      ['signals', 'process.kill(-pid)'],
      ['signals', "node.signal('SIGTERM')"],
      ['file modes', 'expect.is(mode & 0o777, 0o600)'],
      ['symbolic links', "symlinkSync('a', 'b')"],
      ['forward slashes', "readdirSync('test', { recursive: true })"]
    ] as const) {
      const guarded = `  test('a', () => {\nif (skipWithout('${feature}')) return\n${line}\n})\n`
      expect.equal([findUnguarded(guarded), findUnguarded(`${guarded}  test('b', () => ${line})`)], [[], [feature]])
    }
  })
})
