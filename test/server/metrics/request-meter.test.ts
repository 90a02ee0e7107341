import { Histogram, Prng } from '../../../src/base/index.ts'
import { activityReport } from '../../../src/node/status/activity-report.ts'
import { WINDOW_MS } from '../../../src/node/store/requests/hot-key-tracker.ts'
import { RequestMeter } from '../../../src/node/store/requests/request-meter.ts'
import type { CompletedRequest } from '../../../src/node/store/requests/request-meter.ts'
import type { ActivityReport } from '../../../src/ports/index.ts'
import { decodeClusterFrame, encodeClusterFrame } from '../../../protocols/cluster/index.ts'
import { expect, suite } from '../../harness.ts'
import { map } from '../../protocols/samples.ts'

const get = (key: string, arrivedMs: number, response: unknown = { kind: 'missing' }): CompletedRequest => ({
  request: { kind: 'get', key: Buffer.from(key), consistency: 'linearizable', timeoutMs: 1, respond: () => {} },
  arrivedMs,
  response
})

/** The activity report that another node would build from this meter. */
function reportOf(meter: RequestMeter, nowMs: number): ActivityReport {
  const [reply] = decodeClusterFrame(
    encodeClusterFrame([{ kind: 'activity-reply', id: 1, activity: meter.activity(map, nowMs) }])
  )
  return activityReport(map, [{ name: 'a', activity: reply?.kind === 'activity-reply' ? reply.activity : undefined }])
}

const nameOf = (entry: { key: Uint8Array } | undefined): string => String(Buffer.from(entry?.key ?? []))
const expectNear = (actual: number | undefined, expected: number, share: number): void => {
  expect.ok(Math.abs((actual ?? NaN) / expected - 1) <= share, `${actual} is near ${expected}`)
}

suite('a histogram', ({ test }) => {
  test('counts a value at a bound below it, and interpolates quantiles', () => {
    const histogram = new Histogram([10, 20])
    expect.is(histogram.quantile(0.5), undefined)
    for (const value of [10, 11, 20, 1000]) histogram.add(value)
    expect.equal(
      [histogram.counts, histogram.sum, [0.125, 0.5, 1].map((share) => histogram.quantile(share))],
      [[1, 2, 1], 1041, [5, 15, 20]]
    )
  })
})

suite('the meter of requests', ({ test }) => {
  test('finds keys with 10 % and 1 % of 20,000 requests a second that come in a fixed order, and the one slow request among them', () => {
    const meter = new RequestMeter(new Prng('meter'), 0)
    for (let nowMs = 5; nowMs <= 25_000; nowMs += 5) {
      const turn = Array.from({ length: 100 }, (_, at) =>
        get(at % 10 === 3 ? 'hot' : at === 50 ? 'warm' : `${nowMs}-${at}`, nowMs - 1.75)
      )
      if (nowMs === 20_000) turn[70] = get('slow', nowMs - 900)
      meter.record(turn, nowMs)
    }
    const { total, hotKeys, slowKeys, hotPartitions, slowPartitions } = reportOf(meter, 25_000)
    expect.equal(hotKeys.slice(0, 2).map(nameOf), ['hot', 'warm'])
    expectNear(hotKeys[0]?.perSecond, 2000, 0.1)
    expectNear(hotKeys[1]?.perSecond, 200, 0.25)
    expect.ok((hotKeys[2]?.perSecond ?? NaN) < 0.1, 'a key that was requested once does not seem hot')
    expectNear(total.readsPerSecond, 20_000, 0.01)
    expectNear(total.readMs?.p50, 1.75, 0.01)
    expectNear(
      hotPartitions.reduce((sum, { perSecond }) => sum + perSecond, 0),
      20_000,
      0.01
    )
    expect.equal([nameOf(slowKeys[0]), slowKeys[0]?.ms, slowKeys[0]?.agoSeconds], ['slow', 900, 5])
    expect.is(slowPartitions.find(({ partition }) => partition === slowKeys[0]?.partition)?.maxMs, 900)
  })

  test("forgets rates after seconds and keys after its window, and counts only the cluster's faults as failures", () => {
    const meter = new RequestMeter(new Prng('meter'), 0)
    meter.record(
      [
        get('a', 0, { kind: 'failed', detail: { code: 'no_quorum' } }),
        get('b', 0, { kind: 'failed', detail: { code: 'bad_request' } }),
        get('c'.repeat(2000), 0)
      ],
      500
    )
    const { total, hotKeys } = reportOf(meter, 1000)
    expect.equal([total.readsPerSecond, total.failuresPerSecond, hotKeys.map(nameOf)], [3, 1, ['a']])
    const later = reportOf(meter, WINDOW_MS - 1)
    expect.equal(
      [later.total.readsPerSecond, later.total.readMs, later.hotKeys.length, later.slowKeys.length],
      [0, undefined, 1, 1]
    )
    const last = reportOf(meter, WINDOW_MS)
    expect.equal([last.hotKeys, last.slowKeys.length, last.hotPartitions], [[], 1, []])
    expect.equal([reportOf(meter, 119_999).slowKeys.length, reportOf(meter, 120_000).slowKeys], [1, []])
  })

  test('has the rate of a key that has been hot for 20 s', () => {
    const meter = new RequestMeter(new Prng('meter'), 0)
    for (let nowMs = 203_000; nowMs < 223_000; nowMs += 100)
      meter.record([get('hot', nowMs), get('hot', nowMs), get('hot', nowMs)], nowMs)
    expectNear(reportOf(meter, 223_000).hotKeys[0]?.perSecond, 30, 0.05)
  })
})
