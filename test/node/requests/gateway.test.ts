import {
  BUCKET_COUNT,
  concatBytes,
  toEpoch,
  toGeneration,
  toMemberId,
  toPartitionId,
  toRevision
} from '../../../src/base/index.ts'
import type { PeerId } from '../../../src/base/index.ts'
import { bucketOf } from '../../../src/core/placement/index.ts'
import type { KvResponse, Transport } from '../../../src/ports/index.ts'
import { Gateway } from '../../../src/node/store/requests/gateway.ts'
import { Outbox } from '../../../src/node/cluster/connections/outbox.ts'
import type { ClusterMap } from '../../../protocols/cluster/index.ts'
import { decodeKvFrame } from '../../../protocols/kv/index.ts'
import type { KvRequestMessage, KvResponseMessage } from '../../../protocols/kv/index.ts'
import { peerOf } from '../../../sim/world/identities.ts'
import { expect, suite } from '../../harness.ts'
import { fake, fakeContext } from '../fake-context.ts'

const SELF = peerOf('self')
const OTHER = peerOf('other')
const MASTER = peerOf('master')
const masterId = toMemberId(3)

const MIB = 1024 * 1024
/** A cluster map with a single partition, which owns all hash buckets. */
const MAP = {
  partitions: [{ id: toPartitionId(0), range: { first: 0, last: BUCKET_COUNT - 1 } }]
} as unknown as ClusterMap

/** A node's gateway (the part that routes clients' requests), set up to forward every request to one other node. */
class GatewayFixture {
  readonly gateway: Gateway
  readonly requests: KvRequestMessage[] = []
  readonly targets: PeerId[] = []
  arrivedBytes = 0
  /** Whether the other node's handshake has arrived. Only then does it respond to inquiries about pending requests. */
  isAccepted = false
  readonly #outbox: Outbox

  constructor(generation: number) {
    const sent = (frame: Uint8Array): void => {
      for (const message of decodeKvFrame(frame)) if (message.kind === 'request') this.requests.push(message.request)
    }
    const transport: Pick<Transport, 'isConnected' | 'arrivedValueBytes'> = {
      arrivedValueBytes: () => this.arrivedBytes,
      isConnected: (peer) => peer === OTHER
    }
    this.#outbox = new Outbox(fake(transport), {
      emit: (effect) => {
        if (effect.kind !== 'send') return
        this.targets.push(effect.peer)
        sent(concatBytes(effect.frame))
      }
    })
    this.gateway = new Gateway(
      fakeContext({
        outbox: this.#outbox,
        transport,
        cluster: {
          map: MAP,
          epoch: toEpoch(1),
          peerOf: (member) => (member === masterId ? MASTER : OTHER),
          isAccepted: () => this.isAccepted
        },
        replicas: { queueAt: () => undefined },
        options: { peer: SELF, tuning: { requestsMax: 10, unroutedBytesMax: Infinity } },
        boot: { generation: toGeneration(generation) }
      }),
      {
        peersOf: () => [OTHER],
        positionOf: (partition) => partition,
        absentNamesOf: () => ['other'],
        hasRunningMajority: () => true
      }
    )
  }

  get(): { request: KvRequestMessage; responses: KvResponse[] } {
    const responses: KvResponse[] = []
    this.gateway.get(
      Buffer.from('k'),
      { consistency: 'linearizable', timeoutMs: 5000 },
      (response) => {
        responses.push(response)
      },
      0
    )
    return { request: this.#forwarded(), responses }
  }

  set(): { request: KvRequestMessage; responses: KvResponse[] } {
    const responses: KvResponse[] = []
    this.gateway.write(
      { op: 'set', key: Buffer.from('k'), value: Buffer.from('v') },
      { timeoutMs: 5000 },
      (response) => {
        responses.push(response)
      },
      0
    )
    return { request: this.#forwarded(), responses }
  }

  getAndDelete(): void {
    const key = Buffer.from('k')
    const transaction = {
      database: 0,
      checks: [],
      operations: [
        { op: 'get', key },
        { op: 'delete', key }
      ],
      onFailure: 'abort'
    } as const
    this.gateway.command(bucketOf(key), { op: 'transaction', transaction }, { timeoutMs: 5000 }, () => {}, 0)
    this.#forwarded()
  }

  #forwarded(): KvRequestMessage {
    this.route()
    const request = this.requests[this.requests.length - 1]
    if (request === undefined) throw new Error('nothing was forwarded')
    return request
  }

  route(nowMs = 0): void {
    this.gateway.route(this.gateway.batches.take(nowMs), nowMs)
    this.#outbox.flush()
  }
}

