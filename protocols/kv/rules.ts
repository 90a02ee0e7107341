/** What `kv.proto` cannot state: the functions that its options `check` and `conversion` name. */
import type { Conversion } from '../table-codec.js'
import { DecodeError, SYSTEM_PARTITION } from '../types/index.js'
import type { EncodedHoldResult, HoldResult, PullRequest, SliceAbsorb, SliceSplit } from './types.generated.js'

export const validatePull = ({ bucket, range: { first, last } }: PullRequest): string | undefined =>
  bucket < first || bucket > last ? `a pull for bucket ${bucket} of the buckets ${first} to ${last}` : undefined

export const validateNeighbour = ({ right }: SliceSplit | SliceAbsorb): string | undefined =>
  right === SYSTEM_PARTITION ? 'the system partition is no neighbour of another' : undefined

export const holdResultConversion: Conversion<HoldResult, EncodedHoldResult> = {
  toEncoded: (result) => {
    const list = Buffer.allocUnsafe(2 * result.databases.length)
    result.databases.forEach((database, at) => list.writeUInt16BE(database, 2 * at))
    return { ...result, databases: list }
  },
  fromEncoded: (result) => {
    const list = Buffer.from(result.databases)
    if (list.length % 2 !== 0) throw new DecodeError(`a list of databases with ${list.length} bytes`)
    return { ...result, databases: Array.from({ length: list.length / 2 }, (_, at) => list.readUInt16BE(2 * at)) }
  }
}
