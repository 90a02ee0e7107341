export const PUBSUB_PROTOCOL = '/gokeydb/pubsub/1.0.0'

/** Maximum bytes of the name of a pub/sub channel or pattern. */
export const TOPIC_NAME_BYTES_MAX = 1024
export const PAYLOAD_BYTES_MAX = 8 * 1024 * 1024
/** Per node. */
export const SUBSCRIPTION_COUNT_MAX = 500_000
/** The most items (published messages, subscription changes and so on) that one pub/sub frame carries. */
export const BATCH_ITEM_COUNT_MAX = 1024
/**
 * Once the items (published messages, subscription changes and so on) of a pub/sub frame have this many bytes, no
 * further item is added.
 */
export const BATCH_SIZE_BYTES_TARGET = 64 * 1024
export const PUBSUB_FRAME_SIZE_BYTES_MAX = PAYLOAD_BYTES_MAX + 2 * BATCH_SIZE_BYTES_TARGET
