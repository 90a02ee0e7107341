import { Prng, toMemberId } from '../../../src/base/index.ts'
import type { PeerId } from '../../../src/base/index.ts'
import { applyMapCommand } from '../../../src/core/cluster-map/index.ts'
import type { RpcDispatcher } from '../../../src/node/cluster/calls/rpc-dispatcher.ts'
import { MapChangeProposer } from '../../../src/node/control/member/map-change-proposer.ts'
import type { ChangeResult } from '../../../src/node/control/member/map-change-proposer.ts'
import type { ClusterMap, RpcMessage, MapCommand } from '../../../protocols/cluster/index.ts'
import { createTestMap, nodeName, peerOf } from '../../core/cluster-map/harness.ts'
import { expect, suite } from '../../harness.ts'
import { fake, fakeCalls, fakeContext } from '../fake-context.ts'

const COUNT = 4

const initialMap = (): ClusterMap => createTestMap({ nodeCount: COUNT, partitionCount: 2, replicaCount: 3 })

/**
 * Nodes 1 … 4. At most one is the coordinator, which decides on changes of the cluster map. Messages arrive when
 * `deliver` is called.
 */
class MapChangeCluster {
  map = initialMap()
  coordinator: number | undefined = 1
  objection: string | undefined
  isUndecidable = false
  isAlone = false
  isOpen = false
  isMapOutdated = false
  readonly proposed: MapCommand[] = []
  readonly sent: Array<{ from: number; to: PeerId; message: RpcMessage }> = []
  readonly calls = new Map<MapChangeProposer, RpcDispatcher>()
  readonly #changes = new Map<number, MapChangeProposer>()

  at(number: number): MapChangeProposer {
    const known = this.#changes.get(number)
    return known ?? this.restart(number)
  }

  restart(number: number): MapChangeProposer {
    const send = (peers: readonly PeerId[], message: RpcMessage): boolean => {
      if (this.isAlone) return false
      for (const to of peers) this.sent.push({ from: number, to, message })
      return true
    }
    const coordinatorMap = (): ClusterMap | undefined => (this.coordinator === number ? this.map : undefined)
    const isMapOutdated = (): boolean => this.isMapOutdated
    const absentMapVoters = (): readonly string[] => (this.isUndecidable ? ['some'] : [])
    const calls = fakeCalls({
      send,
      sendToVoters: (message) =>
        send(
          this.map.systemVoters.flatMap((voter) => this.map.members.find(({ id }) => id === voter)?.peer ?? []),
          message
        )
    })
    const changes = new MapChangeProposer(
      fakeContext({
        cluster: this,
        timers: calls.timers,
        health: {
          get absentMapVoters() {
            return absentMapVoters()
          }
        },
        replicas: {
          system: {
            get coordinatorMap() {
              return coordinatorMap()
            },
            isMapChanging: false,
            get isMapOutdated() {
              return isMapOutdated()
            },
            proposeMap: (command) => {
              this.proposed.push(command)
              return true
            }
          }
        },
        options: { name: nodeName(number) }
      }),
      calls,
      fake({
        isUndecided: () => this.isOpen,
        recovery: { recoverMap: () => undefined },
        validate: () => this.objection,
        complete: (_map, command) => command
      }),
      new Prng(`${number} ${this.#changes.size} ${this.sent.length}`)
    )
    this.calls.set(changes, calls)
    this.#changes.set(number, changes)
    return changes
  }

  timersAt(number: number) {
    return this.calls.get(this.at(number))!.timers
  }

  deliver(nowMs: number): void {
    for (const { from, to, message } of this.sent.splice(0)) {
      const target = this.at([1, 2, 3, 4].find((number) => peerOf(number) === to)!)
      this.calls.get(target)?.step(peerOf(from), message, nowMs)
    }
  }

  commit(): void {
    for (const command of this.proposed.splice(0)) this.map = applyMapCommand(this.map, command).map
  }

  requestLeave(at: number, member: number, timeoutMs = 5000): { readonly responses: ChangeResult[] } {
    const responses: ChangeResult[] = []
    this.at(at).request({ kind: 'leave', member: toMemberId(member) }, { timeoutMs }, 0, (response) => {
      responses.push(response)
    })
    this.timersAt(at).run(0)
    return { responses }
  }
}

