/** The libp2p protocol id. Nodes with another major version do not speak this protocol. */
export const KV_PROTOCOL = '/gokeydb/kv/1.0.0'
/**
 * The id of a second stream with the same frame format. It carries the messages with large values, so that small ones
 * do not wait behind them.
 */
export const KV_VALUES_PROTOCOL = '/gokeydb/kv-values/1.0.0'

const MIB = 1024 * 1024

/** Maximum bytes of a key. The minimum is 1. */
export const KEY_SIZE_BYTES_MAX = 1024
/** Maximum bytes of a value, which may be empty. */
export const VALUE_SIZE_BYTES_MAX = 8 * MIB

/**
 * Maximum bytes of a frame: enough for the largest batch of Redis commands, or for the watch event of one command or
 * `MULTI`, including the keys' previous values.
 */
export const KV_FRAME_SIZE_BYTES_MAX = 18 * MIB
/**
 * Messages with more bytes than this in total are divided into several frames. A frame of this size is sent efficiently
 * (`docs/internals/measurements.md`, "Message batching"), and decoded in a few ms.
 */
export const KV_FRAME_SIZE_BYTES_TARGET = MIB

/** The longest timeout in a message: 49 days, the maximum of 32 bits. Longer timeouts are shortened to it. */
export const KV_TIMEOUT_MS_MAX = 0xffffffff

/**
 * Maximum number of origins in one log entry. The limit is twice the maximum number of members (512), because a
 * restarted node is a new origin.
 */
export const ENTRY_ORIGIN_COUNT_MAX = 1024
/**
 * Maximum number of commands that the decoder accepts in one log entry. Leaders of this version put at most 1024 into
 * an entry.
 */
export const ENTRY_COMMAND_COUNT_MAX = 16_384
/** Maximum number of records that one log entry removes because they have expired or were cleared. */
export const ENTRY_REMOVAL_COUNT_MAX = 1000
/** Maximum bytes of the key of a stored record: a client's key, plus its database and that database's generation. */
export const RECORD_KEY_SIZE_BYTES_MAX = KEY_SIZE_BYTES_MAX + 16
/**
 * Maximum bytes of a stored record, including its header. A record holds a value, or a transaction's result that is
 * kept for retries.
 */
export const RECORD_SIZE_BYTES_MAX = VALUE_SIZE_BYTES_MAX + 64 * 1024
/** The most records in one repair request. The receiver reads them without yielding. */
export const REPAIR_RECORD_COUNT_MAX = 128
/** Upper bound of the bytes of one command in a log entry, without its key and value. */
export const COMMAND_OVERHEAD_SIZE_BYTES_MAX = 24
/**
 * A log entry groups its commands by origin. This is an upper bound on the encoded bytes of one such group, without its
 * commands.
 */
export const ORIGIN_OVERHEAD_SIZE_BYTES_MAX = 160

export const DATABASE_MAX = 0xffff
/** A transaction has at most this many operations, and at most as many checks. */
export const TRANSACTION_OPERATION_COUNT_MAX = 128
/** Maximum bytes of the keys and values in one transaction, and of the values in its result. */
export const TRANSACTION_SIZE_BYTES_MAX = VALUE_SIZE_BYTES_MAX + 64 * 1024
/**
 * Maximum bytes of one step, and also of its logged changes. Enough for the largest value, with 64 KiB for keys and
 * encoding.
 */
export const STEP_SIZE_BYTES_MAX = VALUE_SIZE_BYTES_MAX + 64 * 1024
/** Maximum bytes of a program, including the source of its Lua scripts. */
export const PROGRAM_SIZE_BYTES_MAX = 17 * MIB
/** Maximum bytes of the output of one Redis command or `MULTI`: its reply plus the messages that it publishes. */
export const STEP_OUTPUT_BYTES_MAX = STEP_SIZE_BYTES_MAX
/** Maximum bytes of one stored element of a collection, such as a hash field with its value, or a stream entry. */
export const TREE_RECORD_SIZE_BYTES_MAX = VALUE_SIZE_BYTES_MAX + 32 * 1024
export const TREE_ID_SIZE_BYTES_MAX = 10
/** The most records that the transaction coordinator fetches in one request. The participant reads them in one turn. */
export const FETCH_RECORD_COUNT_MAX = 4096

/** The bytes of values that the transaction coordinator fetches at a time. The last value may exceed it. */
export const FETCH_BYTES_MAX = 4 * MIB
/** The most keys in one query of an optimistic read. The replica reads them in one turn. */
export const KEYS_QUERY_COUNT_MAX = 1024

/** The most keys for which one blocking command waits. */
export const WAIT_KEY_COUNT_MAX = 1024
/** Also limits the name of a consumer. */
export const GROUP_NAME_BYTES_MAX = 1024
export const IDEMPOTENCY_KEY_SIZE_BYTES_MAX = 128
/**
 * How far the deadline of a write may be ahead of its partition's time, in ms. This is half the lifetime of an
 * idempotency record, so the record also outlives the deadline by as much.
 */
export const DEADLINE_MS_MAX = 5 * 60_000
/** How far ahead clients and nodes set a deadline, in ms. It is above the longest timeout of a node's request. */
export const DEADLINE_MS = 2 * 60_000
/** The maximum key count of a scan query: a client's largest page, plus one key to detect whether more pages follow. */
export const SCAN_COUNT_MAX = 10_001
/**
 * The size limit of one page of a scan. The page ends with the first key that takes its keys and values over this many
 * bytes. Even with that last value, the page fits into a frame.
 */
export const SCAN_BYTES_MAX = 4 * MIB
/** Maximum bytes of a page of an export: its usual size, and then the largest value or part of a collection. */
export const EXPORT_PAGE_BYTES_MAX = TREE_RECORD_SIZE_BYTES_MAX + 2 * MIB
/**
 * Maximum bytes of the cursor of an `ExportPageQuery`.
 * The cursor contains a bucket, a count, a position in a collection, and a record's key.
 */
export const EXPORT_CURSOR_BYTES_MAX = KEY_SIZE_BYTES_MAX + 48
/** The most request ids in an inquiry (a check whether forwarded requests were lost) or in its reply. */
export const INQUIRY_ID_COUNT_MAX = 4096
/**
 * The highest Unix time in ms, and the longest time to live in ms: about 4,460 years. No key expires later than that.
 */
export const TIME_MS_MAX = 2 ** 47 - 1
/** The highest revision of a backup that can be restored. It leaves 2^51 for the cluster's own writes. */
export const RESTORED_REVISION_MAX = 2 ** 52 + 2 ** 51
/** The length of a mark, which names the state of a partition in a backup. */
export const MARK_LENGTH_MAX = 64
/** The backups that an increment may build on: the newest, and a few for failed ones and for a second schedule. */
export const MARK_COUNT_MAX = 4
/** The range of the integers that `add` works with. */
export const INTEGER_MIN = -(2n ** 63n)
export const INTEGER_MAX = 2n ** 63n - 1n

/**
 * The cluster version that this release knows. A release that adds a command takes the next cluster version, and uses
 * the command only once its cluster has reached it (`src/core/cluster-map/DESIGN.md`, "Cluster versions").
 */
export const CLUSTER_VERSION_KNOWN = 4
