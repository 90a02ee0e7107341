import type { KvErrorDetail } from '../../src/base/index.js'
import { mapKey, verifiedPayload } from '../../src/core/disk-format/index.js'
import type { PlanReport } from '../../src/ports/index.js'
import { World } from '../../sim/world/world.js'
import type { WorldOptions } from '../../sim/world/world.js'
import { decodeClusterMap } from '../../protocols/cluster/index.js'
import type { ClusterMap } from '../../protocols/cluster/index.js'
import { expect } from '../harness.js'

/**
 * Starts a cluster with one node for each letter of `names`: `a` bootstraps it, and the others join. Waits until each
 * partition is on `replicas` nodes, or on every node if there are fewer.
 */
export async function grown(
  seed: string,
  names: string,
  partitions: number,
  { replicas = 3, ...options }: Partial<WorldOptions> & { readonly replicas?: number } = {}
): Promise<World> {
  const world = new World({ seed, ...options })
  for (const name of names) {
    if (name === 'a') world.add(name, { kind: 'lone', partitions, replicas })
    else world.add(name, { kind: 'joiner' }, [world.node('a').address])
    world.start(name)
    await isReady(world, name)
  }
  const copies = Math.min(replicas, names.length)
  const isPlaced = (): boolean =>
    world.running().reduce((sum, node) => sum + (node.driver?.status().partitions.replicas ?? 0), 0) ===
      copies * partitions && mapOn(world, 'a').partitions.every(({ replicas }) => replicas.length === copies)
  expect.ok(await world.until(isPlaced, 60_000), 'the replicas are placed')
  return world
}

export async function isReady(world: World, name: string): Promise<void> {
  expect.ok(await world.until(() => world.node(name).driver?.readiness().ready === true, 20_000), `${name} is admitted`)
}

/** Tells a node to scale to another number of partitions, or to cancel such a change, which is called a plan. */
export async function ask(world: World, at: string, what: number | 'cancel'): Promise<KvErrorDetail | undefined> {
  let answered = false
  let failure: KvErrorDetail | undefined
  const answer = (given: KvErrorDetail | undefined): void => {
    answered = true
    failure = given
  }
  const driver = world.node(at).driver
  if (what === 'cancel') driver?.cancelPlan({ timeoutMs: 10_000 }, answer)
  else driver?.scale(what, { timeoutMs: 10_000 }, answer)
  expect.ok(await world.until(() => answered, 15_000), 'there is a response')
  return failure
}

/** Queries a node for a report on the running plan or, if `partitions` is given, on a plan to scale to that number. */
export async function planAt(world: World, at: string, partitions?: number): Promise<PlanReport> {
  let plan: PlanReport | undefined
  world.node(at).driver?.plan({ partitions, timeoutMs: 10_000 }, (answer) => {
    if (answer.kind === 'plan') plan = answer.plan
  })
  expect.ok(await world.until(() => plan !== undefined, 15_000), 'the coordinator responds')
  return plan as PlanReport
}

/** The newest cluster map (the list of members and partitions) on a node's disk. */
export function mapOn(world: World, name: string): ClusterMap {
  const record = world.node(name).disk.get(mapKey())
  expect.ok(record, `${name} has a map`)
  return decodeClusterMap(verifiedPayload(mapKey(), record))
}

/** Waits until the plan has ended on all nodes. */
export async function ends(world: World, state: 'done' | 'cancelled' = 'done', limitMs = 120_000): Promise<void> {
  const isOver = (): boolean => world.running().every(({ name }) => mapOn(world, name).plan?.state === state)
  for (let waitedMs = 0; !isOver() && waitedMs < limitMs; waitedMs += 100) await world.run(100)
  expect.ok(isOver(), JSON.stringify(await planAt(world, world.running()[0]?.name as string)))
}

export async function filled(world: World, count: number, through = 'a'): Promise<void> {
  for (let i = 0; i < count; i++) expect.is((await world.set(through, `key ${i}`, `value ${i}`, 20_000)).kind, 'set')
}

export async function complete(world: World, at: string, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const answer = await world.get(at, `key ${i}`, { timeoutMs: 20_000 })
    expect.is(
      answer.kind === 'value' ? Buffer.from(answer.value).toString() : JSON.stringify(answer),
      `value ${i}`,
      `key ${i} at ${at}`
    )
  }
}

/** The members on which the map places replicas. */
export const placedOn = (world: World, at: string): string => {
  const { members, partitions } = mapOn(world, at)
  return members
    .filter(({ id }) => partitions.some(({ replicas }) => replicas.includes(id)))
    .map(({ name }) => name)
    .join('')
}

/**
 * Crashes each of these nodes for 1 s after every 8 s of running. Ends 20 s after the map has placed all replicas on
 * `b` alone.
 */
export async function crashInTurn(world: World, names: string): Promise<void> {
  let isOver = false
  for (const [position, name] of [...names].entries()) {
    const next = (): void => {
      if (isOver) return
      const { isUp } = world.node(name)
      if (isUp) world.crash(name, 'nothing')
      else world.start(name)
      world.events.after(isUp ? 1_000_000 : 8_000_000, next)
    }
    world.events.after(position * 4_000_000, next)
  }
  expect.ok(await world.until(() => placedOn(world, 'b') === 'b', 300_000), placedOn(world, 'b'))
  await world.run(20_000)
  isOver = true
  for (const name of names) world.startIfStopped(name)
}
