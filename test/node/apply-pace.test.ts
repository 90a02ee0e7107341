import { expect, suite } from '../harness.js'
import { grown } from './scaling-world.js'
import { transact } from './store-world.js'

const MIB = 1024 * 1024
const KEYS = Array.from({ length: 96 }, (_, at) => Buffer.from(`key ${at}`))

suite('a slave that has missed new expiries of large values', ({ test }) => {
  test('applies them all, but never has most of the values in memory', async () => {
    const world = await grown('renewals', 'abc', 1)
    const [master, slave] = ['master', 'slave'].map((role) => world.running().find(({ driver }) => driver?.partitions()[0]?.role === role)!)
    for (const key of KEYS) await transact(world, master!.name, [{ op: 'set', key, value: Buffer.alloc(MIB / 2) }])
    await world.run(5000)
    world.crash(slave!.name)
    for (const key of KEYS) expect.is((await transact(world, master!.name, [{ op: 'expire', key, expiry: { kind: 'after', ms: 999_000 } }])).kind, 'committed')
    const lastIndex = master!.driver!.partitions()[0]!.appliedIndex!
    world.start(slave!.name)
    let peakMib = 0
    expect.ok(await world.until(() => {
      peakMib = Math.max(peakMib, (slave!.driver?.status().storage.unstoredBytes ?? 0) / MIB)
      return (slave!.driver?.partitions()[0]?.appliedIndex ?? 0) >= lastIndex
    }, 10_000))
    expect.ok(peakMib > 4 && peakMib < 24, `${peakMib} of 48 MiB`)
  })
})
