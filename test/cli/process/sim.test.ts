import { expect, suite } from '../../harness.js'
import { skipWithout } from '../../platform.js'
import { eventually, NodeProcess } from '../../process/processes.js'

suite('gokeydb sim, as a process', ({ test }) => {
  test('passes SIGHUP on to the simulator, instead of dying and leaving it running', async () => {
    if (skipWithout('signals')) return
    const running = new NodeProcess(['sim', '--seeds', '20', '--time', '1s', '--trace'])
    await eventually('the simulator runs', () => running.out !== '')
    running.signal('SIGHUP')
    expect.equal(await running.exited, { code: 1, signal: null }, running.err)
  })
})
