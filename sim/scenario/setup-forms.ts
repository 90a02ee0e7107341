import { validateMembershipOptions } from '../../src/core/membership/index.ts'
import { defaultTuning } from '../../src/ports/index.ts'
import { buildMembershipOptions } from '../../src/node/index.ts'
import type { NodeTuning } from '../../src/ports/index.ts'
import { calmLink } from '../network/link-options.ts'
import type { LinkOptions } from '../network/link-options.ts'
import { defaulted, form, perNode, required, writeFields, writeFlow, YamlMappingReader } from './form.ts'
import type { Fields } from './form.ts'
import {
  bandwidth,
  bytes,
  count,
  duration,
  durationRange,
  listOf,
  mapped,
  milliseconds,
  oneIn,
  oneOf,
  optional,
  period,
  ppm,
  rate,
  text,
  yesNo,
  zoneName
} from './kinds.ts'
import type { Kind } from './kinds.ts'
import { WORKLOADS } from './scenario.ts'
import type {
  Bounds,
  ExpectBootstrapSetup,
  ClientLoad,
  Clock,
  DiskSpeed,
  Expectation,
  NodeZones,
  SegmentSetup,
  StoreLoad
} from './scenario.ts'
import { nodeName } from './selector.ts'

const COUNT_MAX = 1_000_000
const HOUR_MS = 3_600_000

/** How the options of a link are written in a scenario file, with these defaults. */
export const linkFieldsOf = (link: LinkOptions): Fields<LinkOptions> => ({
  delayUs: defaulted('delay', duration, link.delayUs),
  jitterUs: defaulted('jitter', duration, link.jitterUs),
  tailOneIn: defaulted('tail', oneIn, link.tailOneIn),
  tailUs: defaulted('tail-max', duration, link.tailUs),
  lossOneIn: defaulted('loss', oneIn, link.lossOneIn),
  dropOneIn: defaulted('drop', oneIn, link.dropOneIn),
  duplicateOneIn: defaulted('duplicate', oneIn, link.duplicateOneIn),
  reorderOneIn: defaulted('reorder', oneIn, link.reorderOneIn),
  corruptOneIn: defaulted('corrupt', oneIn, link.corruptOneIn),
  bandwidth: defaulted('bandwidth', bandwidth, link.bandwidth),
  cutNoticedUs: defaulted('cut-noticed', duration, link.cutNoticedUs)
})

export const linkFields = linkFieldsOf(calmLink)

/**
 * How a node's tuning is written in a scenario file. Each field is `required` only because it has no default here: a
 * scenario file may omit any of them (`partialForm`). The simulated node then uses the same default as in production.
 */
export const tuningFields: Fields<NodeTuning> = {
  heartbeatMs: required('heartbeat', milliseconds(1, HOUR_MS)),
  electionTimeoutMsMin: required('election-timeout-min', milliseconds(1, HOUR_MS)),
  electionTimeoutMsMax: required('election-timeout-max', milliseconds(1, HOUR_MS)),
  clockDriftPercentMax: required('clock-drift-percent-max', count(0, 99)),
  probeIntervalMs: required('probe-interval', milliseconds(1, HOUR_MS)),
  probeTimeoutMs: required('probe-timeout', milliseconds(1, HOUR_MS)),
  syncIntervalMs: required('sync-interval', milliseconds(1, HOUR_MS)),
  reconnectIntervalMs: required('reconnect-interval', milliseconds(1, HOUR_MS)),
  deadRememberedMs: required('dead-remembered', milliseconds(1, 24 * HOUR_MS)),
  replaceAfterMs: required('replace-after', milliseconds(1, 24 * HOUR_MS)),
  splitAfterMs: required('split-after', milliseconds(1, 24 * HOUR_MS)),
  stopGraceMs: required('stop-grace', milliseconds(0, 24 * HOUR_MS)),
  planStallMsMax: required('plan-patience', milliseconds(1, 24 * HOUR_MS)),
  meshMembersMax: required('mesh-members-max', count(1, COUNT_MAX)),
  requestsMax: required('requests-max', count(1, COUNT_MAX)),
  smallPartitionBytes: required('small-partition-bytes', count(1, 2 ** 30)),
  logRetainBytes: required('log-retain', bytes),
  logMemoryBytes: required('log-memory', bytes),
  logBytesMin: required('log-min', bytes),
  lazyFlushMs: required('lazy-flush', milliseconds(0, HOUR_MS)),
  writeBackBytesPerMs: required('write-back-bytes-per-ms', count(1, 2 ** 30)),
  commitDelayMsMax: required('commit-delay-max', milliseconds(0, HOUR_MS)),
  thriftyDelayMs: required('thrifty-delay', milliseconds(0, HOUR_MS)),
  valueCacheBytes: required('value-cache', bytes),
  inflightAppendsMax: required('inflight-appends-max', count(1, COUNT_MAX)),
  inflightBytesMax: required('inflight-bytes-max', count(1, 2 ** 30)),
  appendEntriesMax: required('append-entries-max', count(1, COUNT_MAX)),
  logBytesMax: required('log-max', bytes),
  uncommittedBytesMax: required('uncommitted-bytes-max', count(1, 2 ** 30)),
  unroutedBytesMax: required('unrouted-bytes-max', count(1, 2 ** 30)),
  snapshotInstallsMax: required('snapshot-installs-max', count(1, COUNT_MAX)),
  historyBytes: required('history', bytes),
  scrubIntervalMs: required('scrub-interval', milliseconds(0, 24 * HOUR_MS)),
  scrubBytesPerSecond: required('scrub-rate', count(1, 2 ** 30)),
  commandMsMax: required('command-max', milliseconds(1, HOUR_MS)),
  inlineWorkMax: required('inline-work-max', count(1, 2 ** 30)),
  lockedRevisionCount: required('locked-revisions', count(0, 2 ** 30)),
  renewedTimeoutMsMin: required('renewed-timeout-min', milliseconds(1, HOUR_MS)),
  historyMemoryBytesMax: required('history-memory-max', bytes),
  trackedChangesBytesMax: required('tracked-changes-max', bytes),
  watchQueuesBytesMax: required('watch-queues-max', bytes),
  watchesBytesMax: required('watches-max', bytes),
  turnReadBytesMax: required('turn-read-bytes-max', count(1, 2 ** 30))
}

