import type { Fact, Violation } from '../observe/facts.ts'
import type { RecordedFault, RecordedMessage, RecordedOperation } from '../run/recording.ts'

/**
 * The id of the cluster map's Raft group. It is a copy of `SYSTEM_PARTITION`: this file also runs in the browser, so it
 * cannot import `src/base`.
 */
export const SYSTEM = 0xffff
/** Column widths in characters: for a time of up to 16 virtual minutes, and for a node's name. */
const TIME_WIDTH = 10
const NODE_WIDTH = 6

/** Formats a time in µs as ms, without rounding: `12345` gives `12.345`. */
export function msText(us: number): string {
  const sign = us < 0 ? '-' : ''
  const size = Math.abs(us)
  return `${sign}${Math.floor(size / 1000)}.${String(Math.floor(size % 1000)).padStart(3, '0')}`
}

export const partitionText = (partition: number): string => (partition === SYSTEM ? 'system' : `p${partition}`)

/** One line of a trace, e.g. `    12.345 ms node2  won p0 t4`. Line breaks in the text are replaced by `⏎`. */
export function formatLine(atUs: number, node: string, text: string): string {
  return `${msText(atUs).padStart(TIME_WIDTH)} ms ${node.padEnd(NODE_WIDTH)} ${text.replace(/\s*\n\s*/g, ' ⏎ ')}`
}

export const formatFact = (fact: Fact): string => formatLine(fact.atUs, fact.node, factText(fact))

/**
 * Formats a network frame as one line of a trace.
 * @param event whether the line is about the sending or the delivery
 */
export function formatMessage(message: RecordedMessage, event: 'sent' | 'delivered'): string {
  const { sentUs, deliveredUs, from, to, channel, text } = message
  return event === 'sent'
    ? formatLine(sentUs, from, `→ ${to} ${channel}: ${text}`)
    : formatLine(deliveredUs ?? sentUs, to, `← ${from} ${channel}: ${text}`)
}

export const formatFault = (fault: RecordedFault): string =>
  formatLine(fault.atUs, '*', `fault ${fault.step}: ${fault.text}`)

export const formatOperation = (operation: RecordedOperation, originUs = 0): string =>
  formatLine(operation.calledUs - originUs, operation.through, operationText(operation))

export function formatViolation(violation: Violation): string {
  return formatLine(violation.atUs, violation.node ?? '*', `VIOLATED ${violationText(violation)}`)
}

/** Describes a fact (an event on a node, such as a vote) as text, without its time and node. */
export function factText(fact: Fact): string {
  switch (fact.kind) {
    case 'started':
    case 'crashed':
      return fact.kind
    case 'term':
      return `${place(fact)} ${fact.vote === 0 ? 'without a vote' : `votes for member ${fact.vote}`}`
    case 'voted':
      return `${place(fact)} for ${fact.peer}`
    case 'won':
    case 'deposed':
      return place(fact)
    case 'appended':
      return `${place(fact)} ${fact.first === fact.last ? `entry ${fact.first}` : `entries ${fact.first}–${fact.last}`}`
    case 'acknowledged':
      return `${place(fact)} up to ${fact.index} to ${fact.peer}`
    case 'committed':
      return `committed ${partitionText(fact.partition)} up to ${fact.index}`
    case 'installing':
      return `installing a snapshot of ${partitionText(fact.partition)}`
    case 'installed':
      return `installed a snapshot of ${partitionText(fact.partition)}`
    case 'command':
      return `${fact.stage} "${fact.command}" of ${partitionText(fact.partition)}`
  }
}

const place = ({
  kind,
  partition,
  term
}: {
  readonly kind: string
  readonly partition: number
  readonly term: number
}): string => `${kind} ${partitionText(partition)} t${term}`

/** A request and its response, e.g. `#17 set key-3 = "v12" → ok after 3.200 ms`. */
export function operationText(operation: RecordedOperation): string {
  const { number, kind, key, value, calledUs, returnedUs, endedUs = returnedUs, response, isLocal } = operation
  const request = `#${number} ${isLocal === true ? 'local ' : ''}${kind} ${key}${kind === 'set' ? ` = ${valueText(value)}` : ''}`
  const got = kind === 'get' && response === 'ok' ? valueText(value) : response
  return `${request} → ${got}${endedUs === undefined ? '' : ` after ${msText(endedUs - calledUs)} ms`}`
}

/** What each response other than a success means, in the words by which a reader would search for it. */
export const FAILURE_TEXTS: Readonly<Record<string, string>> = {
  unavailable: 'failed: rejected with an error or a timeout; nothing was changed',
  refused: 'failed: rejected, since the node was stopping',
  unknown: 'failed with an error or a timeout; it may have taken effect',
  lost: 'failed: no response, since the process ended; it may have taken effect',
  open: 'failed: no response until the end of the run'
}

export const valueText = (value: string | undefined): string =>
  value === undefined ? 'missing' : JSON.stringify(value)

function violationText({ invariant, partition, text }: Violation): string {
  return `${invariant}${partition === undefined ? '' : ` (${partitionText(partition)})`}: ${text}`
}
