import type { Operation } from '../../../protocols/kv/index.ts'
import { MIB } from '../../../src/base/index.ts'
import { ApplyThrottle } from '../../../src/node/partitions/replicas/replica/apply-throttle.ts'
import { QuorumLossRecovery } from '../../../src/node/partitions/replicas/quorum-loss-recovery.ts'
import { expect, suite } from '../../harness.ts'
import { OPTIONS } from '../program-world.ts'
import { startGrownCluster } from '../scaling-world.ts'
import { transact } from '../store-world.ts'

const RENEWAL_COUNT = 96
const VALUE_BYTES = 512 * 1024

suite('a slave that has missed new expiries of large values', ({ test }) => {
  for (const [keyCount, stepMin, stepMax] of [
    [RENEWAL_COUNT, 12, 24],
    [4, 48, Infinity]
  ] as const) {
    test(`applies them all, but makes only about 8 MiB dirty in a turn, if they are for ${keyCount} keys`, async () => {
      const world = await startGrownCluster('renewals', 'abc', 1)
      const [master, slave] = ['master', 'slave'].map(
        (role) => world.running().find(({ driver }) => driver?.partitions()[0]?.role === role)!.name
      ) as [string, string]
      const appliedAt = (name: string): number => world.node(name).driver?.partitions()[0]?.appliedIndex ?? 0
      const keys = Array.from({ length: RENEWAL_COUNT }, (_, at) => Buffer.from(`key ${at % keyCount}`))
      for (const key of keys.slice(0, keyCount))
        await transact(world, master, [{ op: 'set', key, value: Buffer.alloc(VALUE_BYTES) }])
      await world.run(5000)
      let [applied, longestStep] = [appliedAt(slave), 0]
      world.crash(slave)
      for (const [at, key] of keys.entries())
        await transact(world, master, [{ op: 'expire', key, expiry: { kind: 'after', ms: 999_000 + at } }])
      world.start(slave)
      expect.ok(
        await world.until(() => {
          longestStep = Math.max(longestStep, appliedAt(slave) - applied)
          applied = Math.max(applied, appliedAt(slave))
          return applied === appliedAt(master)
        }, 10_000)
      )
      expect.ok(longestStep >= stepMin && longestStep <= stepMax, `${longestStep} entries at once`)
    })
  }

  test('gets its mastership back only after it has applied them', async () => {
    // Use a disk so slow that applying the entries outlasts the delay before leadership returns to the former master.
    const world = await startGrownCluster('renewals at a former master', 'abc', 1, {
      flushUsMin: 80_000,
      flushUsMax: 80_000
    })
    const partitionAt = (name: string): { role: string; appliedIndex?: number | undefined } | undefined =>
      world.node(name).driver?.partitions()[0]
    const masterNow = (): string | undefined =>
      world.running().find(({ name }) => partitionAt(name)?.role === 'master')?.name
    const keys = Array.from({ length: 48 }, (_, at) => Buffer.from(`key ${at}`))
    await world.run(5000)
    const preferred = masterNow()!
    for (const key of keys) await transact(world, preferred, [{ op: 'set', key, value: Buffer.alloc(VALUE_BYTES) }])
    await world.run(5000)
    let [applied, longestStep] = [partitionAt(preferred)?.appliedIndex ?? 0, 0]
    world.crash(preferred)
    expect.ok(await world.until(() => masterNow() !== undefined, 10_000))
    const successor = masterNow()!
    for (let at = 0; at < 400; at++)
      await transact(world, successor, [
        { op: 'expire', key: keys[at % keys.length]!, expiry: { kind: 'after', ms: 999_000 + at } }
      ])
    world.start(preferred)
    expect.ok(
      await world.until(() => {
        const now = partitionAt(preferred)?.appliedIndex ?? 0
        longestStep = Math.max(longestStep, now - applied)
        applied = Math.max(applied, now)
        return masterNow() === preferred
      }, 60_000)
    )
    expect.ok(longestStep <= 24, `${longestStep} entries at once`)
  })
})

suite('a master of many partitions', ({ test }) => {
  test('logs new expiries of only about 16 MiB of values at once, and holds up no small write', async () => {
    const world = await startGrownCluster('many renewals', 'a', 64)
    const keys = Array.from({ length: 40 }, (_, at) => Buffer.from(`key ${at}`))
    for (const key of keys) await transact(world, 'a', [{ op: 'set', key, value: Buffer.alloc(MIB) }])
    await world.run(5000)
    const done: string[] = []
    const send = (name: string, operation: Operation): void =>
      world
        .node('a')
        .driver!.store.transact(
          { database: 0, checks: [], operations: [operation], onFailure: 'abort' },
          OPTIONS,
          ({ kind }) => done.push(kind === 'failed' ? kind : name)
        )
    for (const key of keys) send('large', { op: 'expire', key, expiry: { kind: 'after', ms: 999_000 } })
    send('small', { op: 'set', key: Buffer.from('small'), value: Buffer.alloc(1) })
    await world.until(() => done.length > 0, 1000)
    expect.ok(done.length <= 17, `${done.length} writes at once`)
    expect.ok(await world.until(() => done.length > keys.length, 1000))
    expect.ok(done.indexOf('small') <= 20 && !done.includes('failed'), done.join())
  })
})

suite('a slave that has paused', ({ test }) => {
  const slaveWith = (logBytes: number): never =>
    ({
      serves: true,
      group: { hasUnapplied: true, role: 'follower', logBytes },
      machine: { slice: { range: { first: 0, last: 1023 } }, storedBytes: MIB }
    }) as never

  test('does not hold up other partitions, and shares the limit on waiting entries with them', () => {
    const writeBuffer = { writtenBytes: 0 }
    const throttle = new ApplyThrottle({ afterUrgentFlush: () => {} } as never, writeBuffer as never, {
      touch: () => {}
    })
    const one: Parameters<ApplyThrottle['allowance']>[0] = slaveWith(40 * MIB)
    const other = { ...one }
    throttle.measure(one, [], () => {
      writeBuffer.writtenBytes += 8 * MIB
    })
    expect.equal([throttle.allowance(one), throttle.allowance(other)], [0, 1])
    throttle.measure(other, [], () => {
      writeBuffer.writtenBytes += MIB
    })
    expect.is(throttle.allowance(other), Infinity)
  })

  test('is joined by all others once they have rewritten much together', () => {
    const writeBuffer = { writtenBytes: 0 }
    const throttle = new ApplyThrottle({ afterUrgentFlush: () => {} } as never, writeBuffer as never, {
      touch: () => {}
    })
    for (let count = 0; count < 3; count++)
      throttle.measure(slaveWith(0), [], () => (writeBuffer.writtenBytes += 8 * MIB))
    expect.is(throttle.allowance(slaveWith(0)), 0)
  })

  test('rejects only a snapshot that lacks some of its buckets', () => {
    const conflictUpTo = (last: number): string =>
      new QuorumLossRecovery({ replicas: {} } as never, {} as never).bucketConflict(slaveWith(0), {
        first: 0,
        last
      } as never) ?? ''
    expect.match(conflictUpTo(511), 'is still applying its log')
    expect.is(conflictUpTo(1023), '')
  })
})
