/** The limits that a field gets with the option `as` of `options.proto`, by the name given there. */
import { isHttpText, isMultiaddrText } from './fields.js'
import {
  CLUSTER_ID_SIZE_BYTES,
  HTTP_SIZE_BYTES_MAX,
  MULTIADDR_SIZE_BYTES_MAX,
  NODE_NAME_SIZE_BYTES_MAX,
  PEER_ID_SIZE_BYTES_MAX,
  REASON_SIZE_BYTES_MAX
} from './limits.js'
import { SIGNATURE_SIZE_BYTES } from './membership/limits.js'
import {
  BUCKET_COUNT,
  isClusterId,
  isNodeName,
  isPartitionCount,
  isPeerId,
  LINEAGE_MARK_COUNT_MAX,
  PARTITION_ID_MAX
} from './types/index.js'
import type { BucketRange, Lineage } from './types/index.js'

export const FORMATS = {
  MemberId: { what: 'member id', min: 1, max: 0xffffffff },
  PartitionId: { what: 'partition id', max: PARTITION_ID_MAX },
  PartitionCount: { what: 'number of partitions', test: isPartitionCount },
  Bucket: { what: 'bucket', max: BUCKET_COUNT - 1 },
  PeerId: { what: 'peer id', max: PEER_ID_SIZE_BYTES_MAX, test: isPeerId },
  NodeName: { what: 'node name', max: NODE_NAME_SIZE_BYTES_MAX, test: isNodeName },
  ZoneName: { what: 'zone', max: NODE_NAME_SIZE_BYTES_MAX, test: isNodeName },
  ClusterId: { what: 'cluster id', max: CLUSTER_ID_SIZE_BYTES, test: isClusterId },
  Multiaddr: { what: 'multiaddr', max: MULTIADDR_SIZE_BYTES_MAX, test: isMultiaddrText },
  HttpAddress: { what: 'HTTP address', max: HTTP_SIZE_BYTES_MAX, test: isHttpText },
  Reason: { max: REASON_SIZE_BYTES_MAX, cut: true },
  Signature: { what: 'signature', min: SIGNATURE_SIZE_BYTES, max: SIGNATURE_SIZE_BYTES },
  // Formats that span several fields.
  BucketRange: { test: ({ first, last }: BucketRange) => first <= last },
  Lineage: { test: ({ length, marks }: Lineage) => marks.length === Math.min(length, LINEAGE_MARK_COUNT_MAX) }
} as const
