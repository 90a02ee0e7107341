import type { ClusterId, Reader, Writer } from '../types/index.js'
import { fieldSet, namesByNumber, markSeen, readClusterId, requireFields, writeTruncatedString } from '../fields.js'
import { REASON_SIZE_BYTES_MAX } from '../limits.js'
import type { ClusterMessage, RefusalCode } from './messages.js'

type Refuse = Extract<ClusterMessage, { kind: 'refuse' }>

const numberByRefusal = {
  version: 1,
  foreign_cluster: 2,
  configuration_differs: 3,
  founding_refused: 4,
  name_taken: 5,
  disk_rolled_back: 6,
  cluster_full: 7,
  unknown_member: 8,
  outdated: 9,
  placement_impossible: 10,
  identity_in_use: 11,
  founding_withdrawn: 12,
  not_invited: 13,
  revoked: 14
} as const satisfies Record<RefusalCode, number>
const refusalByNumber = namesByNumber<RefusalCode>(numberByRefusal)

export function writeRefuse(writer: Writer, { code, reason, clusterId, mark }: Omit<Refuse, 'kind'>): void {
  writer.uint(1, numberByRefusal[code])
  writeTruncatedString(writer, 2, reason, REASON_SIZE_BYTES_MAX)
  if (clusterId !== undefined) writer.string(3, clusterId)
  if (mark !== undefined) writer.uint(4, mark)
}

const REFUSE_REQUIRED = fieldSet(1, 2)

/** Returns undefined if only a newer version knows the refusal code. */
export function readRefuse(reader: Reader): Refuse | undefined {
  let seen = 0
  let number = 0
  let reason = ''
  let clusterId: ClusterId | undefined
  let mark: number | undefined
  for (;;) {
    const field = reader.field()
    switch (field) {
      case 0: {
        requireFields('refuse', seen, REFUSE_REQUIRED)
        const code = refusalByNumber[number]
        return code === undefined
          ? undefined
          : { kind: 'refuse', code, reason, clusterId, ...(mark === undefined ? {} : { mark }) }
      }
      case 1:
        number = reader.uint()
        break
      case 2:
        reason = reader.string(REASON_SIZE_BYTES_MAX)
        break
      case 3:
        clusterId = readClusterId(reader)
        break
      case 4:
        mark = reader.uint()
        break
      default:
        reader.skip()
        continue
    }
    seen = markSeen(seen, field)
  }
}
