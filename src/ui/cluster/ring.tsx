import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import type { Json, Overview, OverviewPartition } from '../../health/index.ts'
import { formatList } from '../../health/words.ts'
import { useStore } from '../api/index.ts'
import { formatCount } from '../parts/index.ts'
import { colourOf } from './colours.ts'
import {
  angleOf,
  bucketAt,
  type Buckets,
  CENTRE_RADIUS,
  MARK_BAND,
  MASTER_BAND,
  middleOf,
  NUMBER_RADIUS,
  pointAt,
  sector,
  slaveBand
} from './geometry.ts'
import { recent } from './recent.tsx'

type Partition = Json<OverviewPartition>
type Role = 'master' | 'slave' | 'arriving' | 'down' | 'masterless'

/**
 * The ring shows partition numbers only up to this many partitions. `NAMED_COUNT_MAX` is the same limit for the names
 * of masters.
 */
const NUMBERED_COUNT_MAX = 32
const NAMED_COUNT_MAX = 16
/**
 * The highest partition count at which the ring is coloured by node. With more, the colours would blur to grey, so only
 * faults and the chosen node stand out.
 */
export const COLOURED_COUNT_MAX = 128
const LETTER_WIDTH = 7.5
/** The duration of the CSS animation `cluster-mark`. */
const MARK_MS = 6000
const MARK_COUNT_MAX = 4
const KEY_STEPS: Readonly<Record<string, number>> = {
  ArrowRight: 1,
  ArrowUp: 1,
  ArrowLeft: -1,
  ArrowDown: -1,
  PageUp: 16,
  PageDown: -16,
  Home: -Infinity,
  End: Infinity
}

export interface RingProps {
  readonly overview: Json<Overview>
  /** The node whose replicas stand out. */
  readonly chosenNode: string | undefined
}

/**
 * The key space as a ring: masters outside, slaves inside. For keyboards and screen readers it is a slider that goes
 * from partition to partition.
 */
export function Ring({ overview, chosenNode }: RingProps): JSX.Element {
  const { partitions } = overview
  const [position, setPosition] = useState<number>()
  const chosen = position === undefined ? undefined : partitions[Math.min(position, partitions.length - 1)]
  const bands = useMemo(() => renderBands(overview, chosenNode), [overview, chosenNode])
  const point = ({ currentTarget, clientX, clientY }: PointerEvent): void => {
    const { left, top, width } = (currentTarget as Element).getBoundingClientRect()
    const [x, y] = [clientX - left - width / 2, clientY - top - width / 2]
    const bucket = bucketAt(x, y)
    setPosition(
      Math.hypot(x, y) < (width * CENTRE_RADIUS) / 416
        ? undefined
        : partitions.find(({ buckets }) => bucket <= buckets.last)?.partition
    )
  }
  const step = (event: KeyboardEvent): void => {
    const by = KEY_STEPS[event.key]
    if (by === undefined) return
    event.preventDefault()
    setPosition(Math.max(0, Math.min(partitions.length - 1, (chosen?.partition ?? 0) + by)))
  }
  // If one node is the master of all partitions, the centre names it once, instead of each arc.
  const masters = new Set(partitions.map(({ master }) => master))
  const soleMaster = masters.size === 1 ? (partitions[0]?.master ?? undefined) : undefined
  const isNamed = soleMaster === undefined && partitions.length <= NAMED_COUNT_MAX
  const described = chosen ?? partitions[0]
  return (
    <div
      class="cluster-ring"
      role="slider"
      tabIndex={0}
      aria-label="Ring of partitions"
      aria-valuemin={0}
      aria-valuemax={partitions.length - 1}
      aria-valuenow={described?.partition}
      aria-valuetext={described === undefined ? undefined : linesOf(described).join(', ')}
      onPointerMove={point}
      onPointerDown={point}
      onPointerLeave={({ pointerType }) => {
        if (pointerType === 'mouse') setPosition(undefined)
      }}
      onKeyDown={step}
      onFocus={() => {
        setPosition(position ?? 0)
      }}
      onBlur={() => {
        setPosition(undefined)
      }}
    >
      <svg viewBox="-208 -208 416 416" aria-hidden="true">
        <pattern id="cluster-hatching" width="7" height="7" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
          <rect width="7" height="7" />
          <path d="M1 0v7" />
        </pattern>
        {bands}
        {partitions.length <= NUMBERED_COUNT_MAX &&
          partitions.map((partition) => <Labels key={partition.id} {...partition} isNamed={isNamed} />)}
        {chosen !== undefined && (
          <path class="chosen" d={sector(chosen.buckets, { inner: CENTRE_RADIUS, outer: MASTER_BAND.outer + 1 })} />
        )}
      </svg>
      <Marks />
      <div class="cluster-centre">{chosen === undefined ? summarize(partitions, soleMaster) : describe(chosen)}</div>
    </div>
  )
}

/**
 * The replicas that are drawn in the same style, as one SVG path. `name` is their node, or empty if there are several.
 */
interface Layer {
  readonly role: Role
  readonly name: string
  /** The bucket ranges to draw, by band of the ring: 0 for masters, and from 1 for slaves. */
  readonly segments: Buckets[][]
}

