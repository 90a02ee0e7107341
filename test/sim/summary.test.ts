import { combineSeeds, findExceededBounds, findOutages, formatSummary, summarize } from '../../sim/summary/index.ts'
import type { ClientRequest, Timeline } from '../../sim/summary/index.ts'
import { summaryHtml } from '../../sim/report/summary.ts'
import { operationText } from '../../sim/report/format.ts'
import { writeScenario } from '../../sim/scenario/index.ts'
import { expect, suite } from '../harness.ts'
import { errorsOf, read } from './scenario-text.ts'

const write = (
  calledMs: number,
  endedMs: number,
  outcome: ClientRequest['outcome'] = 'succeeded',
  partition = 0
): ClientRequest => ({
  isWrite: true,
  partition,
  through: 'node1',
  calledUs: 1000 * calledMs,
  endedUs: 1000 * endedMs,
  outcome
})

const outagesOf = (...requests: ClientRequest[]): string[] =>
  findOutages(requests, 10_000_000).map(
    ({ partition, fromUs, toUs }) => `p${partition} ${fromUs / 1000}-${toUs / 1000}`
  )

/** A master is paused from 1 s to 3 s, and another one serves from `servedMs` on. */
const timeline = (servedMs: number): Timeline => ({
  scenario: read('steps: [{at: 1s, pause: {node: master of 0, for: 2s}}]\nduration: 4s'),
  requests: [
    write(0, 2),
    write(1000, 1500, 'unknown'),
    write(1100, 1600, 'rejected'),
    write(1200, servedMs),
    write(3500, 3504)
  ],
  faults: [{ atUs: 1_000_000, step: 1, text: 'pause node1', nodes: ['node1'] }],
  elections: [{ atUs: 1000 * servedMs - 1, node: 'node2' }]
})

suite('an outage', ({ test }) => {
  test('is no pause of the clients', () => {
    expect.equal(outagesOf(write(0, 1), write(5000, 5002)), ['p0 0-1', 'p0 5000-5002'])
  })

  test('begins with the first request that fails in it, and lasts until a success or the end', () => {
    expect.equal(outagesOf(write(100, 200, 'rejected'), write(900, 1000), write(2000, 2001, 'unknown')), [
      'p0 100-1000',
      'p0 2000-10000'
    ])
  })

  test('is not ended by another partition', () => {
    expect.equal(outagesOf(write(0, 900), write(1, 2, 'succeeded', 1)), ['p0 0-900', 'p1 1-2'])
  })

  test('continues after the late response to an older request', () => {
    expect.equal(outagesOf(write(0, 20), write(10, 3000, 'unknown'), write(3100, 3200)), ['p0 0-20', 'p0 20-3200'])
  })

  test('is no request that is slower than one that was sent with it', () => {
    expect.equal(outagesOf(write(0, 1), write(0, 90)), ['p0 0-1'])
  })

  test('is not prolonged by a node that hangs while others serve', () => {
    expect.equal(outagesOf(write(0, 3000, 'unknown'), write(0, 1), write(500, 501)), ['p0 0-1', 'p0 500-501'])
  })
})

suite('the summary of a scenario', ({ test }) => {
  test('has a row for each phase', () => {
    expect.equal(formatSummary(combineSeeds([summarize(timeline(2200))]), 1), [
      '   time  phase                            succeeded  rejected  unknown   median  slowest   outage',
      '     0s  no fault                                 1         0        0   2.0 ms   2.0 ms   2.0 ms',
      '     1s  pause: {node: master of 0, for: 2s} (node1)',
      '                                                  1         1        1    1.0 s    1.0 s    1.2 s',
      '           new master: node2; requests failed at node1',
      '     3s  end of pause                             1         0        0   4.0 ms   4.0 ms   4.0 ms',
      '         whole run                                3         1        1   4.0 ms    1.0 s    1.2 s'
    ])
  })

  test('divides an outage among its phases, and has all of it in the total', () => {
    const { phases, total } = summarize(timeline(3400))
    expect.equal([...phases.map(({ outageMs }) => outageMs), total.outageMs], [2, 2000, 400, 2400])
  })

  test('gives the median and the worst of several seeds', () => {
    const { median, worst } = combineSeeds([2900, 2100, 2300].map((ms) => summarize(timeline(ms)))).phases[1]!
    expect.equal([median.outageMs, worst.outageMs], [1300, 1900])
  })

  test('breaks each bound that is too tight, and one that nothing has measured', () => {
    const broken = (bounds: string): string[] => {
      const scenario = read(`expect: {${bounds}}`)
      expect.equal(read(writeScenario(scenario)), scenario)
      return findExceededBounds(scenario.expect.bounds!, summarize(timeline(2200)))
    }
    expect.equal(
      broken('succeeded-min: 3, rejected-max: 1, unknown-max: 1, median-max: 4ms, slowest-max: 1s, outage-max: 1200ms'),
      []
    )
    expect.equal(
      broken(
        'succeeded-min: 4, rejected-max: 0, unknown-max: 0, median-max: 3ms, slowest-max: 999ms, outage-max: 1s, read-outage-max: 9s'
      ),
      [
        'succeeded-min is 4, but clients saw 3',
        'rejected-max is 0, but clients saw 1',
        'unknown-max is 0, but clients saw 1',
        'median-max is 3ms, but clients saw 4ms',
        'slowest-max is 999ms, but clients saw 1000ms',
        'outage-max is 1s, but clients saw 1200ms',
        'read-outage-max is 9s, but no request has measured it'
      ]
    )
  })

  test('neither passes an outage that outlasts the scenario, nor counts what the healing lets succeed in it', () => {
    const summary = summarize({ ...timeline(0), requests: [write(0, 2), write(1200, 4100)] })
    expect.equal(
      summary.phases.slice(1).map(({ step, succeeded }) => `${step.slice(0, 12)} ${succeeded}`),
      ['pause: {node 0', 'end of pause 0', 'end, still i 1']
    )
    expect.equal(findExceededBounds({ outageUsMax: 9_000_000 }, summary), [
      'outage-max is 9s, but the scenario ended 2800ms into an outage'
    ])
  })

  test('is a table and a graph in the report, where failures stand out and text stays text', () => {
    const given = timeline(2200)
    const html = summaryHtml({ ...given, elections: [{ atUs: 0, node: '<b>' }] })
    for (const part of ['<td class="failed">1</td>', '<rect class="rejected"', '<rect class="latency"', '&lt;b&gt;'])
      expect.match(html, part)
  })

  test('labels local reads, and gives failed requests their duration', () => {
    const operation = { number: 1, kind: 'get', key: 'k', value: undefined, through: 'node1', calledUs: 0 } as const
    expect.is(
      operationText({ ...operation, returnedUs: undefined, endedUs: 5000, response: 'unavailable', isLocal: true }),
      '#1 local get k → unavailable after 5.000 ms'
    )
  })
})

suite('a near miss in a scenario', ({ test }) => {
  for (const [action, meant] of [
    ['partition: [[node1], [node2]]', 'cut'],
    ['kill: node1', 'crash'],
    ['freeze: node1', 'pause'],
    ['crash: leader', 'master of 0'],
    ['crash: follower of 0', 'slave of 0'],
    ['isolate: west', 'zone west'],
    ['isolate: zone wset', 'zone west']
  ])
    test(`${action} points to ${meant}, and nowhere else`, () => {
      const errors = errorsOf(`zones: {node1: west}\nsteps:\n  - at: 1s\n    ${action}`)
      expect.ok(errors.endsWith(`did you mean "${meant}"?`) && !errors.includes('\n'), errors)
    })
})
