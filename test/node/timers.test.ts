import { DEFERRABLE, Timers } from '../../src/node/timers.ts'
import { expect, suite } from '../harness.ts'

/** Enough turns in the first 50 ms to make the node busy in the next 50. */
const BUSY = Array.from({ length: 10 }, (_, at) => at)

/** Runs a turn of data traffic at each time. Returns when a poll ran from 50 ms on, and when a timer for 70 ms fired. */
function afterTurns(times: readonly number[]) {
  const [timers, polls, fired] = [new Timers(), [] as number[], [] as number[]]
  timers.poll((nowMs) => nowMs >= 50 && polls.push(nowMs))
  timers.add('timer', (nowMs) => fired.push(nowMs)).start(70, 500)
  for (const nowMs of times) timers.run(nowMs, true)
  return { timers, polls, fired }
}

suite('timers', ({ test }) => {
  test('fire once, in the order in which they were added, and the earliest wakes the node', () => {
    const [timers, fired] = [new Timers(), [] as string[]]
    const [first, second, third] = ['first', 'second', 'third'].map((name) => timers.add(name, () => fired.push(name)))
    expect.is(timers.nextDeadlineMs, Infinity)
    first!.start(30)
    second!.start(20)
    third!.start(10)
    third!.stop()
    expect.is(timers.nextDeadlineMs, 20)
    for (const nowMs of [19, 40, 41]) timers.run(nowMs)
    expect.equal(fired, ['first', 'second'])
    expect.is(timers.nextDeadlineMs, Infinity)
  })

  test('that a handler makes due fire in the same turn, but none fires twice in it', () => {
    const [timers, fired] = [new Timers(), [] as string[]]
    const first = timers.add('first', (nowMs) => (fired.push('first'), second.start(nowMs)))
    const second = timers.add('second', (nowMs) => (fired.push('second'), first.start(nowMs)))
    second.start(5)
    timers.run(5)
    expect.equal(fired, ['second', 'first'])
    expect.is(timers.nextDeadlineMs, 5)
  })

  test('are not postponed by startBy, and keep their distance with throttle', () => {
    const timers = new Timers()
    const timer = timers.add('timer', () => {})
    timer.startBy(10, DEFERRABLE)
    timer.startBy(20)
    expect.equal([timer.dueMs, timers.nextDeadlineMs], [10, 20])
    timers.run(15)
    timer.throttle(100)
    expect.is(timers.nextDeadlineMs, 115)
  })

  test('that are periodic fire at once and then with the turns, and wake nobody', () => {
    const [timers, fired] = [new Timers(), [] as number[]]
    timers.every('timer', 100, (nowMs) => fired.push(nowMs))
    for (const nowMs of [5, 104, 130, 229, 230]) timers.run(nowMs)
    expect.equal(fired, [5, 130, 230])
    expect.is(timers.nextDeadlineMs, Infinity)
  })

  test('a node that is not busy polls in every turn, and is not woken for it', () => {
    const { timers, polls } = afterTurns([...BUSY.slice(1), 51, 52, 53])
    expect.equal(polls, [51, 52, 53])
    expect.is(timers.nextDeadlineMs, 500)
  })

  test('a busy node polls once in 50 ms, and fires its timers on time', () => {
    const { polls, fired } = afterTurns([...BUSY, 51, 52, 61, 71, 72, 81, 101])
    expect.equal({ polls, fired }, { polls: [51, 101], fired: [71] })
  })

  test('a skipped poll runs after any other input, or when the 50 ms end', () => {
    const { timers, polls } = afterTurns([...BUSY, 51, 61])
    expect.is(timers.nextDeadlineMs, 100)
    timers.run(62, false)
    expect.equal(polls, [51, 62])
    expect.is(timers.nextDeadlineMs, 500)
  })
})
