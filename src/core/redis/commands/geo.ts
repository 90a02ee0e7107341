/** The commands on geospatial indexes: sorted sets whose scores are positions (`../types/geohash.ts`). */
import type { ByteString } from '../../../../protocols/kv/index.ts'
import { CommandError, SYNTAX } from '../errors.ts'
import { NO_ARRAY } from '../reply.ts'
import type { Reply } from '../reply.ts'
import {
  coverShape,
  decodePosition,
  encodePosition,
  formatGeohash,
  isWithin,
  LATITUDE_MAX,
  LONGITUDE_MAX,
  measureDistance
} from '../types/geohash.ts'
import type { Position, Shape } from '../types/geohash.ts'
import type { SortedSet } from '../types/sorted-set.ts'
import { COST } from '../work-meter.ts'
import { integer, parseDouble, word } from './arguments.ts'
import { readCommand, writeCommand } from './command.ts'
import type { Args, Command, Context } from './command.ts'
import { formatDouble } from './double.ts'
import { sortedSetAt, storeScored } from './sorted-set-ranges.ts'
import { addMembers } from './sorted-sets.ts'

const METRES_BY_UNIT = new Map(Object.entries({ m: 1, km: 1000, ft: 0.3048, mi: 1609.34 }))
/** The options of all searches, with the number of arguments that each takes. */
const COMMON_OPTIONS = { withdist: 0, withhash: 0, withcoord: 0, any: 0, asc: 0, desc: 0, count: 1 }
const AREA_OPTIONS = { frommember: 1, fromlonlat: 2, byradius: 2, bybox: 3 }
const EXCLUDED_BY: Readonly<Record<string, string>> = {
  frommember: 'fromlonlat',
  fromlonlat: 'frommember',
  byradius: 'bybox',
  bybox: 'byradius'
}

interface Search {
  readonly set: SortedSet
  /** The names of the options that were given. */
  readonly given: Set<string>
  /** The centre of the search. Stays undefined if it is given as a member, and the key does not exist. */
  centre?: Position
  shape?: Shape
  unitMetres: number
  direction?: 1 | -1
  count: number
  target?: ByteString | undefined
  storesDistance?: boolean
}

interface Match {
  readonly rank: number
  readonly score: number
  /** The distance from the centre of the search, in the unit that the command specifies. */
  readonly distance: number
}

function parseNumber(arg: ByteString | undefined, error = 'ERR value is not a valid float'): number {
  const number = parseDouble(arg ?? '')
  if (number === undefined) throw new CommandError(error)
  return number
}

function parsePosition(args: Args): Position {
  const position = [parseNumber(args[0]), parseNumber(args[1])] as const
  if (Math.abs(position[0]) <= LONGITUDE_MAX && Math.abs(position[1]) <= LATITUDE_MAX) return position
  const shown = position.map((degrees) => (Number.isFinite(degrees) ? degrees.toFixed(6) : formatDouble(degrees)))
  throw new CommandError(`ERR invalid longitude,latitude pair ${shown.join(',')}`)
}

function parseUnit(arg: ByteString | undefined): number {
  const metres = METRES_BY_UNIT.get(word(arg))
  if (metres === undefined) throw new CommandError('ERR unsupported unit provided. please use M, KM, FT, MI')
  return metres
}

function positionOf(set: SortedSet, member: ByteString): Position | undefined {
  const score = set.scoreOf(member)
  return score === undefined ? undefined : decodePosition(score)
}

const positionReply = (position: Position): Reply[] =>
  position.map((degrees) => ({ kind: 'double', text: degrees.toFixed(17).replace(/\.?0+$/, '') }))

function addPositions(key: ByteString, args: Args, context: Context): Reply {
  const words: ByteString[] = []
  let at = 1
  while (['nx', 'xx', 'ch'].includes(word(args[at]))) words.push(word(args[at++]))
  if ((args.length - at) % 3 !== 0 || (words.includes('nx') && words.includes('xx'))) throw new CommandError(SYNTAX)
  for (; at < args.length; at += 3)
    words.push(String(encodePosition(parsePosition(args.slice(at, at + 2)))), args[at + 2]!)
  return addMembers(key, words, context)
}

function getDistance(key: ByteString, args: Args, context: Context): Reply {
  if (args.length > 4) throw new CommandError(SYNTAX)
  const [unitMetres, set] = [parseUnit(args[3] ?? 'm'), sortedSetAt(key, context)]
  const [from, to] = [positionOf(set, args[1]!), positionOf(set, args[2]!)]
  return from && to ? (measureDistance(from, to) / unitMetres).toFixed(4) : null
}

