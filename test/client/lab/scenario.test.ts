import { runScenario } from '../../../sim/run/index.ts'
import { readScenario } from '../../../sim/scenario/index.ts'
import type { Scenario } from '../../../sim/scenario/index.ts'
import { Prng } from '../../../src/base/index.ts'
import { FAULT_KINDS, type Fault, type FaultKind } from '../../../src/ports/reports/index.ts'
import type { Layout } from '../../../src/tools/lab/index.ts'
import { scenarioError, scenarioYaml } from '../../../src/tools/lab/scenario.ts'
import { expect, suite } from '../../harness.ts'

/** The number of random fault sequences. `LAB_SEEDS=100` runs more. */
const RUN_COUNT = Number(process.env['LAB_SEEDS'] ?? 2)

const named = (count: number): string[] => Array.from({ length: count }, (_, index) => `n${count - index}`)
const LAYOUTS: readonly Layout[] = [
  { names: named(3), partitions: 2, groups: [['n2', 'n3', 'n1']], replicas: 3 },
  {
    names: named(6),
    partitions: 4,
    groups: [
      ['n6', 'n5', 'n4'],
      ['n3', 'n2', 'n1']
    ],
    replicas: 3
  },
  { names: named(1), partitions: 1, groups: undefined, replicas: 3 },
  { names: named(8), partitions: 3, groups: undefined, replicas: 3 },
  { names: named(2), partitions: 2, groups: undefined, replicas: 3 },
  {
    names: named(4),
    partitions: 1,
    groups: [
      ['n4', 'n3'],
      ['n2', 'n1']
    ],
    replicas: 3
  },
  { names: named(4), partitions: 4, groups: undefined, replicas: 1 }
]

const fault = (kind: FaultKind, node: string, atMs: number, endedAtMs: number | null): Fault => ({
  kind,
  node,
  atMs,
  endedAtMs,
  dueAtMs: null,
  pauseMs: null
})

/** Faults as the lab records them: one at a time for each node, some of zero duration, and some still active. */
function randomFaults({ names }: Layout, random: Prng): Fault[] {
  const faults: Fault[] = []
  let nowMs = random.below(100_000)
  for (let step = 0; step < 10; step++) {
    nowMs += random.below(4) === 0 ? 0 : random.below(3000)
    const node = names[random.below(names.length)] ?? ''
    const index = faults.findIndex((each) => each.node === node && each.endedAtMs === null)
    if (index === -1) faults.push(fault(FAULT_KINDS[random.below(3)] ?? 'kill', node, nowMs, null))
    else faults[index] = { ...faults[index]!, endedAtMs: nowMs }
  }
  return faults
}

function read(yaml: string): Scenario {
  const result = readScenario(yaml, 'lab.yaml')
  if ('errors' in result) throw new Error(`${JSON.stringify(result.errors)}\n${yaml}`)
  return result.scenario
}

suite('the scenario of the lab', ({ test }) => {
  test('has the layout and the faults in order, with long gaps shortened', () => {
    const faults = [
      fault('kill', 'n3', 50_000, 51_500),
      fault('cut', 'n2', 900_000, 901_000),
      fault('cut', 'n1', 900_400, 2_000_000),
      fault('freeze', 'n3', 2_001_000, null)
    ]
    const { nodes, partitions, groups, steps, about, durationUs } = read(scenarioYaml(LAYOUTS[0]!, faults, 2_008_000))
    expect.equal([nodes, partitions, groups, durationUs], [3, 2, [['node2', 'node1', 'node3']], 52_500_000])
    expect.match(about, 'n3 is node1, n2 is node2, n1 is node3')
    expect.equal(
      steps.map(({ when, action }) =>
        [
          when.kind === 'at' ? when.atUs / 1000 : 0,
          action.do,
          'node' in action ? action.node : '',
          'forUs' in action ? action.forUs : ''
        ]
          .join(' ')
          .trim()
      ),
      [
        '2000 crash node1',
        '3500 start node1',
        '8500 isolate node2',
        '8900 isolate node3',
        '9500 heal',
        '9500 isolate node3',
        '39500 heal',
        '40500 pause node1 7000000'
      ]
    )
  })

  test('is rejected for more nodes than the simulator has', () => {
    const layoutOf = (count: number): Layout => ({ names: named(count), partitions: 4, groups: undefined, replicas: 3 })
    const faults = [fault('kill', 'n1', 0, null)]
    expect.is(scenarioError(layoutOf(16), faults), undefined)
    expect.is(read(scenarioYaml(layoutOf(16), faults, 0)).replicas, 3)
    expect.match(scenarioError(layoutOf(17), faults) ?? '', 'at most 16')
    expect.ok('errors' in readScenario(scenarioYaml(layoutOf(17), faults, 0), 'lab.yaml'))
  })

  const scenarioOf = (seed: number): { faults: Fault[]; yaml: string } => {
    const layout = LAYOUTS[seed % LAYOUTS.length]!
    const faults = randomFaults(layout, new Prng(`lab ${seed}`))
    return { faults, yaml: scenarioYaml(layout, faults, 0) }
  }

  test('is read by the simulator, for 100 random sequences', () => {
    for (let seed = 0; seed < 100; seed++) expect.ok(read(scenarioOf(seed).yaml).steps.length > 0)
  })

  for (let seed = 0; seed < RUN_COUNT; seed++) {
    test(`passes in the simulator, which executes each fault: sequence ${seed}`, async () => {
      const { faults, yaml } = scenarioOf(seed)
      const result = await runScenario(read(yaml), { seed: '1' })
      expect.equal(result.violations, [], yaml)
      const countOf = (kind: FaultKind): number => faults.filter((each) => each.kind === kind).length
      expect.equal(
        [result.faults.get('crash') ?? 0, result.faults.get('pause') ?? 0],
        [countOf('kill'), countOf('freeze')]
      )
      expect.ok((result.faults.get('isolate') ?? 0) >= countOf('cut'))
    })
  }
})
