/** Limits that several protocols share. Limits of a single protocol are in its folder. */

/**
 * Maximum number of messages in one frame. A frame contains the messages that a node sends to a peer in one turn: at
 * most a few for each of up to 1024 partitions. Without the limit, a peer could send millions of empty messages.
 */
export const FRAME_MESSAGE_COUNT_MAX = 4096

/** Maximum length of a peer id as text, in bytes. An Ed25519 id has 52 and an RSA id 46, but `isPeerId` allows 128. */
export const PEER_ID_SIZE_BYTES_MAX = 128
/** Bytes of a node's name, which is ASCII (`isNodeName`). */
export const NODE_NAME_SIZE_BYTES_MAX = 64
/** Bytes of a cluster id: 32 hex digits. */
export const CLUSTER_ID_SIZE_BYTES = 32
/** How many addresses one member may announce. Hardly any host has more than 16 useful ones. */
export const MULTIADDR_COUNT_MAX = 16
/**
 * Maximum bytes of one multiaddr (a libp2p address). Most are under 100 bytes. Only one with a very long DNS name (up
 * to 253 bytes) would not fit.
 */
export const MULTIADDR_SIZE_BYTES_MAX = 256
/** The maximum length in bytes of a member's HTTP address, `http://HOST:PORT`. */
export const HTTP_SIZE_BYTES_MAX = 256
/** Bytes of a human-readable text, such as the reason for a rejection. A longer text is cut when it is encoded. */
export const REASON_SIZE_BYTES_MAX = 1024

/**
 * Size limit of frames from a peer that is not known to belong to the cluster yet: a handshake takes a few hundred
 * bytes.
 */
export const UNTRUSTED_FRAME_SIZE_BYTES_MAX = 64 * 1024
