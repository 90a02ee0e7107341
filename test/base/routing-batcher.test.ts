import { BATCH_WAIT_MS_MAX, RoutingBatcher } from '../../src/base/routing-batcher.ts'
import type { BatchedRequest } from '../../src/base/routing-batcher.ts'
import { expect, suite } from '../harness.ts'

const RETURN_MS = 4

class SimulatedClientPool {
  readonly batcher = new RoutingBatcher<BatchedRequest>(RETURN_MS, 256)
  readonly inFlight: BatchedRequest[] = []
  nowMs = 0

  /**
   * Warms the batcher up: one request takes `baseMs`, and then 20 batches of 20 requests each take `loadedMs`. One more
   * batch is left in flight.
   */
  constructor(baseMs: number, loadedMs: number) {
    this.send(1)
    this.finish(1, baseMs)
    for (let round = 0; round < 20; round++) {
      this.send(20)
      this.finish(20, loadedMs)
    }
    this.send(20)
  }

  /**
   * Adds `count` requests to the batcher, `afterMs` from now, and runs it once.
   * @returns how many requests the batcher releases for routing
   */
  send(count: number, afterMs = 0): number {
    const before = this.inFlight.length
    this.nowMs += afterMs
    for (let at = 0; at < count; at++) this.batcher.add({ batch: 0, batchedAtMs: 0 }, this.nowMs)
    this.batcher.take(this.inFlight, this.nowMs)
    return this.inFlight.length - before
  }

  finish(count: number, afterMs = 1): this {
    this.nowMs += afterMs
    for (const request of this.inFlight.splice(0, count)) this.batcher.finish(request, 0, this.nowMs)
    return this
  }
}

suite('the routing batcher', ({ test }) => {
  test('routes the clients of a fast master together with those of a slow one', () => {
    const clients = new SimulatedClientPool(1, 10)
    expect.equal([clients.finish(10).send(10), clients.finish(10).send(4), clients.send(4)], [0, 0, 18])
  })

  test('waits only briefly for clients that do not return', () => {
    const clients = new SimulatedClientPool(1, 10)
    expect.is(clients.finish(20).send(5), 0)
    expect.is(clients.batcher.nextDeadlineMs, clients.nowMs + RETURN_MS)
    expect.is(clients.send(0, RETURN_MS), 5)
    expect.is(clients.batcher.nextDeadlineMs, Infinity)
  })

  test('waits for a stalled partition once, for a bounded time', () => {
    const clients = new SimulatedClientPool(1, 400)
    expect.is(clients.finish(10).send(10), 0)
    expect.is(clients.send(0, BATCH_WAIT_MS_MAX), 10)
    clients.inFlight.splice(0, 10) // these requests never finish
    expect.is(clients.finish(10).send(10), 10)
  })

  test('does not wait longer if latency comes from distance', () => {
    const clients = new SimulatedClientPool(80, 80)
    expect.equal([clients.send(1), clients.send(0, RETURN_MS)], [0, 1])
  })

  test('lets a request with a higher wait factor wait longer for the batch in flight', () => {
    const clients = new SimulatedClientPool(80, 80)
    clients.batcher.add({ batch: 0, batchedAtMs: 0 }, clients.nowMs, 5)
    expect.equal([clients.send(0), clients.send(0, 4 * RETURN_MS), clients.send(0, RETURN_MS)], [0, 0, 1])
  })

  test('does not delay a few clients, nor a large batch', () => {
    const clients = new SimulatedClientPool(1, 10)
    expect.is(clients.send(300), 300)
    clients.finish(320).send(1)
    expect.equal([clients.send(0, RETURN_MS), clients.send(1), clients.send(1)], [1, 1, 1])
  })
})
