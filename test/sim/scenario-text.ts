import { runScenario } from '../../sim/run/index.ts'
import { readScenario } from '../../sim/scenario/index.ts'
import { summarize } from '../../sim/summary/index.ts'

export function read(text: string) {
  const result = readScenario(text, 'mine.yaml')
  if ('errors' in result) throw new Error(JSON.stringify(result.errors))
  return result.scenario
}

export function errorsOf(text: string): string {
  const result = readScenario(text, 'mine.yaml')
  return 'errors' in result ? result.errors.map(({ message }) => message).join('\n') : ''
}

/** Runs a scenario as the command does, but without the healing and its checks, which take most of the time. */
export async function runBriefly(text: string) {
  const scenario = read(text)
  const result = await runScenario(
    { ...scenario, expect: { ...scenario.expect, heals: false } },
    { seed: '1', isStrict: true }
  )
  return { ...summarize(result.timeline()), violations: result.violations.map((violation) => violation.text) }
}