/** Returns the errors for which a node would reject this tuning, one message each. */
export function validateTuning(given: Partial<NodeTuning>): string[] {
  const errors: string[] = []
  const tuning = { ...defaultTuning, ...given }
  if (tuning.heartbeatMs * 2 > tuning.electionTimeoutMsMin) {
    errors.push(
      `election-timeout-min (${tuning.electionTimeoutMsMin}ms) must be at least two heartbeats (${tuning.heartbeatMs}ms each)`
    )
  }
  if (tuning.electionTimeoutMsMin > tuning.electionTimeoutMsMax) {
    errors.push(
      `election-timeout-min (${tuning.electionTimeoutMsMin}ms) must be at most election-timeout-max (${tuning.electionTimeoutMsMax}ms)`
    )
  }
  return [...errors, ...validateMembershipOptions(buildMembershipOptions(tuning))]
}

export const diskSpeed: Kind<DiskSpeed> = mapped(
  durationRange,
  ({ min, max }) => ({ flushUsMin: min, flushUsMax: max }),
  ({ flushUsMin, flushUsMax }) => ({ min: flushUsMin, max: flushUsMax })
)

export const clock: Kind<Clock> = form<Clock>({
  offsetUs: defaulted('offset', duration, 0),
  driftPpm: defaulted('drift', ppm, 0)
})

export const zoneFields: Fields<NodeZones> = {
  zone: defaulted('zone', optional(zoneName), undefined),
  machine: defaulted('machine', optional(zoneName), undefined),
  preferredZone: defaulted('prefers', optional(zoneName), undefined)
}

const weight = count(0, COUNT_MAX)

interface WrittenLoad extends Omit<ClientLoad, 'timeoutUsMin' | 'timeoutUsMax'> {
  readonly timeout: { readonly min: number; readonly max: number }
}

/** The clients' load is written as a rate, such as `clients: 50/s`, or as a mapping. */
export const clientLoad = (keysDefault: number): Kind<ClientLoad> =>
  mapped(
    form<WrittenLoad>(
      {
        operationsPerSecond: required('rate', rate),
        keys: defaulted('keys', count(1, 10_000), keysDefault),
        sets: defaulted('sets', weight, 5),
        deletes: defaulted('deletes', weight, 1),
        gets: defaulted('gets', weight, 4),
        timeout: defaulted('timeout', durationRange, { min: 500_000, max: 4_000_000 }),
        retries: defaulted('retries', count(0, 100), 0)
      },
      'rate'
    ),
    ({ timeout, ...load }) => ({ ...load, timeoutUsMin: timeout.min, timeoutUsMax: timeout.max }),
    ({ timeoutUsMin, timeoutUsMax, ...load }) => ({ ...load, timeout: { min: timeoutUsMin, max: timeoutUsMax } })
  )

