import { readdirSync, readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { Prng } from '../../src/base/index.ts'
import { formatError, readScenario, writeScenario } from '../../sim/scenario/index.ts'
import type { Scenario } from '../../sim/scenario/index.ts'
import { expect, suite } from '../harness.ts'
import { chooseSize } from '../sizes.ts'
import { scenarios } from './scenario-arbitrary.ts'

const DIRECTORY = 'sim/scenarios'
const FILES = readdirSync(DIRECTORY)
  .filter((name) => name.endsWith('.yaml'))
  .sort()
const textOf = (file: string): string => readFileSync(`${DIRECTORY}/${file}`, 'utf8')

function read(text: string, file = 'test.yaml'): Scenario {
  const result = readScenario(text, file)
  if ('errors' in result)
    throw new Error(`${result.errors.map((error) => formatError(file, error)).join('\n')}\nin\n${text}`)
  return result.scenario
}

/** The mistakes in a scenario file, as `line:column message`. */
function errorsOf(text: string): string[] {
  const result = readScenario(text, 'test.yaml')
  return 'errors' in result ? result.errors.map(({ line, column, message }) => `${line}:${column} ${message}`) : []
}

const step = (yaml: string): string => `steps:\n  - at: 1s\n    ${yaml}\n`

/** Files with exactly one mistake each. */
const WRONG: ReadonlyArray<{
  readonly name: string
  readonly text: string
  readonly at: string
  readonly says: string
}> = [
  { name: 'no keys', text: '# nodes: 3', at: '1:1', says: 'the scenario is empty' },
  { name: 'an unknown key', text: 'nods: 3', at: '1:1', says: 'there is no key "nods"; did you mean "nodes"?' },
  {
    name: 'an unknown key in a section',
    text: 'network: {dellay: 1ms}',
    at: '1:11',
    says: 'there is no key "dellay" in network; did you mean "delay"?'
  },
  { name: 'a key given twice', text: 'nodes: 3\npartitions: 1\nnodes: 5', at: '3:1', says: 'this key is given twice' },
  {
    name: 'a wrong type',
    text: 'nodes: [3]',
    at: '1:8',
    says: 'nodes must be an integer from 1 to 16, found a list of 1'
  },
  { name: 'too many nodes', text: 'nodes: 17', at: '1:8', says: 'from 1 to 16, found "17"' },
  { name: 'more nodes than a partition has replicas', text: 'nodes: 8', at: '1:1', says: '8 nodes need groups' },
  {
    name: 'a partition count that is no power of two',
    text: 'partitions: 6',
    at: '1:13',
    says: 'must be a power of two from 1 to 1024'
  },
  { name: 'a duration without a unit', text: 'duration: 30', at: '1:11', says: 'needs a unit: 30us, 30ms or 30s' },
  {
    name: 'a duration with a strange unit',
    text: 'duration: 30px',
    at: '1:11',
    says: 'must be a duration such as 20us'
  },
  {
    name: 'a fraction of a microsecond',
    text: 'duration: 0.5us',
    at: '1:11',
    says: 'an integer number of microseconds'
  },
  { name: 'a duration that ends before it begins', text: 'duration: 0s', at: '1:11', says: 'longer than 0' },
  { name: 'a range the wrong way round', text: 'disk: 4ms..1ms', at: '1:7', says: 'begin with the shorter one' },
  {
    name: 'a probability instead of a ratio',
    text: 'network: {loss: 0.02}',
    at: '1:17',
    says: 'a ratio such as 1/50, or never'
  },
  {
    name: 'a bandwidth without a unit',
    text: 'network: {bandwidth: 1000}',
    at: '1:22',
    says: 'a bandwidth such as 50kB/s, or unlimited'
  },
  { name: 'a drift without a unit', text: 'clocks: {node1: {drift: 20}}', at: '1:25', says: 'a drift such as 200ppm' },
  {
    name: 'a clock of an unknown node',
    text: 'clocks: {node4: {drift: 20ppm}}',
    at: '1:10',
    says: 'must be one of the nodes node1 to node3'
  },
  {
    name: 'a group with an unknown node',
    text: 'groups: [[node1, node7]]',
    at: '1:18',
    says: 'groups[0][1] must be one of the nodes node1 to node3'
  },
  { name: 'a group with a node twice', text: 'groups: [[node1, node1]]', at: '1:1', says: 'a group names node1 twice' },
  {
    name: 'an unknown late node',
    text: 'nodes: 5\nlate: [node6]',
    at: '2:8',
    says: 'late[0] must be one of the nodes node1 to node5'
  },
  { name: 'a late node twice', text: 'nodes: 6\nlate: [node3, node3]', at: '2:1', says: 'late names node3 twice' },
  {
    name: 'a late bootstrap member',
    text: 'nodes: 4\nlate: [node1]',
    at: '2:1',
    says: 'node1 bootstraps the cluster and cannot be late'
  },
  {
    name: 'too many late nodes to bootstrap the cluster',
    text: 'nodes: 5\nlate: [node4, node5]',
    at: '2:1',
    says: 'of 5 nodes at most 1 may be late'
  },
  { name: 'a late node if all are needed', text: 'late: [node3]', at: '1:1', says: 'of 3 nodes none may be late' },
  {
    name: 'tuning that the node rejects',
    text: 'tuning: {heartbeat: 900ms}',
    at: '1:1',
    says: 'at least two heartbeats'
  },
  {
    name: 'probes that the node rejects',
    text: 'tuning: {probe-interval: 200ms}',
    at: '1:1',
    says: 'probeIntervalMs must exceed'
  },
  {
    name: 'clients that do nothing',
    text: 'clients: {rate: 5/s, sets: 0, deletes: 0, gets: 0}',
    at: '1:1',
    says: 'clients have no operations'
  },
  { name: 'a section without what it needs', text: 'clients: {keys: 3}', at: '1:10', says: 'clients.rate is missing' },
  {
    name: 'an unknown action',
    text: step('crsh: node1'),
    at: '3:5',
    says: 'there is no action "crsh"; did you mean "crash"?'
  },
  {
    name: 'two actions in a step',
    text: step('crash: node1\n    heal:'),
    at: '4:5',
    says: 'has only one action, and this one has "crash"'
  },
  { name: 'a step without action', text: 'steps:\n  - at: 1s', at: '2:5', says: 'a step needs an action' },
  {
    name: 'a step without time',
    text: 'steps:\n  - heal:',
    at: '2:5',
    says: 'a step needs exactly one of at, after and on'
  },
  {
    name: 'a step with two times',
    text: 'steps:\n  - {at: 1s, after: 2s, heal: }',
    at: '2:5',
    says: 'found at and after'
  },
  { name: 'a step that is no mapping', text: 'steps:\n  - heal', at: '2:5', says: 'step must be a mapping' },
  { name: 'steps that are no list', text: 'steps: {heal: }', at: '1:8', says: 'steps must be a list' },
  {
    name: 'an unknown trigger',
    text: 'steps:\n  - on: wins\n    heal:',
    at: '2:9',
    says: 'step.on must be one of started, voted, won'
  },
  {
    name: 'an option of a trigger in a step without one',
    text: 'steps:\n  - at: 1s\n    nth: 2\n    heal:',
    at: '3:5',
    says: '"nth" belongs to a step that waits for an event'
  },
  {
    name: 'an unknown partition',
    text: 'steps:\n  - on: won\n    partition: 1\n    heal:',
    at: '3:16',
    says: 'an integer from 0 to 0, found "1"'
  },
  {
    name: 'an unknown node',
    text: step('crash: node9'),
    at: '3:12',
    says: 'crash must be one of the nodes node1 to node3, found "node9"'
  },
  {
    name: 'a misspelt selector',
    text: step('crash: {node: mater of 0}'),
    at: '3:19',
    says: 'did you mean "master of 0"?'
  },
  {
    name: 'a selector of an unknown partition',
    text: step('crash: master of 4'),
    at: '3:12',
    says: 'must name a partition from 0 to 0'
  },
  {
    name: 'a partition that never exists',
    text: 'partitions: 2\nsteps:\n  - at: 1s\n    scale: 4\n  - at: 2s\n    crash: master of 4',
    at: '6:12',
    says: 'must name a partition from 0 to 3'
  },
  { name: 'an impossible number of partitions', text: step('scale: 3'), at: '3:12', says: 'must be a power of two' },
  {
    name: '"it" in a step that waits for no event',
    text: step('crash: it'),
    at: '3:12',
    says: 'can be "it" only in a step that waits'
  },
  {
    name: 'an unknown word',
    text: step('crash: {node: node1, loses: tial}'),
    at: '3:33',
    says: 'found "tial"; did you mean "tail"?'
  },
  {
    name: 'an unknown fault',
    text: step('disk: {node: node1, fault: stal}'),
    at: '3:32',
    says: 'did you mean "stall"?'
  },
  {
    name: 'a slow disk without a factor',
    text: step('disk: {node: node1, fault: slow}'),
    at: '2:5',
    says: 'disk.factor is missing'
  },
  {
    name: 'a factor for a fault that has none',
    text: step('disk: {node: node1, fault: full, factor: 3}'),
    at: '2:5',
    says: 'applies only to the fault "slow"'
  },
  {
    name: 'an argument for an action that takes none',
    text: step('heal: node1'),
    at: '3:11',
    says: 'heal takes nothing, found "node1"'
  },
  { name: 'a link without a change', text: step('link: {to: node2}'), at: '3:11', says: 'link changes nothing' },
  {
    name: 'an image that no step has taken',
    text: step('restore: {node: node1, from: old}'),
    at: '2:5',
    says: 'no step takes an image named "old"'
  },
  {
    name: 'a check without a condition',
    text: step('check: {within: 3s}'),
    at: '3:12',
    says: 'must say one of one-master, no-master-among'
  },
  {
    name: 'a check with two conditions',
    text: step('check: {one-master: 0, running: node1}'),
    at: '3:12',
    says: 'found one-master and running'
  },
  {
    name: 'a step after the end',
    text: 'duration: 5s\nsteps:\n  - at: 6s\n    heal:',
    at: '3:5',
    says: 'begins at 6s at the earliest, after the end of the scenario (duration 5s)'
  },
  {
    name: 'an id that another step has by its position',
    text: 'steps:\n  - {id: 2, at: 1s, heal: }\n  - {at: 2s, heal: }',
    at: '3:5',
    says: 'another step has the id 2'
  },
  {
    name: 'an expectation for an unknown node',
    text: 'expect: {ended: {node5: x}}',
    at: '1:18',
    says: 'must be one of the nodes node1 to node3'
  },
  { name: 'an unknown anchor', text: 'nodes: *n', at: '1:8', says: 'refers to an anchor, but none' },
  { name: 'broken syntax', text: 'steps: [', at: '1:9', says: 'YAML syntax' },
  { name: 'two documents', text: 'nodes: 3\n---\nnodes: 5', at: '2:1', says: 'several YAML documents' },
  { name: 'a file with a list instead of a mapping', text: '- 1', at: '1:1', says: 'the file must be a mapping' }
]

suite('reading a scenario file', ({ test }) => {
  for (const { name, text, at, says } of WRONG) {
    test(`rejects ${name}`, () => {
      const errors = errorsOf(text)
      expect.is(errors.length >= 1, true, 'it was accepted')
      const found = errors.some((error) => error.startsWith(`${at} `) && error.includes(says))
      expect.ok(found, `wanted ${at} … ${says}\ngot ${errors.join('\n')}`)
      if (!['nodes: *n', 'nodes: [3]', '- 1', 'steps: ['].includes(text)) expect.is(errors.length, 1, errors.join('\n'))
    })
  }

  test('reports all mistakes at once, in reading order', () => {
    const errors = errorsOf(
      'nodes: many\npartitions: 3\nsteps:\n  - at: 5\n    crash: nobody\n  - on: winning\n    heal: now\n'
    )
    expect.equal(
      errors.map((error) => error.split(' ')[0]),
      ['1:8', '2:13', '4:9', '5:12', '6:9', '7:11'],
      errors.join('\n')
    )
  })

  test('needs only ten lines for a complete scenario, and uses defaults for the rest', () => {
    const scenario = read(
      'about: Given three nodes, when the master dies, then another one takes over.\nclients: 50/s\nsteps:\n  - at: 2s\n    crash: master of 0\n  - after: 3s\n    check: {one-master: 0}\n',
      'a/b/failover.yaml'
    )
    expect.equal(scenario, {
      name: 'failover',
      about: 'Given three nodes, when the master dies, then another one takes over.',
      isProduction: true,
      circuitRelay: true,
      nodes: 3,
      partitions: 1,
      groups: undefined,
      replicas: 0,
      tuning: {},
      network: {
        delayUs: 100,
        jitterUs: 150,
        tailOneIn: 0,
        tailUs: 0,
        lossOneIn: 0,
        dropOneIn: 0,
        duplicateOneIn: 0,
        reorderOneIn: 0,
        corruptOneIn: 0,
        bandwidth: 0,
        cutNoticedUs: 924_600_000
      },
      disk: { flushUsMin: 100, flushUsMax: 400 },
      turnUs: 20,
      clocks: {},
      slowness: {},
      clients: {
        operationsPerSecond: 50,
        keys: 8,
        sets: 5,
        deletes: 1,
        gets: 4,
        retries: 0,
        timeoutUsMin: 500_000,
        timeoutUsMax: 4_000_000
      },
      store: undefined,
      segments: undefined,
      durationUs: 10_000_000,
      late: [],
      joiners: [],
      zones: {},
      addresses: 1,
      steps: [
        {
          id: 1,
          when: { kind: 'at', atUs: 2_000_000 },
          action: { do: 'crash', node: 'master of 0', loses: 'tail', restartUs: undefined, effects: 0 }
        },
        {
          id: 2,
          when: { kind: 'at', atUs: 5_000_000 },
          action: { do: 'check', check: { kind: 'one-master', partition: 0, withinUs: 0 } }
        }
      ],
      expect: { violated: [], ended: {}, lost: [], heals: true, acknowledgedMin: 0, masterChangesMax: undefined }
    })
  })

  test('by default it lasts until five seconds after its last step', () => {
    expect.is(read('steps:\n  - at: 20s\n    pause: {node: node1, for: 7s}').durationUs, 32_000_000)
  })

  test('"after" counts from the previous step: from its time, or from the event that it waited for', () => {
    const { steps } = read(
      'steps:\n  - {after: 1s, heal: }\n  - {after: 500ms, heal: }\n  - {on: won, nth: 2, delay: 1ms, crash: it}\n  - {after: 2ms, start: it}'
    )
    expect.equal(
      steps.map(({ when }) => (when.kind === 'at' ? when.atUs : [when.event, when.nth, when.delayUs])),
      [1_000_000, 1_500_000, ['won', 2, 1000], ['won', 2, 3000]]
    )
  })

  test('keys and values remain as written, even if YAML would read a number', () => {
    const { steps } = read(step('set: {key: 007, value: 1.0}'))
    expect.equal(steps[0]?.action, {
      do: 'set',
      key: '007',
      value: '1.0',
      through: 'any running',
      timeoutUs: 5_000_000,
      response: undefined
    })
  })

  test('expands aliases', () => {
    const { steps } = read(
      'steps:\n  - at: 1s\n    cut: &sides [[node1], [node2, node3]]\n  - at: 2s\n    flap: {groups: *sides, every: 1s, for: 3s}'
    )
    expect.equal(steps[1]?.action, {
      do: 'flap',
      groups: [['node1'], ['node2', 'node3']],
      everyUs: 1_000_000,
      forUs: 3_000_000
    })
  })
})

suite('hostile scenario files', ({ test }) => {
  const deep: ReadonlyArray<readonly [name: string, text: string]> = [
    ['flow lists', '['.repeat(20_000)],
    ['flow mappings', '{a: '.repeat(20_000)],
    ['block lists', '- '.repeat(20_000)],
    ['explicit keys', '? '.repeat(20_000)],
    ['closed flow lists', `nodes: ${'['.repeat(20_000)}${']'.repeat(20_000)}`],
    ['indentation', Array.from({ length: 1000 }, (_, depth) => `${' '.repeat(depth)}a:`).join('\n')]
  ]
  for (const [name, text] of deep) {
    test(`nesting by ${name} is rejected`, () => {
      expect.match(errorsOf(text).join('\n'), 'nests deeper')
    })
  }

  test('a file that is too large is rejected without being parsed', () => {
    expect.equal(errorsOf('#'.repeat(1024 * 1024 + 1)), [
      '1:1 the file has 1048577 characters; at most 1048576 are allowed'
    ])
  })

  test('a bomb of aliases is rejected', () => {
    const bomb = Array.from(
      { length: 9 },
      (_, i) => `k${i}: &k${i} [${Array.from({ length: 10 }, () => (i === 0 ? 'x' : `*k${i - 1}`)).join(', ')}]`
    ).join('\n')
    expect.match(errorsOf(bomb).join('\n'), 'expands to more than')
    expect.match(errorsOf('a: &a [*a]').join('\n'), 'nests deeper')
  })

  test('many keys, many mistakes and many aliases take little time', () => {
    const keys = Array.from({ length: 8_000 }, (_, i) => `k${i}:`).join('\n')
    const errors = errorsOf(keys)
    expect.is(errors.length, 101)
    expect.match(errors.at(-1) ?? '', 'and 7900 more errors')
    errorsOf(`a: &a x\nb: [${'*a,'.repeat(20_000)}]`)
  })

  test('any text is either read or rejected, without an exception', () => {
    const random = new Prng('scenario fuzz')
    const texts = FILES.map(textOf)
    const bits = [
      '{',
      '}',
      '[',
      ']',
      ':',
      ',',
      '- ',
      '\n',
      ' ',
      '"',
      "'",
      '&a ',
      '*a',
      '!!int ',
      '|',
      '>',
      '#',
      '~',
      '\t',
      '\u0000',
      '\ud800',
      '1/',
      's',
      '9',
      'on: ',
      'it',
      '---\n',
      '%YAML 1.1\n',
      '<<: *a',
      '? '
    ]
    for (let i = 0; i < 250; i++) {
      let text = texts[random.below(texts.length)] ?? ''
      if (random.chance(1, 4)) text = text.slice(0, random.below(text.length + 1))
      for (let changes = random.below(4); changes > 0; changes--) {
        const at = random.below(text.length + 1)
        const removed = random.chance(1, 2) ? random.below(20) : 0
        text =
          text.slice(0, at) + (random.chance(3, 4) ? bits[random.below(bits.length)] : '') + text.slice(at + removed)
      }
      let result
      try {
        result = readScenario(text, 'fuzz.yaml')
      } catch (error) {
        throw new Error(`round ${i}: ${String(error)}\n${text}`, { cause: error })
      }
      if ('errors' in result) {
        expect.ok(result.errors.length > 0, `round ${i}: neither read nor rejected\n${text}`)
        for (const { line, column } of result.errors)
          expect.ok(line >= 1 && column >= 1, `round ${i}: ${line}:${column}`)
      } else expect.equal(read(writeScenario(result.scenario)), result.scenario, `round ${i}`)
    }
  })
})

suite('writing a scenario', ({ test }) => {
  test('gives a file that reads as the same scenario', async () => {
    await fc.assert(
      fc.property(scenarios, (scenario) => {
        expect.equal(read(writeScenario(scenario)), scenario)
      }),
      { numRuns: chooseSize(40, 200) }
    )
  })

  test('leaves out default values', () => {
    const text =
      'name: small\nabout: |-\n  Given one,\n  when two,\n  then three.\nduration: 10s\nsteps:\n  - at: 2s\n    crash: master of 0\n  - on: voted\n    partition: system\n    crash: {node: it, loses: everything, restart: 200us}\nexpect: {lost: [node3]}\n'
    expect.is(writeScenario(read(text)).split('\n').slice(1).join('\n'), text)
  })
})

suite('the scenarios of sim/scenarios', ({ test }) => {
  for (const file of FILES) {
    test(`${file} describes "given", "when" and "then", and can be written again`, () => {
      const scenario = read(textOf(file), file)
      expect.is(scenario.name, file.replace(/\.yaml$/, ''))
      expect.match(scenario.about, /given\s.*when\s.*then\s/is)
      expect.equal(read(writeScenario(scenario), file), scenario)
    })
  }

  test('are all in their README, and the README has no others', () => {
    const listed = [...textOf('README.md').matchAll(/`([a-z0-9-]+\.yaml)`/g)].flatMap(([, name]) => name ?? [])
    const missing = FILES.filter((name) => !listed.includes(name))
    const unknownFiles = listed.filter((name) => !FILES.includes(name))
    expect.equal({ missing, unknownFiles }, { missing: [], unknownFiles: [] })
  })
})
