import { countText } from '../../base/index.ts'
import type { ActiveKey, Activity, Json, Overview, Rates } from '../../health/index.ts'
import { escapeBytes, oneLine } from '../output/escapes.ts'
import { formatProgress, formatWait } from '../output/plan.ts'
import type { Plan } from '../output/plan.ts'
import { alignColumns, barText, COLUMNS_MAX, wrapLines } from '../output/text.ts'

export interface DashboardState {
  readonly url: string
  readonly overview: Json<Overview> | undefined
  /** The activity metrics, or a message that says why there are none. */
  readonly activity: Json<Activity> | string
  readonly plan: Plan | undefined
  /** Why the state is stale. Undefined while the node responds. */
  readonly staleReason: string | undefined
}

export interface Line {
  readonly text: string
  readonly style?: 'heading' | 'ok' | 'warning' | 'critical'
}

export interface Size {
  readonly columns: number
  readonly rows: number
}

/** One section of the dashboard, as lines. If they do not all fit on the screen, the first ones are kept. */
type Section = readonly Line[]

const HOT_ROWS_MAX = 10
const BARS_MAX = 3

/** The lines of one frame, at most `rows` of at most `columns` characters. No line has a control character. */
export function renderFrame(dashboard: DashboardState, { columns, rows }: Size): Line[] {
  const { overview, activity } = dashboard
  const figures = typeof activity === 'string' ? undefined : activity
  const sections = [
    [...header(dashboard)],
    ...(overview === undefined ? [] : [findings(overview, columns), nodes(overview, figures)]),
    ...(figures === undefined ? [] : rankings(figures, overview))
  ]
  return fitSections(
    sections.filter(({ length }) => length > 0),
    rows
  ).map((line) => ({ ...line, text: cut(oneLine(line.text), columns) }))
}

function cut(text: string, columns: number): string {
  const characters = Array.from(text)
  return characters.length <= columns ? text : `${characters.slice(0, Math.max(0, columns - 1)).join('')}…`
}

/**
 * Fits the dashboard's sections into `rows` lines. The header is never truncated. The other sections share the rows
 * round-robin, so that a list of 50 nodes leaves room for the list of keys.
 */
function fitSections([first = [], ...sections]: readonly Section[], rows: number): Line[] {
  let left = rows - first.length
  // Gives each section its first three lines and a blank separator, or hides it if those do not fit.
  const counts = sections.map(({ length }) => {
    const count = left > Math.min(3, length) ? Math.min(3, length) : 0
    if (count > 0) left -= count + 1
    return count
  })
  while (left > 0 && counts.some((count, at) => count > 0 && count < (sections[at]?.length ?? 0))) {
    sections.forEach(({ length }, at) => {
      const count = counts[at] ?? 0
      if (left <= 0 || count === 0 || count === length) return
      counts[at] = count + 1
      left--
    })
  }
  const shown = sections.flatMap((section, at): Line[] => {
    const count = counts[at] ?? 0
    if (count === 0) return []
    return [
      { text: '' },
      ...(count === section.length
        ? section
        : [...section.slice(0, count - 1), { text: `… and ${countText(section.length - count + 1, 'more line')}` }])
    ]
  })
  return [...first, ...shown].slice(0, rows)
}

function* header({ url, overview, activity, plan, staleReason }: DashboardState): Generator<Line> {
  yield { text: overview === undefined ? `Connecting to ${url}` : titleText(overview, url) }
  if (staleReason !== undefined) yield { text: `NO CONTACT: ${staleReason}`, style: 'critical' }
  if (overview === undefined) return
  const { members, health } = overview
  if (staleReason === undefined)
    yield { text: `${health.status.toUpperCase()}: ${health.summary}`, style: health.status }
  else yield { text: `Last known: ${health.summary}` }
  yield { text: typeof activity === 'string' ? `No rates: ${activity}` : totalText(activity.total) }
  const transfers = members.flatMap(({ name, replicaTransfer }) =>
    replicaTransfer ? { name, ...replicaTransfer } : []
  )
  for (const { name, done, total } of transfers.slice(0, BARS_MAX))
    yield {
      text: `${barText(done / total)} ${name} is receiving replicas, ${done} of ${countText(total, 'partition')}`
    }
  if (plan === undefined) return
  const { from, to } = plan.partitions
  yield { text: `Plan: ${from} to ${countText(to, 'partition')}, ${formatWait(plan) || formatProgress(plan)}` }
}

function titleText({ clusterName, node, version, members, partitions }: Json<Overview>, url: string): string {
  const moving = partitions.filter(({ arriving }) => arriving.length > 0).length
  return `${clusterName}: ${countText(members.length, 'node')}, ${countText(partitions.length, 'partition')}${moving === 0 ? '' : ` (${moving} being copied)`}, as seen by ${node} (${version}) at ${url}`
}

