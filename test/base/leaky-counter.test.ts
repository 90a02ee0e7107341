import { LeakyCounter } from '../../src/base/index.js'
import { expect, suite } from '../harness.js'

suite('leaky counter', ({ test }) => {
  test('bad time adds up to a limit, and good time pays it off down to 0', () => {
    const counter = new LeakyCounter(1000, 10)
    const steps: Array<[step: () => void, ms: number]> = [
      [() => counter.payOff(5000), 0],
      [() => counter.add(300), 300],
      [() => counter.payOff(1000), 200],
      [() => counter.add(7500, 7000), 700],
      [() => counter.add(60_000), 1000],
      [() => counter.payOff(9990), 1],
      [() => counter.payOff(20), 0]
    ]
    for (const [step, ms] of steps) {
      step()
      expect.is(counter.ms, ms)
    }
  })
})
