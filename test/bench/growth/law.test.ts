import { expect, suite } from '../../harness.js'
import { describeLaw, fitLaw, valueAt } from './law.js'
import type { Law } from './law.js'

const SIZES = [1, 4, 16, 64, 256, 1024]
/** The relative error added to the samples: they are alternately too large and too small by this fraction. */
const NOISE = 0.04

suite('the law of a growth', ({ test }) => {
  for (const [kind, a, b] of [
    ['constant', 5000, 0],
    ['log', 10, 3],
    ['linear', 90, 0.5],
    ['linear', 9000, -8],
    ['power', 2, 0.5],
    ['power', 800, -0.7]
  ] as const) {
    test(`${describeLaw({ kind, a, b, error: 0 }, 'n')} is found despite noise`, () => {
      const found = fitLaw(
        SIZES.map((x, i) => ({ x, y: valueAt({ kind, a, b }, x) * (1 + (i % 2 === 0 ? NOISE : -NOISE)) }))
      ) as Law
      expect.is(found.kind, kind)
      expect.ok(found.error < 2 * NOISE)
      for (const x of SIZES)
        expect.ok(
          Math.abs(valueAt(found, x) / valueAt({ kind, a, b }, x) - 1) < 3 * NOISE,
          `${x}: ${valueAt(found, x)}`
        )
    })
  }

  test('is the simplest law that fits closely enough', () => {
    expect.is(fitLaw(SIZES.map((x) => ({ x, y: 100 + 2 * Math.log2(x) })))?.kind, 'constant')
  })

  test('can be found for values of 0', () => {
    expect.equal(fitLaw(SIZES.map((x) => ({ x, y: 0 }))), { kind: 'constant', a: 0, b: 0, error: 0 })
    expect.is(fitLaw(SIZES.map((x) => ({ x, y: x - 1 })))?.kind, 'linear')
  })

  test('is not guessed from two sizes', () => {
    expect.is(
      describeLaw(
        fitLaw([
          { x: 1, y: 1 },
          { x: 2, y: 2 }
        ]),
        'n'
      ),
      'too few sizes to tell'
    )
  })
})