const beginSearch = (key: ByteString, context: Context): Search => ({
  set: sortedSetAt(key, context),
  given: new Set(),
  unitMetres: 1,
  count: Infinity
})

function applyOption(search: Search, option: string, values: Args): void {
  search.given.add(option)
  if (option === 'asc' || option === 'desc') search.direction = option === 'asc' ? 1 : -1
  else if (option === 'count') {
    search.count = integer(values[0])
    if (search.count <= 0) throw new CommandError('ERR COUNT must be > 0')
  } else if (option === 'store' || option === 'storedist') {
    search.target = values[0] ?? search.target
    search.storesDistance = option === 'storedist'
  } else if (option === 'fromlonlat') search.centre = parsePosition(values)
  else if (option === 'frommember' && search.set.size > 0) {
    const centre = positionOf(search.set, values[0]!)
    if (centre === undefined) throw new CommandError('ERR could not decode requested zset member')
    search.centre = centre
  } else if (option === 'byradius') {
    const radius = parseNumber(values[0], 'ERR need numeric radius')
    if (radius < 0) throw new CommandError('ERR radius cannot be negative')
    search.unitMetres = parseUnit(values[1])
    search.shape = { radius: radius * search.unitMetres }
  } else if (option === 'bybox') {
    const width = parseNumber(values[0], 'ERR need numeric width')
    const height = parseNumber(values[1], 'ERR need numeric height')
    if (width < 0 || height < 0) throw new CommandError('ERR height or width cannot be negative')
    search.unitMetres = parseUnit(values[2])
    search.shape = { width: width * search.unitMetres, height: height * search.unitMetres }
  }
}

/** @param own the command's options besides the common ones, with the number of arguments that each takes */
function applyOptions(search: Search, args: Args, own: Readonly<Record<string, number>>): void {
  const counts: Readonly<Record<string, number>> = { ...COMMON_OPTIONS, ...own }
  for (let at = 0; at < args.length;) {
    const option = word(args[at++])
    const count = Object.hasOwn(counts, option) ? counts[option]! : Infinity
    if (at + count > args.length || search.given.has(EXCLUDED_BY[option] ?? '')) throw new CommandError(SYNTAX)
    applyOption(search, option, args.slice(at, (at += count)))
  }
  if (search.target !== undefined && hasExtras(search))
    throw new CommandError(
      `ERR ${'store' in own ? 'STORE option in GEORADIUS' : 'GEOSEARCHSTORE'} is not compatible with WITHDIST, WITHHASH and WITHCOORD options`
    )
}

const hasExtras = ({ given }: Search): boolean =>
  given.has('withdist') || given.has('withhash') || given.has('withcoord')

function findMatches({ set, given, centre, shape, unitMetres, direction, count }: Search, { keys }: Context): Match[] {
  if (centre === undefined || shape === undefined) return []
  const matches: Match[] = []
  const enough = given.has('any') ? count : Infinity
  for (const [from, to] of coverShape(centre, shape)) {
    const end = set.rankOfScore(to, false)
    for (let rank = set.rankOfScore(from, false); rank < end && matches.length < enough; rank++) {
      keys.work.spend(1)
      const score = set.scoreAt(rank)
      const position = decodePosition(score)
      if (isWithin(centre, shape, position))
        matches.push({ rank, score, distance: measureDistance(centre, position) / unitMetres })
    }
  }
  const sign = direction ?? (given.has('count') && !given.has('any') ? 1 : undefined)
  if (sign === undefined) return matches
  keys.work.spendOnSort(matches.length, COST.item)
  return matches.sort((left, right) => sign * (left.distance - right.distance)).slice(0, count)
}

function runSearch(search: Search, context: Context): Reply {
  const { set, given, target, storesDistance = false } = search
  if (given.has('any') && !given.has('count')) throw new CommandError('ERR the ANY argument requires COUNT argument')
  const matches = findMatches(search, context)
  if (target !== undefined) {
    const members = matches.map(
      ({ rank, score, distance }) => [set.memberAt(rank), storesDistance ? distance : score] as const
    )
    return storeScored(target, members, context)
  }
  if (!hasExtras(search)) return matches.map(({ rank }) => set.memberAt(rank))
  return matches.map(({ rank, score, distance }) => {
    context.keys.work.spend(COST.command)
    return [
      set.memberAt(rank),
      ...(given.has('withdist') ? [distance.toFixed(4)] : []),
      ...(given.has('withhash') ? [Math.trunc(score)] : []),
      ...(given.has('withcoord') ? [positionReply(decodePosition(score))] : [])
    ]
  })
}

