/**
 * A `.proto` field format whose values are read, and possibly written, by hand-written functions instead of generated
 * code.
 */
export interface Scalar {
  readonly type: string
  /** Source code of an expression that reads and validates the value. */
  readonly read: string
  /**
   * The name of the function `(writer, field, value)` that writes the value. If absent, the value is written without
   * conversion.
   */
  readonly write?: string
}

/**
 * The custom field types that the generator supports. A field in a `.proto` file selects one by name with the option
 * `as`.
 */
export const SCALARS: Readonly<Record<string, Scalar>> = {
  PeerId: { type: 'PeerId', read: 'readPeerId(reader)' },
  PartitionSetting: { type: 'PartitionSetting', read: 'readPartitionSetting(reader)', write: 'writePartitionSetting' },
  Utf8Key: { type: 'Uint8Array', read: 'readKey(reader)', write: 'writeKey' },
  Key: { type: 'Uint8Array', read: 'readAnyKey(reader)', write: 'writeKey' },
  Value: { type: 'Uint8Array', read: 'readValue(reader)', write: 'writeValue' },
  UnlimitedBytes: { type: 'Uint8Array', read: 'reader.bytes()' },
  ByteString: { type: 'string', read: 'reader.latin1()', write: 'writeByteString' },
  Integer: { type: 'bigint', read: 'readInteger(reader)', write: 'writeInteger' },
  Database: { type: 'number', read: 'readDatabase(reader)' },
  TimeMs: { type: 'number', read: 'readTimeMs(reader)' },
  TimeoutMs: { type: 'number', read: 'readTimeoutMs(reader)', write: 'writeTimeoutMs' },
  AgeMs: { type: 'number', read: 'reader.uint()', write: 'writeAgeMs' },
  RespVersion: { type: '2 | 3', read: 'readRespVersion(reader)' },
  CollectionType: { type: 'CollectionType', read: 'readCollectionType(reader)', write: 'writeCollectionType' }
}
