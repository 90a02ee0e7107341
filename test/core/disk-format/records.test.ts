import { crc32 as zlibCrc32 } from 'node:zlib'
import * as fc from 'fast-check'
import {
  AssertionError,
  BUCKET_COUNT,
  DecodeError,
  emptySlice,
  SYSTEM_PARTITION,
  Writer,
  toBatchNumber,
  toBucket,
  toClusterId,
  toEpoch,
  toGeneration,
  toIncarnation,
  toLogIndex,
  toMemberId,
  toNodeName,
  toPartitionId,
  toPeerId,
  toRevision,
  toTerm,
  type BucketRange,
  type Multiaddr
} from '../../../src/base/index.ts'
import { encodeClusterMap } from '../../../protocols/cluster/index.ts'
import {
  KNOWN_ADDRESS_COUNT_MAX,
  batchKey,
  crc32,
  crc32OfPart,
  noteVerifiedTail,
  dataKey,
  decodeBatchNumber,
  decodeBootstrapRecord,
  decodeClusterVersion,
  decodeDraft,
  decodeHistoryLabel,
  decodeInstalling,
  decodeKnownPeer,
  decodeLogStart,
  decodeNodeRecord,
  decodeReplicaState,
  decodeRetired,
  decodeValueRecord,
  encodeBatchNumber,
  encodeBootstrapRecord,
  encodeClusterVersion,
  encodeDraft,
  encodeHistoryLabel,
  encodeInstalling,
  encodeKnownPeer,
  encodeLogStart,
  encodeNodeRecord,
  encodeReplicaState,
  encodeRetired,
  encodeValueRecord,
  hardStateKey,
  installingKey,
  logStartKey,
  nodeKey,
  peerKey,
  replicaStateKey,
  retiredKey,
  splitValueRecord,
  verifiedPayload,
  withChecksum
} from '../../../src/core/disk-format/index.ts'
import { expect, suite } from '../../harness.ts'
import { map } from '../../protocols/samples.ts'

const PEER = toPeerId('12D3KooWBXu3uGPMkjjxViK6autSnFH5QaKJgTwW8CaSxYSD6yYL')
const OTHER_PEER = toPeerId('12D3KooWBXu3uGPMkjjxViK6autSnFH5QaKJgTwW8CaSxYSD6yYM')
const CLUSTER = toClusterId('00112233445566778899aabbccddeeff')
const P3 = toPartitionId(3)
const KEY = dataKey(toBucket(7), Buffer.from('user:1'))
const isDecodeError =
  (pattern: RegExp) =>
  (error: Error): boolean =>
    error instanceof DecodeError && pattern.test(error.message)
const anyBytes = fc.uint8Array({ maxLength: 200 })

const NODE = {
  name: toNodeName('node1'),
  peer: PEER,
  generation: toGeneration(7),
  clusterId: CLUSTER,
  memberId: toMemberId(2),
  configuration: 'nodes: 4',
  promiseMs: 300,
  lineage: { length: 2, marks: [5, 6] },
  unrecognisedSince: toBatchNumber(0),
  isJoining: true
}
const KNOWN_PEER = {
  name: toNodeName('node2'),
  generation: toGeneration(3),
  multiaddrs: ['/ip4/10.0.0.4/tcp/9080', '/dns4/node2/tcp/9080'] as Multiaddr[],
  http: 'http://10.0.0.4:8080',
  heardBatch: toBatchNumber(99),
  incarnation: toIncarnation(7),
  left: true,
  signature: new Uint8Array(64).fill(9),
  mark: { position: 4, mark: 2 ** 47 },
  rolledBack: { position: 5, mark: 2 ** 46 }
}
const rangeOf = (first: number, last: number): BucketRange => ({ first: toBucket(first), last: toBucket(last) })
const REPLICA_STATE = {
  appliedIndex: toLogIndex(9),
  appliedTerm: toTerm(3),
  revision: toRevision(2 ** 52),
  keyCount: 317,
  slice: {
    range: rangeOf(512, 515),
    keyCounts: [0, 300, 17, 0],
    sizeBytes: 2 ** 40,
    sealed: toEpoch(5),
    mapEpoch: toEpoch(6)
  }
}
/**
 * A stored value: a CRC-32 (from Python's zlib), format 0, revision 300 and the value "v". The CRC covers the key (hex
 * 800007, then "user:1") and the bytes after the CRC.
 */
