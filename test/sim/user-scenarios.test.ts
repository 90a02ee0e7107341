import { expect, suite } from '../harness.ts'
import { runBriefly } from './scenario-text.ts'

const steps = (...actions: string[]): string =>
  `steps:\n${actions.map((action, i) => `  - at: ${i + 1}s\n    ${action}\n`).join('')}`

async function outageMs(head: string, ...actions: string[]): Promise<number> {
  const { total, violations } = await runBriefly(`${head}\nprobes: 500ms\nduration: 6s\n${steps(...actions)}`)
  expect.equal(violations, [])
  return total.outageMs!
}

/** Most of the shortest election timeout, in virtual ms. A failover that takes longer has waited for one. */
const TIMEOUT_MS = 800
const POWER_OFF = 'crash: {node: master of 0, loses: everything}'

suite('the defaults of a scenario', ({ test }) => {
  test('let peers notice a killed process at once, but not a machine without power, or a lost one', async () => {
    expect.ok((await outageMs('', 'crash: {node: master of 0, loses: nothing}')) < TIMEOUT_MS)
    for (const fault of [POWER_OFF, 'lose: master of 0']) expect.ok((await outageMs('', fault)) > TIMEOUT_MS, fault)
    expect.ok((await outageMs('defaults: bare', POWER_OFF)) < TIMEOUT_MS)
  })

  test('do not let the repair of the network reset the connections of a machine without power', async () => {
    const text = `probes: 500ms\nduration: 5s\n${steps(POWER_OFF)}  - {after: 10ms, heal: }`
    expect.ok((await runBriefly(text)).total.outageMs! > TIMEOUT_MS)
  })

  test('let a machine that has power again rejoin', async () => {
    const text = `duration: 8s\n${steps(POWER_OFF, 'start: it', 'set: {key: k, value: v, through: it, answer: ok}')}`
    expect.equal((await runBriefly(text)).violations, [])
  })

  test('relay around a broken link', async () => {
    const text = `duration: 12s\n${steps('cut: [[node1], [node2]]')}  - {at: 10s, set: {key: k, value: v, through: node2, timeout: 1s, answer: ok}}`
    expect.equal((await runBriefly(text)).violations, [])
    expect.is((await runBriefly(`circuit-relay: false\n${text}`)).violations.length, 1)
  })

  test('count the time in which no node runs as an outage', async () => {
    expect.ok((await outageMs('', 'crash-all:', 'check: {stopped: node1}', 'start-all:')) > 2000)
  })
})

suite('a step that does nothing', ({ test }) => {
  const CASES: ReadonlyArray<readonly [text: string, reason: string]> = [
    ['nodes: 1', 'the scenario does nothing'],
    ['steps: [{on: split-applied, crash: it}]', 'step 1 (crash: it) never ran: the event split-applied did not occur'],
    [steps('crash: node2', 'pause: {node: node2, for: 1s}'), 'had no effect: node2 is not running'],
    [steps('crash: node2', 'get: {key: k, through: node2}'), 'was to get the request is not running'],
    [steps('start: node2'), 'node2 is running'],
    [steps('start: any stopped'), 'there is no any stopped at that time'],
    [steps('cut: [[node1, node2]]'), 'it cuts no link'],
    [steps('link: {from: node1, to: node1, delay: 1s}'), 'it names no link'],
    [steps('scale: 1'), 'has 1 partitions already'],
    [steps('crash: {node: node2, effects: 100000}'), 'did not have 100000 more effects'],
    [steps('restart: all'), 'it still waited for node'],
    [`nodes: 2\n${steps('lose: node1')}`, '"recover" simulates that']
  ]
  for (const [text, reason] of CASES)
    test(`fails the run: ${reason}`, async () => {
      const { violations } = await runBriefly(`duration: 2500ms\n${text}`)
      expect.is(violations.length, 1, violations.join('\n'))
      expect.match(violations[0]!, reason)
    })
})

suite('zones in a scenario', ({ test }) => {
  const ZONES = 'zones: {node1: a, node2: a, node3: b}\nprobes: 500ms\nduration: 6s'

  test('are isolated as a whole', async () => {
    const { phases } = await runBriefly(`${ZONES}\n${steps('isolate: zone a')}`)
    expect.equal([phases[1]?.nodes, phases[1]?.failedAt], [['node1', 'node2'], ['node3']])
  })

  test('are a round trip apart, also after a change of their links has ended', async () => {
    const link = 'link: {from: zone a, to: zone b, delay: 100ms, for: 2s}'
    const { phases } = await runBriefly(`${ZONES}\nrtt: 80ms\n${steps(link)}`)
    const [before, during, after] = phases.map(({ slowestMs }) => slowestMs!) as [number, number, number]
    expect.ok(before >= 80 && during >= 180 && after >= 80 && after < during, `${before}, ${during}, ${after}`)
  })
})
