import { BUCKET_COUNT, toEpoch, toGeneration, toPartitionId } from '../../../src/base/index.ts'
import { Outbox } from '../../../src/node/cluster/connections/outbox.ts'
import { Gateway } from '../../../src/node/store/requests/gateway.ts'
import { bucketOf } from '../../../src/core/placement/index.ts'
import type { ClusterMap } from '../../../protocols/cluster/index.ts'
import { peerOf } from '../../../sim/world/identities.ts'
import { expect, suite } from '../../harness.ts'
import { fake, fakeContext } from '../fake-context.ts'

const SELF = peerOf('self')
const OTHER = peerOf('other')
const HALF = BUCKET_COUNT / 2
const LOST = toPartitionId(0)
const MAP = {
  partitions: [
    { id: LOST, range: { first: 0, last: HALF - 1 } },
    { id: toPartitionId(1), range: { first: HALF, last: BUCKET_COUNT - 1 } }
  ]
} as unknown as ClusterMap

const keys = Array.from({ length: 100 }, (_, at) => Buffer.from(`key ${at}`))
const keyOf = (isLost: boolean): Buffer => keys.find((key) => bucketOf(key) < HALF === isLost) ?? Buffer.alloc(0)

/**
 * A gateway (a node's request router) that can reach a replica of the second partition, but no replica of the first.
 */
class PartlyRoutableGateway {
  /** How often the gateway has looked for a replica. */
  lookups = 0
  isFound = false
  /** The reason of the last rejection. */
  reason = ''
  readonly #gateway: Gateway

  constructor(requestsMax: number) {
    const transport = { isConnected: () => true, arrivedValueBytes: () => 0 }
    this.#gateway = new Gateway(
      fakeContext({
        outbox: new Outbox(fake(transport), { emit() {} }),
        transport,
        cluster: { map: MAP, epoch: toEpoch(1), peerOf: () => OTHER, isAccepted: () => false },
        replicas: {
          queueAt: () => {
            this.lookups++
            return undefined
          }
        },
        options: { peer: SELF, tuning: { requestsMax } },
        boot: { generation: toGeneration(1) }
      }),
      {
        peersOf: (partition) => (partition === LOST && !this.isFound ? [] : [OTHER]),
        positionOf: (partition) => partition,
        absentNamesOf: () => [],
        hasRunningMajority: () => true
      }
    )
  }

  /**
   * Sends `count` reads: with `isLost` to the partition that has no reachable replica, otherwise to the other one.
   * @returns how many of them were rejected at once
   */
  get(isLost: boolean, count: number): number {
    let rejected = 0
    for (let at = 0; at < count; at++)
      this.#gateway.get(
        keyOf(isLost),
        { consistency: 'linearizable', timeoutMs: 5000 },
        (response) => {
          if (response.kind !== 'failed') return
          rejected++
          if ('reason' in response.detail) this.reason = response.detail.reason
        },
        0
      )
    return rejected
  }

  /**
   * Writes a value of 1 MiB: with `isLost` to the partition that has no reachable replica, otherwise to the other one.
   * @returns whether the write was rejected at once
   */
  set(isLost: boolean): boolean {
    let isRejected = false
    this.#gateway.write(
      { op: 'set', key: keyOf(isLost), value: Buffer.alloc(1024 * 1024) },
      { timeoutMs: 5000 },
      ({ kind }) => {
        isRejected = kind === 'failed'
      },
      0
    )
    return isRejected
  }

  turn(nowMs: number): void {
    this.#gateway.route(this.#gateway.batches.take(nowMs), nowMs)
  }

  get inFlight(): Readonly<Record<string, number>> {
    return this.#gateway.inFlight
  }

  get nextDeadlineMs(): number {
    return this.#gateway.nextDeadlineMs
  }
}

suite('requests for a partition without a master', ({ test }) => {
  test('leave room for those of other partitions [defect cockroach #33007]', () => {
    const halved = new PartlyRoutableGateway(80)
    expect.is(halved.get(true, 70), 0)
    halved.turn(0)
    expect.is(halved.get(true, 10), 10)
    expect.is(halved.reason, '70 requests wait for a master already')
    expect.is(halved.get(false, 10), 0)
    halved.turn(1)
    expect.is(halved.inFlight['requestsForwarded'], 10)
  })

  test('leave memory for the values of other partitions', () => {
    const halved = new PartlyRoutableGateway(10_000)
    for (let count = 0; count < 40; count++) expect.ok(!halved.set(true))
    halved.turn(0)
    expect.equal([halved.set(true), halved.set(false)], [true, false])
  })

  test('are not confused with large values that wait for their turn to be sent to a master', () => {
    const halved = new PartlyRoutableGateway(10_000)
    for (let count = 0; count < 50; count++) halved.set(false)
    halved.turn(0)
    expect.is(halved.inFlight['requestsToRoute'], 48)
    expect.is(halved.get(false, 1), 0, halved.reason)
  })

  test('take little time, however many wait', () => {
    const halved = new PartlyRoutableGateway(10_000)
    halved.get(true, 6400)
    for (let ms = 0; ms <= 100; ms++) halved.turn(ms)
    expect.is(halved.lookups, 2 * 6400)
    expect.is(halved.nextDeadlineMs, 101)
    halved.isFound = true
    halved.turn(101)
    expect.is(halved.inFlight['requestsForwarded'], 6400)
  })
})
