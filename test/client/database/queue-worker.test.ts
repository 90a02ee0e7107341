import { createDatabase, GoKeyDbError, onAbort, sleep } from '../../../src/client/database/index.js'
import type { Backend, Database, ErrorCode, RawReply } from '../../../src/client/database/index.js'
import { expect, suite } from '../../harness.js'
import { until } from '../../waiting.js'
import { gate } from './check.js'

const failure = (code: ErrorCode): GoKeyDbError => new GoKeyDbError(code, { code, outcome: 'unknown' })
const claimOf = (...ids: string[]): RawReply => [-1, ids.map((id) => [id, '1', 0, 0])]
const untilAborted = (signal: AbortSignal): Promise<void> => new Promise((resolve) => onAbort(signal, resolve))

/**
 * A database whose backend gives each queue command the next of its `replies`, and then finds no job. Undefined is a lost
 * reply. `sent` gets the commands, without prefix and tokens.
 */
function script(
  replies: Record<string, Array<RawReply | Error | undefined>>,
  timeoutMs = 60_000
): { db: Database; sent: string[] } {
  const sent: string[] = []
  const backend: Partial<Backend> = {
    timeoutMs,
    async run({ commands }) {
      const [command, , ...args] = commands[0]!
      const name = command.replace('QUEUE.', '')
      sent.push([name, ...args].join(' ').replace(/ [\da-f]{16}/g, ''))
      const reply = replies[name]?.length ? replies[name].shift() : claimOf()
      if (reply instanceof Error) throw reply
      return { kind: 'committed', replies: reply === undefined ? undefined : [reply] }
    },
    async *watch(_request, signal) {
      while (!signal.aborted) {
        yield { kind: 'mark', position: 'p' }
        await sleep(5, signal)
      }
    },
    close: async () => void sent.push('close')
  }
  return { db: createDatabase(backend as Backend), sent }
}

const withoutClaims = (sent: readonly string[]): string[] => sent.filter((each) => !each.startsWith('CLAIM'))

suite('a queue worker', ({ test }) => {
  test('claims at its start and when its watch has begun, and then sends nothing', async () => {
    const { db, sent } = script({})
    db.queue('q').work(() => {}, { lease: 100 })
    await until('the watch has begun', () => sent.length >= 2)
    await sleep(110)
    await db.close()
    expect.equal(sent, ['CLAIM 100 1', 'CLAIM 100 1', 'close'])
  })

  test('reports errors and continues, and uses up no attempt in an outage', async () => {
    const { db, sent } = script({
      CLAIM: [failure('no_quorum'), undefined, claimOf('a'), claimOf('b'), failure('forbidden')],
      ACK: [failure('write_unknown'), failure('disk_full')],
      FAIL: [failure('unreachable')]
    })
    const codes: string[] = []
    db.queue('q').work(() => {}, { onError: (error) => codes.push((error as GoKeyDbError).code) })
    await until('all errors are reported', () => codes.length === 5)
    await db.close()
    expect.equal(codes, ['no_quorum', 'write_unknown', 'disk_full', 'unreachable', 'forbidden'])
    expect.equal(withoutClaims(sent), ['ACK a', 'RENEW 0 a', 'ACK b', 'FAIL b disk_full', 'close'])
  })

  test('counts endless conflicts as a failed attempt', async () => {
    const { db, sent } = script({ CLAIM: [claimOf('a')], ACK: [failure('contended')] })
    db.queue('q').work(() => {}, { onError: () => {} })
    await db.close()
    expect.equal(withoutClaims(sent), ['ACK a', 'FAIL a contended', 'close'])
  })

  test('renews leases together, and aborts a job whose renewal is rejected or remains unconfirmed', async () => {
    const { db, sent } = script({
      CLAIM: [claimOf('a', 'b')],
      RENEW: [[1, 0], ...Array<Error>(9).fill(failure('no_quorum'))]
    })
    const aborted: string[] = []
    db.queue('q').work(({ id, signal }) => untilAborted(signal).then(() => aborted.push(id)), {
      concurrency: 2,
      lease: 100,
      onError: () => {}
    })
    await db.close()
    expect.equal(aborted, ['b', 'a'])
    expect.equal([...new Set(withoutClaims(sent))].sort(), [
      'RENEW 0 a',
      'RENEW 0 b',
      'RENEW 100 a',
      'RENEW 100 a b',
      'close'
    ])
  })

  test('keeps a closing database open for its handlers', async () => {
    const { db, sent } = script({ CLAIM: [claimOf('a')] })
    db.queue('q').work(() => db.queue('other').remove('b'))
    await db.close()
    expect.equal(withoutClaims(sent), ['REMOVE b', 'ACK a', 'close'])
    expect.throws(() => db.queue('q').work(() => {}), /closed/)
  })

  test('releases the job of a handler that outlasts the timeout of close', async () => {
    const { db, sent } = script({ CLAIM: [claimOf('a')] }, 10)
    const closed = gate<boolean>()
    db.queue('q').work(({ signal }) => db.close().then(() => closed.open(signal.aborted)), { onError: () => {} })
    expect.is(await closed.opened, true)
    expect.equal(withoutClaims(sent), ['RENEW 0 a', 'close'])
  })
})
