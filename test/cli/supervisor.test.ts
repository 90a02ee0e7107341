import type { LocalNode } from '../../src/cli/local/resolve-local.ts'
import { RESTART_MS, START_WARNING_MS, STOP_LIMIT_MS, Supervisor } from '../../src/cli/local/supervisor.ts'
import type { ChildEvents } from '../../src/cli/local/supervisor.ts'
import { expect, suite } from '../harness.ts'

/** A supervisor in a fake environment, in which nothing happens unless the test causes it. */
class SupervisorFixture {
  readonly said: string[] = []
  readonly warned: string[] = []
  readonly killed: string[] = []
  readonly spawned: string[] = []
  readonly logs = new Map<string, string[]>()
  readonly children = new Map<string, ChildEvents>()
  readonly #timers: Array<{ atMs: number; body: () => void }> = []
  readonly supervisor: Supervisor
  code: number | undefined
  #nowMs = 0

  constructor(...given: Array<string | { isService: true }>) {
    const names = given.filter((each) => typeof each === 'string')
    const nodes = names.map((name): LocalNode => ({ name, dataDirectory: `/d/${name}`, ip: '127.0.0.1', args: [] }))
    this.supervisor = new Supervisor(nodes, {
      isService: names.length < given.length,
      spawn: (node, events) => {
        this.spawned.push(node.name)
        this.children.set(node.name, events)
        return {
          kill: (signal) => {
            this.killed.push(`${node.name} ${signal}`)
          },
          freeze: () => {},
          send: () => {}
        }
      },
      holderOf: () => Promise.resolve(undefined),
      openLog: ({ name }) => {
        const lines: string[] = []
        this.logs.set(name, lines)
        return {
          append: (line) => {
            lines.push(line)
          },
          close: () => {
            lines.push('(closed)')
          }
        }
      },
      say: (line) => {
        this.said.push(line)
      },
      warn: (line) => {
        this.warned.push(line)
      },
      nowMs: () => this.#nowMs,
      after: (delayMs, body) => {
        const timer = { atMs: this.#nowMs + delayMs, body }
        this.#timers.push(timer)
        return {
          cancel: () => {
            this.#timers.splice(this.#timers.indexOf(timer), 1)
          }
        }
      }
    })
    void this.supervisor.start().then((code) => {
      this.code = code
    })
  }

  child(name: string): ChildEvents {
    const found = this.children.get(name)
    if (found === undefined) throw new Error(`${name} was not started`)
    return found
  }

  ready(name: string, port: number): void {
    this.child(name).onOutput(`ready ${name} http://127.0.0.1:${port} /ip4/127.0.0.1/tcp/${port + 1000}/p2p/ID`)
  }

  advance(ms: number): void {
    this.#nowMs += ms
    for (const timer of this.#timers.filter(({ atMs }) => atMs <= this.#nowMs)) {
      this.#timers.splice(this.#timers.indexOf(timer), 1)
      timer.body()
    }
  }

  get pending(): number {
    return this.#timers.length
  }
}

/** Runs the callbacks of resolved promises. */
const settle = (): Promise<void> => Promise.resolve()

suite('the supervisor', ({ test }) => {
  test('prints the "ready" lines of its nodes, and then commands to try', () => {
    const stage = new SupervisorFixture('a', 'b')
    stage.ready('b', 8081)
    expect.equal(stage.said, ['ready b http://127.0.0.1:8081 /ip4/127.0.0.1/tcp/9081/p2p/ID'])
    stage.ready('a', 8080)
    expect.is(stage.said[1], 'ready a http://127.0.0.1:8080 /ip4/127.0.0.1/tcp/9080/p2p/ID')
    expect.match(
      stage.said[2] ?? '',
      /^2 of 2 nodes are running\. Logs: .*d\/a\/log\.jsonl and so on\. Ctrl-C stops them\.$/
    )
    expect.equal(stage.said.slice(3), [
      'Watch them in a browser: http://127.0.0.1:8080/',
      "try: curl -X POST http://127.0.0.1:8080/set -d 'key=mykey&value=myvalue'",
      "     curl 'http://127.0.0.1:8081/get?key=mykey'"
    ])
    stage.child('a').onOutput('something else')
    expect.equal(stage.logs.get('a'), ['something else'])
  })

  test('prints the "listening" lines too, but suggests no commands before the nodes are ready', () => {
    const stage = new SupervisorFixture('a')
    const line = 'listening a http://127.0.0.1:8080 /ip4/127.0.0.1/tcp/9080/p2p/ID'
    stage.child('a').onOutput(line)
    stage.advance(START_WARNING_MS)
    expect.equal(
      [stage.said, stage.warned],
      [[line], ['a is not ready yet; http://127.0.0.1:8080/readyz?verbose says why']]
    )
    stage.ready('a', 8080)
    expect.match(stage.said[2] ?? '', /^1 of 1 nodes are running/)
  })

  test('logs every line, and shows warnings and errors, each at most once a minute', () => {
    const stage = new SupervisorFixture('a', 'b')
    const lines = [
      '{"time":"t","level":"info","msg":"started"}',
      '{"time":"t","level":"warn","msg":"no secret","port":1}',
      '{"time":"t","level":"error","msg":"disk full"}'
    ]
    for (const name of ['a', 'b']) for (const line of lines) stage.child(name).onLog(line)
    expect.equal(stage.logs.get('b'), lines)
    expect.equal(stage.warned, ['a warn: no secret port=1', 'a error: disk full', 'b error: disk full'])
    stage.advance(60_001)
    stage.child('b').onLog(lines[1] ?? '')
    expect.ok(stage.warned.includes('b warn: no secret port=1'))
  })

  test('shows the error of a crash, and no other text', () => {
    const stage = new SupervisorFixture('a')
    for (const line of [
      'Error: no such thing',
      '    at somewhere',
      '(node:1) Warning: x',
      '{"level":"error"',
      'AssertionError: broken'
    ])
      stage.child('a').onLog(line)
    expect.equal(stage.warned, ['a error: Error: no such thing', 'a error: AssertionError: broken'])
  })

  test('says which node died and why, and keeps the others running', async () => {
    const stage = new SupervisorFixture('a', 'b')
    stage.ready('a', 8080)
    stage.child('b').onLog('{"level":"error","msg":"port 9081 is taken"}')
    stage.child('b').onExit('exit code 1')
    await settle()
    expect.is(stage.warned.at(-1), 'b stopped by itself (exit code 1): port 9081 is taken')
    expect.is(stage.code, undefined)
    expect.match(stage.said[1] ?? '', /^1 of 2 nodes are running/)
    expect.is(stage.logs.get('b')?.at(-1), '(closed)')
  })

  test('ends with exit code 1 if all nodes died', async () => {
    const stage = new SupervisorFixture('a', 'b')
    stage.child('a').onExit('SIGKILL')
    stage.child('b').onExit('exit code 2')
    await settle()
    expect.is(stage.code, 1)
    expect.match(stage.warned[0] ?? '', /^a was killed \(SIGKILL\), for example by "kill -9" or for lack of memory$/)
    expect.match(stage.warned[1] ?? '', /^b stopped by itself \(exit code 2\): see .*d\/b\/log\.jsonl$/)
    expect.is(stage.warned.at(-1), 'all nodes have stopped')
    expect.is(stage.pending, 0)
  })

  test('stops all nodes with SIGTERM and ends with exit code 0', async () => {
    const stage = new SupervisorFixture('a', 'b', 'c')
    stage.child('c').onExit('exit code 1')
    stage.supervisor.stop()
    expect.equal(stage.killed, ['a SIGTERM', 'b SIGTERM'])
    stage.child('a').onExit('exit code 0')
    await settle()
    expect.is(stage.code, undefined)
    stage.child('b').onExit('exit code 0')
    await settle()
    expect.is(stage.code, 0)
    expect.is(stage.pending, 0)
    expect.equal(stage.warned.length, 1, 'a node that was told to stop did not stop by itself')
  })

  test('kills nodes that have not stopped in time', () => {
    const stage = new SupervisorFixture('a', 'b')
    stage.supervisor.stop()
    stage.child('a').onExit('exit code 0')
    stage.advance(STOP_LIMIT_MS)
    expect.equal(stage.killed, ['a SIGTERM', 'b SIGTERM', 'b SIGKILL'])
    expect.equal(stage.warned, ['b did not stop within 5 s and is killed'])
  })

  test('kills all nodes at once at a second request to stop', () => {
    const stage = new SupervisorFixture('a', 'b')
    stage.supervisor.stop()
    stage.supervisor.stop()
    expect.equal(stage.killed, ['a SIGTERM', 'b SIGTERM', 'a SIGKILL', 'b SIGKILL'])
  })

  test('lists the nodes that are not ready after a while', () => {
    const stage = new SupervisorFixture('a', 'b')
    stage.ready('a', 8080)
    stage.advance(START_WARNING_MS)
    expect.is(stage.warned.length, 1)
    expect.match(stage.warned[0] ?? '', /^b is not ready yet; see .*d\/b\/log\.jsonl$/)
  })
})

suite('the supervisor of a service', ({ test }) => {
  const start = (): SupervisorFixture => new SupervisorFixture('a', 'b', { isService: true })

  test('restarts a node that crashes after it was ready, or is killed, until it is told to stop', async () => {
    const stage = start()
    stage.ready('a', 8080)
    for (let round = 0; round < 2; round++) {
      stage.child('a').onExit('exit code 1')
      stage.child('b').onExit('SIGKILL')
      if (round === 1) stage.supervisor.stop('SIGTERM')
      stage.advance(RESTART_MS)
    }
    await settle()
    expect.equal([stage.spawned, stage.code], [['a', 'b', 'a', 'b'], 0])
  })

  test('stops all if a node fails before it was ready', async () => {
    const stage = start()
    stage.child('b').onExit('exit code 1')
    expect.equal(stage.killed, ['a SIGTERM'])
    stage.child('a').onExit('exit code 0')
    await settle()
    expect.is(stage.code, 1)
  })

  test('continues without a node that has left, and exits with 2 once all have', async () => {
    const stage = start()
    stage.child('b').onExit('exit code 2')
    stage.advance(RESTART_MS)
    expect.equal([stage.spawned, stage.killed], [['a', 'b'], []])
    stage.child('a').onExit('exit code 2')
    await settle()
    expect.is(stage.code, 2)
  })

  test('passes each signal on, and never kills a node that takes long to stop', () => {
    const stage = start()
    for (const signal of ['SIGINT', 'SIGHUP', 'SIGTERM'] as const) stage.supervisor.stop(signal)
    stage.advance(100 * STOP_LIMIT_MS)
    expect.equal(stage.killed, ['a SIGTERM', 'b SIGTERM', 'a SIGTERM', 'b SIGTERM'])
  })
})
