import { afterEach, test, vi } from 'vitest'
import { CASES } from './cases.mjs'

vi.setConfig({ testTimeout: 120_000 })
afterEach(() => void vi.useRealTimers())

test('with real timers', CASES['a key expires by the test clock'])
for (const [name, run] of Object.entries(CASES)) {
  test(`with fake timers, ${name}`, () => {
    vi.useFakeTimers()
    return run()
  })
}
