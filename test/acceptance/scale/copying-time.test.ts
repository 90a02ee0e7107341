import { expect, suite } from '../../harness.js'
import { copyingSeconds } from './copying-time.js'

const line = (second: number, msg: string, partition: number): string =>
  JSON.stringify({ time: new Date(second * 1000), msg, partition })
const install = (partition: number, from: number, to: number): string =>
  `${line(from, 'installing a snapshot', partition)}\n${line(to, 'installed a snapshot', partition)}\n`

suite('snapshot transfer time', ({ test }) => {
  test('counts overlapping snapshots once, and leaves out pauses and earlier snapshots', () => {
    const logs = [install(0, 1, 5) + install(1, 10, 14) + install(2, 20, 21), install(1, 12, 16) + install(3, 13, 14)]
    expect.is(copyingSeconds(logs, 8000), 7)
  })
})
