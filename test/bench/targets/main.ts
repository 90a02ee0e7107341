/**
 * `npm run bench -- targets`: the speed targets. Each runs pieces of the fault matrix (`test/acceptance/matrix`), with
 * their checkers, and compares a time or a cost with a fixed number.
 */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { exitWithTotals, reportCheck, runMain } from '../../acceptance/checks.ts'
import { enterNamespace, OPTIONS_USAGE, parseRunOptions } from '../../acceptance/matrix/options.ts'
import type { RunOptions } from '../../acceptance/matrix/options.ts'
import { enterSwitchNamespace } from '../../support/machine-cluster.ts'
import { UsageError } from '../../support/options.ts'
import { run } from '../../support/programs.ts'
import { measureEndurance } from './endurance.ts'
import { measureBlock, measureCrashes, measureLongLink, measureNetworkGaps } from './faults.ts'
import { measureIdleNodes, measureIdleWatches } from './idle.ts'
import { measureLargeData } from './large-data.ts'
import { measureRepairCost } from './repair.ts'
import { measureCores, measureScaleOut, measureScaleOutLimit, plotScaleOut } from './scale-out.ts'
import { measureMoves, measureScaling } from './scaling.ts'
import { measureSetsDuringScrub } from './scrub.ts'
import { writeSteadily } from './steady-writes.ts'

type Target = readonly [claim: string, measure: (options: RunOptions) => Promise<string>, needsNamespace?: true]

async function measureOverload(): Promise<string> {
  const suite = fileURLToPath(new URL('../../acceptance/overload/main.ts', import.meta.url))
  return `\n${(await run(process.execPath, [suite, '--recovery-seconds', '5'])).out.trimEnd()}`
}

const TARGETS: Readonly<Record<string, Target>> = {
  'scale-out': ['twelve nodes have three times the capacity of three (needs micromamba)', measureScaleOut],
  'scale-out-limit': ['the same ratios for four separate clusters of three (no target)', measureScaleOutLimit],
  'scale-out-plot': ["draws the README's plot, from 3 to 12 nodes (no target)", plotScaleOut],
  cores: [
    'three machines with four nodes each have 2.5 times the capacity of one node each',
    (options) => {
      enterSwitchNamespace(import.meta.url)
      return measureCores(options)
    }
  ],
  scale: ['while nodes and partitions double and halve, p50 and p99 rise at most 5 times', measureScaling],
  moves: ['with a gigabyte, load at most doubles the time of a move, and a move at most doubles p99', measureMoves],
  crashes: ['after each of 200 crashes, all nodes are ready within 2 s', measureCrashes],
  endurance: ['in an hour of full load, latency stays level, and no request stalls for 100 ms', measureEndurance],
  network: ['no network fault stops the writes of a connected node for 5 s', measureNetworkGaps, true],
  'long-link': ['at a round trip of 150 ms, 16 writers of 500 kB reach 5.2 MB/s', measureLongLink, true],
  block: ['an application that blocks for 5 s delays no other by 2.5 s', measureBlock],
  overload: ['after ten times too much load, throughput is full again within 5 s', measureOverload],
  'steady-writes': ['a client makes 2,000 writes a second for 15 minutes, without a rejection', writeSteadily],
  repair: ['one wrong bit costs less than 1 % of a new replica', measureRepairCost],
  scrub: ['sets beside the background scrub keep 95 % of their rate', measureSetsDuringScrub],
  'idle-watches': ['10,000 idle watches cost less than 100 MiB and 2 % of a core', measureIdleWatches],
  'large-data': ['a key of 315 bytes among four million (--keys) writes at most 3,290 bytes', measureLargeData],
  capacity: ['what a node costs in clusters of up to 32 (no target)', measureIdleNodes]
}

const USAGE = `npm run bench -- targets [NAME...] [flags]    without a name: all, which takes hours
${Object.entries(TARGETS)
  .map(([name, [claim]]) => `  ${name.padEnd(17)}${claim}`)
  .join('\n')}

${OPTIONS_USAGE}`

await runMain(USAGE, async () => {
  const args = process.argv.slice(2).filter((word) => word !== 'targets')
  const options = parseRunOptions(args)
  const names = options.words.length > 0 ? options.words : Object.keys(TARGETS)
  for (const name of names) if (!Object.hasOwn(TARGETS, name)) throw new UsageError(`there is no target "${name}"`)
  if (names.length > 1) {
    // Each gets its own process, because the clients of a failed run keep running.
    const command = [fileURLToPath(import.meta.url), ...args.filter((word) => !names.includes(word))]
    const failed = names.filter(
      (name) => spawnSync(process.execPath, [...command, name], { stdio: 'inherit' }).status !== 0
    )
    return exitWithTotals({ passed: names.length - failed.length, failed: failed.length })
  }
  const [claim, measure, needsNamespace] = TARGETS[names[0]!]!
  if (needsNamespace) enterNamespace(import.meta.url)
  await reportCheck(claim, () => measure(options))
  return exitWithTotals()
})
