import { SYSTEM_PARTITION } from '../../src/base/index.ts'
import type { MapCommand } from '../../protocols/cluster/index.ts'
import { ACTION_NAMES, readAction, writeAction } from './action-forms.ts'
import { partition } from './check-forms.ts'
import { defaulted, YamlMappingReader, required, writeFields } from './form.ts'
import type { Fields } from './form.ts'
import { count, duration, oneOf, optional, PARTITIONS_MAX, writeDuration } from './kinds.ts'
import type { Context, Kind, Read } from './kinds.ts'
import { suggestAction } from './near-misses.ts'
import { quote } from './scenario-error.ts'
import type { Place } from './scenario-error.ts'
import { PHASE_EVENTS } from './scenario.ts'
import type { Step, TriggerEvent, When } from './scenario.ts'
import { domainsOf, nodeName } from './selector.ts'
import { describe } from './yaml-tree.ts'
import type { Located } from './yaml-tree.ts'

type On = When & { readonly kind: 'on' }

const STEPS_MAX = 10_000
const ID_MAX = 1_000_000
const NTH_MAX = 1_000_000
/** An ample time for a node to stop gracefully, and to become ready after its start. */
const RESTART_US = 1_000_000

/** The commands in a partition's own log that split it, or merge it with its neighbour. */
const SLICE_COMMANDS = ['split', 'seal', 'unseal', 'absorb'] as const
/** All kinds of commands that change the cluster map. If one is missing here, `satisfies` causes a compiler error. */
const MAP_COMMANDS = Object.keys({
  bind: 1,
  admit: 1,
  zone: 1,
  place: 1,
  leave: 1,
  lose: 1,
  replace: 1,
  stay: 1,
  remove: 1,
  recover: 1,
  raise: 1,
  scale: 1,
  cancel: 1,
  finish: 1,
  split: 1,
  seal: 1,
  'commit-merge': 1,
  unseal: 1,
  merged: 1,
  'load-script': 1,
  'flush-scripts': 1,
  'add-token': 1,
  'revoke-token': 1,
  'add-invite': 1,
  'cancel-invites': 1,
  'revoke-node': 1
} satisfies Record<MapCommand['kind'], 1>) as Array<MapCommand['kind']>

/** The events that a step can wait for. */
export const EVENTS: readonly TriggerEvent[] = [
  'started',
  'voted',
  'won',
  'deposed',
  'appended',
  'acknowledged',
  'committed',
  'installing',
  'installed',
  'write-succeeded',
  'promised',
  'bootstrapped',
  ...PHASE_EVENTS,
  ...SLICE_COMMANDS.flatMap(
    (command) => [`${command}-appended`, `${command}-committed`, `${command}-applied`] as const
  ),
  ...MAP_COMMANDS.flatMap((command) => [`map-${command}-appended`, `map-${command}-committed`] as const)
]

/** One of the scenario's partitions, or `system` for the system partition, which replicates the cluster map. */
const partitionOrSystem: Kind<number> = {
  read(located, name, context) {
    return located.kind === 'text' && located.text === 'system'
      ? { value: SYSTEM_PARTITION }
      : partition.read(located, name, context)
  },
  write: (value) => (value === SYSTEM_PARTITION ? 'system' : String(value))
}

const onFields: Fields<Omit<On, 'kind'>> = {
  event: required('on', oneOf(EVENTS)),
  partition: defaulted('partition', optional(partitionOrSystem), undefined),
  node: defaulted('node', optional(nodeName), undefined),
  nth: defaulted('nth', count(1, NTH_MAX), 1),
  fromUs: defaulted('from', duration, 0),
  delayUs: defaulted('delay', duration, 0)
}
const ON_KEYS = Object.values(onFields).map(({ key }) => key)
const at = required('at', duration)
const after = required('after', duration)
const WHEN_KEYS = [at.key, after.key, 'on']

/** A step and its position in the file. */
export interface LocatedStep {
  readonly step: Step
  readonly at: Place
}

/**
 * The highest number of partitions that any `scale` step requests. Every step is allowed to refer to partition ids
 * below this number.
 */
export function scaledTo(steps: Located): number {
  let greatest = 0
  for (const step of steps.kind === 'list' ? steps.items : []) {
    const scale = step.kind === 'mapping' ? step.entries.find(({ key }) => key === 'scale')?.value : undefined
    const partitions = scale?.kind === 'mapping' ? scale.entries.find(({ key }) => key === 'partitions')?.value : scale
    const count = partitions?.kind === 'text' ? Number(partitions.text) : 0
    if (count <= PARTITIONS_MAX) greatest = Math.max(greatest, count)
  }
  return greatest
}

