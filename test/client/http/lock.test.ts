import { acquireLock, ClientError } from '../../../src/client/http/index.js'
import type { Lock, LockRequest, Transaction, TransactionAnswer } from '../../../src/client/http/index.js'
import { expect, suite } from '../../harness.js'
import { pause } from '../../waiting.js'

const REQUEST: LockRequest = { database: 0, key: 'lock', holder: 'me', ttlMs: 300, waitMs: Infinity }
const LONG = { ...REQUEST, ttlMs: 600_000 }

type Step = () => Promise<TransactionAnswer>
const committed =
  (revision: number, afterMs = 0): Step =>
  async () => {
    await pause(afterMs)
    return { kind: 'committed', revision, results: [], answer: {} }
  }
const conflict =
  (revision: number): Step =>
  () =>
    Promise.resolve({ kind: 'conflict', check: 0, revision, answer: {} })
const never: Step = () => new Promise(() => {})
const failure: Step = () => Promise.reject(new ClientError('no quorum', { code: 'no_quorum', outcome: 'unchanged' }))

/**
 * Takes a lock from a cluster that gives these answers in order; a number is the revision after a wait. `asked` gets
 * the requests.
 */
function acquire(request: LockRequest, steps: Array<Step | number>, asked: string[] = []): Promise<Lock | undefined> {
  return acquireLock(
    {
      transact: ({ checks = [], operations }: Transaction) => {
        asked.push(
          `${operations[0]?.op} if ${checks.map((check) => ('revision' in check ? check.revision : 'absent')).join()}`
        )
        return ((steps.shift() as Step | undefined) ?? never)()
      },
      waitForChange: (_database, _key, { revision }) => {
        asked.push(`wait ${revision}`)
        return Promise.resolve(steps.shift() as number)
      }
    },
    request
  )
}

suite('a lock', ({ test }) => {
  test('is waited for at the node, asked for again only when it is free, and released under the check of its token', async () => {
    const asked: string[] = []
    const lock = await acquire(LONG, [conflict(3), 3, 5, 0, committed(7), conflict(9)], asked)
    expect.equal([lock?.token, await lock?.release()], [7, false])
    expect.equal(asked, ['set if absent', 'wait 3', 'wait 3', 'wait 5', 'set if absent', 'delete if 7'])
  })

  test('is not waited for with waitMs 0', async () => {
    expect.is(await acquire({ ...LONG, waitMs: 0 }, [conflict(3)]), undefined)
  })

  test('is renewed through a failure, and lost when a renewal finds another revision', async () => {
    const asked: string[] = []
    const lock = await acquire({ ...REQUEST, ttlMs: 1500 }, [committed(7), failure, committed(8), conflict(9)], asked)
    expect.is(await lock?.lost, 'its key now has revision 9, not 7')
    expect.equal(asked, ['set if absent', 'expire if 7', 'expire if 7', 'expire if 7'])
  })

  test('is given up before its ttl is over if a renewal gets no answer, counted from the request', async () => {
    const over = pause(1500).then(() => 'the ttl is over')
    const lock = await acquire({ ...REQUEST, ttlMs: 1500 }, [committed(7, 350), never])
    expect.match((await Promise.race([lock?.lost, over])) ?? '', 'could not be renewed in time')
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
    const lock = await acquire({ ...REQUEST, ttlMs: 1500 }, [committed(7), slowRenewal, never])
    expect.match((await Promise.race([lock?.lost, over])) ?? '', 'could not be renewed in time')
  })

  test('is not used if its answer came so late that it has ended', async () => {
    const asked: string[] = []
    expect.is(await acquire({ ...REQUEST, waitMs: 0 }, [committed(7, 150), conflict(9)], asked), undefined)
    expect.equal(asked, ['set if absent', 'expire if 7'])
  })
})
