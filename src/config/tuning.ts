import { mapTuning } from '../ports/index.js'
import type { Tuning } from '../ports/index.js'
import type { Report } from './config-error.js'
import type { MappingReader } from './reader.js'
import { integerSchema, numberFromText } from './schema.js'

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

/** Reads the `tuning` section and checks the relations between its numbers. */
export function readTuning(reader: MappingReader, report: Report): Tuning {
  const given = mapTuning(({ min, max }, name) =>
    reader.scalar(snakeCase(name), integerSchema(min, max), numberFromText)
  )
  reader.finish()
  const tuning: Tuning = mapTuning((row, name) => given[name]?.value ?? row.default)
  if (tuning.electionTimeoutMs < HEARTBEATS_PER_ELECTION_MIN * tuning.heartbeatMs) {
    report(
      (given.electionTimeoutMs ?? given.heartbeatMs ?? reader).at,
      `tuning.election_timeout_ms (${tuning.electionTimeoutMs}) must be at least ${HEARTBEATS_PER_ELECTION_MIN} times tuning.heartbeat_ms (${tuning.heartbeatMs}); raise the first or lower the second`
    )
  }
  const roundMs = probeRoundMs(tuning.probeTimeoutMs)
  if (tuning.probeIntervalMs <= roundMs) {
    report(
      (given.probeIntervalMs ?? given.probeTimeoutMs ?? reader).at,
      `tuning.probe_interval_ms (${tuning.probeIntervalMs}) must be more than ${roundMs} for a tuning.probe_timeout_ms of ${tuning.probeTimeoutMs}, so that indirect probes can complete; raise the first or lower the second`
    )
  }
  for (const name of ['syncIntervalMs', 'reconnectIntervalMs'] as const) {
    if (tuning[name] < tuning.probeIntervalMs)
      report(
        (given[name] ?? given.probeIntervalMs ?? reader).at,
        `tuning.${snakeCase(name)} (${tuning[name]}) must be at least tuning.probe_interval_ms (${tuning.probeIntervalMs}); raise the first or lower the second`
      )
  }
  const rememberedMsMin = SYNCS_PER_REMEMBERED_MIN * tuning.syncIntervalMs
  if (tuning.deadRememberedMs < rememberedMsMin) {
    report(
      (given.deadRememberedMs ?? given.syncIntervalMs ?? reader).at,
      `tuning.dead_remembered_ms (${tuning.deadRememberedMs}) must be at least ${SYNCS_PER_REMEMBERED_MIN} times tuning.sync_interval_ms (${tuning.syncIntervalMs}), so that every node learns of a death before any node forgets it; raise the first or lower the second`
    )
  }
  return tuning
}