const GOLDEN_VALUE = 'de050f7500ac0276'

suite('crc32', ({ test }) => {
  test('gives the check value of CRC-32/ISO-HDLC', () => {
    expect.is(crc32(Buffer.from('123456789')), 0xcbf43926)
    expect.is(crc32(Buffer.alloc(0)), 0)
    expect.is(crc32(new Uint8Array(new ArrayBuffer(0)), 5), 5)
  })

  test('agrees with zlib on any part of any bytes, short or long, in one chunk or in two', async () => {
    await fc.assert(
      fc.property(anyBytes, fc.nat(200), fc.nat(200), (bytes, left, right) => {
        const [start, end] = [Math.min(left, right, bytes.length), Math.min(Math.max(left, right), bytes.length)]
        expect.is(crc32(bytes, 0, start, end), zlibCrc32(bytes.subarray(start, end)))
        expect.is(crc32(bytes, crc32(bytes, 0, 0, start), start), zlibCrc32(bytes))
      })
    )
  })

  test('agrees with zlib on large parts, the first time and from memory, after any other bytes', async () => {
    const bytes = Buffer.alloc(1 << 21).map((_, at) => Math.imul(at, at) >>> 7)
    await fc.assert(
      fc.property(
        fc.oneof(fc.nat(40_000), fc.nat(bytes.length - 1)),
        fc.integer({ min: 0, max: 2 ** 32 - 1 }),
        (size, before) => {
          const part = bytes.subarray(1, 1 + size)
          for (const crc of [before, 0, before]) expect.is(crc32OfPart(part, crc), zlibCrc32(part, crc))
        }
      )
    )
  })
})

suite('records with a checksum', ({ test }) => {
  test('are checked up to a tail whose CRC the disk has verified', () => {
    const [key, tail] = [Buffer.from('key'), Buffer.alloc(20_000, 'tail')]
    const record = withChecksum(key, Buffer.concat([Buffer.from('head'), tail]))
    noteVerifiedTail(record, { length: tail.length, crc: crc32(tail) })
    expect.is(verifiedPayload(key, record).length, 4 + tail.length)
    expect.throws(() => verifiedPayload(key, record.fill(0, 7, 8)), /checksum/)
  })

  test('can be opened to get their payload', async () => {
    await fc.assert(
      fc.property(anyBytes, anyBytes, (key, payload) => {
        expect.equal([...verifiedPayload(key, withChecksum(key, payload))], [...payload])
      })
    )
  })

  test('reveal any single flipped bit', () => {
    for (const size of [0, 1, 20, 63, 64, 200]) {
      const record = withChecksum(KEY, Buffer.alloc(size, 0xa5))
      for (let bit = 0; bit < record.length * 8; bit++) {
        record[bit >>> 3]! ^= 1 << (bit & 7)
        expect.throws(
          () => verifiedPayload(KEY, record),
          isDecodeError(/^data \(bucket 7, key "user:1"\): the checksum is/),
          `bit ${bit} of ${size} bytes`
        )
        record[bit >>> 3]! ^= 1 << (bit & 7)
      }
      expect.is(verifiedPayload(KEY, record).length, size)
    }
  })

  test('reveal a record under a wrong key', async () => {
    await fc.assert(
      fc.property(
        fc.uint8Array({ maxLength: 12 }),
        fc.uint8Array({ maxLength: 12 }),
        anyBytes,
        (key, other, payload) => {
          fc.pre(Buffer.compare(key, other) !== 0)
          expect.throws(() => verifiedPayload(other, withChecksum(key, payload)), isDecodeError(/wrong key/))
        }
      )
    )
    for (let bit = 1; bit < KEY.length * 8; bit++) {
      // Flip one bit of the key. The loop skips bit 0, which the checksum does not cover.
      const other = Buffer.from(KEY)
      other[bit >>> 3]! ^= 1 << (bit & 7)
      expect.throws(
        () => verifiedPayload(other, withChecksum(KEY, Buffer.from('v'))),
        isDecodeError(/wrong key/),
        `bit ${bit}`
      )
    }
  })

  test('reveal truncation', () => {
    const record = withChecksum(KEY, Buffer.from('some value'))
    for (let size = 0; size < record.length; size++)
      expect.throws(() => verifiedPayload(KEY, record.subarray(0, size)), isDecodeError(/^data/), `${size} bytes`)
  })

  test('name the key in their error, whatever its kind', () => {
    expect.throws(
      () => verifiedPayload(hardStateKey(P3), Buffer.alloc(8)),
      isDecodeError(/^hard-state \(partition 3\): /)
    )
    expect.throws(
      () => verifiedPayload(nodeKey(), Buffer.alloc(3)),
      isDecodeError(/^node: a record cannot have only 3 bytes/)
    )
  })
})

