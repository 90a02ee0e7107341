import type { ChannelName } from '../../src/ports/index.ts'
import { PARTITION_REPLICA_COUNT_MAX } from '../../protocols/index.ts'
import { NAME_FAULTS } from '../network/name-server.ts'
import { check } from './check-forms.ts'
import { DETECTABLE_CORRUPTIONS, DEPLOY_ORDERS, DEPLOY_STOPS, FORGERIES } from './faults.ts'
import { defaulted, form, YamlMappingReader, required, withoutDefaults, writeFields, writeFlow } from './form.ts'
import {
  count,
  duration,
  listOf,
  mapped,
  oneOf,
  optional,
  partitionCount,
  period,
  ppm,
  rate,
  text,
  yesNo
} from './kinds.ts'
import type { Context, Kind, Read } from './kinds.ts'
import type { Action, CrashLoss, DiskFault, NodeSelector } from './actions.ts'
import { nodeName, selector, selectorOrAll } from './selector.ts'
import { linkFields, zoneFields } from './setup-forms.ts'
import { describe } from './yaml-tree.ts'
import type { Located } from './yaml-tree.ts'

type ActionOf<Name extends Action['do']> = Omit<Extract<Action, { readonly do: Name }>, 'do'>

const NODES_MAX = 16
const NON_MEMBERS_MAX = 100
const GENERATIONS_MAX = 10
const COLD_KEYS_MAX = 10_000
const CALLS_MAX = 32
const FACTOR_MAX = 1_000_000
const NAME_SIZE_MAX = 100
const VALUE_SIZE_MAX = 65_536
const REQUEST_TIMEOUT_US = 5_000_000
/** About as long as a real process takes to start. */
const DOWN_US = 1_000_000
const INVITE_TTL_US = 600_000_000

const CHANNELS: readonly ChannelName[] = ['cluster', 'membership', 'replication', 'kv', 'pubsub']
const LOSSES: readonly CrashLoss[] = ['everything', 'tail', 'subset', 'nothing']
const DIRECTIONS: ReadonlyArray<(Action & { readonly do: 'isolate' })['direction']> = ['both', 'in', 'out']
const CONSISTENCIES: ReadonlyArray<(Action & { readonly do: 'get' })['consistency']> = ['linearizable', 'local']
const FAULTS: readonly DiskFault[] = [
  'stall',
  'slow',
  'full',
  'out-of-space',
  'fsync-error',
  'fsync-error-lands',
  'read-error',
  'bit-rot-log',
  'bit-rot-data',
  'bit-rot-meta',
  'lies'
]

/** Reads and writes a list of node selectors in a scenario file. A single selector is accepted in place of a list. */
const selectors: Kind<readonly NodeSelector[]> = {
  read(located, name, context) {
    const list: Located = located.kind === 'text' ? { kind: 'list', at: located.at, items: [located] } : located
    return listOf(selector, 0, NODES_MAX).read(list, name, context)
  },
  write: (nodes) => listOf(selector, 0, NODES_MAX).write(nodes)
}

const node = required('node', selector)
const call = form({
  command: required('command', text(1, VALUE_SIZE_MAX)),
  reply: required('reply', text(0, VALUE_SIZE_MAX))
})
const imageName = text(1, NAME_SIZE_MAX)
const groups = required('groups', listOf(selectors, 1, NODES_MAX))
const forEver = defaulted('for', optional(period), undefined)
const loses = defaulted('loses', oneOf(LOSSES), 'tail')
const restart = defaulted('restart', optional(duration), undefined)
const from = required('from', selector)
const to = required('to', selector)
const channel = defaulted('channel', oneOf(CHANNELS), 'replication')
const key = required('key', text(1, 1024))
const through = defaulted('through', selector, 'any running')
const request = {
  through,
  timeoutUs: defaulted('timeout', period, REQUEST_TIMEOUT_US),
  response: defaulted('answer', optional(text(1, VALUE_SIZE_MAX)), undefined)
}
const replaced = defaulted('replaced', optional(duration), undefined)
const token = form({ name: required('name', text(1, NAME_SIZE_MAX)), through }, 'name')
const onlyNode = form({ node }, 'node')

