import { BatchingRule } from '../../src/base/index.ts'
import { expect, suite } from '../harness.ts'

const OPTIONS = { clientCountMin: 4, batchSizeMax: 100, returnMsMax: 4 }
const WAIT_MS_MAX = 20

/** A rule that has sent a batch of `size` requests at time 0. */
function startBatch(size: number): BatchingRule {
  const rule = new BatchingRule(OPTIONS)
  expect.ok(isDueWith(rule, size, 0), 'the first batch has nobody to wait for')
  rule.begin()
  return rule
}

function isDueWith(rule: BatchingRule, waitingCount: number, nowMs: number): boolean {
  rule.setWaiting(waitingCount, WAIT_MS_MAX, nowMs)
  return rule.isDue(nowMs)
}

suite('the batching rule', ({ test }) => {
  test('has no batch and no deadline while no request waits', () => {
    const rule = startBatch(20)
    expect.equal([rule.isDue(1000), rule.nextDeadlineMs], [false, Infinity])
  })

  test('delays requests only from `clientCountMin` clients on', () => {
    expect.equal([isDueWith(startBatch(2), 1, 1), isDueWith(startBatch(3), 1, 1)], [true, false])
  })

  test('waits for 90 % of the clients: those of the batch, and those that came while it was in flight', () => {
    const rule = startBatch(20)
    expect.not(isDueWith(rule, 10, 1))
    rule.finish(20, 2)
    expect.equal([isDueWith(rule, 26, 3), isDueWith(rule, 27, 3)], [false, true])
  })

  test('does not count requests that have stopped waiting', () => {
    const rule = startBatch(20)
    isDueWith(rule, 10, 1)
    isDueWith(rule, 0, 1)
    rule.finish(20, 2)
    expect.ok(isDueWith(rule, 18, 3))
  })

  test('sends a full batch at once', () => {
    expect.equal([isDueWith(startBatch(500), 99, 1), isDueWith(startBatch(500), 100, 1)], [false, true])
  })

  test('gives clients `returnMsMax` once most have their response, and longer while requests keep arriving', () => {
    const rule = startBatch(20)
    rule.finish(17, 1)
    expect.not(isDueWith(rule, 1, 2))
    expect.is(rule.nextDeadlineMs, 2 + WAIT_MS_MAX)
    rule.finish(1, 3)
    expect.is(rule.nextDeadlineMs, 7)
    expect.equal([rule.isDue(6), isDueWith(rule, 2, 7), rule.isDue(7)], [false, false, true])
  })

  test('gives clients `returnMsMax` from the first that returns, if all are late', () => {
    const rule = startBatch(20)
    rule.finish(20, 1)
    expect.equal([isDueWith(rule, 1, 10), rule.isDue(11), rule.nextDeadlineMs], [false, false, 14])
    expect.ok(rule.isDue(14))
  })

  test('expects no client of a batch that finished long ago', () => {
    const rule = startBatch(20)
    rule.finish(20, 1)
    isDueWith(rule, 1, 1 + WAIT_MS_MAX)
    expect.ok(rule.isDue(1 + WAIT_MS_MAX))
  })

  test('waits for a stuck batch once, until the deadline of the first request', () => {
    const rule = startBatch(20)
    expect.equal([isDueWith(rule, 1, 5), isDueWith(rule, 2, 24), isDueWith(rule, 3, 25)], [false, false, true])
    rule.begin()
    rule.finish(3, 26)
    expect.ok(isDueWith(rule, 1, 26))
  })

  test('does not wait for clients whose next requests have gone another way', () => {
    const rule = new BatchingRule(OPTIONS)
    expect.ok(isDueWith(rule, 10, 0))
    rule.begin()
    rule.finish(10, 1)
    expect.not(isDueWith(rule, 6, 1))
    for (let left = 4; left > 0; left--) rule.leave()
    expect.ok(rule.isDue(1))
  })
})
