import { test } from 'node:test'
import { CASES } from './cases.mjs'

test('with real timers', CASES['a key expires by the test clock'])
for (const [name, run] of Object.entries(CASES)) {
  test(`with mock timers, ${name}`, ({ mock }) => {
    mock.timers.enable()
    return run()
  })
}
