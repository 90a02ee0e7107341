/** The size limit of `NodeRecord.configuration`, in bytes of UTF-8. */
export const CONFIGURATION_BYTES_MAX = 1024 * 1024
export const KNOWN_ADDRESS_COUNT_MAX = 32
/** A peer's address that is longer than this is not stored. */
export const KNOWN_ADDRESS_BYTES_MAX = 1024