/** Runs `GEOSEARCH`, or `GEOSEARCHSTORE` if `target` is given. */
function searchArea(key: ByteString, options: Args, context: Context, target?: ByteString): Reply {
  const search = { ...beginSearch(key, context), target }
  applyOptions(search, options, target === undefined ? AREA_OPTIONS : { ...AREA_OPTIONS, storedist: 0 })
  const name = target === undefined ? 'geosearch' : 'geosearchstore'
  if (!search.given.has('frommember') && !search.given.has('fromlonlat'))
    throw new CommandError(`ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for ${name}`)
  if (search.shape === undefined)
    throw new CommandError(`ERR exactly one of BYRADIUS and BYBOX can be specified for ${name}`)
  return runSearch(search, context)
}

const UNIT = 'M|KM|FT|MI'
const ORDER = '[ASC|DESC] [COUNT count [ANY]]'
const EXTRAS = '[WITHCOORD] [WITHDIST] [WITHHASH]'
const AREA = `FROMMEMBER member|FROMLONLAT longitude latitude BYRADIUS radius|BYBOX width height ${UNIT} ${ORDER}`

/** Declares `GEORADIUS` or `GEORADIUSBYMEMBER`, and its read-only variant. */
function radiusCommands(name: string, centreSyntax: string, centreOption: 'fromlonlat' | 'frommember'): Command[] {
  const radiusAt = 1 + AREA_OPTIONS[centreOption]
  const optionsAt = radiusAt + AREA_OPTIONS.byradius
  const run = (own: Readonly<Record<string, number>>) => (key: ByteString, args: Args, context: Context) => {
    const search = beginSearch(key, context)
    applyOption(search, centreOption, args.slice(1, radiusAt))
    if (search.centre !== undefined) applyOption(search, 'byradius', args.slice(radiusAt, optionsAt))
    applyOptions(search, args.slice(optionsAt), own)
    return runSearch(search, context)
  }
  const keys = (args: Args): Args => {
    const found = args.slice(0, 1)
    for (let at = optionsAt; at + 1 < args.length; at++)
      if (['store', 'storedist'].includes(word(args[at]))) found[1] = args[++at]!
    return found
  }
  const [syntax, arity] = [`key ${centreSyntax} radius ${UNIT} ${EXTRAS} ${ORDER}`, -1 - optionsAt]
  return [
    writeCommand(
      `${name} ${syntax} [STORE key|STOREDIST key]`,
      arity,
      'Returns or stores the members within a radius',
      run({ store: 1, storedist: 1 }),
      { keys, isPoll: (args) => keys(args).length === 1 }
    ),
    readCommand(`${name}_RO ${syntax}`, arity, 'Returns the members within a radius', run({}))
  ]
}

const lookupCommand = (name: string, what: string, format: (position: Position) => Reply, absent: Reply): Command =>
  readCommand(`${name} key [member ...]`, -2, `Returns the ${what} of members`, (key, args, context) => {
    const set = sortedSetAt(key, context)
    return args.slice(1).map((member) => {
      context.keys.work.spend(COST.command)
      const position = positionOf(set, member)
      return position === undefined ? absent : format(position)
    })
  })

export const GEO_COMMANDS: readonly Command[] = [
  writeCommand(
    'GEOADD key [NX|XX] [CH] longitude latitude member [longitude latitude member ...]',
    -5,
    'Adds members with their positions, or moves them',
    addPositions
  ),
  lookupCommand('GEOPOS', 'positions', positionReply, NO_ARRAY),
  lookupCommand('GEOHASH', 'geohashes', formatGeohash, null),
  readCommand(`GEODIST key member member [${UNIT}]`, -4, 'Returns the distance between two members', getDistance),
  readCommand(`GEOSEARCH key ${AREA} ${EXTRAS}`, -7, 'Returns the members in a circle or a box', (key, args, context) =>
    searchArea(key, args.slice(1), context)
  ),
  writeCommand(
    `GEOSEARCHSTORE destination source ${AREA} [STOREDIST]`,
    -8,
    'Stores the members in a circle or a box under another key',
    (target, args, context) => searchArea(args[1]!, args.slice(2), context, target),
    { keys: [1, 2, 1] }
  ),
  ...radiusCommands('GEORADIUS', 'longitude latitude', 'fromlonlat'),
  ...radiusCommands('GEORADIUSBYMEMBER', 'member', 'frommember')
]
