import { EventEmitter } from 'node:events'
import type { Database } from '../../../src/disk/level/level-entries.js'
import { ReusedBatch } from '../../../src/disk/level/reused-batch.js'
import { expect, suite } from '../../harness.js'
import { put, text } from './conformance.js'

/** Notes each write as the number of its native batch and the keys in it. */
class NotingDatabase extends EventEmitter {
  status = 'open'
  readonly notes: string[] = []
  readonly #reused = new ReusedBatch(this as unknown as Database)
  #batchCount = 0

  batch(): object {
    const number = ++this.#batchCount
    let keys = ''
    return {
      _put: (key: Uint8Array) => {
        keys += text(key)!
      },
      _clear: () => {
        keys = ''
      },
      _write: () =>
        keys === 'fails' ? Promise.reject(new Error('failed')) : Promise.resolve(this.notes.push(`${number} ${keys}`)),
      close: () => Promise.resolve(this.notes.push(`${number} closed`))
    }
  }

  write(key: string, sizeBytes = 1): Promise<void> {
    return this.#reused.write([put(key, '')], sizeBytes)
  }
}

suite('the native batch', ({ test, beforeEach }) => {
  let database: NotingDatabase
  beforeEach(async () => {
    database = new NotingDatabase()
    await database.write('a')
  })

  test('is used again until it has been large', async () => {
    await database.write('b', 3 * 1024 * 1024)
    await database.write('c')
    expect.equal(database.notes, ['1 a', '1 b', '1 closed', '2 c'])
  })

  test('is not used again after a failure', async () => {
    await database.write('fails').catch(() => database.notes.push('failed'))
    await database.write('b')
    expect.equal(database.notes, ['1 a', 'failed', '2 b'])
  })

  test('is not used again once its database closes', async () => {
    database.emit('closing')
    await database.write('b')
    expect.equal(database.notes, ['1 a', '2 b'])
  })

  test('is not kept if its database closes during a write', async () => {
    const writing = database.write('b')
    database.status = 'closing'
    database.emit('closing')
    await writing
    expect.equal(database.notes, ['1 a', '1 b', '1 closed'])
  })
})
