import { changesBetween } from '../../src/ui/cluster/changes.ts'
import { bucketAt, middleOf, pointAt } from '../../src/ui/cluster/geometry.ts'
import { expect, suite } from '../harness.ts'
import { after, duringFailover, healthy, type OverviewJson, withMember, withPartitions } from './overviews.ts'

const FOUR = healthy(4, 4)
const told = (from: OverviewJson, to: OverviewJson): string[] => changesBetween(from, to).map(({ text }) => text)

/** The cluster overview after partition 1 of four has been split, which renumbers the later partitions. */
const SPLIT: OverviewJson = {
  ...FOUR,
  partitions: FOUR.partitions
    .flatMap((each) =>
      each.partition === 1
        ? [
            { ...each, buckets: { first: 256, last: 383 } },
            { ...each, id: 9, buckets: { first: 384, last: 511 } }
          ]
        : each
    )
    .map((each, partition) => ({ ...each, partition }))
}
const COPYING = withPartitions(FOUR, ({ partition }) => partition === 0 && { arriving: ['node4'] })
const MOVED = withPartitions(FOUR, ({ partition }) => partition === 0 && { slaves: ['node2', 'node4'] })
const HANDING_OVER = withMember(duringFailover(FOUR, 'node2'), 'node2', { health: 'alive' })
const STUCK: OverviewJson = { ...HANDING_OVER, health: { status: 'critical', summary: '', findings: [] } }
const planned = (overview: OverviewJson, state: 'running' | 'done'): OverviewJson => ({
  ...overview,
  plan: { state, from: 4, to: 8 }
})

suite('the events that the web UI finds between two overviews', ({ test }) => {
  for (const [name, from, to, texts] of [
    ['nothing', FOUR, { ...FOUR, epoch: 2 }, []],
    ['a node that learns of its cluster', { ...FOUR, members: [], partitions: [] }, FOUR, []],
    [
      'the loss of a master',
      FOUR,
      duringFailover(FOUR, 'node2'),
      ['node2 does not respond', 'No master for partition 1 (before: node2)']
    ],
    ['no loss in a hand-over', FOUR, HANDING_OVER, []],
    [
      'the end of a hand-over',
      HANDING_OVER,
      withMember(after(FOUR, 'node2'), 'node2', { health: 'alive' }),
      ['node3 became master of partition 1']
    ],
    ['a hand-over that does not end', HANDING_OVER, STUCK, ['No master for partition 1']],
    [
      'a master whose failure shows after the election has begun',
      HANDING_OVER,
      duringFailover(FOUR, 'node2'),
      ['node2 does not respond', 'No master for partition 1']
    ],
    ['a running master that loses its quorum', FOUR, STUCK, ['No master for partition 1 (before: node2)']],
    ['a loss only once', duringFailover(FOUR, 'node2'), { ...duringFailover(FOUR, 'node2'), health: STUCK.health }, []],
    [
      'the end of an election',
      duringFailover(FOUR, 'node2'),
      after(FOUR, 'node2'),
      ['node2 is declared dead', 'node3 became master of partition 1']
    ],
    ['a return', after(FOUR, 'node2'), FOUR, ['node2 is back', 'node2 became master of partition 1']],
    [
      'no new trouble while a dead member connects again',
      after(FOUR, 'node2'),
      withMember(after(FOUR, 'node2'), 'node2', { health: 'suspect' }),
      []
    ],
    ['a split, and no failover in the renumbered partitions', FOUR, SPLIT, ['Split partition 1: there are now 5']],
    ['a merge', SPLIT, FOUR, ['Merged into partition 1: there are now 4']],
    ['the beginning of a move', FOUR, COPYING, ['Transferring partition 0 to node4']],
    ['the end of a move', COPYING, MOVED, ['Copied partition 0 to node4', 'node3 dropped partition 0']],
    ['no move in a partition that has not reported', FOUR, withPartitions(MOVED, () => ({ term: null })), []],
    [
      'a plan before its first step',
      FOUR,
      planned(SPLIT, 'running'),
      ['Scaling from 4 to 8 partitions has begun', 'Split partition 1: there are now 5']
    ],
    [
      'a plan after its last step',
      planned(FOUR, 'running'),
      planned(SPLIT, 'done'),
      ['Split partition 1: there are now 5', 'Scaling from 4 to 8 partitions is done']
    ],
    ['new members', FOUR, { ...FOUR, members: healthy(6, 4).members }, ['node5 and node6 have joined']],
    [
      'no new member in one that this node had not heard from',
      withMember(FOUR, 'node2', { health: 'unknown' }),
      FOUR,
      ['node2 is back']
    ],
    ['a member that leaves', FOUR, withMember(FOUR, 'node4', { leaving: true }), ['node4 is leaving']],
    ['a member that is gone', FOUR, { ...FOUR, members: FOUR.members.slice(0, 3) }, ['node4 is no longer a member']],
    ['a revocation', FOUR, withMember(FOUR, 'node4', { revoked: true, health: 'dead' }), ['node4 is revoked']],
    [
      'many new masters in one line',
      healthy(50, 1024),
      withPartitions(healthy(50, 1024), ({ master, slaves: [first = '', ...others] }) => ({
        master: first,
        slaves: [master ?? '', ...others]
      })),
      ['50 nodes became master of all 1024 partitions']
    ]
  ] as const) {
    test(name, () => {
      expect.equal(told(from, to), texts)
    })
  }

  test('have the places of their partitions', () => {
    expect.equal(changesBetween(FOUR, SPLIT)[0]?.places, [
      { first: 256, last: 383 },
      { first: 384, last: 511 }
    ])
  })

  test('and the pointer finds each bucket where the ring draws it', () => {
    for (let bucket = 0; bucket < 1024; bucket++) {
      const [x = 0, y = 0] = pointAt(160, middleOf({ first: bucket, last: bucket }))
        .split(' ')
        .map(Number)
      expect.is(bucketAt(x, y), bucket)
    }
  })
})
