import { randomInt } from 'node:crypto'
import { option, parseOptions } from '../../support/options.js'
import { runChecks } from '../checks.js'
import { damageAllNodes } from './all-nodes.js'
import { measureSetsDuringScrub } from '../../bench/targets/scrub.js'
import { measureRepairCost } from './costs.js'
import { damageOneNode } from './one-node.js'
import { runRounds } from './rounds.js'

const USAGE = `npm run suite -- damage [CHECK...] [--seed N] [--verbose]    damages the files of three real nodes
  one-node    [--rounds 100]                     any file of one node, which is stopped, killed or running
  all-nodes   [--rounds 20]                      large values on all nodes, some without a good copy
  repair      [--megabytes 1000] [--trials 5]    the bytes that one wrong bit costs, in a value and in a table (needs ss)
  sets        [--pairs 8]                        the rate of sets beside the background scrub`

await runChecks(USAGE, () => {
  const { seed, isVerbose, rounds, megabytes, trials, pairs, words } = parseOptions(
    {
      seed: option.number('--seed', randomInt(1, 1_000_000)),
      isVerbose: option.flag('--verbose'),
      rounds: option.number('--rounds', 0),
      megabytes: option.number('--megabytes', 1000, { min: 20 }),
      trials: option.number('--trials', 5, { min: 0 }),
      pairs: option.number('--pairs', 8, { min: 2 })
    },
    { allowWords: true }
  )
  return {
    names: words,
    checks: {
      'one-node': [
        'damage to any file of one node heals, or the node stops with the remedy',
        () => runRounds({ seed, rounds: rounds || 100, isVerbose }, damageOneNode)
      ],
      'all-nodes': [
        'damage to large values on all nodes heals, or is reported by key',
        () => runRounds({ seed, rounds: rounds || 20, isVerbose }, damageAllNodes)
      ],
      repair: ['one wrong bit costs less than 1 % of a new replica', () => measureRepairCost(seed, megabytes, trials)],
      sets: ['sets beside the background scrub keep 95 % of their rate', () => measureSetsDuringScrub(pairs)]
    }
  }
})
