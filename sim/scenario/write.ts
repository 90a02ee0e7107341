import { writeFields } from './form.ts'
import { writeDuration, writeText } from './kinds.ts'
import { setupFieldsOf, sizeFields } from './read.ts'
import type { Scenario } from './scenario.ts'
import { expectation, defaultExpectation } from './setup-forms.ts'
import { writeStep } from './step-form.ts'

const HEADER = '# A scenario for the simulator: gokeydb sim FILE [--seed SEED]'

/**
 * Serializes a scenario as YAML, which `readScenario` parses back to an equal scenario. Default values are left out,
 * except the duration.
 */
export function writeScenario(scenario: Scenario): string {
  const expected = expectation.write(scenario.expect)
  // `writeFields` skips absent properties, but for these two, absence is not the default of a file.
  const all = { isProduction: undefined, circuitRelay: undefined, ...scenario }
  const lines = [
    HEADER,
    `name: ${writeText(scenario.name)}`,
    ...writeAbout(scenario.about),
    ...(scenario.seed === undefined ? [] : [`seed: ${writeText(scenario.seed)}`]),
    ...[...writeFields(sizeFields, all), ...writeFields(setupFieldsOf(scenario), all)].map(
      ([key, text]) => `${key}: ${text}`
    ),
    `duration: ${writeDuration(scenario.durationUs)}`,
    ...(scenario.steps.length === 0 ? [] : ['steps:']),
    ...scenario.steps.flatMap((step, index) =>
      writeStep(step, index).map((line, i) => `${i === 0 ? '  - ' : '    '}${line}`)
    ),
    ...(expected === expectation.write(defaultExpectation) ? [] : [`expect: ${expected}`])
  ]
  return `${lines.join('\n')}\n`
}

/**
 * Writes the description as a YAML literal block if that preserves the text exactly. Otherwise it is written in double
 * quotes.
 */
function writeAbout(about: string): string[] {
  if (about === '') return []
  const lines = about.split('\n')
  const isLiteral =
    /^\S/.test(about) &&
    !about.endsWith('\n') &&
    lines.every((line) => /^[\t\x20-\x7e\xa0-\ud7ff\ue000-\ufefe]*$/.test(line))
  return isLiteral
    ? ['about: |-', ...lines.map((line) => (line === '' ? '' : `  ${line}`))]
    : [`about: ${JSON.stringify(about)}`]
}
