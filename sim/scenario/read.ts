import { MULTIADDR_COUNT_MAX, PARTITION_REPLICA_COUNT_MAX } from '../../protocols/index.ts'
import { calmLink, productionLink } from '../network/link-options.ts'
import { findContradictions } from './contradictions.ts'
import { defaulted, form, YamlMappingReader, partialForm, perNode } from './form.ts'
import type { Fields } from './form.ts'
import {
  count,
  listOf,
  mapped,
  milliseconds,
  oneOf,
  optional,
  partitionCount,
  PARTITIONS_MAX,
  period,
  text,
  yesNo
} from './kinds.ts'
import type { Context, Kind } from './kinds.ts'
import { collectErrors } from './scenario-error.ts'
import type { ScenarioError, Report } from './scenario-error.ts'
import type { Scenario } from './scenario.ts'
import { domainsOf, nodeName } from './selector.ts'
import {
  alike,
  clientLoad,
  clock,
  defaultDisk,
  defaultExpectation,
  diskSpeed,
  expectation,
  linkFieldsOf,
  segmentSetup,
  storeLoad,
  TURN_US_DEFAULT,
  tuningFields,
  zoneFields
} from './setup-forms.ts'
import { endOf, readSteps, scaledTo } from './step-form.ts'
import type { LocatedStep } from './step-form.ts'
import { readTree } from './yaml-tree.ts'
import type { Located } from './yaml-tree.ts'

export { formatError } from './scenario-error.ts'
export type { ScenarioError } from './scenario-error.ts'

const NODES_DEFAULT = 3
const NODES_MAX = 16
const SLOWNESS_MAX = 10_000
const NAME_SIZE_MAX = 200
const ABOUT_SIZE_MAX = 10_000
/**
 * The default duration of a scenario is at least `DURATION_US_MIN`, and leaves at least `AFTER_LAST_STEP_US` after its
 * last step.
 */
const DURATION_US_MIN = 10_000_000
const AFTER_LAST_STEP_US = 5_000_000

/** The clients' default number of keys, for each partition and in all. With fewer, some partition would have none. */
const KEYS_PER_PARTITION = 8
const KEYS_MAX = 1024

type Sizes = Pick<Scenario, 'isProduction' | 'nodes' | 'partitions'>
type Setup = Omit<Scenario, keyof Sizes | 'name' | 'about' | 'seed' | 'durationUs' | 'steps' | 'expect'>

/** These fields are read first, because the validity and the defaults of other values depend on them. */
export const sizeFields: Fields<Sizes> = {
  isProduction: defaulted<true | undefined>(
    'defaults',
    mapped(
      oneOf(['production', 'bare']),
      (word) => (word === 'production' ? true : undefined),
      (isProduction) => (isProduction ? 'production' : 'bare')
    ),
    true
  ),
  nodes: defaulted('nodes', count(1, NODES_MAX), NODES_DEFAULT),
  partitions: defaulted('partitions', partitionCount, 1)
}

/** Reads and writes a boolean option of a scenario. False is read as undefined. */
const yes: Kind<true | undefined> = {
  read(located, name, context) {
    const read = yesNo.read(located, name, context)
    return read && { value: read.value || undefined }
  },
  write: (value) => yesNo.write(value === true)
}

const wholeMilliseconds = (min: number, max: number): Kind<number> =>
  mapped(
    milliseconds(min, max),
    (ms) => ms * 1000,
    (us) => us / 1000
  )
const roundTrip = wholeMilliseconds(0, 10_000)
const probeInterval = wholeMilliseconds(10, 60_000)

export function setupFieldsOf({ isProduction, partitions }: Omit<Sizes, 'nodes'>): Fields<Setup> {
  const link = isProduction ? productionLink : calmLink
  const keys = Math.min(KEYS_MAX, KEYS_PER_PARTITION * (isProduction ? partitions : 1))
  return {
    groups: defaulted(
      'groups',
      optional(listOf(listOf(nodeName, 1, PARTITION_REPLICA_COUNT_MAX), 1, PARTITIONS_MAX)),
      undefined
    ),
    replicas: defaulted('replicas', count(0, PARTITION_REPLICA_COUNT_MAX), 0),
    auto: defaulted('auto', yes, undefined),
    tuning: defaulted('tuning', partialForm(tuningFields), {}),
    addresses: defaulted('addresses', count(1, MULTIADDR_COUNT_MAX), 1),
    circuitRelay: defaulted('circuit-relay', yes, isProduction),
    network: defaulted('network', form(linkFieldsOf(link)), link),
    disk: defaulted('disk', diskSpeed, defaultDisk),
    segments: defaulted('segments', optional(segmentSetup), undefined),
    turnUs: defaulted('turn', period, TURN_US_DEFAULT),
    clocks: defaulted('clocks', perNode(nodeName, clock), {}),
    slowness: defaulted('slowness', perNode(nodeName, count(1, SLOWNESS_MAX)), {}),
    zones: defaulted('zones', perNode(nodeName, form(zoneFields, 'zone')), {}),
    rttUs: defaulted('rtt', optional(roundTrip), undefined),
    probesEveryUs: defaulted('probes', optional(probeInterval), undefined),
    clients: defaulted('clients', optional(clientLoad(keys)), undefined),
    store: defaulted('store', optional(storeLoad), undefined),
    alike: defaulted('alike', optional(alike), undefined),
    longPauseUs: defaulted('long-pause', optional(period), undefined),
    late: defaulted('late', listOf(nodeName, 0, NODES_MAX), []),
    joiners: defaulted('joiners', listOf(nodeName, 0, NODES_MAX), [])
  }
}

