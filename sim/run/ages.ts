import { defaultTuning } from '../../src/ports/index.ts'
import type { KvResponse } from '../../src/ports/index.ts'
import { bucketOf, partitionOf } from '../../src/core/placement/index.ts'
import type { Scenario } from '../scenario/scenario.ts'
import type { World } from '../world/world.ts'
import type { ClientWorkload } from './client-workload.ts'

/**
 * The response to a local read states the maximum age (staleness) of its data. While every master can be reached, that
 * age has to stay below this limit, in ms. The limit allows for quiescent Raft groups (idle groups whose master sends
 * no heartbeats), in which the age is up to two seconds.
 */
const QUIET_AGE_MS_MAX = 5000
/**
 * The staleness limit for local reads if heartbeats are slow, in heartbeat intervals. An idle Raft group's staleness
 * grows with that interval.
 */
const QUIET_AGE_HEARTBEATS_MAX = 10
/**
 * How long the cluster idles before local reads check the staleness (age) that nodes report, in virtual ms. Otherwise a
 * low age might merely be the result of an earlier request.
 */
const QUIET_MS = QUIET_AGE_MS_MAX + 1000
/** How long to wait before repeating the local reads if a node reported too much staleness, in virtual ms. */
const RETRY_MS = 500
/** Timeout of each local read that checks the staleness that a node reports, in virtual ms. */
const RESPONSE_MS = 5000

/**
 * Returns a key that hashes to `partition`. The key contains `name`, the name of the node that will use it, so that
 * each node has its own key.
 */
export function keyIn(partition: number, partitions: number, name: string): string {
  for (let i = 0; ; i++) {
    const key = `probe-${name}-${i}`
    if (partitionOf(bucketOf(Buffer.from(key)), partitions) === partition) return key
  }
}

/**
 * Checks that in a healthy and idle cluster, every node reports a low staleness (age) for local reads of each
 * partition. Without this check, nodes could always report "age unknown".
 * @returns a description of a node that still reports an unknown or excessive age after `limitMs`, with its response,
 * or undefined if there is none
 */
export async function findExcessiveAge(
  world: World,
  clients: ClientWorkload,
  names: readonly string[],
  limitMs: number,
  { tuning, isProduction }: Scenario
): Promise<string | undefined> {
  const { heartbeatMs, electionTimeoutMsMin } = { ...defaultTuning, ...tuning }
  // An operator's longer election timeout lets idle groups be silent for longer, in proportion.
  const factor = isProduction ? Math.max(1, electionTimeoutMsMin / defaultTuning.electionTimeoutMsMin) : 1
  const ageMsMax = Math.max(factor * QUIET_AGE_MS_MAX, QUIET_AGE_HEARTBEATS_MAX * heartbeatMs)
  await world.run(QUIET_MS)
  for (const untilMs = world.nowMs + limitMs; ; await world.run(RETRY_MS)) {
    const violation = await findExcessiveAgeNow(world, clients, names, ageMsMax)
    if (violation === undefined || world.nowMs >= untilMs) return violation
  }
}

/**
 * Sends a local read for each partition through every node, all at the same time. Describes a response that failed or
 * reported a staleness (age) above `ageMsMax`, or returns undefined if there is none.
 */
async function findExcessiveAgeNow(
  world: World,
  clients: ClientWorkload,
  names: readonly string[],
  ageMsMax: number
): Promise<string | undefined> {
  const violations: string[] = []
  let waiting = 0
  for (const name of names) {
    const node = world.node(name)
    const partitions = node.driver?.partitions().length ?? 0
    for (let partition = 0; partition < partitions; partition++) {
      waiting++
      const key = keyIn(partition, partitions, name)
      clients.send(
        node,
        { kind: 'get', key, value: undefined, through: name, timeoutUs: RESPONSE_MS * 1000, consistency: 'local' },
        (response) => {
          waiting--
          const vagueness = response === undefined ? undefined : validateAge(response, ageMsMax)
          if (vagueness !== undefined)
            violations.push(`${name} serves a local read of partition ${partition} with ${vagueness}`)
        }
      )
    }
  }
  await world.until(() => waiting === 0, 2 * RESPONSE_MS)
  return waiting === 0 ? violations[0] : `${waiting} local reads got no response`
}

/**
 * Describes the error or the excessive age in a response to a local read. Returns undefined if the response states a
 * useful age.
 */
function validateAge(response: KvResponse, ageMsMax: number): string | undefined {
  if (response.kind === 'failed') return JSON.stringify(response.detail)
  if (!('ageMsMax' in response) || response.ageMsMax < ageMsMax) return undefined
  return response.ageMsMax === Number.MAX_SAFE_INTEGER
    ? 'an unknown age'
    : `an age of up to ${response.ageMsMax / 1000} s`
}
