/** The validation and conversion functions that the options in `snapshot.proto` name. */
import { validateConfiguration } from '../replication/index.js'
import type { Conversion, FieldCodec } from '../table-codec.js'
import { checkCatalog, DecodeError, readCatalog, SYSTEM_PARTITION, writeCatalog } from '../types/index.js'
import type { Catalog, MemberId } from '../types/index.js'
import type { EncodedSnapshotHeader, SnapshotHeader } from './types.generated.js'

export const catalogCodec: FieldCodec<Catalog> = {
  write: writeCatalog,
  read: (reader) => readCatalog(reader.message())
}

export function validateHeader({ partition, slice, configuration }: SnapshotHeader): string | undefined {
  if ((partition === SYSTEM_PARTITION) !== (slice === undefined))
    return `a snapshot of partition ${partition} ${slice === undefined ? 'without' : 'with'} buckets`
  const error = validateConfiguration(configuration)
  return error && `a configuration ${error}`
}

const sorted = (members: readonly MemberId[]): MemberId[] => members.toSorted((a, b) => a - b)
const isSorted = (members: readonly MemberId[]): boolean =>
  sorted(members).every((member, at) => member === members[at])

export const headerConversion: Conversion<SnapshotHeader, EncodedSnapshotHeader> = {
  toEncoded: ({ configuration: { index, voters, learners }, ...header }) => ({
    ...header,
    voters: sorted(voters),
    learners: sorted(learners),
    configurationIndex: index,
    ...(header.slice?.catalog && { catalog: header.slice.catalog })
  }),
  fromEncoded: ({ voters, learners, configurationIndex: index, slice, catalog, ...header }) => {
    if (!isSorted(voters) || !isSorted(learners))
      throw new DecodeError('the members of a configuration are out of order')
    if (slice !== undefined && catalog !== undefined) checkCatalog(catalog, slice.range)
    return {
      ...header,
      configuration: { index, voters, learners },
      slice: slice && catalog ? { ...slice, catalog } : slice
    }
  }
}