/** An action without arguments. */
const nothing: Kind<object> = {
  read(located, name, { report }) {
    if (located.kind === 'nothing' || (located.kind === 'mapping' && located.entries.length === 0)) return { value: {} }
    report(located.at, `${name} takes nothing, found ${describe(located)}`)
    return undefined
  },
  write: () => ''
}

const linkEnds = {
  from: defaulted('from', selectorOrAll, 'all'),
  to: defaulted('to', selectorOrAll, 'all'),
  forUs: forEver
}

/** The arguments of `link`: which links to change, and their new options. */
const link: Kind<ActionOf<'link'>> = {
  read(located, name, context) {
    const mapping = new YamlMappingReader(name, located, context.report)
    const ends = mapping.readAll(linkEnds, context)
    const set = mapping.readSome(linkFields, context)
    mapping.finish(context)
    if (set !== undefined && Object.keys(set.value).length === 0) {
      context.report(
        located.at,
        `${name} changes nothing; give at least one of ${Object.values(linkFields)
          .map(({ key }) => key)
          .join(', ')}`
      )
      return undefined
    }
    return ends === undefined || set === undefined ? undefined : { value: { ...ends.value, set: set.value } }
  },
  write: ({ set, ...ends }) =>
    writeFlow([...writeFields(linkEnds, ends), ...writeFields(withoutDefaults(linkFields), set)])
}

const checkNow: Kind<ActionOf<'check'>> = mapped(
  check,
  (written) => ({ check: written }),
  (action) => action.check
)

