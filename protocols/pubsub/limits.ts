/** The longest name of a channel or pattern. */
export const TOPIC_NAME_BYTES_MAX = 1024
/** The longest payload of a publication. */
export const PAYLOAD_BYTES_MAX = 1024 * 1024
