/**
 * The geometry of the ring diagram, which shows the partitions as ranges of buckets. The centre is at 0, 0; bucket 0
 * begins at the top, and the buckets go clockwise.
 */

const BUCKET_COUNT = 1024

export interface Buckets {
  readonly first: number
  readonly last: number
}

/** The radii between which a ring is drawn. */
export interface Band {
  readonly inner: number
  readonly outer: number
}

export const MASTER_BAND: Band = { inner: 142, outer: 178 }
export const MARK_BAND: Band = { inner: 181, outer: 185 }
export const NUMBER_RADIUS = 195
/**
 * The radius of the empty centre of the cluster's ring diagram. The slaves are drawn in concentric bands between this
 * radius and the masters' band.
 */
export const CENTRE_RADIUS = 106
const SLAVE_WIDTH_MAX = 15

/**
 * The inner and outer radius of the band in which the ring diagram draws a partition's slave number `index`, counted
 * inwards. `count` is the most slaves that any partition has.
 */
export function slaveBand(index: number, count: number): Band {
  const width = Math.min(SLAVE_WIDTH_MAX, (MASTER_BAND.inner - CENTRE_RADIUS) / count)
  const outer = MASTER_BAND.inner - index * width
  return { inner: outer - width, outer: outer - width / 5 }
}

/** A bucket's angle on the ring, in radians. */
export const angleOf = (bucket: number): number => (bucket / BUCKET_COUNT) * 2 * Math.PI
export const middleOf = ({ first, last }: Buckets): number => angleOf((first + last + 1) / 2)

export const bucketAt = (x: number, y: number): number =>
  Math.floor(((Math.atan2(x, -y) / (2 * Math.PI) + 1) % 1) * BUCKET_COUNT)

export const pointAt = (radius: number, angle: number): string =>
  `${Math.round(radius * Math.sin(angle) * 100) / 100} ${Math.round(-radius * Math.cos(angle) * 100) / 100}`

/**
 * The SVG path of the part of a ring (between the radii `inner` and `outer`) that shows the buckets `first` to `last`.
 * Wide sectors leave a gap to their neighbours.
 */
export function sector({ first, last }: Buckets, { inner, outer }: Band, hasGaps = true): string {
  const size = last - first + 1
  const gap = !hasGaps || size < 8 ? 0.05 : size < 32 ? 0.6 : 1.5 // never 0: an arc cannot end where it begins
  const from = (radius: number): string => pointAt(radius, angleOf(first) + gap / radius)
  const to = (radius: number): string => pointAt(radius, angleOf(last + 1) - gap / radius)
  if (size <= 4) return `M${from(outer)}L${to(outer)} ${to(inner)} ${from(inner)}Z` // straight edges look the same here, and draw faster
  const isLarge = Number(size > BUCKET_COUNT / 2)
  return `M${from(outer)}A${outer} ${outer} 0 ${isLarge} 1 ${to(outer)}L${to(inner)}A${inner} ${inner} 0 ${isLarge} 0 ${from(inner)}Z`
}
