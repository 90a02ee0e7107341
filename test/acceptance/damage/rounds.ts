import { Prng } from '../../../src/base/index.js'
import { barText, formatTable } from '../../../src/cli/output/text.js'
import { KeyWorkload } from '../matrix/workloads/mixed-keys.js'
import { DamageTestCluster } from './cluster.js'

export interface Plan {
  readonly seed: number
  readonly rounds: number
  /** Whether to print a line for each test round (one injected corruption and the recovery from it). */
  readonly isVerbose: boolean
}

export interface Round {
  readonly cluster: DamageTestCluster
  readonly keys: KeyWorkload
  readonly random: Prng
  /**
   * Records what this test round has damaged. `row` is the label under which the round is counted in the table of
   * outcomes, and `details` describes the damage in full.
   */
  readonly describe: (row: string, details: string) => void
}

/** Draws a progress bar, if there is a terminal. Without arguments, it clears the line. */
export function showProgress(share?: number, text = ''): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\u001b[K${share === undefined ? '' : `${barText(share)} ${text}`}`)
}

/**
 * Formats a table of how often each outcome occurred, with a column for each outcome, a row for each `row` label, and a
 * row of totals.
 */
function outcomeTable(results: ReadonlyArray<readonly [row: string, outcome: string]>): string {
  const distinct = (at: 0 | 1): string[] => [...new Set(results.map((result) => result[at]))].toSorted()
  const count = (row: string | undefined, outcome: string): string =>
    String(results.filter((each) => each[0] === (row ?? each[0]) && each[1] === outcome).length || '-')
  return formatTable([
    ['', ...distinct(1)],
    ...[...distinct(0), undefined].map((row) => [row ?? 'all', ...distinct(1).map((outcome) => count(row, outcome))])
  ])
}

/**
 * Runs rounds on one cluster, and prints the table of their outcomes. After a round has failed, the rest get a new
 * cluster. The seed reproduces the random choices, but not the timing, and so not the contents of the files.
 * @param play returns the outcome, or throws
 */
export async function runRounds(
  { seed, rounds, isVerbose }: Plan,
  play: (round: Round) => Promise<string>
): Promise<string> {
  const results: Array<readonly [string, string]> = []
  const begunMs = performance.now()
  let failedCount = 0
  const playOn = async (cluster: DamageTestCluster): Promise<void> => {
    const keys = new KeyWorkload(cluster.members, new Prng(`${seed} keys ${results.length}`))
    await keys.fill()
    // Restart the nodes, so that there is a table to damage: LevelDB writes its first one when it is reopened.
    await Promise.all(cluster.members.map((member) => member.stop()))
    for (const member of cluster.members) member.start()
    await cluster.waitUntilHealthy()
    while (results.length < rounds) {
      const number = results.length + 1
      const roundBegunMs = performance.now()
      let [row, details] = ['before any damage', '']
      const describe: Round['describe'] = (...given) => void ([row, details] = given)
      const say = (text: string): void => {
        showProgress()
        console.log(`round ${number}, ${details}, ${((performance.now() - roundBegunMs) / 1000).toFixed(1)} s: ${text}`)
      }
      showProgress(results.length / rounds, `round ${number} of ${rounds}, ${failedCount} failed`)
      try {
        const outcome = await play({ cluster, keys, random: new Prng(`${seed} round ${number}`), describe })
        results.push([row, outcome])
        if (isVerbose) say(outcome)
      } catch (error) {
        failedCount++
        results.push([row, 'FAILED'])
        return say(`FAILED: ${(error as Error).message}\n${cluster.recentWarnings}`)
      }
    }
  }
  while (results.length < rounds) await DamageTestCluster.with(4, playOn)
  showProgress()
  console.log(outcomeTable(results))
  if (failedCount > 0) throw new Error(`${failedCount} of ${rounds} rounds have failed, with --seed ${seed}`)
  return `${rounds} rounds in ${Math.round((performance.now() - begunMs) / 1000)} s, with --seed ${seed}`
}
