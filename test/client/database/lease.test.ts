import { once } from 'node:events'
import { GoKeyDbError } from '../../../src/client/database/index.js'
import type { Transaction, TransactionAnswer } from '../../../src/client/database/index.js'
import { Lease, takeLease } from '../../../src/client/database/lease.js'
import { expect, suite } from '../../harness.js'
import { pause } from '../../waiting.js'

type Step = () => Promise<TransactionAnswer>
const committed =
  (revision: number, afterMs = 0): Step =>
  async () => {
    await pause(afterMs)
    return { kind: 'committed', revision, results: [] }
  }
const conflict =
  (revision: number): Step =>
  () =>
    Promise.resolve({ kind: 'conflict', check: 0, revision })
const never: Step = () => new Promise(() => {})
const failure: Step = () => Promise.reject(new GoKeyDbError('no quorum', { code: 'no_quorum', outcome: 'unchanged' }))

/** Takes a lease from a cluster that gives these answers in order. `asked` gets the requests. */
async function take(ttlMs: number, steps: Step[], asked: string[] = []): Promise<Lease | undefined> {
  const transact = ({ checks, operations }: Transaction): Promise<TransactionAnswer> => {
    asked.push(
      `${operations[0]?.op} if ${checks.map((check) => ('revision' in check ? check.revision : 'absent')).join()}`
    )
    return (steps.shift() ?? never)()
  }
  const taken = await takeLease({ backend: { transact }, database: 0, key: 'lock', value: 'me', ttlMs })
  return taken instanceof Lease ? taken : undefined
}

const lossOf = ({ lost }: Lease): Promise<string> => once(lost, 'abort').then(() => String(lost.reason))

suite('a lease', ({ test }) => {
  test('is released under the check of its revision', async () => {
    const asked: string[] = []
    const lease = await take(600_000, [committed(7), conflict(9)], asked)
    expect.equal([lease?.revision, await lease?.release()], [7, false])
    expect.equal(asked, ['set if absent', 'delete if 7'])
  })

  test('is not taken if its key exists', async () => {
    expect.is(await take(600_000, [conflict(3)]), undefined)
  })

  test('is renewed through a failure, and lost when a renewal finds another revision', async () => {
    const asked: string[] = []
    const lease = await take(1500, [committed(7), failure, committed(8), conflict(9)], asked)
    expect.is(await lossOf(lease!), 'its key now has revision 9, not 7')
    expect.equal(asked, ['set if absent', 'expire if 7', 'expire if 7', 'expire if 7'])
  })

  test('is given up before its ttl is over if a renewal gets no answer, counted from the request', async () => {
    const over = pause(1500).then(() => 'the ttl is over')
    const lease = await take(1500, [committed(7, 350), never])
    expect.match(await Promise.race([lossOf(lease!), over]), 'could not be renewed in time')
  })

  test('counts a renewed ttl from the request too, however late the answer comes', async () => {
    let renewalSent = (): void => {}
    const over = new Promise<void>((resolve) => {
      renewalSent = resolve
    })
      .then(() => pause(1500))
      .then(() => 'the ttl is over')
    const slowRenewal: Step = () => {
      renewalSent()
      return committed(7, 400)()
    }
    const lease = await take(1500, [committed(7), slowRenewal, never])
    expect.match(await Promise.race([lossOf(lease!), over]), 'could not be renewed in time')
  })

  test('is not used if its answer came so late that it has ended', async () => {
    const asked: string[] = []
    expect.is(await take(300, [committed(7, 150), conflict(9)], asked), undefined)
    expect.equal(asked, ['set if absent', 'expire if 7'])
  })
})