suite('map changes that clients request', ({ test }) => {
  test('are acknowledged when the coordinator has applied them, not when it receives the request', () => {
    const nodes = new MapChangeCluster()
    const { responses } = nodes.requestLeave(4, 2)
    nodes.deliver(1)
    expect.equal(nodes.proposed, [{ kind: 'leave', member: 2 }])
    nodes.timersAt(1).run(400)
    nodes.deliver(400)
    expect.equal(responses, [])
    nodes.commit()
    nodes.timersAt(1).run(800)
    nodes.deliver(800)
    expect.equal(responses, [{ kind: 'done' }])
  })

  test('are requested repeatedly but proposed once, and a coordinator that did not propose them can report them as done', () => {
    const nodes = new MapChangeCluster()
    const { responses } = nodes.requestLeave(4, 2)
    for (const nowMs of [0, 300, 600]) {
      nodes.deliver(nowMs)
      nodes.timersAt(4).run(nowMs + 300)
    }
    expect.is(nodes.proposed.length, 1)
    nodes.commit()
    nodes.coordinator = 3
    nodes.timersAt(4).run(1200)
    nodes.deliver(1200)
    nodes.deliver(1201)
    expect.equal(responses, [{ kind: 'done' }])
  })

  test('are never reported as done before they are committed, however long the commit takes', () => {
    for (const requested of [1, 4]) {
      const nodes = new MapChangeCluster()
      const { responses } = nodes.requestLeave(requested, 2, 60_000)
      for (let nowMs = 0; nowMs <= 60_000; nowMs += 300) {
        nodes.deliver(nowMs)
        for (const number of [1, 4]) nodes.timersAt(number).run(nowMs)
      }
      expect.equal(responses, [{ kind: 'timeout', unchanged: false }])
    }
  })

  test("from the coordinator's own clients need no message", () => {
    const nodes = new MapChangeCluster()
    const { responses } = nodes.requestLeave(1, 2)
    nodes.commit()
    nodes.timersAt(1).run(300)
    expect.equal(responses, [{ kind: 'done' }])
    expect.is(nodes.sent.length, 0)
  })

  test('are rejected if the map or the coordinator forbids them, or if clients may not request them', () => {
    const nodes = new MapChangeCluster()
    nodes.objection = 'too few are there'
    const { responses } = nodes.requestLeave(1, 2)
    expect.equal(responses, [{ kind: 'rejected', code: 'placement_impossible', reason: 'too few are there' }])
    nodes.objection = undefined
    expect.is(nodes.requestLeave(1, 9).responses[0]?.kind, 'rejected')
    nodes.calls
      .get(nodes.at(1))
      ?.step(peerOf(2), { kind: 'change-request', id: 7, command: { kind: 'remove', member: toMemberId(4) } }, 0)
    expect.match(JSON.stringify(nodes.sent), /clients may not request \\"remove\\"/)
    expect.is(nodes.proposed.length, 0)
  })

  test('are not decided by a new coordinator before it has applied the last changes of its predecessor', () => {
    const nodes = new MapChangeCluster()
    const responses: ChangeResult[] = []
    nodes.isMapOutdated = true // the previous coordinator has committed a `leave` for member 2
    nodes.at(1).request({ kind: 'stay', member: toMemberId(2) }, { timeoutMs: 5000 }, 0, (response) => {
      responses.push(response)
    })
    nodes.timersAt(1).run(0)
    expect.equal(responses, [])
    nodes.map = applyMapCommand(nodes.map, { kind: 'leave', member: toMemberId(2) }).map
    nodes.isMapOutdated = false
    nodes.timersAt(1).run(300)
    expect.equal(nodes.proposed, [{ kind: 'stay', member: 2 }])
  })

  test('wait until the coordinator knows whether the affected member is running', () => {
    const nodes = new MapChangeCluster()
    nodes.isOpen = true
    const { responses } = nodes.requestLeave(4, 2)
    for (const nowMs of [300, 600]) {
      nodes.deliver(nowMs)
      nodes.timersAt(4).run(nowMs)
    }
    expect.is(nodes.proposed.length, 0)
    nodes.isOpen = false
    nodes.deliver(700)
    expect.equal(nodes.proposed, [{ kind: 'leave', member: 2 }])
    expect.equal(responses, [])
  })

  test('fail within seconds if too few nodes are running to decide about them', () => {
    const nodes = new MapChangeCluster()
    nodes.coordinator = undefined
    nodes.isUndecidable = true
    const { responses } = nodes.requestLeave(4, 2, 60_000)
    nodes.timersAt(4).run(2900)
    expect.equal(responses, [], 'they may return')
    nodes.timersAt(4).run(3200)
    expect.equal(responses, [{ kind: 'timeout', unchanged: false }])
  })

  test('are reported as certainly not made if no other node could be contacted', () => {
    const nodes = new MapChangeCluster()
    nodes.coordinator = undefined
    nodes.isAlone = true
    const { responses } = nodes.requestLeave(4, 2, 1000)
    nodes.timersAt(4).run(1200)
    expect.equal(responses, [{ kind: 'timeout', unchanged: true }])
  })

  test('fail at the deadline if there is no coordinator, and only a limited number of them can wait', () => {
    const nodes = new MapChangeCluster()
    nodes.coordinator = undefined
    const { responses } = nodes.requestLeave(4, 2, 1000)
    for (let nowMs = 300; nowMs <= 1200; nowMs += 300) nodes.timersAt(4).run(nowMs)
    expect.equal(responses, [{ kind: 'timeout', unchanged: false }])
    expect.is(nodes.timersAt(4).nextDeadlineMs, Infinity)
    const many = Array.from({ length: 65 }, () => nodes.requestLeave(4, 2).responses)
    expect.equal(
      many.map((each) => each.length),
      [...Array<number>(64).fill(0), 1]
    )
    expect.match(JSON.stringify(many[64]), /64 changes of the cluster are waiting already/)
  })

  test('that were requested by an earlier process are not reported to the next process of the same node', () => {
    const nodes = new MapChangeCluster()
    nodes.requestLeave(4, 2)
    nodes.deliver(1)
    nodes.commit()
    nodes.restart(4)
    const { responses } = nodes.requestLeave(4, 3)
    nodes.sent.length = 0
    nodes.timersAt(1).run(300) // node 1 responds to the request of node 4's earlier process
    nodes.deliver(300)
    expect.equal(responses, [])
  })
})