/**
 * Draws the ring's replicas with one SVG path for each `Layer`, so that 1,024 partitions need no more elements than 16.
 */
function renderBands({ partitions, members }: Json<Overview>, chosenNode: string | undefined): JSX.Element {
  const alive = new Set(members.filter(({ health }) => health === 'alive').map(({ name }) => name))
  const isDense = partitions.length > COLOURED_COUNT_MAX
  const layers = new Map<string, Layer>()
  const add = (role: Role, node: string, band: number, buckets: Buckets): void => {
    const name = isDense && node !== chosenNode ? '' : node
    const layer = layers.get(`${role} ${name}`) ?? { role, name, segments: [] }
    layers.set(`${role} ${name}`, layer)
    const segments = (layer.segments[band] ??= [])
    const before = segments.at(-1)
    if (isDense && before?.last === buckets.first - 1)
      segments[segments.length - 1] = { first: before.first, last: buckets.last }
    else segments.push(buckets)
  }
  for (const { buckets, master, slaves, arriving } of partitions) {
    add(master === null ? 'masterless' : 'master', master ?? '', 0, buckets)
    for (const [index, name] of slaves.entries()) add(alive.has(name) ? 'slave' : 'down', name, 1 + index, buckets)
    for (const [index, name] of arriving.entries()) add('arriving', name, 1 + slaves.length + index, buckets)
  }
  const slaveCount = Math.max(...[...layers.values()].map(({ segments }) => segments.length)) - 1
  const shapeOf = ({ segments }: Layer): string =>
    segments
      .flatMap((each, band) =>
        each.map((segment) => sector(segment, band === 0 ? MASTER_BAND : slaveBand(band - 1, slaveCount), !isDense))
      )
      .join('')
  return (
    <g class={isDense ? 'dense' : undefined}>
      {[...layers].map(([key, layer]) => {
        const { role, name } = layer
        const isFaded = chosenNode !== undefined && chosenNode !== name
        return (
          <path
            key={key}
            class={isFaded ? `${role} faded` : role}
            data-node={name}
            d={shapeOf(layer)}
            style={{ color: name && colourOf(name) }}
          />
        )
      })}
    </g>
  )
}

function Labels({ partition, buckets, master, isNamed }: Partition & { readonly isNamed: boolean }): JSX.Element {
  const angle = middleOf(buckets)
  const radius = (MASTER_BAND.inner + MASTER_BAND.outer) / 2
  const letterCountMax = Math.floor(
    Math.min(100, angleOf(buckets.last - buckets.first + 1) * radius - 8) / LETTER_WIDTH
  )
  const degrees = (angle * 180) / Math.PI + (Math.cos(angle) < 0 ? 180 : 0) // never upside down
  // The label of the partition's master. A long name is truncated at its start, because node names tend to differ at
  // the end.
  const isLong = master !== null && master.length > letterCountMax
  const name = isLong ? `…${master.slice(master.length + 1 - letterCountMax)}` : (master ?? 'no master')
  return (
    <>
      <text class="position" transform={`translate(${pointAt(NUMBER_RADIUS, angle)})`}>
        {partition}
      </text>
      {isNamed && letterCountMax >= 4 && (
        <text
          class={master === null ? 'name none' : 'name'}
          transform={`translate(${pointAt(radius, angle)}) rotate(${degrees})`}
        >
          {name}
        </text>
      )}
    </>
  )
}

/**
 * Draws fading arcs around the ring to highlight recently changed partitions. They are a separate SVG, so that the ring
 * itself is not redrawn.
 */
function Marks(): JSX.Element {
  const marked = useStore(recent)
    .filter(({ places, atMs }) => places.length > 0 && Date.now() - atMs < MARK_MS)
    .slice(0, MARK_COUNT_MAX)
    .reverse()
  return (
    <svg viewBox="-208 -208 416 416" aria-hidden="true">
      {marked.map(({ id, places }) => (
        <path key={id} class="cluster-mark" d={places.map((place) => sector(place, MARK_BAND)).join('')} />
      ))}
    </svg>
  )
}

function linesOf({ partition, master, slaves, arriving, term }: Partition): string[] {
  return [
    `Partition ${partition}`,
    master === null ? 'no master' : `master ${master}`,
    ...(slaves.length === 0 ? [] : [`${slaves.length === 1 ? 'slave' : 'slaves'} ${formatList(slaves)}`]),
    ...(arriving.length === 0 ? [] : [`transferring to ${formatList(arriving)}`]),
    ...(term === null ? [] : [`term ${term}`])
  ]
}

const describe = (partition: Partition): JSX.Element[] =>
  linesOf(partition).map((line, at) => (at === 0 ? <strong>{line}</strong> : <small>{line}</small>))

function summarize(partitions: readonly Partition[], soleMaster: string | undefined): JSX.Element {
  const masterless = partitions.filter(({ master }) => master === null).length
  return (
    <>
      <span class="count">{formatCount(partitions.length)}</span>
      <span class="muted">{partitions.length === 1 ? 'partition' : 'partitions'}</span>
      {soleMaster !== undefined && <small>master {soleMaster}</small>}
      {masterless > 0 && <span class="badge critical">{formatCount(masterless)} without a master</span>}
    </>
  )
}
