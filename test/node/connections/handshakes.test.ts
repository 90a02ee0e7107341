import { toBatchNumber, toEpoch, toGeneration, toNodeName } from '../../../src/base/index.ts'
import type { PeerId } from '../../../src/base/index.ts'
import { HandshakeManager } from '../../../src/node/cluster/connections/handshake-manager.ts'
import type { ClusterMessage } from '../../../protocols/cluster/index.ts'
import { clusterIdOf, peerOf } from '../../core/cluster-map/harness.ts'
import type { Hello } from '../../../src/node/cluster/connections/link.ts'
import { Timers } from '../../../src/node/timers.ts'
import { expect, suite } from '../../harness.ts'
import { fake } from '../fake-context.ts'

const clusterId = clusterIdOf(1)
const [self, node3] = [peerOf(1), peerOf(3)]

/**
 * A `HandshakeManager` in a fake node. It records the messages that the manager sends, and the peers that it
 * disconnects.
 */
class HandshakeNode {
  readonly members = new Set<PeerId>()
  readonly said: Array<readonly [PeerId, ClusterMessage]> = []
  readonly hungUp: PeerId[] = []
  readonly timers = new Timers()
  readonly handshakes = new HandshakeManager(
    {
      timers: this.timers,
      outbox: fake({
        cluster: (peer, message) => {
          this.said.push([peer, message])
        }
      }),
      transport: fake({ self, multiaddrs: () => [] }),
      effects: {
        emit: (effect) => {
          if (effect.kind === 'hang-up') this.hungUp.push(effect.peer)
        }
      },
      cluster: {
        introduction: {
          version: 1,
          clusterName: '',
          clusterId,
          generation: toGeneration(1),
          epoch: toEpoch(1),
          durableBatch: toBatchNumber(1),
          lineage: { length: 1, marks: [7] }
        },
        memberCount: undefined,
        contacts: { runningCount: 0 },
        isMember: (peer) => this.members.has(peer),
        localPeers: { proofFor: () => undefined },
        entry: { authorize: () => 'accept' },
        onPeerIntroduced() {},
        onPeerAccepted() {},
        onPeerRejected() {}
      },
      events: { onForeignPeer() {}, onMemberMarked() {} },
      time: { createClockResponse: () => ({}) },
      turn: fake({
        fatal(reason) {
          throw new Error(reason)
        }
      })
    },
    { name: toNodeName('node1'), http: '' },
    new Map()
  )
}

const helloOf = (marks: readonly number[]): Hello => ({
  kind: 'hello',
  version: 1,
  clusterName: '',
  clusterId,
  name: toNodeName('node3'),
  generation: toGeneration(1),
  multiaddrs: [],
  http: '',
  epoch: toEpoch(1),
  durableBatch: toBatchNumber(1),
  heardBatch: toBatchNumber(0),
  lineage: { length: marks.length, marks }
})

