import {
  createDatabase,
  GoKeyDbError,
  onAbort,
  PermanentError,
  RetryAfterError,
  sleep
} from '../../../src/client/database/index.ts'
import type { Backend, ErrorCode, Job, RawReply, WorkOptions } from '../../../src/client/database/index.ts'
import { decodeReply, isError } from '../../../src/core/redis/index.ts'
import { open } from '../../../src/index.ts'
import { MemoryRecordStore } from '../../core/redis/memory-record-store.ts'
import { expect, suite } from '../../harness.ts'
import { block, until } from '../../waiting.ts'
import { gate, rejects, take } from './check.ts'

const failure = (code: ErrorCode): GoKeyDbError => new GoKeyDbError(code, { code, outcome: 'unknown' })
const untilAborted = ({ signal }: Pick<Job, 'signal'>): Promise<void> =>
  new Promise((resolve) => onAbort(signal, resolve))
const SLOW_MS = 2000
const forever = (): Promise<never> => new Promise(() => {})

/** The real queue commands behind a backend with faults. The store's clock stands still, so no lease expires. */
class Fixture {
  readonly store = new MemoryRecordStore()
  /** The first command of each request, without `QUEUE.`. */
  readonly sent: string[] = []
  readonly errors: string[] = []
  /** What happens to the next requests with that command. A `lost` one takes effect, and then fails. */
  readonly faults: Record<string, Array<ErrorCode | 'lost' | 'silent' | 'slow'>> = {}
  readonly db = createDatabase(this.#createBackend())
  readonly queue = this.db.queue('q')
  #changed = gate()

  work(handler: (job: Job) => unknown, options?: WorkOptions): { close(): Promise<void> } {
    const onError = (error: unknown): number => this.errors.push((error as GoKeyDbError).code ?? String(error))
    return this.queue.work(handler, { onError, ...options })
  }

  count(name: string): number {
    return this.sent.filter((each) => each === name).length
  }

  /** The attempts that each job in this state has used. */
  async attempts(state: 'waiting' | 'delayed' | 'failed'): Promise<number[]> {
    return (await take(this.queue.jobs(state))).map(({ attempts }) => attempts)
  }

  #createBackend(): Backend {
    const readNext = (): string | undefined => this.store.keys.get('queue:{q}:next')?.read()
    const changed = (): Promise<void> => this.#changed.opened
    const backend: Partial<Backend> = {
      run: async ({ commands }) => {
        const name = commands[0]![0].replace('QUEUE.', '')
        const fault = this.faults[name]?.shift()
        this.sent.push(name)
        if (fault === 'silent') return forever()
        if (fault === 'slow') await sleep(SLOW_MS)
        else if (fault !== undefined && fault !== 'lost') throw failure(fault)
        const reply = decodeReply(this.store.runCommand(commands[0] as readonly string[]))
        this.#changed.open()
        this.#changed = gate()
        if (fault === 'lost') throw failure('write_unknown')
        if (isError(reply)) return { kind: 'rolled-back', command: 0, message: reply.text }
        return { kind: 'committed', replies: [reply as RawReply] }
      },
      async *watch(_request, signal) {
        let value = readNext()
        yield { kind: 'mark', position: 'p' }
        while (!signal.aborted)
          if (value === readNext()) await Promise.race([changed(), untilAborted({ signal })])
          else
            yield {
              kind: 'changes',
              changes: [{ kind: 'set', key: '', revision: 1, value: (value = readNext()) }],
              position: 'p'
            }
      },
      close: async () => void this.sent.push('close')
    }
    return backend as Backend
  }
}

async function withJob(faults: Fixture['faults'] = {}): Promise<Fixture> {
  const fixture = new Fixture()
  await fixture.queue.add(null, { attempts: 1 })
  Object.assign(fixture.faults, faults)
  return fixture
}

