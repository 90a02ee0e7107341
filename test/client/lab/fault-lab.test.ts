import { HOLDER_EVERY_MS, Supervisor } from '../../../src/cli/local/supervisor.ts'
import type { ChildEvents } from '../../../src/cli/local/supervisor.ts'
import type { FaultKind, LabReport } from '../../../src/ports/index.ts'
import type { LabResponse, LabCall, ToNode } from '../../../src/tools/lab/index.ts'
import {
  DELIVERY_MS_MAX,
  FAULTS_MAX,
  FaultLab,
  OWN_FAULT_MS,
  UNWATCHED_MS_MAX
} from '../../../src/tools/lab/fault-lab.ts'
import { LabRelay } from '../../../src/tools/lab/relay.ts'
import { expect, suite } from '../../harness.ts'
import { withFixture } from '../../server/http/fixture.ts'
import { FakeClock, FakeCluster } from './fakes.ts'

/**
 * The fault lab (which injects faults into the nodes of `gokeydb local`) and the real process supervisor, with fake
 * child processes.
 */
class LabFixture {
  readonly clock = new FakeClock()
  readonly cluster = new FakeCluster()
  readonly holders = new Map<string, number>()
  readonly warned: string[] = []
  readonly supervisor: Supervisor
  readonly lab: FaultLab
  readonly #children = new Map<string, ChildEvents>()
  #done: string[] = []
  #response: LabResponse | undefined
  #lastId = 0
  code: number | undefined

  constructor(...names: string[]) {
    const send = (name: string, message: ToNode): void => {
      if (message.lab === 'response') this.#response = structuredClone(message.response)
      else if (message.lab === 'cut') this.#done.push(`${name} ${message.isCut ? 'cut' : 'reconnected'}`)
    }
    this.supervisor = new Supervisor(
      names.map((name) => ({ name, dataDirectory: name, ip: '127.0.0.1', args: [] })),
      {
        ...this.clock,
        spawn: ({ name, args }, events) => {
          this.#children.set(name, events)
          this.#done.push([name, 'started', ...args].join(' '))
          return {
            kill: (signal) => {
              this.#done.push(`${name} ${signal}`)
            },
            freeze: (isFrozen) => {
              this.#done.push(`${name} ${isFrozen ? 'frozen' : 'thawed'}`)
            },
            send: (message) => {
              send(name, message)
            }
          }
        },
        holderOf: (directory) => Promise.resolve(this.holders.get(directory)),
        openLog: () => ({ append: () => {}, close: () => {} }),
        say: () => {},
        warn: (line) => {
          this.warned.push(line)
        }
      }
    )
    const layout = { names, partitions: 1, groups: [names], replicas: 3 }
    this.lab = new FaultLab({
      ...this.clock,
      layout,
      processes: this.supervisor,
      canFreeze: true,
      newClient: () => this.cluster,
      say: () => {}
    })
    void this.supervisor.start().then((code) => {
      this.code = code
    })
    for (const name of names) this.ready(name)
    this.#done = []
  }

  /** Returns the actions that were taken on the fake processes since the last call. */
  done(): string[] {
    return this.#done.splice(0)
  }

  ready(name: string): void {
    this.#children.get(name)?.onOutput(`ready ${name} http://127.0.0.1:4711`)
  }

  exit(name: string, error?: string): void {
    if (error !== undefined) this.#children.get(name)?.onLog(JSON.stringify({ level: 'error', msg: error }))
    this.#children.get(name)?.onExit(error === undefined ? 'SIGKILL' : 'exit code 1')
    this.lab.onExit(name)
  }

