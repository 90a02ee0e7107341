/** What outsiders and former members can do to a cluster that admits only invited nodes, and what must not happen to its own nodes. */
import { toEpoch } from '../../src/base/index.js'
import { peerOf } from '../../sim/world/identities.js'
import { proofFor } from '../../sim/world/invites.js'
import { expect, suite } from '../harness.js'
import { connect, invite } from './closed-world.js'
import { grown, mapOn } from './scaling-world.js'

const THIEF = peerOf('thief')
const NEWER = toEpoch(1e6)

suite('a closed cluster', ({ test }) => {
  test('without a quorum takes no map from the holder of an expired invite', async () => {
    const world = await grown('expired', 'abc', 1)
    const given = await invite(world, 'a', 'one', 1000)
    await world.run(2000)
    for (const name of 'ab') world.crash(name)
    await world.run(90_000)
    const thief = await connect(world, 'c', THIEF, { epoch: NEWER, invite: proofFor(world, given, THIEF) })
    thief.say({ kind: 'map', map: { ...mapOn(world, 'c'), epoch: NEWER } })
    await world.run(1000)
    expect.ok(mapOn(world, 'c').epoch < NEWER)
  })
})
