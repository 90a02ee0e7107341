import { execFileSync } from 'node:child_process'
import { expect, suite } from '../harness.js'

/** Allocates objects that survive collections, in many turns of the event loop. */
const PROGRAM = `
import { limitYoungGeneration, semiSpaceBytes } from '${new URL('../../src/runtime/young-generation.js', import.meta.url).href}'
limitYoungGeneration(Infinity)
const kept = []
let largest = 0
for (let turn = 0; turn < 300; turn++) {
  kept.push(new Array(10_000).fill(turn))
  largest = Math.max(largest, semiSpaceBytes())
  await new Promise(setImmediate)
}
console.log(largest / 1024 ** 2)`

const largestMib = (...flags: string[]): number => Number(execFileSync(process.execPath, [...flags, '--input-type=module', '-e', PROGRAM], { encoding: 'utf8', env: {} }))

suite('the young generation', ({ test }) => {
  test('grows to 4 MiB, and further only if Node.js was told so', () => {
    expect.is(Math.ceil(largestMib()), 4)
    expect.ok(largestMib('--max-semi-space-size=16') > 4)
  })
})
