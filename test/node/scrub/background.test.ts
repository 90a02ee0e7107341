import { expect, suite } from '../../harness.js'
import { ask } from '../scaling-world.js'
import { filled, forge, integrityOf, recordOn, valueOn } from './scrub-world.js'

suite('the background scrub', ({ test }) => {
  test('comes round on a node that restarts more often than its period', async () => {
    const world = await filled('a', 30_000)
    expect.is(integrityOf(world, 'a').readBytes, 0, 'a new copy is not due')
    world.node('a').disk.corrupt(recordOn(world, 'a', 'x').key, 70)
    for (let count = 0; count < 6 && integrityOf(world, 'a').found === 0; count++) {
      world.crash('a')
      world.start('a')
      await world.run(8000)
    }
    expect.is(integrityOf(world, 'a').found, 1)
  })

  test('goes on while a slave is down, and compares that one when it is back', async () => {
    const world = await filled('abc', 10_000)
    world.crash('c')
    await forge(world, 'c', 'x', 'evil')
    await world.run(25_000)
    expect.ok(integrityOf(world, 'a').ageMs < 15_000)
    world.start('c')
    expect.ok(await world.until(() => world.node('c').driver?.status().integrity.refills === 1, 8000))
    await world.run(2000)
    expect.is(valueOn(world, 'c', 'x'), 'good')
  })

  test('finds no difference while keys change, and partitions split and merge', async () => {
    const world = await filled('abc', 300, 2)
    for (const partitions of [4, 1]) {
      expect.is(await ask(world, 'a', partitions), undefined)
      for (let at = 0; at < 20 || world.node('a').driver?.partitions().length !== partitions; at++) {
        await world.set('b', `key ${at % 50}`, `value ${at}`)
        await world.run(200)
      }
    }
    for (const name of 'abc') {
      const { differences, readBytes } = integrityOf(world, name)
      expect.equal([differences, readBytes > 0], [0, true])
    }
  })
})
