import { spawnSync } from 'node:child_process'
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, suite } from '../harness.js'

/** Runs a copy of the CI script `.ci/run`. The given shell lines replace `npm` and `npx`, so nothing is installed. */
function runCi(npm: string, npx: string): { code: number | null; lines: string[] } {
  const root = mkdtempSync(join(tmpdir(), 'gokeydb-ci-'))
  try {
    mkdirSync(join(root, '.ci'))
    mkdirSync(join(root, 'bin'))
    copyFileSync('.ci/run', join(root, '.ci/run'))
    for (const [name, body] of [
      ['npm', npm],
      ['npx', npx],
      ['apt-get', 'exit 1']
    ] as const) {
      writeFileSync(join(root, 'bin', name), `#!/bin/sh\necho "${name} $*" | cut -c 1-40\n${body}\n`)
      chmodSync(join(root, 'bin', name), 0o755)
    }
    const { status, stdout } = spawnSync(join(root, '.ci/run'), {
      encoding: 'utf8',
      cwd: '/',
      env: { ...process.env, PATH: `${join(root, 'bin')}:${process.env['PATH'] ?? ''}` }
    })
    return { code: status, lines: stdout.trimEnd().split('\n') }
  } finally {
    rmSync(root, { recursive: true, force: true })
  }
}

const TESTS_PASS = 'case "$1" in test) echo "10 passed, 0 failed";; esac'

suite('.ci/run', ({ test }) => {
  for (const { name, npm, npx, code, last } of [
    {
      name: 'adds up the tests of both versions',
      npm: TESTS_PASS,
      npx: 'echo "4 passed, 0 failed"',
      code: 0,
      last: '14 passed, 0 failed'
    },
    { name: 'stops if the install fails', npm: 'exit 1', npx: '', code: 1, last: '0 passed, 1 failed' },
    {
      name: 'fails with failed tests',
      npm: 'case "$1" in test) echo "9 passed, 2 failed"; exit 1;; esac',
      npx: 'echo "4 passed, 0 failed"',
      code: 1,
      last: '13 passed, 2 failed'
    },
    {
      name: 'fails if the tests do not build',
      npm: 'case "$1" in test) exit 2;; esac',
      npx: 'echo "4 passed, 0 failed"',
      code: 1,
      last: '4 passed, 1 failed'
    },
    {
      name: 'fails if passing tests exit with an error',
      npm: 'case "$1" in test) echo "9 passed, 0 failed"; exit 1;; esac',
      npx: 'echo "4 passed, 0 failed"',
      code: 1,
      last: '13 passed, 1 failed'
    },
    {
      name: 'fails if the linter does',
      npm: 'case "$1" in test) echo "10 passed, 0 failed";; run) test "$2" != lint;; esac',
      npx: 'echo "4 passed, 0 failed"',
      code: 1,
      last: '14 passed, 1 failed'
    },
    {
      name: 'fails if a fresh seed does',
      npm: 'case "$1" in test) echo "10 passed, 0 failed";; run) test "$3" != sim;; esac',
      npx: 'echo "4 passed, 0 failed"',
      code: 1,
      last: '14 passed, 8 failed'
    },
    {
      name: 'fails if the packed archive does not work',
      npm: 'case "$1" in test) echo "10 passed, 0 failed";; run) test "$2" != test:package;; esac',
      npx: 'echo "4 passed, 0 failed"',
      code: 1,
      last: '14 passed, 1 failed'
    },
    {
      name: 'fails if a Redis client does',
      npm: 'case "$1" in test) echo "10 passed, 0 failed";; run) test "$2" != test:redis;; esac',
      npx: 'echo "4 passed, 0 failed"',
      code: 1,
      last: '14 passed, 1 failed'
    },
    {
      name: 'fails if Node.js 24 cannot be installed',
      npm: TESTS_PASS,
      npx: 'exit 1',
      code: 1,
      last: '10 passed, 1 failed'
    }
  ]) {
    test(name, () => {
      const run = runCi(npm, npx)
      expect.equal([run.code, run.lines.at(-1)], [code, last], run.lines.join('\n'))
    })
  }

  test('repeats the failures of all steps at the end, also of those that ran in the background', () => {
    const { lines } = runCi(
      'case "$1$2" in test) echo "FAIL one"; exit 1;; runtest:package) echo "no archive"; exit 2;; esac',
      ''
    )
    expect.match(
      lines.slice(lines.indexOf('== summary')).join('\n'),
      /npm test: exit code 1 .*\n +FAIL one\n[^]*the package: exit code 2 .*\n.*\n +no archive\n/
    )
  })

  test('installs, tests, lints, runs a soak beside fresh seeds, the long tests and the test of the package, tests network faults, Redis clients, the page, Prometheus and backups, and tests again with Node.js 24', () => {
    const { lines } = runCi(TESTS_PASS, 'echo "1 passed, 0 failed"')
    expect.equal(
      lines.filter((line) => /^np[mx] /.test(line)),
      [
        'npm ci',
        'npm test',
        'npm run lint',
        'npm run soak -- --minutes 10',
        'npm run --ignore-scripts sim -- --fresh ',
        'npm run --ignore-scripts sim -- --scalin',
        'npm run --ignore-scripts sim -- --losses',
        'npm run --ignore-scripts sim -- --edits ',
        'npm run --ignore-scripts sim -- --revoca',
        'npm run --ignore-scripts sim -- --store ',
        'npm run --ignore-scripts sim -- --segmen',
        'npm run --ignore-scripts sim -- segment-',
        'npm run test:long --ignore-scripts',
        'npm run test:package',
        'npm run test:network',
        'npm run test:redis',
        'npm run test:page',
        'npm run test:monitoring',
        'npm run test:backup -- --keys 20000',
        'npx -y -p node@24 node dist/test/run.js '
      ]
    )
  })
})
