import { DecodeError } from '../../base/index.js'
import type { KvErrorDetail } from '../../base/index.js'
import { bucketOf } from '../../core/placement/index.js'
import { bytesOf } from '../../core/programs/index.js'
import {
  BLOCK_DEADLINE_MS_MAX,
  blockBucket,
  checkBlock,
  databaseOfParts,
  decodeProgramOutput,
  decodeStoreResult,
  hasSlot
} from '../../../protocols/kv/index.js'
import type { Block, StoreResult } from '../../../protocols/kv/index.js'
import { readableKey } from '../../ports/index.js'
import type { BlockAnswer, StoreOptions } from '../../ports/index.js'
import { failure, mapProblem } from './bucket-requests.js'
import type { StoreContext } from './bucket-requests.js'
import { ownProgram } from './programs.js'
import { failureOf } from './transact.js'

/** Executes `StoreApi.writeBlock`. Only here are the keys hashed: replicas trust the bucket that a block declares. */
export function writeBlock(
  { cluster, gateway, turn }: StoreContext,
  block: Block,
  options: StoreOptions,
  answer: (answer: BlockAnswer) => void
): void {
  const problem = blockProblem(block) ?? mapProblem(cluster)
  if (problem !== undefined) return answer(failure(problem))
  const [bucket, database] = [blockBucket(block), databaseOfParts(block)]
  gateway.command(
    bucket,
    // Only a master builds trees.
    database === undefined
      ? { op: 'block', block }
      : { op: 'program', program: { ...ownProgram(bucket, database), block } },
    options,
    (done) => {
      answer(done.kind === 'failed' ? done : answerOf(block, done.result))
    },
    turn.nowMs
  )
}

function blockProblem(block: Block): KvErrorDetail | undefined {
  try {
    if (!hasSlot(block)) throw new DecodeError('its slot is empty')
    checkBlock(block, ({ key, database, bucket, count }) => {
      const actual = bucketOf(key, database)
      if (actual !== bucket)
        throw new DecodeError(`key ${count}, ${readableKey(key)}, belongs to bucket ${actual}, not to ${bucket}`)
    })
    return undefined
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    return { code: 'bad_request', field: 'block', reason: error.message }
  }
}

function programAnswer(block: Block, output: Uint8Array | undefined): BlockAnswer {
  if (output === undefined) return failure({ code: 'write_unknown', reason: 'its result is no longer kept' })
  const [reply = ''] = decodeProgramOutput(output).replies
  const rest = reply.slice(1)
  if (reply.startsWith('+')) return answerOf(block, decodeStoreResult(bytesOf(rest)))
  const [keyIndex, cause, ...reason] = rest.split(' ')
  return { kind: 'rejected', keyIndex: Number(keyIndex), isTooLarge: cause === 'large', reason: reason.join(' ') }
}

function answerOf(block: Block, result: StoreResult): BlockAnswer {
  const { deadlineMs } = block
  if (result.kind === 'program') return programAnswer(block, result.output)
  if (result.kind === 'block') return result
  if (result.kind !== 'untimely') return failureOf(result)
  const { timeMs } = result
  if (timeMs > deadlineMs) return { kind: 'late', timeMs }
  return failure({
    code: 'bad_request',
    field: 'deadline',
    reason: `${deadlineMs} is more than ${BLOCK_DEADLINE_MS_MAX} ms ahead of the cluster's time, ${timeMs}`
  })
}