suite('a run of a job uses an attempt', ({ test }) => {
  const HANDLERS: Record<string, [handler: (job: Job) => unknown, options: WorkOptions, message: RegExp]> = {
    'throws the error of another cluster': [() => Promise.reject(failure('no_quorum')), {}, /no_quorum/],
    'throws something that cannot be read': [
      () => Promise.reject(Object.defineProperty(new Error(''), 'message', { get: () => expect.unreachable() })),
      { onError() {} },
      /cannot be read/
    ],
    'asks for a delay that is no number': [() => new RetryAfterError('busy', NaN), {}, /delay must be/],
    'exceeds its timeout, and ignores its signal': [forever, { timeout: 1 }, /timeout/],
    'blocks the event loop for longer than its lease': [
      (job) => {
        block(150)
        return untilAborted(job)
      },
      { lease: 100 },
      /blocked/
    ]
  }
  for (const [name, [handler, options, message]] of Object.entries(HANDLERS))
    test(`if its handler ${name}`, async () => {
      const fixture = await withJob({ RENEW: ['silent'] })
      fixture.work(handler, options)
      await until('the run has ended', () => fixture.count('FAIL') + fixture.count('RELEASE') > 0)
      expect.match((await take(fixture.queue.failed()))[0]?.error ?? '', message)
      await fixture.db.close()
    })

  test('if its handler makes a fault of the store a permanent error', async () => {
    const fixture = await withJob({ GET: ['no_quorum'] })
    fixture.work(() =>
      fixture.db.command(['GET', 'k']).catch((cause: unknown) => Promise.reject(new PermanentError('', { cause })))
    )
    await until('the run has ended', () => fixture.count('FAIL') + fixture.count('RELEASE') > 0)
    expect.equal(await fixture.attempts('failed'), [1])
    await fixture.db.close()
  })

  test('if it conflicts endlessly, also if that is reported only after an outage', async () => {
    const fixture = await withJob({ ACK: ['contended'], FAIL: ['unreachable'] })
    fixture.work(() => {})
    await until('the failure is recorded', () => fixture.count('FAIL') === 2)
    expect.equal([await fixture.attempts('failed'), fixture.errors], [[1], ['contended', 'unreachable']])
    await fixture.db.close()
  })
})

suite('a run of a job uses no attempt', ({ test }) => {
  for (const code of ['no_quorum', 'disk_full', 'overloaded'] as const)
    test(`if its commit fails with ${code}`, async () => {
      const fixture = await withJob({ ACK: [code], RELEASE: [code] })
      fixture.work(() => {})
      await until('the run has ended', () => fixture.count('FAIL') > 0 || fixture.count('RELEASE') === 2)
      expect.equal(await fixture.attempts('delayed'), [0])
      await fixture.db.close()
    })

  test("if its handler wraps a fault of the queue's own store", async () => {
    const fixture = await withJob({ GET: ['no_quorum'] })
    fixture.work(() =>
      fixture.db.command(['GET', 'k']).catch((cause: unknown) => Promise.reject(new Error('', { cause })))
    )
    await until('the run has ended', () => fixture.count('FAIL') + fixture.count('RELEASE') > 0)
    expect.equal(await fixture.attempts('delayed'), [0])
    await fixture.db.close()
  })

  test('if the reply to its claim is lost', async () => {
    const [fixture, started] = [await withJob({ CLAIM: ['lost'] }), gate<number>()]
    fixture.work(({ attempt }) => started.open(attempt))
    expect.is(await started.opened, 1)
    await fixture.db.close()
  })

  test('if its claim takes longer than the lease, which is then renewed', async () => {
    const [fixture, started] = [await withJob({ CLAIM: ['slow'] }), gate<number>()]
    fixture.work(({ attempt }) => started.open(attempt), { lease: SLOW_MS })
    expect.equal([await started.opened, fixture.count('CLAIM'), fixture.count('RELEASE')], [1, 1, 0])
    await fixture.db.close()
  })

  test('if no renewal gets a response, and its signal aborts before the lease ends', async () => {
    const [fixture, aborted, leaseMs] = [await withJob({ RENEW: ['silent'] }), gate(), 2000]
    // Timers fire in the order of their times, however late.
    const leaseEnded = sleep(leaseMs).then(() => 'the lease has ended')
    const worker = fixture.work((job) => untilAborted(job).then(aborted.open), { lease: leaseMs })
    expect.is(await Promise.race([aborted.opened, leaseEnded]), undefined)
    await worker.close()
    expect.equal([await fixture.attempts('waiting'), fixture.errors], [[0], ['lease_lost']])
  })

  test('if the database closes, which aborts and releases it after the grace', async () => {
    const [fixture, closed] = [await withJob(), gate<boolean>()]
    fixture.work(({ signal }) => fixture.db.close().then(() => closed.open(signal.aborted)), { grace: 1 })
    expect.is(await closed.opened, true)
    expect.equal([fixture.sent.slice(-2), fixture.errors], [['RELEASE', 'close'], ['closed']])
    expect.is(fixture.store.runCommand(['QUEUE.COUNTS', 'queue:{q}:']), '*4\r\n:1\r\n:0\r\n:0\r\n:0\r\n')
  })

  test('if its worker closes before it has started', async () => {
    const fixture = await withJob()
    await fixture.work(() => expect.unreachable()).close()
    expect.equal([await fixture.attempts('waiting'), fixture.errors], [[0], []])
  })
})

