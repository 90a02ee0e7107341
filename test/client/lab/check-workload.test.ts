import {
  ConsistencyCheckWorkload,
  FINISH_MS_MAX,
  SETTLE_MS,
  TTL_MS
} from '../../../src/tools/lab/consistency-check-workload.ts'
import type { LabNodeState } from '../../../src/ports/index.ts'
import { HistoryVerifier } from '../../../src/tools/lab/history-verifier.ts'
import { expect, suite } from '../../harness.ts'
import { FakeClock, FakeCluster } from './fakes.ts'

const NONE = { lost: 0, stale: 0, phantom: 0 }

suite('the history verifier of the lab', ({ test }) => {
  const rows = [
    ['acknowledged', 'v', NONE],
    ['acknowledged', undefined, { ...NONE, lost: 1 }],
    ['acknowledged', 'other', { ...NONE, lost: 1 }],
    ['rejected', undefined, NONE],
    ['rejected', 'v', { ...NONE, phantom: 1 }],
    ['unknown', undefined, NONE],
    ['unknown', 'v', NONE]
  ] as const
  for (const [outcome, found, violations] of rows) {
    test(`classifies a write that was ${outcome} and is later found as ${found}`, () => {
      const ledger = new HistoryVerifier()
      ledger.recordAudit({ key: 'k', value: 'v', node: 'a', outcome }, found)
      expect.equal(ledger.counts().violations, violations)
    })
  }

  test('counts every stale read, and keeps the first five as examples', () => {
    const ledger = new HistoryVerifier()
    for (const found of ['v', undefined, 'old', ...Array.from({ length: 6 }, () => undefined)])
      ledger.read({ key: 'k', value: 'v', node: 'a', outcome: 'acknowledged' }, 'b', found)
    const { reads, violations, examples } = ledger.counts()
    expect.equal([reads, violations, examples.length], [9, { ...NONE, stale: 8 }, 5])
    expect.is(examples[0], 'b reported that k is missing, after a had acknowledged its write')
  })
})

class CheckFixture {
  readonly clock = new FakeClock()
  readonly cluster = new FakeCluster()
  readonly states: Record<string, LabNodeState> = { a: 'running', b: 'running', c: 'running' }
  longestMs = 0
  readonly check = new ConsistencyCheckWorkload(
    {
      ...this.clock,
      client: this.cluster,
      nodes: () => Object.entries(this.states).map(([name, state]) => ({ name, state })),
      onWaited: (sinceMs) => {
        this.longestMs = Math.max(this.longestMs, this.clock.nowMs() - sinceMs)
      }
    },
    'lab:'
  )

  async finish(): Promise<ReturnType<ConsistencyCheckWorkload['report']>> {
    this.check.finish()
    await this.clock.advance(FINISH_MS_MAX + 1000)
    expect.equal([this.check.report().state, this.clock.timers.size, this.cluster.isClosed], ['stopped', 0, true])
    return this.check.report()
  }
}