  /** Sends a call to the lab through node `a`. */
  call(call: LabCall): LabResponse {
    this.lab.receive('a', { lab: 'call', id: ++this.#lastId, call })
    return this.#response!
  }

  deliver(): void {
    this.lab.receive('a', { lab: 'delivered', id: this.#lastId })
  }

  fault(kind: FaultKind, node: string, forMs?: number): LabResponse {
    return this.call({ do: 'fault', kind, node, forMs })
  }

  report(): LabReport {
    return (this.call({ do: 'report' }) as { report: LabReport }).report
  }

  states(): string {
    return this.report()
      .nodes.map(({ state }) => state)
      .join(' ')
  }
}

const reasonOf = (response: LabResponse): string =>
  response.kind === 'failed' && 'reason' in response.detail ? response.detail.reason : 'accepted'

suite('the lab', ({ test }) => {
  test('causes each fault, reports no unexpected exit, and heals all', () => {
    const stage = new LabFixture('a', 'b', 'c', 'd')
    for (const [kind, node] of [
      ['kill', 'b'],
      ['freeze', 'c'],
      ['cut', 'd']
    ] as const)
      stage.fault(kind, node)
    stage.exit('b')
    expect.equal([stage.done(), stage.states()], [['b SIGKILL', 'c frozen', 'd cut'], 'running killed frozen cut'])
    stage.call({ do: 'repair', node: undefined })
    expect.equal(
      [stage.done(), stage.states()],
      [['b started --port=4711', 'c thawed', 'd reconnected'], 'running starting running running']
    )
    expect.equal(stage.warned, [])
    stage.exit('b')
    expect.match(stage.warned.join(), 'b was killed')
  })

  test('knows a node that was started by hand, leaves it alone, and takes it back when it has stopped', async () => {
    const stage = new LabFixture('a', 'b')
    stage.fault('kill', 'b')
    stage.exit('b')
    stage.done()
    stage.holders.set('b', 77)
    await stage.clock.advance(HOLDER_EVERY_MS)
    expect.equal([stage.states(), stage.report().faults[0]?.endedAtMs], ['running by_hand', HOLDER_EVERY_MS])
    for (const response of [stage.fault('cut', 'b'), stage.call({ do: 'repair', node: 'b' })])
      expect.match(reasonOf(response), /started by hand.*kill 77/)
    stage.holders.clear()
    await stage.clock.advance(HOLDER_EVERY_MS)
    expect.equal([stage.states(), stage.done()], ['running stopped', []])
    stage.call({ do: 'repair', node: 'b' })
    expect.equal(stage.done(), ['b started --port=4711'])
  })

  test('says why a node has stopped, until it is started again', () => {
    const stage = new LabFixture('a', 'b')
    stage.exit('b', 'the port is in use')
    expect.is(stage.report().nodes[1]?.note, 'b stopped by itself (exit code 1): the port is in use')
    stage.call({ do: 'repair', node: 'b' })
    expect.is(stage.report().nodes[1]?.note, null)
  })

  test('ends a fault after its duration, but not a later fault of the same node', async () => {
    const stage = new LabFixture('a', 'b', 'c')
    stage.fault('freeze', 'b', 2000)
    stage.fault('freeze', 'c', 2000)
    stage.call({ do: 'repair', node: 'c' })
    stage.fault('cut', 'c')
    await stage.clock.advance(1999)
    expect.is(stage.states(), 'running frozen cut')
    await stage.clock.advance(1)
    expect.is(stage.states(), 'running running cut')
  })

  test('starts a node again only when its old process is gone', () => {
    const stage = new LabFixture('a', 'b')
    stage.fault('kill', 'b')
    stage.call({ do: 'repair', node: 'b' })
    expect.equal([stage.done(), stage.states()], [['b SIGKILL'], 'running starting'])
    stage.exit('b')
    expect.equal([stage.done(), stage.warned], [['b started --port=4711'], []])
  })

  test('kills the serving node only after its response, restarts it, and survives having no node', async () => {
    const stage = new LabFixture('a', 'b')
    stage.fault('kill', 'b')
    stage.exit('b')
    stage.fault('kill', 'a')
    expect.equal(stage.done(), ['b SIGKILL'])
    stage.deliver()
    stage.exit('a')
    await stage.clock.advance(OWN_FAULT_MS)
    expect.equal([stage.done(), stage.code, stage.warned], [['a SIGKILL', 'a started --port=4711'], undefined, []])
  })

  test('freezes the serving node even if it never confirms the response; its isolation has no time limit', async () => {
    const stage = new LabFixture('a', 'b')
    stage.fault('freeze', 'a')
    await stage.clock.advance(DELIVERY_MS_MAX)
    expect.equal(stage.done(), ['a frozen'])
    await stage.clock.advance(OWN_FAULT_MS)
    stage.fault('cut', 'a')
    await stage.clock.advance(10 * OWN_FAULT_MS)
    expect.equal(stage.done(), ['a thawed', 'a cut'])
  })

  test('heals all if an unexpected exit takes the last node through which it can be reached, and can restart that one', async () => {
    const stage = new LabFixture('a', 'b', 'c')
    stage.fault('kill', 'b')
    stage.exit('b')
    stage.fault('freeze', 'c')
    stage.done()
    stage.exit('a')
    await stage.clock.advance(0)
    expect.equal([stage.done(), stage.code], [['b started --port=4711', 'c thawed'], undefined])
    stage.lab.receive('c', { lab: 'call', id: 1, call: { do: 'repair', node: 'a' } })
    expect.equal(stage.done(), ['a started --port=4711'])
  })

  test('thaws and reconnects at a stop, restarts nothing, and lets the supervisor end even without a process', async () => {
    const stage = new LabFixture('a', 'b', 'c')
    stage.fault('freeze', 'b')
    stage.fault('cut', 'c')
    stage.done()
    stage.lab.stop()
    expect.equal(
      [stage.done(), stage.fault('kill', 'b')],
      [['b thawed', 'c reconnected'], { kind: 'failed', detail: { code: 'stopping' } }]
    )
    const alone = new LabFixture('a')
    alone.fault('kill', 'a')
    alone.deliver()
    alone.exit('a')
    alone.lab.stop()
    alone.supervisor.stop()
    await alone.clock.advance(0)
    expect.equal([alone.code, alone.done(), alone.clock.timers.size], [0, ['a SIGKILL'], 0])
  })

  test('rejects an unknown node, a second fault, and a scenario without faults', () => {
    const stage = new LabFixture('a', 'b')
    expect.match(reasonOf(stage.call({ do: 'scenario', partitions: 1 })), 'no fault')
    expect.match(reasonOf(stage.fault('kill', 'x')), /has started: a, b$/)
    stage.fault('cut', 'b')
    expect.is(reasonOf(stage.fault('kill', 'b')), 'b is isolated; repair it first')
  })

  test('keeps a bounded number of faults, and never forgets an active one', () => {
    const stage = new LabFixture('a', 'b', 'c')
    stage.fault('cut', 'c')
    for (let count = 0; count < FAULTS_MAX + 5; count++) {
      stage.fault('cut', 'b')
      stage.call({ do: 'repair', node: 'b' })
    }
    expect.equal([stage.report().faults.length, stage.report().faults[0]?.node], [FAULTS_MAX, 'c'])
    stage.call({ do: 'clear' })
    expect.equal(
      stage.report().faults.map(({ node }) => node),
      ['c']
    )
  })

  test('counts a pause also for a fault that prolongs it', async () => {
    const stage = new LabFixture('a', 'b', 'c')
    stage.call({ do: 'start-check' })
    stage.fault('cut', 'b')
    stage.cluster.write = () => 'rejected'
    await stage.clock.advance(1000)
    stage.fault('cut', 'c')
    await stage.clock.advance(4000)
    expect.equal(
      stage.report().faults.map(({ pauseMs }) => Math.round((pauseMs ?? 0) / 1000)),
      [5, 4]
    )
  })

  test('counts a pause for the fault that caused it, and stops a check that is not watched', async () => {
    const stage = new LabFixture('a', 'b', 'c')
    const { write } = stage.cluster
    stage.fault('cut', 'a', 10)
    await stage.clock.advance(20)
    stage.call({ do: 'start-check' })
    await stage.clock.advance(200)
    stage.fault('cut', 'b')
    await stage.clock.advance(1000)
    stage.fault('cut', 'c', 2000)
    stage.cluster.write = () => 'rejected'
    await stage.clock.advance(2000)
    stage.cluster.write = write
    await stage.clock.advance(UNWATCHED_MS_MAX - 3000)
    const {
      faults: [earlier, first, second],
      check
    } = stage.report()
    expect.equal(
      [earlier?.pauseMs, first?.pauseMs, Math.abs((second?.pauseMs ?? 0) - 2000) <= 100, check?.state],
      [null, 0, true, 'running']
    )
    await stage.clock.advance(UNWATCHED_MS_MAX + 2000)
    expect.equal([stage.report().check?.state, stage.cluster.keys.size], ['stopped', 0])
  })
})

suite('the routes of the lab', ({ test }) => {
  function relayTo(sent: unknown[], ...received: unknown[]): LabRelay {
    return new LabRelay({
      send: (message) => {
        sent.push(message)
      },
      onMessage: (listener) => {
        setImmediate(() => {
          received.forEach(listener)
        })
      }
    })
  }

  test('cause nothing without an ipc channel, or with that of another process manager', async () => {
    const sent: unknown[] = []
    const foreign = relayTo(sent, 'shutdown', null, { type: 'process:msg' }, { lab: 'cut', isCut: true })
    foreign.onCut = (isCut) => {
      sent.push(isCut)
    }
    for (const lab of [undefined, foreign]) {
      await withFixture({ lab }, async ({ url }) => {
        const status = await fetch(`${url}/v1/lab`)
        expect.equal([status.status, await status.json()], [200, { available: false, reason: 'not_local' }])
        const rejected = await fetch(`${url}/v1/lab/faults?kind=cut&node=a`, { method: 'POST' })
        expect.match(`${rejected.status} ${await rejected.text()}`, /^409 .*gokeydb local/)
      })
    }
    expect.equal(sent, [])
  })

  test('reject wrong parameters before they relay anything', async () => {
    const sent: unknown[] = []
    await withFixture({ lab: relayTo(sent, { lab: 'hello' }) }, async ({ url }) => {
      for (const [query, field] of [
        ['node=a', 'kind'],
        ['kind=burn&node=a', 'kind'],
        ['kind=cut', 'node'],
        ['kind=cut&node=a&seconds=0', 'seconds'],
        ['kind=cut&node=a&seconds=3601', 'seconds']
      ]) {
        const rejected = await fetch(`${url}/v1/lab/faults?${query}`, { method: 'POST' })
        expect.match(`${rejected.status} ${await rejected.text()}`, new RegExp(`^400 .*${field}`))
      }
    })
    expect.equal(sent, [])
  })
})