/** For each action: how its arguments are written in a scenario file. */
const FORMS: { readonly [Name in Action['do']]: Kind<ActionOf<Name>> } = {
  crash: form({ node, loses, restartUs: restart, effects: defaulted('effects', count(0, FACTOR_MAX), 0) }, 'node'),
  'crash-all': form({ loses, restartUs: restart }),
  start: onlyNode,
  'start-all': nothing,
  stop: onlyNode,
  restart: form({ nodes: required('node', selectorOrAll), downUs: defaulted('down', duration, DOWN_US) }, 'node'),
  wipe: onlyNode,
  lose: form({ node, replacedUs: replaced, declaredUs: defaulted('declared', optional(duration), undefined) }, 'node'),
  pause: form({ node, forUs: required('for', period) }),
  slow: form({ node, factor: required('factor', count(1, FACTOR_MAX)), forUs: required('for', period) }),
  'clock-jump': form({ node, byUs: required('by', period) }),
  'clock-drift': form({ node, ppm: required('drift', ppm) }),
  'wall-clock': form(
    { node, aheadUs: defaulted('ahead', duration, 0), behindUs: defaulted('behind', duration, 0) },
    'node'
  ),
  upgrade: onlyNode,
  cut: form({ groups }, 'groups'),
  'cut-one-way': form({ from: required('from', selectors), to: required('to', selectors) }),
  isolate: form({ node, direction: defaulted('direction', oneOf(DIRECTIONS), 'both') }, 'node'),
  bridge: onlyNode,
  ring: nothing,
  chain: nothing,
  star: onlyNode,
  flap: form({ groups, everyUs: required('every', period), forUs: required('for', period) }),
  heal: nothing,
  homes: form({ groups: required('groups', listOf(selectors, 0, NODES_MAX)) }, 'groups'),
  readdress: onlyNode,
  name: form({ lists: defaulted('lists', selectors, []), deadCount: defaulted('dead', count(0, NODES_MAX), 0) }),
  'name-server': form({ fault: required('fault', oneOf(NAME_FAULTS)), forUs: required('for', period) }),
  link: link,
  reset: form({ from, to }),
  'forget-flows': form({ from, to }),
  'half-open': form({ from, to, forUs: required('for', period) }),
  'lose-frames': form({ to, channel, forUs: required('for', period) }),
  replay: form({ from, to, channel, forUs: required('for', period), delayUs: required('delay', duration) }),
  garble: form({ from, to, channel }),
  rumour: form({
    from,
    to,
    about: required('about', selector),
    says: required('says', oneOf(['alive', 'suspect', 'dead', 'left']))
  }),
  'without-replicas': form({
    count: defaulted('count', count(1, NON_MEMBERS_MAX), 1),
    lifeUs: required('life', period)
  }),
  deploy: form({
    order: required('order', oneOf(DEPLOY_ORDERS)),
    stop: defaulted('stop', oneOf(DEPLOY_STOPS), 'graceful'),
    drainUs: defaulted('drain', duration, 0),
    generations: defaulted('generations', count(1, GENERATIONS_MAX), 1)
  }),
  'list-append': form({ operationsPerSecond: required('rate', rate) }, 'rate'),
  recover: form({ lost: required('lost', selectors) }, 'lost'),
  pipelines: form({ operationsPerSecond: required('rate', rate) }, 'rate'),
  'job-queue': form({ operationsPerSecond: required('rate', rate) }, 'rate'),
  pubsub: form({ operationsPerSecond: required('rate', rate) }, 'rate'),
  'non-members': form({
    node,
    count: defaulted('count', count(1, NON_MEMBERS_MAX), 1),
    forUs: required('for', period)
  }),
  disk: form({
    node,
    fault: required('fault', oneOf(FAULTS)),
    forUs: forEver,
    factor: defaulted('factor', optional(count(1, FACTOR_MAX)), undefined),
    ifSpared: defaulted('if-spared', yesNo, false)
  }),
  'cold-keys': form({ count: required('count', count(1, COLD_KEYS_MAX)) }, 'count'),
  damage: form({
    node,
    kind: required('kind', oneOf([...DETECTABLE_CORRUPTIONS, ...FORGERIES, 'every-replica', 'no-majority'])),
    key: defaulted('key', optional(key.kind), undefined)
  }),
  image: form({ node, as: required('as', imageName) }),
  restore: form({ node, from: required('from', imageName) }),
  copy: form({ node, from: defaulted('from', optional(imageName), undefined) }, 'node'),
  scale: form({ partitions: required('partitions', partitionCount), through }, 'partitions'),
  edit: form({
    node,
    like: defaulted('like', optional(selector), undefined),
    partitions: defaulted('partitions', optional(partitionCount), undefined),
    replicas: defaulted('replicas', optional(count(1, PARTITION_REPLICA_COUNT_MAX)), undefined),
    groups: defaulted(
      'groups',
      optional(listOf(listOf(nodeName, 1, PARTITION_REPLICA_COUNT_MAX), 1, NODES_MAX)),
      undefined
    )
  }),
  rezone: form({ node, ...zoneFields }, 'node'),
  'cancel-plan': form({ through }, 'through'),
  leave: form({ node, through }, 'node'),
  invite: form(
    { nodes: defaulted('nodes', selectors, []), ttlUs: defaulted('ttl', period, INVITE_TTL_US), through },
    'nodes'
  ),
  'cancel-invites': form({ through }, 'through'),
  revoke: form({ node, stubborn: defaulted('stubborn', yesNo, false), replacedUs: replaced }, 'node'),
  'add-token': token,
  'revoke-token': token,
  set: form({ key, value: required('value', text(0, VALUE_SIZE_MAX)), ...request }),
  delete: form({ key, ...request }, 'key'),
  get: form({ key, ...request, consistency: defaulted('consistency', oneOf(CONSISTENCIES), 'linearizable') }, 'key'),
  batch: form({ tag: required('tag', key.kind), through, calls: required('calls', listOf(call, 1, CALLS_MAX)) }),
  check: checkNow
}

/** The names of all actions. A step contains one of them as a key. */
export const ACTION_NAMES: readonly string[] = Object.keys(FORMS)

const isActionName = (name: string): name is Action['do'] => Object.hasOwn(FORMS, name)

/** Reads an action: `name` is its key in the step, and `located` the value of the key. */
export function readAction(name: string, located: Located, context: Context): Read<Action> {
  if (!isActionName(name)) return undefined
  const read: Read<object> = FORMS[name].read(located, name, context)
  // The cast is safe: the action's parser in `FORMS` has read all its properties except `do`.
  return read === undefined ? undefined : { value: { do: name, ...read.value } as Action }
}

/** Writes an action as one line of a scenario file, such as `crash: master of 0`. */
export function writeAction({ do: name, ...rest }: Action): string {
  const kind: Kind<unknown> = FORMS[name]
  const written = kind.write(rest)
  return written === '' || written === '{}' ? `${name}:` : `${name}: ${written}`
}
