import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { loadScenario } from '../../sim/cli/files.ts'
import { runScenario } from '../../sim/run/index.ts'
import { expect, suite } from '../harness.ts'

/**
 * The directed (hand-written) scenarios are divided among this many test files, because the test runner runs two files
 * at the same time.
 */
const SHARD_COUNT = 4

const root = process.cwd()

export function filesOf(directory: string): string[] {
  return readdirSync(join(root, 'sim', directory))
    .filter((name) => name.endsWith('.yaml'))
    .sort()
}

export function load(directory: string, name: string) {
  const read = loadScenario(join(root, 'sim', directory, name))
  if ('errors' in read) throw new Error(read.errors.join('\n'))
  return read.scenario
}

/**
 * Runs one test file's share of the directed scenarios. `share` is from 1 to `SHARD_COUNT`, and is also the seed of
 * each run.
 */
export function directedScenarios(share: number): void {
  runsAsExpected(
    `directed scenarios, share ${share} of ${SHARD_COUNT}`,
    String(share),
    filesOf('scenarios').filter((_, i) => i % SHARD_COUNT === share - 1)
  )
}

/**
 * Defines a suite with one test for each scenario file. The simulator must run the scenario without a violation, and
 * each of its steps must have an effect.
 * @param names files in `sim/scenarios`
 */
export function runsAsExpected(title: string, seed: string, names: readonly string[]): void {
  suite(title, ({ test }) => {
    for (const name of names) {
      test(`${name} has the expected result`, async () => {
        const { violations } = await runScenario(load('scenarios', name), { seed, isStrict: true })
        expect.equal(violations, [], `npm run sim -- --scenario sim/scenarios/${name} --seed ${seed}`)
      })
    }
  })
}
