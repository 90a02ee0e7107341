/**
 * `npm run suite -- store`: tests the guarantees of transactions, locks, scans and watches on three real nodes that are
 * killed and scaled meanwhile. Each check has a cluster of its own. The last line is `N passed, N failed`.
 */
import { option, parseOptions } from '../../support/options.js'
import { runChecks } from '../checks.js'
import type { Check } from '../checks.js'
import { fenceFrozenHolder } from '../matrix/faults/lock-holder.js'
import { measureIdleWatches } from './idle-watches.js'
import { countThroughKills } from './increments.js'
import { watchThroughInterruptions } from '../matrix/workloads/watch-command.js'
import { scanWhileScaling } from '../matrix/workloads/scans.js'

const USAGE = `npm run suite -- store [increments] [lock] [scan] [watch] [idle-watches]    without a name: all
  --increments 1000  --clients 20  --kills 5  --ttl 3  --keys 1000000  --interruptions 10
  idle-watches (Linux): --watches 10000  --connections 500  --partitions 16  --seconds 30`

await runChecks(USAGE, () => {
  const {
    ttlSeconds,
    keyCount,
    interruptions,
    increments,
    clients,
    kills,
    watches,
    connections,
    partitions,
    seconds,
    words
  } = parseOptions(
    {
      ttlSeconds: option.number('--ttl', 3),
      keyCount: option.number('--keys', 1_000_000),
      interruptions: option.number('--interruptions', 10),
      increments: option.number('--increments', 1000),
      clients: option.number('--clients', 20),
      kills: option.number('--kills', 5),
      watches: option.number('--watches', 10_000),
      connections: option.number('--connections', 500),
      partitions: option.number('--partitions', 16),
      seconds: option.number('--seconds', 30)
    },
    { allowWords: true }
  )
  const sizes = { increments, clients, kills }
  const idle = { watches, connections, partitions, seconds }
  const checks: Record<string, Check> = {
    increments: ['increments count exactly once while masters are killed', () => countThroughKills(sizes)],
    lock: ['a lock holder that is frozen past its time cannot write', () => fenceFrozenHolder(ttlSeconds)],
    scan: ['a scan during "gokeydb scale 8" is complete', () => scanWhileScaling(keyCount)],
    watch: ['a watcher that is disconnected sees every change once', () => watchThroughInterruptions(interruptions)],
    'idle-watches': ['idle watches cost less than 100 MiB and next to no CPU', () => measureIdleWatches(idle)]
  }
  return { checks, names: words }
})
