import { commandName } from '../cli/command-name.ts'
import { INVARIANTS, RUN_GUARANTEES, STORE_GUARANTEES } from '../invariants/names.ts'
import type { Recording } from '../run/recording.ts'
import { writeScenario } from '../scenario/index.ts'
import { escapeHtml, escapeShell } from './escape.ts'
import { msText } from './format.ts'
import { optionRows } from './options-table.ts'
import type { KeyVerdict, PageData, PageViolation } from './page-data.ts'
import { summaryHtml } from './summary.ts'

/**
 * The header lists at most this many violations, and this many keys that did not pass the linearizability check. The
 * timeline shows them all.
 */
const LISTED_MAX = 200
/**
 * The command that repeats the run. A scenario that was not generated from the seed is assumed to be a shipped one.
 */
export function formatReplayCommand({ scenario, seed }: Pick<Recording, 'scenario' | 'seed'>): string {
  if (scenario.name === `seed ${seed}`)
    return `${commandName()} --only --seed ${escapeShell(seed)} --time ${scenario.durationUs / 1000}ms`
  return `${commandName()} ${escapeShell(scenario.name)} --seed ${escapeShell(seed)}`
}

/** The header: the run's options, and the violated invariants. */
export function headerHtml(recording: Recording, data: PageData, replayCommand: string): string {
  const { scenario, seed, commit, traceHash, omitted } = recording
  const { messages, operations, endUs, originUs } = data
  const violations = data.violations.map((violation) => ({ ...violation, atUs: violation.atUs - originUs }))
  const count = violations.length
  const broken = data.keys.filter(({ verdict }) => verdict === 'illegal' || verdict === 'unknown')
  const pill =
    count === 0
      ? '<span class="pill">no invariant violated</span>'
      : `<span class="pill bad">${plural(count, 'violation')}</span>`
  const figures: ReadonlyArray<readonly [string, string]> = [
    ['seed', seed],
    ['commit', commit],
    ['trace', traceHash],
    ['ran', `${msText(endUs)} ms`],
    ['messages', grouped(messages.text.length)],
    ['operations', grouped(operations.length)],
    ...(omitted > 0 ? [['left out', grouped(omitted)] as const] : [])
  ]
  return `<header>
<div class="title"><h1>${escapeHtml(scenario.name)}</h1>${pill}<span class="facts">${figures.map(([name, value]) => `<span>${name} <b>${escapeHtml(value)}</b></span>`).join('')}</span><button id="theme" type="button">light / dark</button></div>
<p class="about">${escapeHtml(scenario.about)}</p>
${recording.timeline === undefined ? '' : summaryHtml(recording.timeline)}
<div class="again"><code id="again">${escapeHtml(replayCommand)}</code><button id="copy" type="button">copy</button></div>
${violationEnds(violations)}
${broken.length === 0 ? '' : `<ul class="broken">${broken.slice(0, LISTED_MAX).map(keyHtml).join('')}</ul>`}
<div class="more">${allViolations(violations)}<details><summary>Options</summary><dl class="options">${optionRows(
    scenario
  )
    .map(([name, value]) => `<div><dt>${escapeHtml(name)}</dt><dd>${escapeHtml(value)}</dd></div>`)
    .join('')}</dl></details>
<details><summary>Scenario as a file</summary><pre>${escapeHtml(writeScenario(scenario))}</pre></details></div>
</header>`
}

function violationEnds(violations: readonly PageViolation[]): string {
  const first = violations[0]
  const last = violations[violations.length - 1]
  if (first === undefined || last === undefined) return ''
  return `<ul class="broken">${violationHtml(first, 0, 'first')}${last === first ? '' : violationHtml(last, violations.length - 1, 'last')}</ul>`
}

function allViolations(violations: readonly PageViolation[]): string {
  if (violations.length < 3) return ''
  const listed = violations
    .slice(0, LISTED_MAX)
    .map((violation, i) => violationHtml(violation, i, String(i + 1)))
    .join('')
  const more = violations.length > LISTED_MAX ? `<li>and ${violations.length - LISTED_MAX} more</li>` : ''
  return `<details><summary>All ${violations.length} violations</summary><ul class="broken">${listed}${more}</ul></details>`
}

function violationHtml({ invariant, atUs, text }: PageViolation, i: number, which: string): string {
  const promise = Object.entries({ ...INVARIANTS, ...RUN_GUARANTEES, ...STORE_GUARANTEES }).find(
    ([name]) => name === invariant
  )?.[1]
  return `<li><span class="which">${which}</span> <b>${escapeHtml(invariant)}</b> <a href="#" data-violation="${i}">${msText(atUs)} ms</a> ${escapeHtml(text)}${promise === undefined ? '' : ` <span class="promise">(required: ${escapeHtml(promise)})</span>`}</li>`
}

function keyHtml({ key, blocked, text }: KeyVerdict): string {
  const name = blocked < 0 ? escapeHtml(key) : `<a href="#" data-operation="${blocked}">${escapeHtml(key)}</a>`
  return `<li><span class="which">key</span> ${name} ${escapeHtml(text)}</li>`
}

const grouped = (count: number): string => count.toLocaleString('en')
const plural = (count: number, noun: string): string => `${grouped(count)} ${noun}${count === 1 ? '' : 's'}`
