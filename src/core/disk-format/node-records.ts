import {
  DecodeError,
  LINEAGE_MARK_COUNT_MAX,
  assert,
  toBatchNumber,
  toGeneration,
  toIncarnation,
  type BatchNumber,
  type ClusterId,
  type Generation,
  type Incarnation,
  type Lineage,
  type LineageMark,
  type MemberId,
  type Multiaddr,
  type NodeName,
  type PeerId,
  type Reader
} from '../../base/index.js'
import {
  decodeClusterMap,
  encodeClusterMap,
  readSettingEdit,
  writeSettingEdits
} from '../../../protocols/cluster/index.js'
import type { ClusterMap, BootstrapPromise, SettingEdit } from '../../../protocols/cluster/index.js'
import { batchKey, bootstrapKey, clusterVersionKey, nodeKey, peerKey } from './key-layout.js'
import {
  decodeWithChecksum,
  encodeWithChecksum,
  readClusterId,
  readMemberId,
  readNodeName,
  readOneNumber,
  readPeerId,
  required
} from './record-codec.js'

/** The size limit of `NodeRecord.configuration`, in bytes of UTF-8. */
export const CONFIGURATION_BYTES_MAX = 1024 * 1024
/** At most this many addresses of a peer are stored. */
export const KNOWN_ADDRESS_COUNT_MAX = 32
const ADDRESS_BYTES_MAX = 1024
/** The size limit of a peer's cryptographic signature, in bytes. An Ed25519 signature has only 64. */
const SIGNATURE_BYTES_MAX = 256

/** This node's identity. Written at startup, when the node is admitted, and when it adopts a cluster's map. */
export interface NodeRecord {
  readonly name: NodeName
  /** The peer id of the node to which this disk belongs. A process with another peer id must not use the disk. */
  readonly peer: PeerId
  /** The generation (number of starts) of the process that last wrote this record. */
  readonly generation: Generation
  /** Undefined if the node does not belong to a bootstrapped cluster yet. */
  readonly clusterId: ClusterId | undefined
  /** Undefined if the node has not been admitted yet. */
  readonly memberId: MemberId | undefined
  /**
   * The `cluster` section of the configuration file with which this node was last started. Empty if it never had a
   * file.
   */
  readonly configuration: string
  /**
   * Edits to settings in the configuration file that the cluster has neither applied nor discarded yet. Absent or empty
   * if there are none.
   */
  readonly edits?: readonly SettingEdit[]
  /**
   * A replica promises its master not to help elect another master for some time (a lease). After a restart, such
   * promises by earlier processes may still be valid for up to this many ms (0 if there are none).
   */
  readonly promiseMs: number
  /**
   * The random numbers (marks) that processes added to this disk when they started. They distinguish the disk from its
   * copies.
   */
  readonly lineage: Lineage
  /**
   * The number of the disk's newest batch (atomic write) when the node started. Until a cluster member accepts the
   * node, the node keeps announcing this batch to its peers as its newest, even across restarts. Otherwise, a copied
   * disk that the cluster has rejected would look newer with every start. Undefined once a member has accepted the node
   * since its last start.
   */
  readonly unrecognisedSince: BatchNumber | undefined
  /**
   * True from the node's admission to an existing cluster until the coordinator tells it that every partition has all
   * its replicas.
   */
  readonly isJoining: boolean
}

export function encodeNodeRecord(record: NodeRecord): Buffer {
  assert(
    Buffer.byteLength(record.configuration) <= CONFIGURATION_BYTES_MAX,
    'the cluster section of the configuration file is too long'
  )
  return encodeWithChecksum(nodeKey(), (writer) => {
    writer.string(1, record.name).string(2, record.peer).uint(3, record.generation).string(4, record.configuration)
    if (record.clusterId !== undefined) writer.string(5, record.clusterId)
    if (record.memberId !== undefined) writer.uint(6, record.memberId)
    if (record.promiseMs !== 0) writer.uint(7, record.promiseMs)
    writer.uint(8, record.lineage.length)
    for (const mark of record.lineage.marks) writer.uint(9, mark)
    if (record.unrecognisedSince !== undefined) writer.uint(10, record.unrecognisedSince)
    if (record.isJoining) writer.uint(11, 1)
    writeSettingEdits(writer, 12, record.edits ?? [])
  })
}

