import type { KvAnswer } from '../../src/ports/index.js'
import { bucketOf, partitionOf } from '../../src/core/placement/index.js'
import type { World } from '../world/world.js'
import type { Clients } from './clients.js'

/**
 * The response to a local read states the maximum age (staleness) of its data. While every master can be reached, that
 * age has to stay below this limit, in ms. The limit allows for quiescent Raft groups (idle groups whose master sends
 * no heartbeats), in which the age is up to two seconds.
 */
const QUIET_AGE_MS_MAX = 5000
/**
 * With slow heartbeats the limit is this many of their intervals, because the age of a quiescent group grows with them.
 */
const QUIET_AGE_HEARTBEATS_MAX = 10
/**
 * How long the cluster idles before the first reads, in virtual ms. Otherwise a low age might merely be the result of
 * an earlier request.
 */
const QUIET_MS = QUIET_AGE_MS_MAX + 1000
/** Virtual ms between two rounds of reads. */
const ASK_AGAIN_MS = 500
/** Timeout of a read, virtual ms. */
const ANSWER_MS = 5000

/** A key of the given partition, different for each node. */
export function keyIn(partition: number, partitions: number, name: string): string {
  for (let i = 0; ; i++) {
    const key = `probe-${name}-${i}`
    if (partitionOf(bucketOf(Buffer.from(key)), partitions) === partition) return key
  }
}

/**
 * Checks that in a healthy and idle cluster, every node states a useful age for local reads of each partition. Without
 * this check, nodes could always report "age unknown".
 * @returns a description of a node that still states no useful age after `limitMs`, with its response, or undefined if
 * all nodes state a useful age
 */
export async function vagueAge(
  world: World,
  clients: Clients,
  names: readonly string[],
  limitMs: number,
  heartbeatMs: number
): Promise<string | undefined> {
  const ageMsMax = Math.max(QUIET_AGE_MS_MAX, QUIET_AGE_HEARTBEATS_MAX * heartbeatMs)
  await world.run(QUIET_MS)
  for (const untilMs = world.nowMs + limitMs; ; await world.run(ASK_AGAIN_MS)) {
    const problem = await vagueAgeNow(world, clients, names, ageMsMax)
    if (problem === undefined || world.nowMs >= untilMs) return problem
  }
}

/** Reads a key of each partition through every node, and sends all these requests at the same time. */
async function vagueAgeNow(
  world: World,
  clients: Clients,
  names: readonly string[],
  ageMsMax: number
): Promise<string | undefined> {
  const problems: string[] = []
  let waiting = 0
  for (const name of names) {
    const node = world.node(name)
    const partitions = node.driver?.partitions().length ?? 0
    for (let partition = 0; partition < partitions; partition++) {
      waiting++
      const key = keyIn(partition, partitions, name)
      clients.send(
        node,
        { kind: 'get', key, value: undefined, through: name, timeoutUs: ANSWER_MS * 1000, consistency: 'local' },
        (answer) => {
          waiting--
          const vagueness = answer === undefined ? undefined : vaguenessOf(answer, ageMsMax)
          if (vagueness !== undefined)
            problems.push(`${name} serves a local read of partition ${partition} with ${vagueness}`)
        }
      )
    }
  }
  await world.until(() => waiting === 0, 2 * ANSWER_MS)
  return waiting === 0 ? problems[0] : `${waiting} local reads got no response`
}

/**
 * Describes the error or the excessive age in a response to a local read. Returns undefined if the response states a
 * useful age.
 */
function vaguenessOf(answer: KvAnswer, ageMsMax: number): string | undefined {
  if (answer.kind === 'failed') return JSON.stringify(answer.detail)
  if (!('ageMsMax' in answer) || answer.ageMsMax < ageMsMax) return undefined
  return answer.ageMsMax === Number.MAX_SAFE_INTEGER ? 'an unknown age' : `an age of up to ${answer.ageMsMax / 1000} s`
}
