import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { parseCommandLine } from '../../src/cli/index.ts'
import { splitLines } from '../../src/cli/local/lines.ts'
import { resolveLocal } from '../../src/cli/local/resolve-local.ts'
import type { LocalResult } from '../../src/cli/local/resolve-local.ts'
import { RotatingLogFile } from '../../src/cli/local/log-file.ts'
import { readLogLine, RepetitionFilter } from '../../src/cli/local/log-line.ts'
import { formatConfigError } from '../../src/config/index.ts'
import { SAMPLE } from '../config/sample.ts'
import { expect, suite } from '../harness.ts'
import { skipWithout } from '../platform.ts'
import { openPathsIn, withoutUmask } from '../permissions.ts'
import { oneFile } from './one-file.ts'

suite('lines of a stream', ({ test }) => {
  const split = (...chunks: string[]): string[] => {
    const lines: string[] = []
    const stream = new PassThrough()
    splitLines(stream, (line) => lines.push(line))
    for (const chunk of chunks) stream.emit('data', chunk)
    stream.emit('end')
    return lines
  }

  test('are complete, however the chunks are divided', () => {
    expect.equal(split('a', 'b\nc\n', '\nd\r\n', 'e'), ['ab', 'c', '', 'd', 'e'])
    expect.equal(split(), [])
  })

  test('are truncated after 64 KiB', () => {
    expect.equal(
      split('x'.repeat(40_000), 'x'.repeat(40_000), 'y\nz').map((line) => line.length),
      [65_536, 1]
    )
    expect.equal(
      split(`${'x'.repeat(70_000)}\nz`).map((line) => line.length),
      [65_536, 1]
    )
  })
})

suite('a log file', ({ test, before, after }) => {
  let root = ''
  before(() => {
    root = mkdtempSync(join(tmpdir(), 'gokeydb-log-'))
  })
  after(() => {
    rmSync(root, { recursive: true })
  })
  const fail = (reason: string): void => {
    throw new Error(reason)
  }

  test('is created by its first line, and appends to an existing file', () => {
    const directory = join(root, 'a/b')
    const first = new RotatingLogFile(directory, fail)
    expect.equal(readdirSync(root), [])
    first.append('one')
    first.close()
    first.append('lost')
    const second = new RotatingLogFile(directory, fail)
    second.append('two')
    second.close()
    expect.is(readFileSync(join(directory, 'log.jsonl'), 'utf8'), 'one\ntwo\n')
  })

  test('keeps at most two files of the given size', () => {
    const directory = join(root, 'c')
    const log = new RotatingLogFile(directory, fail, 100)
    for (let i = 0; i < 100; i++) log.append(`line ${String(i).padStart(4, '0')}`)
    log.close()
    expect.equal(readdirSync(directory).toSorted(), ['log.1.jsonl', 'log.jsonl'])
    const [older = '', newer = ''] = ['log.1.jsonl', 'log.jsonl'].map((name) =>
      readFileSync(join(directory, name), 'utf8')
    )
    expect.ok(older.length <= 100 && newer.length <= 100)
    expect.match(`${older}${newer}`, /^line 0080\n(.*\n)+line 0099\n$/)
  })

  test('is private, like the directories that are created for it', () =>
    withoutUmask(() => {
      if (skipWithout('file modes')) return
      const log = new RotatingLogFile(join(root, 'private/node'), fail, 4)
      for (const line of ['one', 'two']) log.append(line)
      log.close()
      expect.equal(
        openPathsIn(root).filter((path) => path.startsWith('private')),
        []
      )
    }))

  test('reports a failed write once, with its reason, and writes nothing more', () => {
    const reasons: string[] = []
    const log = new RotatingLogFile(join(process.execPath, 'x'), (reason) => {
      reasons.push(reason)
    })
    log.append('a')
    log.append('b')
    expect.is(reasons.length, 1)
    expect.match(reasons[0] ?? '', /ENOTDIR|ENOENT/)
  })

  test('reports a directory under /proc at once', () => {
    if (skipWithout('/proc')) return
    const reasons: string[] = []
    new RotatingLogFile('/proc/d/e', (reason) => {
      reasons.push(reason)
    }).append('a')
    expect.match(reasons.join(), 'mkdir')
  })
})

