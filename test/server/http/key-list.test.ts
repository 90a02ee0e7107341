import { isUtf8 } from 'node:buffer'
import fc from 'fast-check'
import { MIB, toRevision } from '../../../src/base/index.js'
import { keyLines, ScanPageWriter } from '../../../src/server/http/store/key-list.js'
import type { ScannedKey } from '../../../src/ports/index.js'
import { expect, suite } from '../../harness.js'

const SEED = 20261226
const anyBytes = fc.oneof(
  fc.string({ unit: 'binary', size: 'medium' }).map((text) => Buffer.from(text)),
  fc.uint8Array()
)
const anyKey = fc.record(
  { key: anyBytes, revision: fc.maxSafeNat().map(toRevision), value: anyBytes, expiresAtMs: fc.maxSafeNat() },
  { requiredKeys: ['key', 'revision'] }
)

const plainKeys = (count: number): ScannedKey[] =>
  Array.from({ length: count }, (_, at) => ({
    key: Buffer.from(`k${at}`),
    revision: toRevision(at + 1),
    value: Buffer.from('v')
  }))

function bytesFields(name: string, encodingName: string, bytes: Uint8Array | undefined): object {
  if (bytes === undefined) return {}
  return isUtf8(bytes)
    ? { [name]: Buffer.from(bytes).toString() }
    : { [name]: Buffer.from(bytes).toString('base64'), [encodingName]: 'base64' }
}

const objectOf = ({ key, revision, value, expiresAtMs }: ScannedKey): object => ({
  ...bytesFields('key', 'keyEncoding', key),
  revision,
  ...bytesFields('value', 'encoding', value),
  ...(expiresAtMs === undefined ? {} : { expiresAt: expiresAtMs })
})

/**
 * Serializes the keys of a scan page twice, which makes `writer` cache the result.
 * @returns a function that says whether the result is still cached. It overwrites a value's bytes in place, which a
 * real node never does, and checks that the output does not show the change
 */
function keep(writer: ScanPageWriter, keys: readonly ScannedKey[]): () => boolean {
  writer.write(keys, undefined)
  writer.write(keys, undefined)
  return () => {
    keys[0]?.value?.fill('X'.charCodeAt(0))
    return !writer.write(keys, undefined).includes('X')
  }
}

suite('the keys of a scan as JSON', ({ test }) => {
  test('are a line each in a stream', () => {
    fc.assert(
      fc.property(fc.array(anyKey), (keys) => {
        expect.equal(
          keyLines(keys)
            .toString()
            .split('\n')
            .slice(0, -1)
            .map((line) => JSON.parse(line) as object),
          keys.map(objectOf)
        )
      }),
      { seed: SEED }
    )
  })

  test('are right in a page whatever was inserted, removed or replaced since the page before', () => {
    const place = fc.oneof(fc.constant(0), fc.nat(400), fc.constant(-1), fc.constant(Infinity))
    const edit = fc.tuple(
      place,
      fc.oneof(fc.nat(2), fc.nat(400)),
      fc.array(anyKey, { maxLength: 3 }),
      fc.option(fc.string(), { nil: undefined })
    )
    fc.assert(
      fc.property(fc.array(edit, { maxLength: 8 }), (edits) => {
        const writer = new ScanPageWriter(MIB)
        let keys = plainKeys(400)
        keep(writer, keys)
        for (const [at, removedCount, added, cursor] of edits) {
          keys = keys.toSpliced(at, removedCount, ...added)
          expect.is(writer.write(keys, cursor).toString(), new ScanPageWriter(0).write(keys, cursor).toString())
          expect.is(
            JSON.stringify(JSON.parse(writer.write(keys, cursor).toString())),
            JSON.stringify({ keys: keys.map(objectOf), cursor })
          )
        }
      }),
      { seed: SEED, numRuns: 150 }
    )
  })

  test('are kept if a page comes again, until newer pages need the memory', () => {
    for (const [otherCount, isKept] of [
      [1, true],
      [3, false]
    ] as const) {
      const writer = new ScanPageWriter(MIB)
      const isStillKept = keep(writer, plainKeys(1000))
      for (let other = 0; other < otherCount; other++) keep(writer, plainKeys(1000))
      expect.is(isStillKept(), isKept)
    }
  })

  test('of a long scan, or of a page beyond the limit, displace nothing', () => {
    const writer = new ScanPageWriter(MIB)
    const isStillKept = keep(writer, plainKeys(1000))
    for (let page = 0; page < 20; page++) writer.write(plainKeys(1000), 'more')
    expect.is(keep(writer, plainKeys(5000))(), false)
    expect.ok(isStillKept())
  })
})
