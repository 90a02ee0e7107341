import { spawnSync } from 'node:child_process'
import { expect, skipped, suite } from '../harness.js'

const PROGRAM = `
import { pauseOptimizer } from '${new URL('../../src/runtime/optimizer.js', import.meta.url).href}'
process.execArgv = []
function hot (number) { return number * 3 % 7 }
const work = () => { new Uint8Array(300_000).forEach(hot) }
const resume = pauseOptimizer()
work()
if (process.argv[1] === 'resume') resume()
work()`

suite('the pause of the optimizing compiler', ({ test }) => {
  const isOptimized = (word: string): boolean => {
    const { stdout, stderr } = spawnSync(process.execPath, ['--trace-opt', '--no-concurrent-recompilation', '--input-type=module', '-e', PROGRAM, word], { encoding: 'utf8' })
    expect.is(stderr, '')
    return /completed .*JSFunction hot .*TURBOFAN/.test(stdout)
  }

  test('leaves no mark on code that was hot meanwhile', () => {
    if (!process.version.startsWith('v20.')) return skipped('only Node.js 20 pauses')
    expect.equal([isOptimized('stay'), isOptimized('resume')], [false, true])
  })
})