interface WrittenStoreLoad extends Omit<StoreLoad, 'timeoutUsMin' | 'timeoutUsMax'> {
  readonly timeout: { readonly min: number; readonly max: number }
}

/**
 * The format of a scenario file's `store` field, which configures the simulated key-value clients. It is a list of
 * workloads, such as `store: [counters, locks]`, or a mapping that can also set the rate and the timeout.
 */
export const storeLoad: Kind<StoreLoad> = mapped(
  form<WrittenStoreLoad>(
    {
      workloads: required('workloads', listOf(oneOf(WORKLOADS), 1, WORKLOADS.length)),
      operationsPerSecond: defaulted('rate', rate, 100),
      timeout: defaulted('timeout', durationRange, { min: 200_000, max: 2_000_000 })
    },
    'workloads'
  ),
  ({ timeout, ...load }) => ({ ...load, timeoutUsMin: timeout.min, timeoutUsMax: timeout.max }),
  ({ timeoutUsMin, timeoutUsMax, ...load }) => ({ ...load, timeout: { min: timeoutUsMin, max: timeoutUsMax } })
)

const NODES_MAX = 16
const NAMES_MAX = 100
const TEXT_SIZE_MAX = 1000

export const alike: Kind<ExpectBootstrapSetup> = form<ExpectBootstrapSetup>({
  expected: required('expected', count(1, NODES_MAX)),
  finds: defaulted('finds', oneOf(['name', 'list', 'chain', 'first'] as const), 'name')
})

export const segmentSetup: Kind<SegmentSetup> = form<SegmentSetup>({
  segmentBytes: defaulted('bytes', count(1024, 2 ** 30), 16_384),
  checkpointBytes: defaulted('checkpoint-bytes', count(1, 2 ** 30), 8192),
  youngCount: defaulted('young', count(0, COUNT_MAX), 1),
  tickUs: defaulted('tick', period, 1_000_000),
  paddedOneIn: defaulted('padded', oneIn, 2)
})

/** What is expected of a run if its scenario file does not say otherwise. */
export const defaultExpectation: Expectation = {
  violated: [],
  ended: {},
  lost: [],
  heals: true,
  acknowledgedMin: 0,
  masterChangesMax: undefined
}

export const boundFields: Fields<Bounds> = {
  succeededMin: required('succeeded-min', count(0, COUNT_MAX)),
  rejectedMax: required('rejected-max', count(0, COUNT_MAX)),
  unknownMax: required('unknown-max', count(0, COUNT_MAX)),
  medianUsMax: required('median-max', period),
  slowestUsMax: required('slowest-max', period),
  outageUsMax: required('outage-max', period),
  readOutageUsMax: required('read-outage-max', period)
}

const expectationFields: Fields<Omit<Expectation, 'bounds'>> = {
  violated: defaulted('violated', listOf(text(1, TEXT_SIZE_MAX), 0, NAMES_MAX), defaultExpectation.violated),
  ended: defaulted('ended', perNode(nodeName, text(0, TEXT_SIZE_MAX)), defaultExpectation.ended),
  lost: defaulted('lost', listOf(nodeName, 0, NODES_MAX), defaultExpectation.lost),
  heals: defaulted('heals', yesNo, defaultExpectation.heals),
  acknowledgedMin: defaulted('acknowledged-min', count(0, Number.MAX_SAFE_INTEGER), defaultExpectation.acknowledgedMin),
  masterChangesMax: defaulted('master-changes-max', optional(count(0, COUNT_MAX)), defaultExpectation.masterChangesMax)
}

export const expectation: Kind<Expectation> = {
  read(located, name, context) {
    const mapping = new YamlMappingReader(name, located, context.report)
    const others = mapping.readAll(expectationFields, context)?.value
    const bounds = mapping.readSome(boundFields, context)?.value
    mapping.finish(context)
    return others && bounds && { value: Object.keys(bounds).length === 0 ? others : { ...others, bounds } }
  },
  write: ({ bounds = {}, ...others }) =>
    writeFlow([...writeFields(expectationFields, others), ...writeFields(boundFields, bounds)]) || '{}'
}

/**
 * The default of `Scenario.turnUs`, in µs. This is the delay from when a node gets work to do until its turn.
 * `World`, which runs the simulated nodes, has the same default for its option `turnUs`.
 */
export const TURN_US_DEFAULT = 20
export const defaultDisk: DiskSpeed = { flushUsMin: 100, flushUsMax: 400 }