/** @throws {DecodeError} */
export function decodeNodeRecord(record: Uint8Array): NodeRecord {
  return decodeWithChecksum(nodeKey(), record, (reader) => {
    let name: NodeName | undefined
    let peer: PeerId | undefined
    let generation: Generation | undefined
    let configuration: string | undefined
    let clusterId: ClusterId | undefined
    let memberId: MemberId | undefined
    let promiseMs = 0
    let length = 0
    const marks: number[] = []
    let unrecognisedSince: BatchNumber | undefined
    let isJoining = false
    const edits: SettingEdit[] = []
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      switch (field) {
        case 1:
          name = readNodeName(reader)
          break
        case 2:
          peer = readPeerId(reader)
          break
        case 3:
          generation = toGeneration(reader.uint())
          break
        case 4:
          configuration = reader.string(CONFIGURATION_BYTES_MAX)
          break
        case 5:
          clusterId = readClusterId(reader)
          break
        case 6:
          memberId = readMemberId(reader)
          break
        case 7:
          promiseMs = reader.uint()
          break
        case 8:
          length = reader.uint()
          break
        case 9:
          marks.push(reader.uint())
          break
        case 10:
          unrecognisedSince = toBatchNumber(reader.uint())
          break
        case 11:
          isJoining = reader.uint() === 1
          break
        case 12:
          readSettingEdit(reader.message(), edits)
          break
        default:
          reader.skip()
      }
    }
    if (marks.length !== Math.min(length, LINEAGE_MARK_COUNT_MAX)) throw new DecodeError('a lineage without its marks')
    return {
      name: required(name, 'name'),
      peer: required(peer, 'peer'),
      generation: required(generation, 'generation'),
      clusterId,
      memberId,
      configuration: required(configuration, 'configuration'),
      promiseMs,
      lineage: { length, marks },
      unrecognisedSince,
      isJoining,
      ...(edits.length === 0 ? {} : { edits })
    }
  })
}

export function encodeBatchNumber(batch: BatchNumber): Buffer {
  return encodeWithChecksum(batchKey(), (writer) => {
    writer.uint(1, batch)
  })
}

/** @throws {DecodeError} */
export function decodeBatchNumber(record: Uint8Array): BatchNumber {
  return decodeWithChecksum(batchKey(), record, (reader) => toBatchNumber(readOneNumber(reader)))
}

/** Encodes the cluster version that a release must know to start on this disk. */
export function encodeClusterVersion(clusterVersion: number): Buffer {
  return encodeWithChecksum(clusterVersionKey(), (writer) => {
    writer.uint(1, clusterVersion)
  })
}

/** @throws {DecodeError} */
export const decodeClusterVersion = (record: Uint8Array): number =>
  decodeWithChecksum(clusterVersionKey(), record, readOneNumber)

/**
 * The promises that this node has made to other nodes while a cluster was being bootstrapped (src/core/cluster-map).
 */
export interface BootstrapRecord {
  /** The cluster id that this node has proposed. */
  readonly proposed: ClusterId | undefined
  /** The cluster id that this node has accepted. */
  readonly accepted: ClusterId | undefined
  /** The id of another cluster that may have been bootstrapped. */
  readonly contender: ClusterId | undefined
  /** How many proposals this node has made with `--expect`. */
  readonly round?: number
  /**
   * Only with `--expect`: the first map of cluster `accepted`, and this node's promises to the proposers of that map.
   */
  readonly promised?: { readonly map: ClusterMap; readonly promises: readonly BootstrapPromise[] }
}

export function encodeBootstrapRecord(record: BootstrapRecord): Buffer {
  return encodeWithChecksum(bootstrapKey(), (writer) => {
    if (record.proposed !== undefined) writer.string(1, record.proposed)
    if (record.accepted !== undefined) writer.string(2, record.accepted)
    if (record.contender !== undefined) writer.string(3, record.contender)
    if (record.round !== undefined) writer.uint(4, record.round)
    if (record.promised !== undefined) writer.bytes(5, encodeClusterMap(record.promised.map))
    for (const { proposer, round } of record.promised?.promises ?? []) {
      writer.string(6, proposer)
      writer.uint(7, round)
    }
  })
}

/** @throws {DecodeError} */
export function decodeBootstrapRecord(record: Uint8Array): BootstrapRecord {
  return decodeWithChecksum(bootstrapKey(), record, (reader) => {
    let proposed: ClusterId | undefined
    let accepted: ClusterId | undefined
    let contender: ClusterId | undefined
    let round: number | undefined
    let map: ClusterMap | undefined
    let proposer: PeerId | undefined
    const promises: BootstrapPromise[] = []
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      switch (field) {
        case 1:
          proposed = readClusterId(reader)
          break
        case 2:
          accepted = readClusterId(reader)
          break
        case 3:
          contender = readClusterId(reader)
          break
        case 4:
          round = reader.uint()
          break
        case 5:
          map = decodeClusterMap(reader.bytes())
          break
        case 6:
          proposer = readPeerId(reader)
          break
        case 7:
          promises.push({ proposer: required(proposer, 'proposer'), round: reader.uint() })
          break
        default:
          reader.skip()
      }
    }
    return {
      proposed,
      accepted,
      contender,
      ...(round === undefined ? {} : { round }),
      ...(map === undefined ? {} : { promised: { map, promises } })
    }
  })
}