/** Reads all steps. Invalid steps are reported and left out. */
export function readSteps(located: Located, context: Context): LocatedStep[] {
  if (located.kind === 'nothing') return []
  if (located.kind !== 'list' || located.items.length > STEPS_MAX) {
    context.report(located.at, `steps must be a list of at most ${STEPS_MAX}, found ${describe(located)}`)
    return []
  }
  const steps: LocatedStep[] = []
  const ids = new Set<number>()
  let followsNode = false
  let { domains } = context
  let previous: When | undefined = { kind: 'at', atUs: 0 }
  for (const [index, item] of located.items.entries()) {
    const mapping = new YamlMappingReader('step', item, context.report)
    const id = mapping.read(defaulted('id', count(0, ID_MAX), index + 1), context)
    const when: Read<When> = item.kind === 'mapping' ? readWhen(mapping, previous, context) : undefined
    const action: Read<Step['action']> =
      item.kind === 'mapping'
        ? readOnlyAction(mapping, { ...context, domains, hasIt: followsNode || when?.value.kind === 'on' })
        : undefined
    // An invalid step counts too, so that its mistake is reported only once.
    followsNode ||= action === undefined || 'node' in action.value
    if (action?.value.do === 'rezone') domains &&= [...domains, ...domainsOf([action.value])]
    previous = when?.value
    if (id !== undefined && ids.has(id.value))
      context.report(
        item.at,
        `another step has the id ${id.value}; a step without an id gets its position in the list as its id`
      )
    if (id !== undefined) ids.add(id.value)
    if (id !== undefined && when !== undefined && action !== undefined)
      steps.push({ step: { id: id.value, when: when.value, action: action.value }, at: item.at })
  }
  return steps
}

function readWhen(mapping: YamlMappingReader, previous: When | undefined, context: Context): Read<When> {
  const given = WHEN_KEYS.filter((key) => mapping.entry(key) !== undefined)
  const [key] = given
  if (key === undefined || given.length > 1) {
    context.report(
      mapping.located.at,
      `a step needs exactly one of at, after and on${key === undefined ? '' : `, found ${given.join(' and ')}`}`
    )
    return undefined
  }
  if (key === 'on') {
    const read = mapping.readAll(onFields, context)
    return read === undefined ? undefined : { value: { kind: 'on', ...read.value } }
  }
  for (const each of ON_KEYS) {
    const entry = mapping.entry(each)
    if (entry !== undefined && !isMeantAsCut(mapping, each))
      context.report(entry.keyAt, `${quote(each)} belongs to a step that waits for an event ("on")`)
  }
  const time = mapping.read(key === 'at' ? at : after, context)
  if (time === undefined) return undefined
  if (key === 'at') return { value: { kind: 'at', atUs: time.value } }
  // The time of the previous step is invalid, which has already been reported.
  if (previous === undefined) return undefined
  return {
    value:
      previous.kind === 'at'
        ? { kind: 'at', atUs: previous.atUs + time.value }
        : { ...previous, delayUs: previous.delayUs + time.value }
  }
}

/** In a step without an action, `partition` is meant as one. */
const isMeantAsCut = (mapping: YamlMappingReader, key: string): boolean =>
  key === 'partition' && mapping.keys().every((each) => ['id', at.key, after.key, key].includes(each))

function readOnlyAction(mapping: YamlMappingReader, context: Context): ReturnType<typeof readAction> {
  const known = ['id', ...WHEN_KEYS, ...ON_KEYS]
  const others = mapping.keys().filter((key) => !known.includes(key) || isMeantAsCut(mapping, key))
  const entries = others.flatMap((key) => mapping.entry(key) ?? [])
  const [first] = entries
  if (first === undefined) {
    context.report(mapping.located.at, 'a step needs an action: a key such as crash, cut or set')
    return undefined
  }
  for (const { key, keyAt } of entries) {
    if (!ACTION_NAMES.includes(key))
      context.report(keyAt, `there is no action ${quote(key)}${suggestAction(key, [...ACTION_NAMES, ...known])}`)
    else if (key !== first.key)
      context.report(
        keyAt,
        `a step has only one action, and this one has ${quote(first.key)}; make ${quote(key)} a separate step ("after: 0s")`
      )
  }
  return readAction(first.key, first.value, context)
}

/**
 * When a step and its effects end, in µs after the warm-up. For a step that waits for an event, this is the earliest
 * possible end.
 */
export function endOf({ when, action }: Step, nodes: number): number {
  const begunUs = when.kind === 'at' ? when.atUs : when.fromUs + when.delayUs
  if (action.do === 'check') return begunUs + ('withinUs' in action.check ? action.check.withinUs : 0)
  if (action.do === 'restart') return begunUs + nodes * (action.downUs + RESTART_US)
  const lastsUs =
    'forUs' in action
      ? action.forUs
      : 'timeoutUs' in action
        ? action.timeoutUs
        : 'restartUs' in action
          ? action.restartUs
          : 0
  return begunUs + (lastsUs ?? 0)
}

/** Returns the lines of a step in a scenario file, without indentation. */
export function writeStep({ id, when, action }: Step, index: number): string[] {
  const whenLines =
    when.kind === 'at'
      ? [`at: ${writeDuration(when.atUs)}`]
      : writeFields<Omit<On, 'kind'>>(onFields, when).map(([key, text]) => `${key}: ${text}`)
  return [...(id === index + 1 ? [] : [`id: ${id}`]), ...whenLines, writeAction(action)]
}
