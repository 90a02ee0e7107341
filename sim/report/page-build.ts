import type { Violation } from '../observe/facts.ts'
import type { Recording } from '../run/recording.ts'
import { encodeFacts, encodeMessages } from './columns.ts'
import { faultSpans, pauseSpans } from './fault-spans.ts'
import { SYSTEM } from './format.ts'
import { buildKeyVerdicts } from './key-verdict.ts'
import type { KeyVerdict, PageData, PageViolation } from './page-data.ts'
import { processSpans, roleSpans } from './roles.ts'

/** A table of interned strings. */
class StringTable {
  readonly texts: string[] = []
  readonly #positions = new Map<string, number>()

  constructor(texts: readonly string[]) {
    for (const text of texts) this.intern(text)
  }

  readonly intern = (text: string): number => {
    let position = this.#positions.get(text)
    if (position === undefined) {
      position = this.texts.length
      this.texts.push(text)
      this.#positions.set(text, position)
    }
    return position
  }
}

/** Converts a recording to the data that the page draws. */
export function pageData(recording: Recording): PageData {
  const { facts, messages, operations, endUs } = recording
  const nodes = new StringTable(Array.from({ length: recording.scenario.nodes }, (_, i) => `node${i + 1}`))
  const texts = new StringTable([])
  const nodeOf = nodes.intern
  const encodedFacts = encodeFacts(facts, nodeOf, texts.intern)
  const encodedMessages = encodeMessages(messages, nodeOf, texts.intern)
  const keys = buildKeyVerdicts(recording)
  const data: Omit<PageData, 'nodes' | 'texts' | 'replicas'> = {
    warmUpEndUs: recording.warmUpEndUs,
    originUs: recording.originUs ?? 0,
    healedUs: recording.healedUs ?? -1,
    endUs,
    violations: recording.violations
      .map((violation) => pageViolation(violation, keys, nodeOf))
      .sort((a, b) => a.atUs - b.atUs),
    processes: [...processSpans(facts, nodeOf, endUs), ...pauseSpans(recording, nodeOf)],
    roles: roleSpans(facts, nodeOf, endUs),
    faults: faultSpans(recording, nodeOf),
    facts: encodedFacts,
    messages: encodedMessages,
    operations,
    keys
  }
  return { ...data, nodes: nodes.texts, texts: texts.texts, replicas: replicasOf(recording, nodes.texts) }
}

/**
 * Converts an invariant violation to the format of the report page. For a linearizability violation, whose text names a
 * key, the result's `operation` is the first operation on that key that fits into no valid order.
 */
function pageViolation(
  { atUs, invariant, node, partition, text }: Violation,
  keys: readonly KeyVerdict[],
  nodeOf: (name: string) => number
): PageViolation {
  const story =
    invariant === 'linearizability'
      ? keys.find(({ key, blocked }) => blocked >= 0 && ` ${text} `.includes(` ${key} `))
      : undefined
  return {
    atUs,
    invariant,
    node: node === undefined ? -1 : nodeOf(node),
    partition: partition ?? -1,
    operation: story?.blocked ?? -1,
    text
  }
}

/** For each node, the partitions that it was ever active in; the system partition comes first. */
function replicasOf({ facts }: Recording, nodes: readonly string[]): number[][] {
  const seen = new Map(nodes.map((node) => [node, new Set<number>()]))
  for (const fact of facts) if ('partition' in fact) seen.get(fact.node)?.add(fact.partition)
  const rank = (partition: number): number => (partition === SYSTEM ? -1 : partition)
  return nodes.map((node) => [...(seen.get(node) ?? [])].sort((a, b) => rank(a) - rank(b)))
}
