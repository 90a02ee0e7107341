import { expect, suite } from '../harness.js'
import { grown } from './scaling-world.js'

suite('a node that is cut off from all others', ({ test }) => {
  test('is not ready, even if it is asked for the first time; it is ready again once it is back', async () => {
    const world = await grown('cut off', 'abcd', 1)
    for (const name of 'ad') {
      const isReady = (): boolean | undefined => world.node(name).driver?.readiness().ready
      world.partition([name], [...'abcd'].filter((other) => other !== name))
      await world.run(40_000)
      expect.is(isReady(), false, name)
      world.network.heal()
      await world.run(20_000)
      expect.is(isReady(), true, name)
    }
  })
})