suite('the check of the lab', ({ test }) => {
  test('finds nothing in a correct store, reads every write again, and leaves only the keys of others', async () => {
    const stage = new CheckFixture()
    stage.cluster.keys.set('mine', 'untouched')
    await stage.clock.advance(4 * SETTLE_MS)
    stage.cluster.keys.set('lab:{1}', 'its deletion has failed')
    expect.ok(stage.cluster.keys.size < 250, 'old keys are deleted while it runs')
    const { acknowledged, foundAgain, reads, unverified, violations } = await stage.finish()
    expect.equal([acknowledged, foundAgain, reads, unverified, violations], [801, 801, 800, 0, NONE])
    expect.equal([...stage.cluster.keys], [['mine', 'untouched']])
    expect.equal([...stage.cluster.writers].sort(), ['a', 'b', 'c'])
  })

  test('finds one acknowledged write that a failover has lost', async () => {
    const stage = new CheckFixture()
    await stage.clock.advance(1000)
    expect.ok(stage.cluster.keys.delete('lab:{20}'))
    const { violations, examples } = await stage.finish()
    expect.equal(
      [violations, examples],
      [{ ...NONE, lost: 1 }, ['lab:{20} is missing, although c acknowledged its write']]
    )
  })

  for (const state of ['cut', 'frozen'] as const) {
    test(`finds a ${state} node that serves stale reads`, async () => {
      const stage = new CheckFixture()
      await stage.clock.advance(500)
      const old = new Map(stage.cluster.keys)
      stage.states['b'] = state
      stage.cluster.read = (node, key) => ({ value: (node === 'b' ? old : stage.cluster.keys).get(key) })
      await stage.clock.advance(500)
      const { violations } = await stage.finish()
      expect.equal([violations.stale > 0, violations.lost, violations.phantom], [true, 0, 0])
    })
  }

  test('finds rejected writes that appear when their node is back, however long it was away', async () => {
    const stage = new CheckFixture()
    const { write } = stage.cluster
    const held: Array<() => void> = []
    stage.states['b'] = 'cut'
    await stage.clock.advance(0)
    stage.cluster.write = (node, key, value) => {
      if (node !== 'b') return write(node, key, value)
      held.push(() => write(node, key, value))
      return 'rejected'
    }
    await stage.clock.advance(3 * SETTLE_MS)
    stage.states['b'] = 'running'
    stage.cluster.write = write
    await stage.clock.advance(SETTLE_MS / 2)
    for (const apply of held) apply()
    const { rejected, violations } = await stage.finish()
    expect.equal([rejected, violations], [200, { ...NONE, phantom: 200 }])
    expect.is(stage.longestMs, 0, 'a client of the node that is cut off does not count for the pause')
  })

  test('measures for how long one partition takes no writes, while the others do', async () => {
    const stage = new CheckFixture()
    const { write } = stage.cluster
    stage.cluster.write = (node, key, value) => (/\{\d*0\}/.test(key) ? 'unknown' : write(node, key, value))
    await stage.clock.advance(4000)
    stage.cluster.write = write
    await stage.clock.advance(1000)
    expect.ok(stage.longestMs > 3700 && stage.longestMs <= 4100, String(stage.longestMs))
    expect.equal((await stage.finish()).violations, NONE)
  })

  test('stopped during an outage, it measures that to its end, and then deletes its keys', async () => {
    const stage = new CheckFixture()
    const { read, write } = stage.cluster
    await stage.clock.advance(1000)
    Object.assign(stage.cluster, { read: () => undefined, write: () => 'unknown', mayDelete: false })
    await stage.clock.advance(2000)
    stage.check.finish()
    await stage.clock.advance(30_000)
    expect.equal([stage.check.report().state, stage.check.report().unverified], ['cleaning', 41])
    Object.assign(stage.cluster, { read, write })
    await stage.clock.advance(2000)
    expect.ok(stage.longestMs > 31_900 && stage.longestMs <= 32_100, String(stage.longestMs))
    expect.is(stage.check.report().state, 'cleaning')
    stage.cluster.mayDelete = true
    expect.equal([(await stage.finish()).unverified, stage.cluster.keys.size], [41, 0])
  })

  test('does not count it as a pause that a node needs time after its repair', async () => {
    const stage = new CheckFixture()
    const { write } = stage.cluster
    stage.states['b'] = 'killed'
    await stage.clock.advance(1000)
    stage.states['b'] = 'running'
    stage.cluster.write = (node, key, value) => (node === 'b' ? 'unknown' : write(node, key, value))
    await stage.clock.advance(SETTLE_MS / 2)
    expect.equal([stage.longestMs, stage.check.report().unknown > 0], [0, true])
  })

  test('does not call a write lost that it cannot read, or whose key may have expired', async () => {
    const stage = new CheckFixture()
    await stage.clock.advance(1000)
    const { read } = stage.cluster
    for (const name of Object.keys(stage.states)) delete stage.states[name]
    stage.cluster.read = () => undefined
    await stage.clock.advance(TTL_MS)
    stage.cluster.keys.clear()
    stage.cluster.read = read
    stage.states['a'] = 'running'
    await stage.clock.advance(1000)
    stage.cluster.read = () => undefined
    const { violations, unverified, acknowledged } = await stage.finish()
    expect.equal([violations, unverified], [NONE, acknowledged])
  })
})