function findings({ health }: Json<Overview>, columns: number): Section {
  return health.findings.flatMap(({ severity, what, next }): Line[] => [
    ...wrapLines(what, columns).map((text) => ({ text, style: severity })),
    ...wrapLines(next, columns - 2).map((text) => ({ text: `  ${text}` }))
  ])
}

function rateText(perSecond: number | undefined): string {
  if (perSecond === undefined) return '-'
  return perSecond.toFixed(perSecond >= 10 || perSecond === 0 ? 0 : perSecond < 0.1 ? 2 : 1)
}
const msText = (ms: number): string => ms.toFixed(ms >= 100 ? 0 : ms >= 1 ? 1 : 2)
const latencyText = (latency: Json<Rates>['readMs'] | undefined): string =>
  latency === null || latency === undefined ? '-' : `${msText(latency.p50)}/${msText(latency.p99)}`

const totalText = ({ readsPerSecond, writesPerSecond, failuresPerSecond, readMs, writeMs }: Json<Rates>): string =>
  `${rateText(readsPerSecond)} reads/s (${latencyText(readMs)} ms), ${rateText(writesPerSecond)} writes/s (${latencyText(writeMs)} ms), ${rateText(failuresPerSecond)} failures/s; p50/p99`

function table(
  heading: readonly string[],
  rows: ReadonlyArray<readonly string[]>,
  styleOf: (row: number) => Line['style'] = () => undefined
): Section {
  if (rows.length === 0) return []
  return alignColumns([heading, ...rows])
    .trimEnd()
    .split('\n')
    .map((line, at) => {
      const text = cut(line, COLUMNS_MAX)
      const style = at === 0 ? 'heading' : styleOf(at - 1)
      return style === undefined ? { text } : { text, style }
    })
}

/** Renders the list of members. Unhealthy ones come first, so that they are seen on a small screen. */
function nodes({ members }: Json<Overview>, activity: Json<Activity> | undefined): Section {
  const sorted = [...members].sort(
    (a, b) =>
      Number(a.health === 'alive') - Number(b.health === 'alive') ||
      a.name.localeCompare(b.name, 'en', { numeric: true })
  )
  const rows = sorted.map(({ name, self, health, leaving, revoked, replicaTransfer, masters, replicas }) => {
    const rates = activity?.nodes.find((node) => node.name === name)?.rates
    const aliveState = leaving ? 'leaving' : replicaTransfer ? 'transferring' : health
    return [
      `${name}${self ? ' *' : ''}`,
      revoked ? 'revoked' : health === 'alive' ? aliveState : health,
      String(masters),
      String(replicas),
      rateText(rates?.readsPerSecond),
      rateText(rates?.writesPerSecond),
      rateText(rates?.failuresPerSecond),
      latencyText(rates?.readMs),
      latencyText(rates?.writeMs)
    ]
  })
  return table(
    ['NODE', 'STATE', 'MASTERS', 'REPLICAS', 'READS/S', 'WRITES/S', 'FAILS/S', 'READ MS', 'WRITE MS'],
    rows,
    (row) => (sorted[row]?.health === 'alive' ? undefined : 'warning')
  )
}

const keyText = ({ key, keyEncoding }: Json<ActiveKey>): string =>
  escapeBytes(Buffer.from(key, keyEncoding === 'base64' ? 'base64' : 'utf8'))

function rankings(activity: Json<Activity>, overview: Json<Overview> | undefined): Section[] {
  const top = <Item>(
    heading: string[],
    items: readonly Item[],
    rowOf: (item: Item) => Array<string | number>
  ): Section =>
    table(
      heading,
      items.slice(0, HOT_ROWS_MAX).map((item) => rowOf(item).map(String))
    )
  const timesOf = (partition: number): string => {
    const times = activity.slowPartitions.find((each) => each.partition === partition)
    return times === undefined ? '-' : `${msText(times.meanMs)}/${msText(times.maxMs)}`
  }
  return [
    top(['REQUESTS/S', 'PARTITION', 'DB', 'HOT KEY'], activity.hotKeys, (key) => [
      rateText(key.perSecond),
      key.partition,
      key.db,
      keyText(key)
    ]),
    top(['TOOK MS', 'KIND', 'NODE', 'AGO', 'DB', 'SLOW KEY'], activity.slowKeys, (key) => [
      msText(key.ms),
      key.kind,
      key.node,
      `${Math.round(key.agoSeconds)}s`,
      key.db,
      keyText(key)
    ]),
    top(
      ['HOT PARTITION', 'REQUESTS/S', 'MASTER', 'MEAN/MAX MS'],
      activity.hotPartitions,
      ({ partition, perSecond }) => [
        partition,
        rateText(perSecond),
        overview?.partitions[partition]?.master ?? '-',
        timesOf(partition)
      ]
    )
  ]
}
