import { toBatchNumber } from '../../../src/base/index.ts'
import { DiskError } from '../../../src/ports/index.ts'
import { GroupCommit } from '../../../src/node/partitions/persistence/group-commit.ts'
import { expect, suite } from '../../harness.ts'
import { RecordingDisk } from '../recording-disk.ts'
import { diskEffects } from '../disk-effects.ts'

/** The time used in these tests, late enough for every delay to have passed. */
const nowMs = 1000

const utf8 = (text: string): Buffer => Buffer.from(text)

function build(): { disk: RecordingDisk; commit: GroupCommit; events: string[] } {
  const disk = new RecordingDisk()
  const events: string[] = []
  const effects = diskEffects(disk, {
    flushed(error) {
      events.push(`flushed ${error?.code ?? 'well'}`)
      commit.complete(error)
    }
  })
  const commit: GroupCommit = new GroupCommit(
    disk,
    effects,
    toBatchNumber(7),
    (number) => ({ kind: 'put', key: utf8('stamp'), value: utf8(String(number)) }),
    20
  )
  return { disk, commit, events }
}

suite('group commit', ({ test }) => {
  test('deferred operations are encoded only for the flush, and keep their place in the batch', () => {
    const { disk, commit, events } = build()
    commit.put(utf8('a'), utf8('1'))
    commit.addDeferred(1, () => {
      events.push('encoded')
      return [{ kind: 'delete', key: utf8('b') }]
    })
    commit.delete(utf8('c'))
    expect.equal(events, [])
    commit.afterUrgentFlush(() => {})
    commit.flush(nowMs)
    expect.equal(
      disk.batches[0]?.map(({ key }) => String(key)),
      ['a', 'b', 'c', 'stamp']
    )
  })

  test('all writes of one turn form one batch that contains its own number', () => {
    const { disk, commit } = build()
    commit.put(utf8('a'), utf8('1'))
    commit.delete(utf8('b'))
    commit.afterUrgentFlush(() => {})
    commit.flush(nowMs)
    expect.is(disk.batches.length, 1)
    expect.equal(
      disk.batches[0]?.map((operation) => operation.key.toString()),
      ['a', 'b', 'stamp']
    )
    const stamp = disk.batches[0]?.[2]
    expect.is(stamp?.kind === 'put' && Buffer.from(stamp.value).toString(), '8')
  })

  test('if nothing was written for ten seconds, the last batch number is written again to check that the disk works', () => {
    const { disk, commit } = build()
    commit.flush(nowMs)
    commit.flush(nowMs + 20_000)
    expect.is(disk.batches.length, 0, 'a process does not start with such a check')
    commit.afterUrgentFlush(() => {})
    commit.flush(nowMs + 20_000)
    disk.finish()
    commit.flush(nowMs + 29_999)
    expect.is(disk.batches.length, 1)
    commit.flush(nowMs + 30_000)
    expect.equal(disk.batches[1], disk.batches[0])
    expect.is(commit.flushingSinceMs, nowMs + 30_000)
    expect.is(commit.gathering, 9)
    disk.finish()
    expect.is(commit.durable, 8)
    commit.flush(nowMs + 30_001)
    expect.is(disk.batches.length, 2)
  })

  test('while a batch is being flushed, the next batch is collected; it is written after the flush', () => {
    const { disk, commit } = build()
    commit.put(utf8('a'), utf8('1'))
    commit.afterUrgentFlush(() => {})
    commit.flush(nowMs)
    commit.put(utf8('b'), utf8('2'))
    commit.afterUrgentFlush(() => {})
    commit.flush(nowMs)
    expect.is(disk.batches.length, 1)
    expect.is(commit.gathering, 9)
    disk.finish()
    expect.is(commit.durable, 8)
    commit.flush(nowMs)
    expect.is(disk.batches.length, 2)
  })

  test('many writes during a flush are divided into several batches, and each batch runs its own callbacks', () => {
    const { disk, commit, events } = build()
    commit.put(utf8('first'), utf8('1'))
    commit.afterUrgentFlush(() => {
      events.push('first')
    })
    commit.flush(nowMs)
    for (const key of ['a', 'b', 'c']) {
      commit.put(utf8(key), Buffer.alloc(disk.batchBytesMax / 2))
      commit.afterNextFlush(() => {
        events.push(key)
      })
      commit.flush(nowMs)
    }
    commit.afterBatch(toBatchNumber(9), () => {
      events.push('of the second')
    })
    expect.is(commit.gathering, 10)
    for (let batch = 8; batch < 10; batch++) {
      disk.finish()
      commit.flush(nowMs)
    }
    expect.equal(
      disk.batches.map((operations) => operations.map(({ key }) => key.toString())),
      [
        ['first', 'stamp'],
        ['a', 'b', 'stamp']
      ],
      'the last batch has no callback that needs it yet'
    )
    expect.equal(events, ['flushed well', 'first', 'flushed well', 'a', 'b', 'of the second'])
    expect.not(commit.idle)
  })

  test('callbacks run in order, each only when its own batch is durable', () => {
    const { disk, commit, events } = build()
    commit.put(utf8('a'), utf8('1'))
    commit.afterUrgentFlush(() => {
      events.push('first')
    })
    commit.flush(nowMs)
    commit.put(utf8('b'), utf8('2'))
    commit.afterUrgentFlush(() => {
      events.push('second')
    })
    commit.afterBatch(toBatchNumber(8), () => {
      events.push('first again')
    })
    expect.equal(events, [])
    disk.finish()
    expect.equal(events, ['flushed well', 'first', 'first again'])
    commit.flush(nowMs)
    disk.finish()
    expect.equal(events.slice(3), ['flushed well', 'second'])
  })

  test('a callback for a batch that is already durable runs at once', () => {
    const { commit, events } = build()
    commit.afterBatch(toBatchNumber(7), () => {
      events.push('now')
    })
    expect.equal(events, ['now'])
  })

  test('after a failed flush no callback runs and nothing more is written', () => {
    const { disk, commit, events } = build()
    commit.put(utf8('a'), utf8('1'))
    commit.afterUrgentFlush(() => {
      events.push('released')
    })
    commit.flush(nowMs)
    commit.put(utf8('b'), utf8('2'))
    commit.afterUrgentFlush(() => {
      events.push('released')
    })
    disk.finish(new DiskError('write_failed', 'planted'))
    commit.flush(nowMs)
    commit.afterBatch(toBatchNumber(9), () => {
      events.push('released')
    })
    expect.equal(events, ['flushed write_failed'])
    expect.is(disk.batches.length, 1)
    expect.is(commit.failure?.code, 'write_failed')
    expect.is(commit.durable, 7)
  })

  test('writes without an urgent callback are flushed together with the next urgent ones, or alone after a while', () => {
    const { disk, commit, events } = build()
    commit.put(utf8('applied'), utf8('1'))
    commit.afterNextFlush(() => {
      events.push('applied is durable')
    })
    commit.flush(nowMs)
    commit.flush(nowMs + 5)
    expect.is(disk.batches.length, 0)
    commit.put(utf8('log'), utf8('2'))
    commit.afterUrgentFlush(() => {
      events.push('log is durable')
    })
    commit.flush(nowMs + 6)
    expect.is(disk.batches.length, 1)
    disk.finish()
    expect.equal(events, ['flushed well', 'applied is durable', 'log is durable'])
    commit.put(utf8('applied'), utf8('2'))
    commit.flush(nowMs + 10)
    expect.is(disk.batches.length, 1)
    expect.is(commit.nextDeadlineMs, nowMs + 30)
    commit.flush(nowMs + 30)
    expect.is(disk.batches.length, 2)
  })

  test('values that are computed when a batch is closed are current, however long the batch waited for the previous one', () => {
    const { disk, commit } = build()
    let value = 0
    commit.put(utf8('a'), utf8('1'))
    commit.afterUrgentFlush(() => {})
    commit.flush(nowMs)
    commit.atClose(() => {
      commit.put(utf8('last'), utf8(String(value)))
    })
    expect.not(commit.idle)
    for (value = 1; value < 5; value++) commit.flush(nowMs + value)
    disk.finish()
    expect.not(commit.idle)
    commit.flush(nowMs + 100)
    expect.equal(
      disk.batches[1]?.map(
        (operation) => operation.kind === 'put' && `${operation.key.toString()} ${operation.value.toString()}`
      ),
      ['last 5', 'stamp 9']
    )
  })

  test('an idle commit writes nothing', () => {
    const { disk, commit } = build()
    commit.flush(nowMs)
    expect.is(disk.batches.length, 0)
    expect.ok(commit.idle)
  })

  test('after an expedite call everything is flushed immediately', () => {
    const { disk, commit } = build()
    commit.put(utf8('a'), utf8('1'))
    commit.flush(nowMs)
    expect.is(disk.batches.length, 0)
    commit.expedite()
    commit.flush(nowMs)
    expect.is(disk.batches.length, 1)
    disk.finish()
    commit.put(utf8('b'), utf8('2'))
    commit.flush(nowMs)
    expect.is(disk.batches.length, 2)
  })
})
