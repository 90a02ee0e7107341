import { answering } from '../../cli/answering.js'
import { expect, suite } from '../../harness.js'
import { closedLoop } from './closed-loop.js'
import { getRequest, setRequest, valueOf } from '../../acceptance/crashes/data.js'

suite('a closed loop', ({ test }) => {
  test('sends every request until it succeeds, and then ends', async () => {
    const seen = new Map<string, number>()
    await answering(
      (request) => {
        const times = (seen.get(request) ?? 0) + 1
        seen.set(request, times)
        return times === 1 && request.includes('key-7') ? [503, 'not yet'] : [200, 'x'.repeat(100_000)]
      },
      async (base) => {
        let key = 0
        const { answered, refused, perSecond } = await closedLoop({
          base,
          connections: 4,
          next: () => (key < 50 ? getRequest(key++) : undefined)
        })
        expect.equal([answered, refused], [50, 1])
        expect.ok(perSecond > 0)
        expect.equal([seen.size, [...seen.values()].filter((times) => times === 2).length], [50, 1])
      }
    )
  })

  test('fails if a request never succeeds, or if no server is listening', async () => {
    const fails = (base: string): Promise<string> =>
      closedLoop({ base, connections: 2, next: () => getRequest(1), retryAfterMs: 1 }).then(() => 'no failure', String)
    await answering(
      () => [500, 'broken'],
      async (base) => {
        expect.match(await fails(base), 'was answered 500')
      }
    )
    expect.match(await fails('http://127.0.0.1:1'), 'ECONNREFUSED')
  })

  test('writes different values of the right size that need no escapes', () => {
    const values = Array.from({ length: 1000 }, (_, key) => valueOf(key, 100))
    expect.is(new Set(values).size, 1000)
    expect.ok(values.every((value) => /^[\w-]{100}$/.test(value)))
    expect.is(valueOf(3, 262_144).length, 262_144)
    expect.match(setRequest(5, 16), /Content-Length: 32\r\n\r\nkey=key-5&value=[\w-]{16}$/)
  })
})