suite('value records', ({ test }) => {
  test('have golden bytes', () => {
    expect.is(
      encodeValueRecord(KEY, { value: Buffer.from('v'), revision: toRevision(300) }).toString('hex'),
      GOLDEN_VALUE
    )
  })

  test('return value and revision, without copying the value', async () => {
    await fc.assert(
      fc.property(anyBytes, fc.oneof(fc.nat(300), fc.maxSafeNat()), (value, revision) => {
        const record = encodeValueRecord(KEY, { value, revision: toRevision(revision) })
        const decoded = decodeValueRecord(KEY, record)
        expect.is(decoded.revision, revision)
        expect.equal([...decoded.value], [...value])
        expect.is(decoded.value.buffer, record.buffer)
      })
    )
    expect.is(
      decodeValueRecord(
        KEY,
        encodeValueRecord(KEY, { value: Buffer.alloc(0), revision: toRevision(Number.MAX_SAFE_INTEGER) })
      ).revision,
      Number.MAX_SAFE_INTEGER
    )
  })

  test('are split into header and value only if they are intact', () => {
    for (const sizeBytes of [0, 255, 256, 20_000]) {
      const record = encodeValueRecord(KEY, { value: Buffer.alloc(sizeBytes, 1), revision: toRevision(5) })
      const parts = splitValueRecord(KEY, record)
      expect.equal([parts.length, Buffer.concat(parts)], [sizeBytes < 256 ? 1 : 2, record])
      for (const at of [0, 4, 5, record.length - 1]) {
        const flipped = Buffer.from(record)
        flipped[at]! ^= 1
        expect.throws(() => splitValueRecord(KEY, flipped), isDecodeError(/^data \(bucket 7/), `byte ${at}`)
      }
    }
  })

  test('reveal any single flipped bit and any wrong key', () => {
    const record = encodeValueRecord(KEY, { value: Buffer.from('the value'), revision: toRevision(70000) })
    for (let bit = 0; bit < record.length * 8; bit++) {
      const flipped = Buffer.from(record)
      flipped[bit >>> 3]! ^= 1 << (bit & 7)
      expect.throws(
        () => decodeValueRecord(KEY, flipped),
        isDecodeError(/^data \(bucket 7, key "user:1"\)/),
        `bit ${bit}`
      )
    }
    expect.throws(
      () => decodeValueRecord(dataKey(toBucket(8), Buffer.from('user:1')), record),
      isDecodeError(/wrong key/)
    )
  })

  test('with a correct checksum but an invalid content are rejected with the name of their key', () => {
    for (const [hex, pattern] of [
      ['', /unknown value format/],
      ['0201', /this replica has no bytes of the value/],
      ['0401', /unknown value format 4/],
      ['6001', /unknown value type 6, which needs a newer version/],
      ['f101000000000000', /unknown value type 15/],
      ['01010000', /truncated expiry/],
      ['00', /truncated revision/],
      ['0080', /truncated revision/],
      ['00ffffffffffffffff7f', /beyond 2\^53/],
      ['008080808080808080808001', /beyond 2\^53/]
    ] as const) {
      expect.throws(
        () => decodeValueRecord(KEY, withChecksum(KEY, Buffer.from(hex, 'hex'))),
        isDecodeError(pattern),
        hex
      )
    }
  })
})

suite('meta records', ({ test }) => {
  test('of the node are decoded again, with and without a cluster', () => {
    expect.equal(decodeNodeRecord(encodeNodeRecord(NODE)), NODE)
    const alone = { ...NODE, clusterId: undefined, memberId: undefined, configuration: '', promiseMs: 0 }
    expect.equal(decodeNodeRecord(encodeNodeRecord(alone)), alone)
    expect.throws(() => encodeNodeRecord({ ...NODE, configuration: 'x'.repeat(1024 * 1024 + 1) }), /too long/)
  })

  test('of batch numbers are decoded again', () => {
    expect.is(decodeBatchNumber(encodeBatchNumber(toBatchNumber(2 ** 40))), 2 ** 40)
  })

  test('of bootstrap promises are decoded again', () => {
    const record = { proposed: CLUSTER, accepted: undefined, contender: toClusterId('f'.repeat(32)) }
    expect.equal(decodeBootstrapRecord(encodeBootstrapRecord(record)), record)
    const none = { proposed: undefined, accepted: undefined, contender: undefined }
    expect.equal(decodeBootstrapRecord(encodeBootstrapRecord(none)), none)
  })

  test('of known peers are decoded again, and contain only values that can be decoded', () => {
    expect.equal(decodeKnownPeer(PEER, encodeKnownPeer(PEER, KNOWN_PEER)), KNOWN_PEER)
    const tooMuch = {
      ...KNOWN_PEER,
      http: 'h'.repeat(2000),
      multiaddrs: [
        '/long/' + 'x'.repeat(2000),
        'no address',
        ...Array.from({ length: 50 }, (_, i) => `/ip4/10.0.0.1/tcp/${i}`)
      ] as Multiaddr[]
    }
    const decoded = decodeKnownPeer(PEER, encodeKnownPeer(PEER, tooMuch))
    expect.is(decoded.http, '')
    expect.is(decoded.multiaddrs.length, KNOWN_ADDRESS_COUNT_MAX)
    expect.is(decoded.multiaddrs[0], '/ip4/10.0.0.1/tcp/0')
  })

  test('of known peers from before members had signatures are read, without a signature', () => {
    const written = withChecksum(
      peerKey(PEER),
      Buffer.from('0a056e6f6465321003186322002a162f6970342f31302e302e302e342f7463702f39303830', 'hex')
    )
    expect.equal(decodeKnownPeer(PEER, written), {
      ...KNOWN_PEER,
      multiaddrs: ['/ip4/10.0.0.4/tcp/9080'],
      http: '',
      incarnation: 0,
      left: false,
      signature: new Uint8Array(0),
      mark: undefined,
      rolledBack: undefined
    })
  })

  test('of a replica are decoded again', () => {
    expect.equal(decodeReplicaState(P3, encodeReplicaState(P3, REPLICA_STATE)), REPLICA_STATE)
    const position = { index: toLogIndex(12), term: toTerm(4) }
    const start = {
      ...position,
      configuration: { index: toLogIndex(7), voters: [toMemberId(3), toMemberId(1)], learners: [toMemberId(9)] }
    }
    expect.equal(decodeLogStart(P3, encodeLogStart(P3, start)), start)
    expect.equal(
      decodeLogStart(P3, withChecksum(logStartKey(P3), Buffer.from('080c1004', 'hex'))),
      { ...position, configuration: undefined },
      'from an earlier version'
    )
    for (const range of [undefined, rangeOf(0, 1023), rangeOf(0, 0), rangeOf(512, 1023)]) {
      expect.equal(decodeInstalling(P3, encodeInstalling(P3, { ...position, range })), { ...position, range })
      expect.equal(decodeRetired(P3, encodeRetired(P3, { index: position.index, range })), {
        index: position.index,
        range
      })
    }
  })

  test('of a replica’s state are decoded again, whatever they contain', async () => {
    const none = { ...REPLICA_STATE, keyCount: 0 }
    expect.equal(
      decodeReplicaState(SYSTEM_PARTITION, encodeReplicaState(SYSTEM_PARTITION, { ...none, slice: undefined })),
      { ...none, slice: undefined }
    )
    const whole = { ...none, slice: emptySlice(rangeOf(0, 1023)) }
    expect.equal(decodeReplicaState(P3, encodeReplicaState(P3, whole)), whole)
    const recovering = { ...whole, skippedBuckets: [toBucket(0), toBucket(1023)] }
    expect.equal(decodeReplicaState(P3, encodeReplicaState(P3, recovering)), recovering)
    const anyCounts = fc.array(fc.oneof(fc.nat(300), fc.nat(2 ** 40)), { minLength: 1, maxLength: 64 })
    await fc.assert(
      fc.property(
        anyCounts,
        fc.nat(BUCKET_COUNT - 64),
        fc.maxSafeNat(),
        fc.option(fc.integer({ min: 1, max: 9 }).map(toEpoch), { nil: undefined }),
        (keyCounts, first, sizeBytes, sealed) => {
          const slice = {
            range: rangeOf(first, first + keyCounts.length - 1),
            keyCounts,
            sizeBytes,
            sealed,
            mapEpoch: sealed
          }
          const state = { ...REPLICA_STATE, keyCount: keyCounts.reduce((sum, count) => sum + count), slice }
          expect.equal(decodeReplicaState(P3, encodeReplicaState(P3, state)), state)
        }
      )
    )
  })

  test('of a replica have golden bytes', () => {
    const payloadOf = (record: Buffer): string => record.subarray(4).toString('hex')
    expect.is(
      payloadOf(encodeReplicaState(P3, REPLICA_STATE)),
      '080910031880808080808080' + '0820bd0228800430830438808080808020400550064a0500ac021100'
    )
    expect.is(
      payloadOf(encodeInstalling(P3, { index: toLogIndex(12), term: toTerm(4), range: rangeOf(512, 1023) })),
      '080c100418800420ff07'
    )
    expect.is(payloadOf(encodeRetired(P3, { index: toLogIndex(12), range: rangeOf(512, 1023) })), '080c18800420ff07')
    expect.is(payloadOf(encodeRetired(P3, { index: toLogIndex(12), range: undefined })), '080c')
  })

  test('of a replica whose buckets and key counts do not match are neither written nor read', () => {
    const { slice } = REPLICA_STATE
    for (const wrong of [
      { ...REPLICA_STATE, keyCount: 316 },
      { ...REPLICA_STATE, slice: { ...slice, keyCounts: [300, 17] } }
    ]) {
      expect.throws(
        () => encodeReplicaState(P3, wrong),
        (error: unknown) => error instanceof AssertionError
      )
    }
    const state = (hex: string): Buffer =>
      withChecksum(replicaStateKey(P3), Buffer.from(`08091003180120${hex}5000`, 'hex'))
    expect.is(decodeReplicaState(P3, state('022800300138004000' + '4a020101')).keyCount, 2)
    for (const [hex, pattern] of [
      ['022800300138004000' + '4a0102', /1 key counts for buckets 0 to 1/],
      ['032800300138004000' + '4a020101', /do not add up to 3/],
      ['022801300038004000' + '4a020101', /an invalid range/],
      ['02280030800838004000' + '4a020101', /bucket out of range: 1024/],
      ['02280038004000' + '4a020101', /lacks field 6/],
      ['022800300138004000', /lacks field 9/],
      ['02280030014000' + '4a020101', /lacks field 7/],
      ['02280030013800' + '4a020101', /lacks field 8/],
      [`00280030ff0738004000` + `4a8108${'00'.repeat(1025)}`, /too many keyCounts/]
    ] as const)
      expect.throws(() => decodeReplicaState(P3, state(hex)), isDecodeError(pattern), hex.slice(0, 60))
    const installing = (hex: string): Buffer => withChecksum(installingKey(P3), Buffer.from(hex, 'hex'))
    for (const hex of ['0801100118022001', '080110011801', '080110012001', '080110011800208008']) {
      expect.throws(
        () => decodeInstalling(P3, installing(hex)),
        isDecodeError(/^installing \(partition 3\): .*(range|lacks field [34])/),
        hex
      )
      expect.throws(
        () => decodeRetired(P3, withChecksum(retiredKey(P3), Buffer.from(hex, 'hex'))),
        isDecodeError(/^retired \(partition 3\): .*(range|lacks field [34])/),
        hex
      )
    }
    expect.throws(() => decodeInstalling(P3, installing('0801')), isDecodeError(/lacks field 2/))
  })

  test('are valid only for their partition or peer', () => {
    expect.throws(
      () => decodeReplicaState(toPartitionId(4), encodeReplicaState(P3, REPLICA_STATE)),
      isDecodeError(/^replica-state \(partition 4\): the checksum/)
    )
    expect.throws(() => decodeKnownPeer(OTHER_PEER, encodeKnownPeer(PEER, KNOWN_PEER)), isDecodeError(/^peer/))
    expect.throws(
      () =>
        decodeInstalling(P3, encodeLogStart(P3, { index: toLogIndex(1), term: toTerm(1), configuration: undefined })),
      isDecodeError(/^installing/)
    )
  })

  test('skip fields of newer versions', () => {
    const record = withChecksum(batchKey(), Buffer.from('08051a0161', 'hex'))
    expect.is(decodeBatchNumber(record), 5)
  })

  test('with a correct checksum but an invalid content are rejected with the name of their key', () => {
    const node = (hex: string): Buffer => withChecksum(nodeKey(), Buffer.from(hex, 'hex'))
    expect.throws(() => decodeNodeRecord(node('')), isDecodeError(/^node: node record lacks field 1/))
    expect.throws(() => decodeNodeRecord(node('0a022f2e')), isDecodeError(/^node: malformed node name/))
    expect.throws(() => decodeNodeRecord(node('0a05')), isDecodeError(/^node: length 5 beyond/))
    expect.throws(() => decodeNodeRecord(node('3000')), isDecodeError(/^node: member id out of range/))
    expect.throws(() => decodeNodeRecord(node('120131')), isDecodeError(/^node: malformed peer id/))
    expect.throws(() => decodeNodeRecord(node('2a0131')), isDecodeError(/^node: malformed cluster id/))
    expect.throws(
      () => decodeReplicaState(P3, withChecksum(replicaStateKey(P3), Buffer.from('0801', 'hex'))),
      isDecodeError(/partition 3\): stored replica state lacks field 2/)
    )
  })

  test('of any bytes are decoded or rejected, without another error', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (payload) => {
        for (const decode of [
          () => decodeNodeRecord(withChecksum(nodeKey(), payload)),
          () => decodeReplicaState(P3, withChecksum(replicaStateKey(P3), payload)),
          () => decodeInstalling(P3, withChecksum(installingKey(P3), payload)),
          () => decodeRetired(P3, withChecksum(retiredKey(P3), payload)),
          () => decodeValueRecord(KEY, withChecksum(KEY, payload))
        ]) {
          try {
            decode()
          } catch (error) {
            if (!(error instanceof DecodeError)) throw error
          }
        }
      }),
      { numRuns: 2000 }
    )
  })
})