const value = (id: number, text: string): KvResponseMessage => ({
  kind: 'value',
  id,
  value: Buffer.from(text),
  revision: toRevision(1),
  ageMsMax: 0
})

suite('a gateway', ({ test }) => {
  test('asks for only one turn after it has rejected a query', () => {
    const fixture = new GatewayFixture(1)
    const { gateway } = fixture
    const options = { timeoutMs: 5000 }
    gateway.admission.close()
    expect.is(
      gateway.query(bucketOf(Buffer.from('k')), { kind: 'head' }, options, () => {}, 0),
      undefined
    )
    fixture.route()
    expect.not(gateway.wantsTurn)
  })

  test('ignores a response to a request of an earlier process (sim seed "net 45")', () => {
    const before = new GatewayFixture(1)
    const late = before.get().request.id
    for (const generation of [2, 3, 2 ** 20 - 1]) {
      const now = new GatewayFixture(generation)
      const { request, responses } = now.get()
      expect.is.not(request.id, late)
      expect.ok(Number.isSafeInteger(request.id))
      now.gateway.response(OTHER, value(late, 'what another client requested'))
      expect.equal(responses, [], `generation ${generation}`)
      now.gateway.response(OTHER, value(request.id, 'mine'))
      expect.is(responses.length, 1)
    }
  })

  test('ignores a response of the wrong kind, or from a node that was not sent the request', () => {
    const fixture = new GatewayFixture(1)
    const read = fixture.get()
    const write = fixture.set()
    fixture.gateway.response(OTHER, value(write.request.id, 'v'))
    fixture.gateway.response(OTHER, {
      kind: 'result',
      id: read.request.id,
      result: { kind: 'set', revision: toRevision(1) }
    })
    fixture.gateway.response(SELF, value(read.request.id, 'forged'))
    expect.equal([...read.responses, ...write.responses], [])
    fixture.gateway.response(OTHER, { kind: 'missing', id: read.request.id, revision: toRevision(0), ageMsMax: 0 })
    fixture.gateway.response(OTHER, {
      kind: 'result',
      id: write.request.id,
      result: { kind: 'set', revision: toRevision(7) }
    })
    expect.equal([read.responses[0]?.kind, write.responses[0]?.kind], ['missing', 'set'])
  })

  test('sends to the master that a slave names, even if that master is leaving or not connected', () => {
    const fixture = new GatewayFixture(1)
    const { request, responses } = fixture.set()
    fixture.gateway.response(OTHER, {
      kind: 'failed',
      id: request.id,
      code: 'not_master',
      master: masterId,
      reason: 'this replica is not the master'
    })
    fixture.route()
    expect.equal(fixture.targets, [OTHER, MASTER])
    const again = fixture.requests[1]!
    fixture.gateway.response(MASTER, { kind: 'result', id: again.id, result: { kind: 'set', revision: toRevision(7) } })
    expect.is(responses[0]?.kind, 'set')
  })

  test('holds a large value back while 2 MiB are in flight to its master, and does not send those again after a second', () => {
    const fixture = new GatewayFixture(1)
    const { gateway, requests } = fixture
    const responses: KvResponse[] = []
    for (const sizeBytes of [MIB, MIB, MIB, MIB, 1]) {
      gateway.write(
        { op: 'set', key: Buffer.from('k'), value: new Uint8Array(sizeBytes) },
        { timeoutMs: 5000 },
        (response) => {
          responses.push(response)
        },
        0
      )
    }
    const sent = (): unknown => requests.map((each) => (each.op === 'write' ? each.command.sequence : 0))
    fixture.route(0)
    fixture.route(4900)
    expect.equal(sent(), [5, 1, 2])
    gateway.response(OTHER, { kind: 'result', id: requests[1]!.id, result: { kind: 'set', revision: toRevision(7) } })
    fixture.route(4900)
    expect.equal(sent(), [5, 1, 2, 3])
    fixture.route(5000)
    expect.equal(
      responses.map((response) => (response.kind === 'failed' ? response.detail.code : response.kind)).sort(),
      ['no_quorum', 'set', 'write_unknown', 'write_unknown', 'write_unknown']
    )
    for (const sizeBytes of [MIB, MIB - 1, MIB])
      gateway.write(
        { op: 'set', key: Buffer.from('k'), value: new Uint8Array(sizeBytes) },
        { timeoutMs: 5000 },
        () => {},
        5000
      )
    fixture.route(5000)
    expect.equal(sent(), [5, 1, 2, 3, 6, 7, 8], 'requests that have ended no longer count')
  })

  for (const [bytesPerMs, resentMs, when] of [
    [0, 1000, 'after a second if nothing arrives'],
    [500, undefined, 'not while its value may be arriving'],
    [10_300, 4500, 'once more has arrived than can be in front of its value']
  ] as const) {
    // A read-write transaction must not be resent sooner than a read. The master does not keep large results, so it
    // could not return them in response to the duplicate.
    for (const what of ['read', 'transaction that reads and writes'])
      test(`resends a pending ${what} to a node that cannot receive inquiries: ${when}`, () => {
        const fixture = new GatewayFixture(1)
        if (what === 'read') fixture.get()
        else fixture.getAndDelete()
        let nowMs = 0
        while (fixture.requests.length === 1 && nowMs < 4900) {
          nowMs += 100
          fixture.arrivedBytes = bytesPerMs * nowMs
          fixture.route(nowMs)
        }
        expect.is(fixture.requests.length === 1 ? undefined : nowMs, resentMs)
      })
  }

  test('considers a read lost only when its receiver has said so on both streams, and then sends it once', () => {
    const fixture = new GatewayFixture(1)
    fixture.isAccepted = true
    const { id } = fixture.get().request
    const counts = (
      [
        [OTHER, 'kv'],
        [OTHER, 'kv'],
        [MASTER, 'values'],
        [OTHER, 'values'],
        [OTHER, 'values']
      ] as const
    ).map(([from, channel], index) => {
      fixture.gateway.inquiryReply(from, channel, [id, id], 1000 * index)
      fixture.route(1000 * index)
      return fixture.requests.length
    })
    expect.equal(counts, [1, 1, 1, 2, 2])
  })

  test('forgets the replies about an earlier attempt of a read', () => {
    const fixture = new GatewayFixture(1)
    fixture.isAccepted = true
    fixture.get()
    const counts = (['values', 'kv', 'kv', 'values'] as const).map((channel, index) => {
      fixture.gateway.inquiryReply(OTHER, channel, [fixture.requests.at(-1)!.id], 1000 * index)
      fixture.route(1000 * index + 500)
      return fixture.requests.length
    })
    expect.equal(counts, [1, 2, 2, 3])
  })

  test('considers a set lost only when its receiver has said so on the stream of its response', () => {
    const fixture = new GatewayFixture(1)
    fixture.isAccepted = true
    const { id } = fixture.set().request
    const counts = (['values', 'kv'] as const).map((channel, index) => {
      fixture.gateway.inquiryReply(OTHER, channel, [id], 1000 * index)
      fixture.route(1000 * index + 500)
      return fixture.requests.length
    })
    expect.equal(counts, [1, 2])
  })
})