/**
 * Reads a scenario file. Reports all errors together, repairs nothing, and never throws.
 * @param file the file's path. If the text contains no name for the scenario, the name is taken from this path
 */
export function readScenario(
  source: string,
  file: string
): { readonly scenario: Scenario } | { readonly errors: readonly ScenarioError[] } {
  const { report, errors } = collectErrors()
  const root = readTree(source, report)
  if (root?.kind === 'nothing') report(root.at, 'the scenario is empty; give at least one key, such as "clients: 50/s"')
  const scenario = root === undefined ? undefined : readRoot(root, file, report)
  return scenario === undefined || errors().length > 0 ? { errors: errors() } : { scenario }
}

function readRoot(root: Located, file: string, report: Report): Scenario | undefined {
  const mapping = new YamlMappingReader('', root, report)
  // If `nodes` or `partitions` is invalid, its maximum is used instead, so that one mistake does not make other values
  // look invalid.
  const loose: Context = { report, nodes: NODES_MAX, partitions: PARTITIONS_MAX, hasIt: false }
  const isProduction = mapping.read(sizeFields.isProduction, loose)?.value
  const nodes = mapping.read(sizeFields.nodes, loose)
  const partitions = mapping.read(sizeFields.partitions, loose)
  const steps = mapping.entry('steps')?.value ?? { kind: 'nothing', at: root.at }
  const context: Context = {
    ...loose,
    nodes: nodes?.value ?? NODES_MAX,
    partitions: Math.max(partitions?.value ?? PARTITIONS_MAX, scaledTo(steps))
  }
  const name = mapping.read(defaulted('name', text(1, NAME_SIZE_MAX), nameOf(file)), context)
  const about = mapping.read(defaulted('about', text(0, ABOUT_SIZE_MAX), ''), context)
  const seed = mapping.read(defaulted('seed', optional(text(1, NAME_SIZE_MAX)), undefined), context)?.value
  const setup = mapping.readAll(setupFieldsOf({ isProduction, partitions: partitions?.value ?? 1 }), context)
  const read = readSteps(steps, { ...context, domains: setup && domainsOf(Object.values(setup.value.zones)) })
  const duration = mapping.read(defaulted('duration', period, durationFor(read, context.nodes)), context)
  const expect = mapping.read(defaulted('expect', expectation, defaultExpectation), context)
  mapping.finish(context)
  if (nodes === undefined || partitions === undefined || name === undefined || about === undefined) return undefined
  if (setup === undefined || duration === undefined || expect === undefined) return undefined
  const { alike: starts, auto, circuitRelay, longPauseUs, rttUs, probesEveryUs, ...common } = setup.value
  const scenario: Scenario = {
    name: name.value,
    about: about.value,
    ...(isProduction && { isProduction }),
    nodes: nodes.value,
    partitions: partitions.value,
    ...common,
    ...(starts === undefined ? {} : { alike: starts }),
    ...(auto === undefined ? {} : { auto }),
    ...(circuitRelay === undefined ? {} : { circuitRelay }),
    ...(longPauseUs === undefined ? {} : { longPauseUs }),
    ...(rttUs === undefined ? {} : { rttUs }),
    ...(probesEveryUs === undefined ? {} : { probesEveryUs }),
    durationUs: duration.value,
    steps: read.map(({ step }) => step),
    expect: expect.value,
    ...(seed === undefined ? {} : { seed })
  }
  findContradictions(scenario, read, mapping, report)
  return scenario
}

/** The name of a scenario file without folder and extension: `figure-8` for `sim/scenarios/figure-8.yaml`. */
function nameOf(file: string): string {
  const name = file
    .slice(Math.max(file.lastIndexOf('/'), file.lastIndexOf('\\')) + 1)
    .replace(/\.ya?ml$/, '')
    .slice(0, NAME_SIZE_MAX)
  return name === '' ? 'scenario' : name
}

/** The default duration, which is long enough for every step and its effects. */
function durationFor(steps: readonly LocatedStep[], nodes: number): number {
  return Math.max(DURATION_US_MIN, ...steps.map(({ step }) => endOf(step, nodes) + AFTER_LAST_STEP_US))
}
