import { MapTrustPolicy } from '../../../src/node/cluster/map-trust.ts'
import { peerOf } from '../../../sim/world/identities.ts'
import { expect, suite } from '../../harness.ts'
import { fake, fakeContext } from '../fake-context.ts'

const NON_MEMBER = peerOf('stranger')

suite('a non-member that claims to have a newer map', ({ test }) => {
  test('is reported to operators only after the node has seen no member for ten seconds in a row', () => {
    let isAmongMembers = false
    const node = fakeContext({
      cluster: { map: undefined, memberOf: () => undefined },
      events: { isMajorityPresent: () => false }
    })
    const contacts = { hasOthers: true, isAmongMembers: () => isAmongMembers }
    const trust = new MapTrustPolicy(node, fake(contacts), fake({ coordinatorMap: undefined }))
    /** The non-member claims at `nowMs` to have a newer cluster map. Returns whether operators are told about it. */
    const isMentioned = (nowMs: number): boolean => {
      node.timers.run(nowMs)
      expect.not(trust.trusts(NON_MEMBER, nowMs))
      return trust.isContradicted(nowMs)
    }
    expect.not(isMentioned(0)) // the node has just started, and the non-member has connected before any member
    isAmongMembers = true
    node.timers.run(1000)
    isAmongMembers = false
    expect.equal([20_000, 29_000, 30_000].map(isMentioned), [false, false, true])
  })
})