suite('handshakes', ({ test }) => {
  test('a new node disconnects a copy of a disk that it met first when a member names the right disk, and then accepts the original', () => {
    const node = new HandshakeNode()
    const { handshakes } = node
    node.members.add(node3)
    handshakes.onConnected(node3, 0)
    handshakes.hello(node3, helloOf([1, 99]), 0)
    handshakes.learnMark(node3, { position: 2, mark: 2 }, 10)
    expect.is(handshakes.isAccepted(node3), false)
    node.members.add(self)
    handshakes.onMapChanged(20)
    node.timers.run(1000)
    expect.equal(node.hungUp, [node3])
    handshakes.onDisconnected(node3)
    handshakes.onConnected(node3, 1100)
    handshakes.hello(node3, helloOf([1, 2]), 1100)
    expect.is(handshakes.isAccepted(node3), true)
  })

  test('a copy of a disk is disconnected when others report a newer start that this node missed; a node that was connected for long stays', () => {
    const node = new HandshakeNode()
    const { handshakes } = node
    node.members.add(self).add(node3)
    const meet = (marks: readonly number[], nowMs: number): boolean => {
      handshakes.onDisconnected(node3)
      handshakes.onConnected(node3, nowMs)
      handshakes.hello(node3, { ...helloOf(marks), durableBatch: toBatchNumber(marks.length === 1 ? 1 : 9) }, nowMs)
      return handshakes.isAccepted(node3)
    }
    meet([1], 0)
    expect.is(meet([1, 99], 20_000), true)
    handshakes.learnMark(node3, { position: 2, mark: 2 }, 20_010)
    expect.is(handshakes.isAccepted(node3), false)
    expect.is(handshakes.heardBatch(node3), 1, 'as the copy reported it')
    expect.is(meet([1, 99], 20_020), false)
    expect.is(meet([1, 2], 20_030), true)
    handshakes.learnMark(node3, { position: 3, mark: 99 }, 40_000)
    expect.is(handshakes.isAccepted(node3), true)
  })

  test('a disk that was rolled back stays rejected, whatever is written to it; the original disk is accepted when it returns', () => {
    const { handshakes, members } = new HandshakeNode()
    members.add(self).add(node3)
    const meet = (marks: readonly number[], durableBatch: number, nowMs: number): boolean => {
      handshakes.onDisconnected(node3)
      handshakes.onConnected(node3, nowMs)
      handshakes.hello(node3, { ...helloOf(marks), durableBatch: toBatchNumber(durableBatch) }, nowMs)
      return handshakes.isAccepted(node3)
    }
    expect.is(meet([1], 9, 0), true)
    expect.is(meet([1, 99], 5, 100), false)
    handshakes.learnMark(node3, { position: 1, mark: 1 }, 110)
    expect.is(handshakes.heardBatch(node3), 9, 'a member that rejects it as well adds nothing new')
    expect.is(meet([1, 99, 98], 50, 200), false)
    expect.equal(handshakes.diskOf(node3).rolledBack, { position: 3, mark: 98 })
    expect.is(meet([1, 2], 10, 300), true)
    expect.is(meet([1, 99, 98, 97], 99, 400), false)
  })

  test('a node of another cluster is disconnected after half a minute, however often it repeats its handshake, and a node that sends nothing after some seconds', () => {
    const node = new HandshakeNode()
    const { handshakes } = node
    const silent = peerOf(4)
    handshakes.onConnected(node3, 0)
    handshakes.onConnected(silent, 0)
    const foreign = { ...helloOf([1]), clusterId: clusterIdOf(2) }
    handshakes.hello(node3, foreign, 0)
    const hungUpAt = (atMs: number): readonly PeerId[] => {
      node.hungUp.length = 0
      for (let nowMs = atMs - 2000; nowMs <= atMs; nowMs += 500) {
        handshakes.hello(node3, foreign, nowMs)
        node.timers.run(nowMs)
      }
      return [...new Set(node.hungUp)]
    }
    expect.equal(hungUpAt(4000), [])
    expect.equal(hungUpAt(6000), [silent])
    handshakes.onDisconnected(silent)
    expect.equal(hungUpAt(29_000), [])
    expect.equal(hungUpAt(31_000), [node3])
  })

  test('hello is repeated until a welcome arrives, and each repeated hello gets a welcome', () => {
    const node = new HandshakeNode()
    const { handshakes } = node
    node.members.add(self).add(node3)
    const saidSince = (nowMs: number): readonly string[] => {
      node.said.length = 0
      node.timers.run(nowMs)
      return node.said.map(([, { kind }]) => kind)
    }
    handshakes.onConnected(node3, 0)
    handshakes.hello(node3, helloOf([1]), 10)
    expect.equal(saidSince(1000), ['hello'])
    handshakes.hello(node3, helloOf([1]), 1100)
    expect.equal(
      node.said.map(([, { kind }]) => kind),
      ['hello', 'welcome']
    )
    handshakes.onWelcome(node3)
    expect.equal([saidSince(2000), saidSince(3000)], [[], []])
  })
})
