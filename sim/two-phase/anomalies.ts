/**
 * Checks that a history of list-append transactions is strictly serializable (Kingsbury and Alvaro, "Elle", VLDB 2020).
 * Elements are unique and lists only grow, so each read shows the order of the earlier appends to its key.
 */

export type ListOperation =
  | { readonly kind: 'append'; readonly key: string; readonly element: string }
  | { readonly kind: 'read'; readonly key: string; readonly elements: readonly string[] }

export interface ListTransaction {
  readonly name: string
  readonly calledUs: number
  /** Counts only if the transaction has `succeeded`. */
  readonly returnedUs: number
  /** An `unknown` transaction counts as committed if any of its elements was read. */
  readonly outcome: 'succeeded' | 'unchanged' | 'unknown'
  readonly operations: readonly ListOperation[]
}

export interface Anomaly {
  readonly kind: 'duplicate' | 'unwritten' | 'aborted' | 'diverged' | 'internal' | 'lost' | 'fractured' | 'cycle'
  readonly text: string
}

interface Read {
  readonly reader: ListTransaction
  readonly elements: readonly string[]
}

interface KeyHistory {
  readonly key: string
  readonly writers: Map<string, ListTransaction>
  readonly reads: Read[]
  /** The longest list that was read. */
  order: readonly string[]
}

/** For each committed transaction, those that must precede it, each with the reason. */
type Graph = Map<ListTransaction, Map<ListTransaction, string>>

/** Returns no anomaly if the history is strictly serializable. A cycle is reported only if nothing simpler is wrong. */
export function findAnomalies(history: readonly ListTransaction[]): Anomaly[] {
  const keys = groupByKey(history)
  const succeeded = history.filter(({ outcome }) => outcome === 'succeeded')
  const anomalies = [
    ...[...keys.values()].flatMap((key) => key.reads.flatMap((read) => [...checkRead(key, read)])),
    ...succeeded.flatMap((transaction) => [...checkAtomicity(transaction, keys)])
  ]
  if (anomalies.length > 0) return anomalies
  const text = findCycle(buildGraph(succeeded, [...keys.values()]))
  return text === undefined ? [] : [{ kind: 'cycle', text }]
}

function groupByKey(history: readonly ListTransaction[]): Map<string, KeyHistory> {
  const keys = new Map<string, KeyHistory>()
  for (const transaction of history) {
    for (const operation of transaction.operations) {
      const { key } = operation
      const known: KeyHistory = keys.get(key) ?? { key, writers: new Map(), reads: [], order: [] }
      keys.set(key, known)
      if (operation.kind === 'append') known.writers.set(operation.element, transaction)
      else if (transaction.outcome === 'succeeded') {
        known.reads.push({ reader: transaction, elements: operation.elements })
        if (operation.elements.length > known.order.length) known.order = operation.elements
      }
    }
  }
  return keys
}

const endsBefore = (first: ListTransaction, second: ListTransaction): boolean =>
  first.outcome === 'succeeded' && first.returnedUs < second.calledUs

function* checkRead({ key, writers, order }: KeyHistory, { reader, elements }: Read): Generator<Anomaly> {
  const describe = (kind: Anomaly['kind'], text: string): Anomaly => ({
    kind,
    text: `${reader.name} read ${key} as [${elements.join(' ')}], ${text}`
  })
  const seen = new Set<string>()
  for (const element of elements) {
    const writer = writers.get(element)
    if (seen.has(element)) yield describe('duplicate', `with ${element} twice`)
    if (writer === undefined) yield describe('unwritten', `but nobody appended ${element}`)
    if (writer?.outcome === 'unchanged') yield describe('aborted', `but ${writer.name} was reported as unchanged`)
    seen.add(element)
  }
  if (elements.some((element, at) => element !== order[at]))
    yield describe('diverged', `which is no prefix of [${order.join(' ')}]`)
  for (const [element, writer] of writers)
    if (!seen.has(element) && endsBefore(writer, reader))
      yield describe('lost', `without ${element} of the earlier ${writer.name}`)
}

/** Checks that a transaction sees exactly its own earlier appends, and all or none of each other transaction's. */
function* checkAtomicity(reader: ListTransaction, keys: ReadonlyMap<string, KeyHistory>): Generator<Anomaly> {
  const appended: Array<ListOperation & { readonly kind: 'append' }> = []
  const visibility = new Map<ListTransaction, boolean>()
  for (const operation of reader.operations) {
    if (operation.kind === 'append') {
      appended.push(operation)
      continue
    }
    const { key, elements } = operation
    const { writers } = keys.get(key)!
    const own = elements.filter((element) => writers.get(element) === reader).join(' ')
    if (own !== appended.flatMap((each) => (each.key === key ? each.element : [])).join(' '))
      yield { kind: 'internal', text: `${reader.name} read [${own}] of its own appends to ${key}` }
    const seen = new Set(elements)
    for (const [element, writer] of writers) {
      if (writer !== reader && visibility.get(writer) === !seen.has(element))
        yield { kind: 'fractured', text: `${reader.name} read only a part of ${writer.name}: see ${element} in ${key}` }
      visibility.set(writer, seen.has(element))
    }
  }
}

function buildGraph(succeeded: readonly ListTransaction[], keys: readonly KeyHistory[]): Graph {
  const observed = keys.flatMap(({ order, writers }) => order.map((element) => writers.get(element)!))
  const graph: Graph = new Map([...succeeded, ...observed].map((each) => [each, new Map<ListTransaction, string>()]))
  const addEdge = (from: ListTransaction | undefined, to: ListTransaction, reason: string): void => {
    if (from !== undefined && from !== to) graph.get(to)?.set(from, reason)
  }
  for (const { key, writers, reads, order } of keys) {
    const ordered = order.map((element) => writers.get(element)!)
    const unread = [...writers].flatMap(([element, writer]) => (order.includes(element) ? [] : writer))
    const writersAt = (at: number): ListTransaction[] => (at < order.length ? [ordered[at]!] : unread)
    for (const [at, writer] of ordered.entries())
      for (const next of writersAt(at + 1)) addEdge(writer, next, `ww ${key}`)
    for (const { reader, elements } of reads) {
      addEdge(ordered[elements.length - 1], reader, `wr ${key}`)
      for (const next of writersAt(elements.length)) addEdge(reader, next, `rw ${key}`)
    }
  }
  for (const transaction of graph.keys()) {
    // The edges from transactions that ended before `lastCallUs` follow by transitivity.
    const earlier = succeeded.filter((each) => endsBefore(each, transaction))
    const lastCallUs = earlier.reduce((max, { calledUs }) => Math.max(max, calledUs), -Infinity)
    for (const each of earlier) if (each.returnedUs >= lastCallUs) addEdge(each, transaction, 'real time')
  }
  return graph
}

/** Describes a cycle, if there is one. The depth-first search has its own stack, because paths may be long. */
function findCycle(graph: Graph): string | undefined {
  const finished = new Set<ListTransaction>()
  for (const root of graph.keys()) {
    for (const path = [root]; path.length > 0;) {
      const earlier = [...graph.get(path.at(-1)!)!.keys()].find((each) => !finished.has(each))
      if (earlier === undefined) finished.add(path.pop()!)
      else if (!path.includes(earlier)) path.push(earlier)
      else {
        const cycle = path.slice(path.indexOf(earlier)).toReversed()
        const edges = cycle.map((to, at) => `–${graph.get(to)!.get(cycle.at(at - 1)!)}→ ${to.name}`)
        return [earlier.name, ...edges].join(' ')
      }
    }
  }
  return undefined
}
