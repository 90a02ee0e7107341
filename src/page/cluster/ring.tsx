import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import type { Json, Overview, OverviewPartition } from '../../overview/index.js'
import { listed } from '../../overview/words.js'
import { useStore } from '../api/index.js'
import { formatCount } from '../parts/index.js'
import { colourOf } from './colours.js'
import { angleOf, type Band, bucketAt, CENTRE_RADIUS, MARK_BAND, MASTER_BAND, middleOf, NUMBER_RADIUS, pointAt, sector, slaveBand } from './geometry.js'
import { recent } from './recent.js'

type Partition = Json<OverviewPartition>
type Role = 'master' | 'slave' | 'arriving' | 'down' | 'masterless'

/** With more partitions there is no room for their numbers, or for the names of their masters. */
const NUMBERED_COUNT_MAX = 32
const NAMED_COUNT_MAX = 16
const LETTER_WIDTH = 7.5
/** As long as the animation `cluster-mark`. */
const MARK_MS = 6000
const MARK_COUNT_MAX = 8
const KEY_STEPS: Readonly<Record<string, number>> = { ArrowRight: 1, ArrowUp: 1, ArrowLeft: -1, ArrowDown: -1, PageUp: 16, PageDown: -16, Home: -Infinity, End: Infinity }

interface RingProps {
  readonly overview: Json<Overview>
  /** The node whose replicas stand out. */
  readonly chosenNode: string | undefined
}

/** The key space as a ring: masters outside, slaves inside. For keyboards and screen readers it is a slider that goes from partition to partition. */
export function Ring ({ overview, chosenNode }: RingProps): JSX.Element {
  const { partitions } = overview
  const [position, setPosition] = useState<number>()
  const chosen = position === undefined ? undefined : partitions[Math.min(position, partitions.length - 1)]
  const bands = useMemo(() => bandsOf(overview, chosenNode), [overview, chosenNode])
  const point = ({ currentTarget, clientX, clientY }: PointerEvent): void => {
    const { left, top, width } = (currentTarget as Element).getBoundingClientRect()
    const [x, y] = [clientX - left - width / 2, clientY - top - width / 2]
    const bucket = bucketAt(x, y)
    setPosition(Math.hypot(x, y) < width * CENTRE_RADIUS / 416 ? undefined : partitions.find(({ buckets }) => bucket <= buckets.last)?.partition)
  }
  const step = (event: KeyboardEvent): void => {
    const by = KEY_STEPS[event.key]
    if (by === undefined) return
    event.preventDefault()
    setPosition(Math.max(0, Math.min(partitions.length - 1, (chosen?.partition ?? 0) + by)))
  }
  const described = chosen ?? partitions[0]
  return (
    <div
      class='cluster-ring' role='slider' tabIndex={0} aria-label='Ring of partitions' aria-valuemin={0} aria-valuemax={partitions.length - 1}
      aria-valuenow={described?.partition} aria-valuetext={described === undefined ? undefined : linesOf(described).join(', ')}
      onPointerMove={point} onPointerDown={point} onPointerLeave={({ pointerType }) => { if (pointerType === 'mouse') setPosition(undefined) }}
      onKeyDown={step} onFocus={() => { setPosition(position ?? 0) }} onBlur={() => { setPosition(undefined) }}
    >
      <svg viewBox='-208 -208 416 416' aria-hidden='true'>
        <pattern id='cluster-hatching' width='7' height='7' patternUnits='userSpaceOnUse' patternTransform='rotate(45)'><rect width='7' height='7' /><path d='M1 0v7' /></pattern>
        {bands}
        {partitions.length <= NUMBERED_COUNT_MAX && partitions.map((partition) => <Labels key={partition.id} partition={partition} isNamed={partitions.length <= NAMED_COUNT_MAX} />)}
        {chosen !== undefined && <path class='chosen' d={sector(chosen.buckets, { inner: CENTRE_RADIUS, outer: MASTER_BAND.outer + 1 })} />}
      </svg>
      <Marks />
      <Centre partitions={partitions} chosen={chosen} />
    </div>
  )
}

