import { assert, DecodeError, Reader, SYSTEM_PARTITION, Writer } from '../types/index.js'
import { bucketFrom, epochFrom, indexFrom, memberFrom, partitionFrom, readUints, termFrom } from '../fields.js'
import { decodeOneof } from '../frames.js'
import type { SliceCommand } from './messages.js'

const fieldByKind = { split: 1, seal: 2, unseal: 3, absorb: 4 } as const satisfies Record<SliceCommand['kind'], number>

/**
 * Returns what is wrong with a slice command (a split of a partition, or a step of a merge), or undefined if it is
 * valid. Checks that need the partition's state are not made here.
 */
function sliceCommandProblem(command: SliceCommand): string | undefined {
  if (command.mapEpoch === 0) return NO_MAP
  switch (command.kind) {
    case 'split':
      if (command.at === 0) return 'a split before the first bucket'
      return command.right === SYSTEM_PARTITION ? 'a split into the system partition' : undefined
    case 'absorb':
      if (command.last === 0 || command.right === SYSTEM_PARTITION)
        return 'an absorbed partition that is not a right neighbour'
      if (command.index === 0 || command.term === 0) return 'a seal position with index 0 or term 0'
      return command.seal === 0 ? NO_MAP : undefined
    case 'seal':
    case 'unseal':
      return command.seal === 0 ? NO_MAP : undefined
  }
}

const NO_MAP = 'a cluster map never has epoch 0'

/** Returns the payload of a `slice` log entry. Asserts that the command is valid. */
export function encodeSliceCommand(command: SliceCommand): Buffer {
  const problem = sliceCommandProblem(command)
  assert(problem === undefined, problem ?? '')
  const writer = new Writer(64)
  const begun = writer.begin(fieldByKind[command.kind])
  writer.uint(1, command.mapEpoch)
  switch (command.kind) {
    case 'split':
      writer.uint(2, command.at).uint(3, command.right).uint(4, command.master)
      break
    case 'seal':
    case 'unseal':
      writer.uint(2, command.seal)
      break
    case 'absorb':
      writer
        .uint(2, command.right)
        .uint(3, command.seal)
        .uint(4, command.last)
        .uint(5, command.index)
        .uint(6, command.term)
  }
  return writer.end(begun).finish()
}

/**
 * @throws {DecodeError} if the payload is malformed or its kind is unknown (a replica must understand its whole log)
 */
export function decodeSliceCommand(payload: Uint8Array): SliceCommand {
  const command = decodeOneof(decoders, new Reader(payload))
  if (command === undefined) throw new DecodeError('slice command of an unknown kind')
  const problem = sliceCommandProblem(command)
  if (problem !== undefined) throw new DecodeError(problem)
  return command
}

function readSplit(reader: Reader): SliceCommand {
  const [mapEpoch, at, right, master] = readUints('split', reader, 4)
  return {
    kind: 'split',
    mapEpoch: epochFrom(mapEpoch),
    at: bucketFrom(at),
    right: partitionFrom(right),
    master: memberFrom(master)
  }
}

const readSeal =
  (kind: 'seal' | 'unseal') =>
  (reader: Reader): SliceCommand => {
    const [mapEpoch, seal] = readUints(kind, reader, 2)
    return { kind, mapEpoch: epochFrom(mapEpoch), seal: epochFrom(seal) }
  }

function readAbsorb(reader: Reader): SliceCommand {
  const [mapEpoch, right, seal, last, index, term] = readUints('absorb', reader, 6)
  return {
    kind: 'absorb',
    mapEpoch: epochFrom(mapEpoch),
    right: partitionFrom(right),
    seal: epochFrom(seal),
    last: bucketFrom(last),
    index: indexFrom(index),
    term: termFrom(term)
  }
}

const decoders = [undefined, readSplit, readSeal('seal'), readSeal('unseal'), readAbsorb]