suite('a queue worker', ({ test }) => {
  test('takes no job with onFailed while the cluster may return to an earlier release', async () => {
    await using db = await open({ clusterVersionMax: 3 })
    const [queue, reported] = [db.queue('q'), gate<unknown>()]
    await queue.add(null)
    queue.work(() => expect.unreachable(), { onFailed() {}, onError: reported.open })
    expect.match(String(await reported.opened), 'onFailed needs cluster version 4')
    await rejects(queue.schedule('s', { cron: '0/15 * * * *' }), 'operation_invalid', /needs cluster version 4/)
    await queue.schedule('s', { cron: '0-30/15 */2 * * *' })
  })

  test('reports its own errors, and continues', async () => {
    const [fixture, started] = [await withJob({ CLAIM: ['no_quorum', 'forbidden'] }), gate()]
    fixture.work(() => started.open())
    await started.opened
    await fixture.db.close()
    expect.equal(fixture.errors, ['no_quorum', 'forbidden'])
  })

  test('aborts a job that was removed, and only then starts the next one of its group', async () => {
    const [fixture, events] = [new Fixture(), [] as string[]]
    for (const id of 'ab') await fixture.queue.add(null, { id, group: 'g' })
    fixture.work(
      async (job) => {
        events.push(job.id)
        if (job.id === 'a')
          await fixture.queue
            .remove('a')
            .then(() => untilAborted(job))
            .then(() => events.push('aborted'))
      },
      { concurrency: 2, lease: 1500 }
    )
    await until('both have run', () => events.length === 3)
    await fixture.db.close()
    expect.equal(events, ['a', 'aborted', 'b'])
  })

  test('keeps a closing database open for its handlers', async () => {
    const fixture = await withJob()
    const closed = gate<Promise<void>>()
    fixture.work(() => {
      closed.open(fixture.db.close())
      return fixture.db.queue('other').remove('b')
    })
    await closed.opened
    expect.equal(fixture.sent.filter((each) => each !== 'CLAIM').slice(1), ['REMOVE', 'ACK', 'close'])
    expect.throws(() => fixture.work(() => {}), /closed/)
  })

  test('leaves a job to the worker that took the last one, so idle workers send nothing', async () => {
    const fixture = new Fixture()
    for (let left = 50; left > 0; left--) fixture.work(() => {})
    await until('all watch', () => fixture.count('CLAIM') === 100)
    for (let count = 1; count <= 100; count++) {
      await fixture.queue.add(count)
      await until('the job is completed', () => fixture.count('ACK') === count)
    }
    await fixture.db.close()
    expect.ok(fixture.count('CLAIM') - 100 <= 150, `${fixture.count('CLAIM') - 100} claims for 100 jobs`)
  })
})

suite('adding jobs', ({ test }) => {
  test('changes about as many records behind a backlog as in a new queue', async () => {
    const { queue, store } = new Fixture()
    const counts: number[] = []
    for (let batch = 0; batch < 12; batch++) {
      await queue.addMany(Array.from({ length: 1000 }, () => 'x'.repeat(200)))
      counts.push(store.changedCount)
    }
    expect.ok(counts.at(-1)! < 2 * counts[0]!, counts.join())
  })
})
