import { expect, suite } from '../../harness.js'
import { mapOn, startGrownCluster, waitUntilReady } from '../scaling-world.js'

suite('a node that has left its cluster', ({ test }) => {
  for (const [whileRunning, leavesOnStop, joins] of [
    [false, false, false],
    [false, true, false],
    [true, false, false],
    [true, true, true]
  ] as const)
    test(`${whileRunning ? 'at its stop' : 'by a command'} ${joins ? 'joins again' : 'stays out'} if it restarts ${leavesOnStop ? 'with' : 'without'} --leave`, async () => {
      const world = await startGrownCluster('departure', 'ab', 1, { replicas: 1 })
      const node = world.node('b')
      node.driver?.changeMember(undefined, 'leave', { timeoutMs: 5000, whileRunning }, () => {})
      expect.ok(await world.until(() => node.hasDeparted, 60_000))
      node.leavesOnStop = leavesOnStop
      for (let restart = 0; restart < 2; restart++) {
        world.crash('b', 'everything')
        world.start('b')
        if (joins) await waitUntilReady(world, 'b')
        else expect.match(node.fatal ?? '', /^b has left its cluster, and does not join it again by a restart/)
        await world.run(2000)
        expect.is(mapOn(world, 'a').members.length, joins ? 2 : 1)
      }
    })
})
