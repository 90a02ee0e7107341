import type { Scenario } from '../scenario/scenario.ts'
import { findWeakGroup, newestMap } from './safety.ts'
import type { SafetyContext } from './safety.ts'
import { findSpreadViolation, hasZones } from './zones.ts'

/** After this many virtual ms the steps begin anyway. The final checks report a placement that stays wrong. */
const WAIT_MS_MAX = 60_000
const POLL_MS = 250

/**
 * Runs a new cluster until its replicas, voters and masters are where they will stay. A fault before that would meet
 * a cluster that no operator has.
 */
export async function waitForPlacement(context: SafetyContext, scenario: Scenario): Promise<void> {
  const { world } = context
  const hasPreferredMasters = (): boolean =>
    newestMap(world.running())?.partitions.every(
      ({ partition, replicas: [first = ''] }) =>
        world.nodes.get(first)?.driver?.partitions()[partition]?.role === 'master'
    ) === true
  const isPlaced = (): boolean =>
    findWeakGroup(context, scenario.replicas, ({ driver }) => driver !== undefined) === undefined &&
    (hasZones(scenario) ? findSpreadViolation(context, world.running()) === undefined : hasPreferredMasters())
  for (let waitedMs = 0; waitedMs < WAIT_MS_MAX && !isPlaced(); waitedMs += POLL_MS) await world.run(POLL_MS)
}
