import { mapTuning } from '../ports/index.ts'
import type { Tuning, TuningName } from '../ports/index.ts'
import type { Report } from './config-error.ts'
import type { MappingReader } from './reader.ts'
import { bytesFromText, integerSchema, msFromText, numberFromText } from './schema.ts'

/** Converts an option's name to its key in the configuration file: `heartbeatMs` becomes `heartbeat_ms`. */
export const snakeCase = (name: string): string => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)

/** Heartbeats per election timeout. With fewer, a single late packet could cause an election. */
const HEARTBEATS_PER_ELECTION_MIN = 3

/**
 * A dead member must be remembered for at least this many syncs (exchanges of the full member list). If a node forgot
 * it too early, gossip from nodes that have not yet heard of the death would bring the member back (foca #19).
 */
const SYNCS_PER_REMEMBERED_MIN = 10

/**
 * How long a SWIM probe can take, in ms, including the indirect probes through other members (helpers). This is the sum
 * of the direct probe's timeout, another 80 % of that timeout until a helper reports failure (a nack), and three
 * message delays of 30 ms. The probe interval must be longer. Otherwise, a healthy node that probes a dead member would
 * miss the helpers' nacks, and conclude from their absence that it is slow itself.
 */
const probeRoundMs = (probeTimeoutMs: number): number => probeTimeoutMs + Math.floor(0.8 * probeTimeoutMs) + 90

/** A number whose name has its unit may be written with another one, such as `5m` or `64MiB`. */
const fromTextOf = (name: TuningName): ((text: string) => unknown) =>
  name.includes('Ms') ? msFromText : name.includes('Bytes') ? bytesFromText : numberFromText

/** Reads the `tuning` section and checks the relations between its numbers. */
export function readTuning(reader: MappingReader, report: Report): Tuning {
  const given = mapTuning(({ min, max }, name) =>
    reader.scalar(snakeCase(name), integerSchema(min, max), fromTextOf(name))
  )
  reader.finish()
  const tuning: Tuning = mapTuning((row, name) => given[name]?.value ?? row.default)
  /** @param rule gets the other setting's name */
  const reject = (name: TuningName, other: TuningName, rule: (otherName: string) => string): void =>
    report((given[name] ?? given[other] ?? reader).at, (nameOf) => {
      const [first = '', second = ''] = [name, other].map((each) => nameOf(`tuning.${snakeCase(each)}`))
      return `${first} (${tuning[name]}) must be ${rule(second)}; raise the first or lower the second`
    })
  const requireMultiple = (name: TuningName, factor: number, other: TuningName, reason = ''): void => {
    const times = factor === 1 ? '' : `${factor} times `
    if (tuning[name] < factor * tuning[other])
      reject(name, other, (otherName) => `at least ${times}${otherName} (${tuning[other]})${reason}`)
  }
  requireMultiple('electionTimeoutMs', HEARTBEATS_PER_ELECTION_MIN, 'heartbeatMs')
  const roundMs = probeRoundMs(tuning.probeTimeoutMs)
  if (tuning.probeIntervalMs <= roundMs)
    reject(
      'probeIntervalMs',
      'probeTimeoutMs',
      (timeout) =>
        `more than ${roundMs} for a ${timeout} of ${tuning.probeTimeoutMs}, so that indirect probes can complete`
    )
  requireMultiple('syncIntervalMs', 1, 'probeIntervalMs')
  requireMultiple('reconnectIntervalMs', 1, 'probeIntervalMs')
  const reason = ', so that every node learns of a death before any node forgets it'
  requireMultiple('deadRememberedMs', SYNCS_PER_REMEMBERED_MIN, 'syncIntervalMs', reason)
  return tuning
}
