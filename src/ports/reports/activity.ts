/** The client traffic of the whole cluster: `GET /v1/activity`. */
import * as s from './shapes.ts'

const latency = s.object({ p50: s.number(), p99: s.number() }, 'In ms. Null if there was no such request.')
export type Latency = s.Of<typeof latency>

const rates = s.object(
  {
    readsPerSecond: s.number(),
    writesPerSecond: s.number(),
    failuresPerSecond: s.number(),
    readMs: s.nullable(latency),
    writeMs: s.nullable(latency),
    crossPartition: s.optional(
      s.object(
        { transactionsPerSecond: s.number(), lockWaitsPerSecond: s.number(), lockWaitMeanMs: s.nullable(s.number()) },
        'Transactions across partitions. Only in `total`, and only once there have been any.'
      )
    )
  },
  'Over both protocols, in the last few seconds.'
)
export type Rates = s.Of<typeof rates>

const activeKey = {
  db: s.integer(),
  key: s.string(),
  keyEncoding: s.optional(s.string('`base64` if the key is not UTF-8.')),
  partition: s.integer('The position in the key space.')
}
export type ActiveKey = s.OfFields<typeof activeKey>

export const activitySchema = s.object({
  total: rates,
  nodes: s.array(
    s.object({ name: s.string(), rates: s.nullable(rates) }),
    'By the node that the clients contacted. A member that did not respond has no rates.'
  ),
  windowSeconds: s.integer('The time that the lists cover, but two minutes for `slowKeys`. The worst come first.'),
  hotKeys: s.array(
    s.object({ ...activeKey, perSecond: s.number() }),
    'Estimated from a sample. Only keys that the token may read.'
  ),
  slowKeys: s.array(
    s.object({
      ...activeKey,
      kind: s.string('`read` or `write`.') as s.Shape<'read' | 'write'>,
      ms: s.number(),
      node: s.string(),
      agoSeconds: s.integer()
    }),
    'Only keys that the token may read.'
  ),
  hotPartitions: s.array(s.object({ partition: s.integer(), perSecond: s.number() })),
  slowPartitions: s.array(s.object({ partition: s.integer(), meanMs: s.number(), maxMs: s.number() }))
})
export type Activity = s.Of<typeof activitySchema>

/** A key with its database, and the position of its partition in the key space. */
export interface PlacedKey {
  readonly database: number
  readonly key: Uint8Array
  readonly partition: number
}

/** The activity as a node reports it, with keys as bytes. */
export type ActivityReport = Omit<Activity, 'hotKeys' | 'slowKeys'> & {
  readonly [List in 'hotKeys' | 'slowKeys']: ReadonlyArray<PlacedKey & Omit<Activity[List][number], keyof ActiveKey>>
}