suite('golden bytes of meta records', ({ test }) => {
  function testGolden<Value>(
    name: string,
    encode: (value: Value) => Buffer,
    decode: (record: Buffer) => Value,
    value: NoInfer<Value>,
    payloadHex: string
  ): void {
    test(name, () => {
      expect.is(encode(value).toString('hex', 4), payloadHex)
      expect.equal(decode(encode(value)), value)
    })
  }
  const range = rangeOf(0, 515)
  const position = { index: toLogIndex(12), term: toTerm(4) }
  const configuration = { index: toLogIndex(0), voters: [toMemberId(3), toMemberId(1)], learners: [toMemberId(9)] }
  const promises = [PEER, OTHER_PEER].map((proposer, round) => ({ proposer, round }))
  const mapField = new Writer().bytes(5, encodeClusterMap(map)).finish().toString('hex')

  testGolden(
    'node',
    encodeNodeRecord,
    decodeNodeRecord,
    { ...NODE, edits: [{ setting: 'partitions', before: ['2'] }] },
    '0a056e6f6465311234313244334b6f6f57425875337547504d6b6a6a7856694b36617574536e46483551614b4a6754775738436153785953443679594c180722086e6f6465733a20342a203030313132323333343435353636373738383939616162626363646465656666300238ac024002480548065000580162050801120132'
  )
  testGolden('cluster version', encodeClusterVersion, decodeClusterVersion, 2, '0802')
  testGolden(
    'bootstrap',
    encodeBootstrapRecord,
    decodeBootstrapRecord,
    { proposed: CLUSTER, accepted: CLUSTER, contender: CLUSTER, round: 0, promised: { map, promises } },
    '0a203030313132323333343435353636373738383939616162626363646465656666122030303131323233333434353536363737383839396161626263636464656566661a2030303131323233333434353536363737383839396161626263636464656566662000' +
      mapField +
      '3234313244334b6f6f57425875337547504d6b6a6a7856694b36617574536e46483551614b4a6754775738436153785953443679594c38003234313244334b6f6f57425875337547504d6b6a6a7856694b36617574536e46483551614b4a6754775738436153785953443679594d3801'
  )
  testGolden(
    'peer',
    encodeKnownPeer.bind(null, PEER),
    decodeKnownPeer.bind(null, PEER),
    { ...KNOWN_PEER, incarnation: toIncarnation(0), left: false },
    '0a056e6f646532100318632214687474703a2f2f31302e302e302e343a383038302a162f6970342f31302e302e302e342f7463702f393038302a142f646e73342f6e6f6465322f7463702f39303830300038004240090909090909090909090909090909090909090909090909090909090909090909090909090909090909090909090909090909090909090909090909090909094804508080808080802058056080808080808010'
  )
  testGolden(
    'log start',
    encodeLogStart.bind(null, P3),
    decodeLogStart.bind(null, P3),
    { ...position, configuration },
    '080c10041803180120092800'
  )
  testGolden(
    'installing',
    encodeInstalling.bind(null, P3),
    decodeInstalling.bind(null, P3),
    { ...position, range, hasRemains: true },
    '080c100418002083042801'
  )
  testGolden(
    'draft',
    encodeDraft.bind(null, P3),
    decodeDraft.bind(null, P3),
    { range, isReplaced: false },
    '08001083041800'
  )
  testGolden(
    'replica state',
    encodeReplicaState.bind(null, P3),
    decodeReplicaState.bind(null, P3),
    { ...REPLICA_STATE, log: { lastIndex: position.index, configuration }, skippedBuckets: [range.last] },
    '0809100318808080808080800820bd02600c68007003700178098001830428800430830438808080808020400550064a0500ac021100'
  )
  testGolden(
    'history label',
    encodeHistoryLabel,
    decodeHistoryLabel.bind(null, 8),
    { sequence: 8, recoveryCount: 0, range, after: toRevision(1), upTo: toRevision(5), sizeBytes: 70 },
    '08001000188304200128053046'
  )
})
