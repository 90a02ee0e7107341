import { didYouMean } from '../../src/base/index.ts'
import { textual } from './kinds.ts'
import type { Context, Kind, Parsed } from './kinds.ts'
import { suggestSelector } from './near-misses.ts'
import type { NodeSelector } from './actions.ts'
import type { NodeZones } from './scenario.ts'

const WORDS = ['it', 'any', 'any running', 'any stopped', 'coordinator']
const EXPECTED =
  'a node such as node3, master of 0, slave of 0, zone west, it, any, any running, any stopped or coordinator'

/** The names of a scenario's nodes: node1, node2 and so on. */
export function nodeNames(nodes: number): string[] {
  return Array.from({ length: nodes }, (_, index) => `node${index + 1}`)
}

/** The selectors that name the zones and machines of these nodes. */
export const domainsOf = (nodes: ReadonlyArray<Partial<NodeZones>>): string[] =>
  nodes.flatMap(({ zone, machine }) => [
    ...(zone === undefined ? [] : [`zone ${zone}`]),
    ...(machine === undefined ? [] : [`machine ${machine}`])
  ])

/** The name of a node. */
export const nodeName: Kind<string> = textual({
  expected: 'the name of a node',
  parse: (text, { nodes }) => parseName(text, nodes),
  write: String
})

/**
 * Selects a node by its name, or by a description such as `master of 0`, which is only evaluated when the step is
 * executed.
 */
export const selector: Kind<NodeSelector> = textual({ expected: EXPECTED, parse: parseSelector, write: String })

/** Reads and writes a node selector, or the word `all`. */
export const selectorOrAll: Kind<NodeSelector> = textual({
  expected: `${EXPECTED}, or all`,
  parse: (text, context) => (text === 'all' ? { value: text } : parseSelector(text, context)),
  write: String
})

function parseName(text: string, nodes: number): Parsed<string> {
  const names = nodeNames(nodes)
  if (names.includes(text)) return { value: text }
  if (/^node\d+$/.test(text))
    return { wrong: `must be one of the nodes ${nodes === 1 ? 'node1' : `node1 to node${nodes}`}` }
  return { wrong: 'must be the name of a node', hint: didYouMean(text, names) }
}

function parseSelector(text: string, { nodes, partitions, hasIt, domains }: Context): Parsed<NodeSelector> {
  if (text === 'it' && !hasIt)
    return { wrong: 'can be "it" only in a step that waits for an event ("on"), or after a step on a node' }
  if (WORDS.includes(text)) return { value: text }
  if (/^node\d+$/.test(text)) return parseName(text, nodes)
  if (/^(zone|machine) [\w.-]+$/.test(text))
    return domains === undefined || domains.includes(text)
      ? { value: text }
      : { wrong: 'must name a zone or machine that "zones" gives to a node', hint: didYouMean(text, domains) }
  const [, role, digits] = /^(master|slave) of (\d{1,5})$/.exec(text) ?? []
  if (role === undefined)
    return {
      wrong: `must be ${EXPECTED}`,
      hint: suggestSelector(text, [...WORDS, 'master of 0', 'slave of 0', ...(domains ?? [])])
    }
  const partition = Number(digits)
  return partition < partitions
    ? { value: `${role} of ${partition}` }
    : { wrong: `must name a partition from 0 to ${partitions - 1}` }
}
