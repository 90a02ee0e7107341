import { ElectionTracker, type Overview, buildOverview, surveyedFacts } from '../../src/health/index.ts'
import type { SurveyedMember } from '../../src/ports/index.ts'
import type { World } from '../../sim/world/world.ts'
import { expect } from '../harness.ts'
import { factsOf } from './states.ts'

/** Returns the cluster overview that `gokeydb check` would get from the simulated node `name`. */
export async function checkAt(world: World, name: string, elections = new ElectionTracker()): Promise<Overview> {
  const { driver } = world.node(name)
  expect.ok(driver)
  let members: readonly SurveyedMember[] | undefined
  driver.survey({ sections: ['members'] }, ({ members: given }) => {
    members = given
  })
  expect.ok(await world.until(() => members !== undefined, 2000))
  const state = driver.clusterState()
  const { overdue } = elections.update(state, world.nowMs)
  return buildOverview(
    factsOf(state, { status: driver.status(), overdue, surveyed: members?.map(surveyedFacts) ?? [] })
  )
}

/** The distinct lines that `gokeydb check` prints through these nodes, until `isOver`. */
export async function linesUntil(world: World, names: string, isOver: () => boolean): Promise<string[]> {
  const lines = new Set<string>()
  for (const endMs = world.nowMs + 60_000; !isOver(); await world.run(30)) {
    expect.ok(world.nowMs < endMs, [...lines].join('\n'))
    for (const name of names) {
      const { status, summary } = (await checkAt(world, name)).health
      lines.add(`${status}: ${summary}`)
    }
  }
  return [...lines]
}