/**
 * What is stored about another node, so that this node can find it after a restart, and can notice if that node's disk
 * is rolled back.
 */
export interface KnownPeerRecord {
  readonly name: NodeName
  readonly generation: Generation
  readonly multiaddrs: readonly Multiaddr[]
  readonly http: string
  /** The newest batch that the peer announced as durable. */
  readonly heardBatch: BatchNumber
  /**
   * The incarnation (SWIM's counter for refuting suspicions) in the peer's last membership announcement; 0 if older
   * software wrote the record.
   */
  readonly incarnation: Incarnation
  /** Whether the membership protocol lists the peer as `left`, that is, the peer announced that it was stopping. */
  readonly left: boolean
  /** The peer's signature of its last membership announcement, or empty. */
  readonly signature: Uint8Array
  /**
   * The newest mark of the peer's disk, or undefined if the peer has announced none. Marks distinguish a disk from its
   * copies (`Lineage`).
   */
  readonly mark: LineageMark | undefined
  /** If the peer's disk was found to be rolled back, the newest mark of that disk; otherwise undefined. */
  readonly rolledBack: LineageMark | undefined
}

/**
 * Encodes the record of a peer. Addresses that are too long or exceed the maximum number are left out: the peer will
 * announce them again.
 */
export function encodeKnownPeer(peer: PeerId, record: KnownPeerRecord): Buffer {
  return encodeWithChecksum(peerKey(peer), (writer) => {
    writer.string(1, record.name).uint(2, record.generation).uint(3, record.heardBatch)
    writer.string(4, Buffer.byteLength(record.http) <= ADDRESS_BYTES_MAX ? record.http : '')
    for (const multiaddr of record.multiaddrs.filter(isRememberedAddress).slice(0, KNOWN_ADDRESS_COUNT_MAX))
      writer.string(5, multiaddr)
    writer.uint(6, record.incarnation).bool(7, record.left).bytes(8, record.signature)
    if (record.mark !== undefined) writer.uint(9, record.mark.position).uint(10, record.mark.mark)
    if (record.rolledBack !== undefined) writer.uint(11, record.rolledBack.position).uint(12, record.rolledBack.mark)
  })
}

/** @throws {DecodeError} */
export function decodeKnownPeer(peer: PeerId, record: Uint8Array): KnownPeerRecord {
  return decodeWithChecksum(peerKey(peer), record, (reader) => {
    let name: NodeName | undefined
    let generation: Generation | undefined
    let heardBatch: BatchNumber | undefined
    let http: string | undefined
    let incarnation = toIncarnation(0)
    let left = false
    let signature = new Uint8Array(0)
    let position = 0
    let mark = 0
    let rolledBackPosition = 0
    let rolledBackMark = 0
    const multiaddrs: Multiaddr[] = []
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      switch (field) {
        case 1:
          name = readNodeName(reader)
          break
        case 2:
          generation = toGeneration(reader.uint())
          break
        case 3:
          heardBatch = toBatchNumber(reader.uint())
          break
        case 4:
          http = reader.string(ADDRESS_BYTES_MAX)
          break
        case 5:
          multiaddrs.push(readAddress(reader, multiaddrs.length))
          break
        case 6:
          incarnation = toIncarnation(reader.uint())
          break
        case 7:
          left = reader.bool()
          break
        case 8:
          signature = new Uint8Array(reader.bytes(SIGNATURE_BYTES_MAX))
          break
        case 9:
          position = reader.uint()
          break
        case 10:
          mark = reader.uint()
          break
        case 11:
          rolledBackPosition = reader.uint()
          break
        case 12:
          rolledBackMark = reader.uint()
          break
        default:
          reader.skip()
      }
    }
    return {
      name: required(name, 'name'),
      generation: required(generation, 'generation'),
      multiaddrs,
      http: required(http, 'http'),
      heardBatch: required(heardBatch, 'heard batch'),
      incarnation,
      left,
      signature,
      mark: position === 0 ? undefined : { position, mark },
      rolledBack: rolledBackPosition === 0 ? undefined : { position: rolledBackPosition, mark: rolledBackMark }
    }
  })
}

const isRememberedAddress = (text: string): boolean =>
  text.startsWith('/') && Buffer.byteLength(text) <= ADDRESS_BYTES_MAX

function readAddress(reader: Reader, count: number): Multiaddr {
  if (count >= KNOWN_ADDRESS_COUNT_MAX) throw new DecodeError(`more than ${KNOWN_ADDRESS_COUNT_MAX} addresses`)
  const text = reader.string(ADDRESS_BYTES_MAX)
  if (!isRememberedAddress(text)) throw new DecodeError(`not a multiaddr: ${text}`)
  return text as Multiaddr
}
