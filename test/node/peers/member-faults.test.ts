import { toMemberId, toPartitionId } from '../../../src/base/index.ts'
import { MemberFaults } from '../../../src/node/cluster/peers/member-faults.ts'
import { expect, suite } from '../../harness.ts'

suite('disks that hang', ({ test }) => {
  test('a node reports once a second that its disk hangs, from ten seconds into a flush', () => {
    const told: number[] = []
    const faults = new MemberFaults()
    for (let nowMs = 0; nowMs <= 12_000; nowMs += 100) if (faults.tick(nowMs, nowMs)) told.push(nowMs)
    expect.equal(told, [10_000, 11_000, 12_000])
    expect.ok(faults.isOwnDiskHanging)
    faults.tick(0, 12_100)
    expect.not(faults.isOwnDiskHanging)
  })

  test('a member whose disk hangs counts as absent since the flush began, and as present once its reports stop', () => {
    const faults = new MemberFaults()
    faults.tick(0, 50_000)
    faults.recordHang(toMemberId(2), 20_000, 50_000)
    expect.is(faults.hangsSinceMs(toMemberId(2)), 30_000)
    expect.is(faults.hangsSinceMs(toMemberId(3)), undefined)
    faults.tick(0, 54_900)
    expect.is(faults.hangsSinceMs(toMemberId(2)), 30_000)
    faults.tick(0, 55_000)
    expect.is(faults.hangsSinceMs(toMemberId(2)), undefined)
  })
})

suite('faulty replicas', ({ test }) => {
  test('count until their member reports none, or stops reporting', () => {
    const [member, damaged, lost] = [toMemberId(2), toPartitionId(0), toPartitionId(1)]
    const faults = new MemberFaults()
    const known = (): boolean[] =>
      [damaged, lost].flatMap((id) => [faults.has(id, member), faults.awaitsRepair(id, member)])
    faults.recordReport(member, { damaged: [damaged], lost: [lost], differing: [] }, 0)
    faults.tick(0, 4900)
    expect.equal(known(), [true, true, true, false])
    faults.recordReport(member, { damaged: [], lost: [lost], differing: [] }, 5000)
    expect.equal(known(), [false, false, true, false])
    faults.tick(0, 10_000)
    expect.equal(known(), [false, false, false, false])
  })
})