/** One path for each node and role, so that 1,024 partitions need no more elements than 16. */
function bandsOf ({ partitions, members }: Json<Overview>, chosenNode: string | undefined): JSX.Element {
  const alive = new Set(members.filter(({ health }) => health === 'alive').map(({ name }) => name))
  const innerCount = Math.max(...partitions.map(({ slaves, arriving }) => slaves.length + arriving.length))
  const paths = new Map<string, { role: Role, name: string, shape: string }>()
  for (const { buckets, master, slaves, arriving } of partitions) {
    const add = (role: Role, name: string, band: Band): void => {
      const path = paths.get(`${role} ${name}`) ?? { role, name, shape: '' }
      path.shape += sector(buckets, band)
      paths.set(`${role} ${name}`, path)
    }
    add(master === null ? 'masterless' : 'master', master ?? '', MASTER_BAND)
    for (const [index, name] of slaves.entries()) add(alive.has(name) ? 'slave' : 'down', name, slaveBand(index, innerCount))
    for (const [index, name] of arriving.entries()) add('arriving', name, slaveBand(slaves.length + index, innerCount))
  }
  return (
    <g>
      {[...paths].map(([key, { role, name, shape }]) => (
        <path key={key} class={chosenNode === undefined || chosenNode === name ? role : `${role} faded`} data-node={name} d={shape} style={{ color: name && colourOf(name) }} />
      ))}
    </g>
  )
}

function Labels ({ partition: { partition, buckets, master }, isNamed }: { readonly partition: Partition, readonly isNamed: boolean }): JSX.Element {
  const angle = middleOf(buckets)
  const radius = (MASTER_BAND.inner + MASTER_BAND.outer) / 2
  const room = Math.floor(Math.min(100, angleOf(buckets.last - buckets.first + 1) * radius - 8) / LETTER_WIDTH)
  const degrees = angle * 180 / Math.PI + (Math.cos(angle) < 0 ? 180 : 0) // never upside down
  // The names in a cluster tend to differ at their ends.
  const name = master === null ? 'no master' : master.length > room ? `…${master.slice(master.length + 1 - room)}` : master
  return (
    <>
      <text class='position' transform={`translate(${pointAt(NUMBER_RADIUS, angle)})`}>{partition}</text>
      {isNamed && room >= 4 && <text class={master === null ? 'name none' : 'name'} transform={`translate(${pointAt(radius, angle)}) rotate(${degrees})`}>{name}</text>}
    </>
  )
}

/** Arcs that fade, outside the partitions that have just changed. Each is a picture of its own, which the browser fades without drawing the ring again. */
function Marks (): JSX.Element {
  const marked = useStore(recent).filter(({ places, atMs }) => places.length > 0 && Date.now() - atMs < MARK_MS).slice(0, MARK_COUNT_MAX).reverse()
  return (
    <>
      {marked.map(({ id, tone, places }) => (
        <svg key={id} class={`cluster-mark ${tone}`} viewBox='-208 -208 416 416' aria-hidden='true'><path d={places.map((place) => sector(place, MARK_BAND)).join('')} /></svg>
      ))}
    </>
  )
}

function linesOf ({ partition, master, slaves, arriving, term }: Partition): string[] {
  return [
    `Partition ${partition}`,
    master === null ? 'no master' : `master ${master}`,
    ...slaves.length === 0 ? [] : [`${slaves.length === 1 ? 'slave' : 'slaves'} ${listed(slaves)}`],
    ...arriving.length === 0 ? [] : [`copying to ${listed(arriving)}`],
    ...term === null ? [] : [`term ${term}`]
  ]
}

function Centre ({ partitions, chosen }: { readonly partitions: readonly Partition[], readonly chosen: Partition | undefined }): JSX.Element {
  if (chosen !== undefined) {
    const [title, ...lines] = linesOf(chosen)
    return <div class='cluster-centre'><strong>{title}</strong>{lines.map((line) => <small>{line}</small>)}</div>
  }
  const masterless = partitions.filter(({ master }) => master === null).length
  return (
    <div class='cluster-centre'>
      <span class='count'>{formatCount(partitions.length)}</span>
      <span class='muted'>{partitions.length === 1 ? 'partition' : 'partitions'}</span>
      {masterless > 0 && <span class='badge critical'>{formatCount(masterless)} without a master</span>}
    </div>
  )
}
