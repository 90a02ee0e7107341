import type { Reader, Writer } from '../types/index.js'
import { epochFrom, readUints } from '../fields.js'
import type { ClusterMessage, MapCommand } from './messages.js'

type LevelRequest = Extract<ClusterMessage, { kind: 'level-request' }>
type LevelReply = Extract<ClusterMessage, { kind: 'level-reply' }>

export function writeLevelRequest(writer: Writer, { promise }: LevelRequest): void {
  writer.uint(1, promise)
}

export function readLevelRequest(reader: Reader): LevelRequest {
  const [promise] = readUints('level request', reader, 1)
  return { kind: 'level-request', promise }
}

export function writeLevelReply(writer: Writer, { known, promised }: LevelReply): void {
  writer.uint(1, known).uint(2, promised)
}

export function readLevelReply(reader: Reader): LevelReply {
  const [known, promised] = readUints('level reply', reader, 2)
  return { kind: 'level-reply', known, promised }
}

export function readRaise(reader: Reader): MapCommand {
  const [level, epoch] = readUints('raise of the level', reader, 2)
  return { kind: 'raise', level, epoch: epochFrom(epoch) }
}