suite('a log line', ({ test }) => {
  for (const [line, shown] of [
    [
      '{"time":"2026","level":"warn","msg":"slow","ms":5,"peers":["a"],"ok":true}',
      { level: 'warn', message: 'slow ms=5 ok=true' }
    ],
    [
      '{"level":"warn","msg":"a node cannot be reached","name":"node1"}',
      { level: 'warn', message: 'a node cannot be reached name=node1' }
    ],
    ['{"level":"error","msg":"broken"}', { level: 'error', message: 'broken' }],
    ['{"level":"info","msg":"x"}', undefined],
    ['{"level":"warn"', undefined],
    ['plain text', undefined],
    ['TypeError: x is not a function', { level: 'error', message: 'TypeError: x is not a function' }],
    [`Error: ${'x'.repeat(500)}`, { level: 'error', message: `Error: ${'x'.repeat(293)}…` }]
  ] as const) {
    test(`is read: ${line.slice(0, 60)}`, () => {
      expect.equal(readLogLine(line), shown)
    })
  }

  test('is shown again after a minute, and the memory for repeated lines is bounded', () => {
    const repetition = new RepetitionFilter()
    expect.equal(
      [repetition.isNew('a', 0), repetition.isNew('a', 59_999), repetition.isNew('a', 60_000)],
      [true, false, true]
    )
    for (let i = 0; i < RepetitionFilter.TEXTS_MAX; i++) repetition.isNew(`t${i}`, 60_000)
    expect.is(repetition.isNew('a', 60_001), true, 'the oldest lines were forgotten')
  })
})

suite('local', ({ test }) => {
  const resolve = (text: string, ...args: string[]): LocalResult => {
    const command = parseCommandLine(['local', '-config=c.yaml', ...args], {})
    if (command.kind !== 'local') throw new Error(JSON.stringify(command))
    return resolveLocal(command.options, { read: oneFile(text), exists: () => false })
  }
  const errors = (result: LocalResult): string[] => (result.ok ? [] : result.errors.map(formatConfigError))

  test('runs every node of the file with the same flags', () => {
    const result = resolve(SAMPLE, '--data=D', '-log-level', 'warn', '--bind', '127.0.0.1')
    if (!result.ok) throw new Error(errors(result).join())
    expect.equal(
      result.nodes.map(({ name }) => name),
      ['node1', 'node2', 'node3', 'node4', 'node5', 'node6']
    )
    expect.equal(result.nodes[4]?.args, [
      '-config=c.yaml',
      '-node=node5',
      '--drain=0',
      '--data=D',
      '--bind=127.0.0.1',
      '--log-level=warn'
    ])
    expect.match(result.nodes[4]?.dataDirectory ?? '', /[\\/]D[\\/]node5$/)
  })

  test('rejects an invalid file, and reports each error once', () => {
    expect.equal(errors(resolve(SAMPLE.replace('nodes: 4', 'nodes: 5'))), [
      'c.yaml:2:10: cluster.nodes must be a power of two from 1 to 1024 (the nearest are 4 and 8), found 5'
    ])
    expect.equal(errors(resolve(SAMPLE, '--log-level=loud')), [
      '--log-level: must be one of debug, info, warn, error, silent, found "loud"'
    ])
  })

  test('rejects the option to leave the cluster, since it stops all nodes together', () => {
    const command = parseCommandLine(['local', '-config=c.yaml'], { GOKEYDB_LEAVE: '1' })
    if (command.kind !== 'local') throw new Error(JSON.stringify(command))
    expect.match(
      errors(resolveLocal(command.options, { read: oneFile(SAMPLE), exists: () => false })).join(),
      /^GOKEYDB_LEAVE: applies to a single node/
    )
  })

  test('rejects a file for several machines if nodes would share a port on this one', () => {
    const text = `cluster: {nodes: 2}\nnetwork:\n  hosts: {a: 10.0.0.1, b: 10.0.0.2}\n`
    expect.match(errors(resolve(text)).join(), /gives HTTP port 8080 to several of them/)
    expect.match(
      errors(resolve(`${text}  port: 0\n  redis_port: 6379\n`)).join(),
      /gives Redis port 6379 to several of them/
    )
  })
})
