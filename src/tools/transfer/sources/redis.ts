/** The import source for a running Redis or Valkey server, or a whole cluster of them. */
import { ImportBatch } from '../import-batch.ts'
import { readCollections } from './redis-collections.ts'
import { ErrorReply } from './redis-connection.ts'
import { expiryOf, isWrongType, MISSING, PIPELINE_BYTES_TARGET, wordOf } from './redis-reading.ts'
import type { ReadContext } from './redis-reading.ts'
import { checkComplete, checkSlots, discoverShards, expectSuccess, fetchInfo, logIn, textOf } from './redis-servers.ts'
import type { Batches, Server, SourceOptions } from './source.ts'

/** The `COUNT` of each `SCAN`. A `SCAN` of this size blocks Redis' other clients for only about 1 ms. */
const SCAN_COUNT = 1000
/** How the `INFO` of Redis and that of Valkey say that no hash of a database has a field with an expiry. */
const NO_FIELD_EXPIRES = /,(subexpiry|keys_with_volatile_items)=0\b/

export async function* read(first: Server, options: SourceOptions): Batches {
  const holders = await discoverShards(first, options)
  const keyCount = holders.flatMap(({ databases }) => databases).reduce((sum, each) => sum + each.keyCount, 0)
  let doneCount = 0
  for (const { server, databases } of holders) {
    using connection = await logIn(server, options)
    const knows = async (name: string, ...rest: string[]): Promise<boolean> => {
      const reply = await connection.request(name, `${wordOf(options.prefix)}?`, ...rest)
      return !(reply instanceof ErrorReply && reply.text.startsWith('ERR'))
    }
    const expiryCommand = (await knows('PEXPIRETIME')) ? 'PEXPIRETIME' : 'PTTL'
    const hasFieldExpiry = await knows('HTTL', 'FIELDS', '1', '?')
    for (const { database, keyCount: count, line = '' } of databases) {
      if (database !== 0) expectSuccess(await connection.request('SELECT', String(database)), `SELECT ${database}`)
      const mayExpireFields = hasFieldExpiry && !NO_FIELD_EXPIRES.test(line)
      const reading: ReadContext = { connection, database, expiryCommand, mayExpireFields, options }
      const endCount = doneCount + count
      for await (const keys of scan(reading)) {
        // A `SCAN` step examines about `SCAN_COUNT` keys, however few have the prefix.
        doneCount = Math.min(endCount, doneCount + SCAN_COUNT)
        for await (const batch of readBatches(keys, reading)) {
          batch.share = doneCount / Math.max(1, keyCount)
          yield batch
        }
      }
    }
    const info = await fetchInfo(connection)
    // A replica drops its keys for a full resynchronisation, and keeps its clients connected.
    checkComplete(server, info)
    if (/^number_of_libraries:[1-9]/m.test(info)) options.note('the functions of the source are not imported')
  }
  for (const holder of holders) await checkSlots(holder, options)
}

/** Lists keys with `SCAN`. Every key that exists for the whole scan is yielded at least once. */
async function* scan({ connection, options }: ReadContext): AsyncGenerator<readonly Buffer[]> {
  const match = options.prefix.length === 0 ? [] : ['MATCH', `${wordOf(options.prefix).replace(/[\\*?[\]]/g, '\\$&')}*`]
  let cursor = '0'
  do {
    const reply = expectSuccess(await connection.request('SCAN', cursor, 'COUNT', String(SCAN_COUNT), ...match), 'SCAN')
    const [next, keys] = reply as readonly [Buffer, readonly Buffer[]]
    cursor = textOf(next)
    yield keys
  } while (cursor !== '0')
}

/** Fetches the sizes first, to skip oversized values and to bound each pipeline. */
async function* readBatches(keys: readonly Buffer[], reading: ReadContext): Batches {
  const { connection, database, options } = reading
  const sizes = await connection.send(keys.map((key) => ['STRLEN', wordOf(key)]))
  let batch = new ImportBatch(options)
  const others = keys.filter((_, index) => isWrongType(sizes[index]))
  let [wanted, wantedBytes]: [Buffer[], number] = [[], 0]
  for (const [index, key] of keys.entries()) {
    if (isWrongType(sizes[index])) continue
    const sizeBytes = Number(expectSuccess(sizes[index], 'STRLEN'))
    if (!batch.admits({ database, key }, sizeBytes)) continue
    wanted.push(key)
    if ((wantedBytes += sizeBytes) < PIPELINE_BYTES_TARGET) continue
    others.push(...(await addStrings(wanted, batch, reading)))
    yield batch
    ;[batch, wanted, wantedBytes] = [new ImportBatch(options), [], 0]
  }
  others.push(...(await addStrings(wanted, batch, reading)))
  yield batch
  yield* readCollections(others, reading)
}

/** Reads strings into the batch. @returns the keys that have another type by now */
async function addStrings(keys: readonly Buffer[], batch: ImportBatch, reading: ReadContext): Promise<Buffer[]> {
  const { connection, database, expiryCommand } = reading
  const replies = await connection.send(
    keys.map(wordOf).flatMap((word) => [
      ['GET', word],
      [expiryCommand, word]
    ])
  )
  const changed: Buffer[] = []
  for (const [index, key] of keys.entries()) {
    if (isWrongType(replies[2 * index])) {
      changed.push(key)
      continue
    }
    const value = expectSuccess(replies[2 * index], 'GET')
    const expiresAtMs = expiryOf(replies[2 * index + 1], reading)
    if (!Buffer.isBuffer(value) || expiresAtMs === MISSING) batch.vanishedCount++
    else batch.add({ database, key, value, expiresAtMs })
  }
  return changed
}
