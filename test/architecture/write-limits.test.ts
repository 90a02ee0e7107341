import { readFileSync } from 'node:fs'
import { TRANSACTION_SIZE_BYTES_MAX } from '../../protocols/kv/index.ts'
import { buildRedisOptions } from '../../src/app/client-ports.ts'
import { BATCH_WAIT_MS_MAX } from '../../src/base/index.ts'
import { SMALL_VALUE_BYTES_MAX } from '../../src/node/cluster/index.ts'
import { FLUSH_WAIT_MS_MAX } from '../../src/node/partitions/replicas/proposals/commit-delay.ts'
import { SMALL_BYTES as UNTHROTTLED_BYTES } from '../../src/node/partitions/replicas/proposals/large-write-throttle.ts'
import { WAIT_MS_MAX as LOG_WAIT_MS_MAX } from '../../src/node/partitions/replicas/replica/log-throttle.ts'
import {
  BYTES_MAX as FORWARDED_BYTES_MAX,
  RESEND_AFTER_MS
} from '../../src/node/store/requests/forwarded-request-tracker.ts'
import { channelLimits, defaultTuning, MEMORY_BUDGETS, TUNING } from '../../src/ports/index.ts'
import { PASS_MS } from '../../src/server/access/time-slice.ts'
import { TARGET_MS_MAX as WRITE_TARGET_MS } from '../../src/server/redis/execution/write-window.ts'
import { redisOptionsDefault } from '../../src/server/redis/index.ts'
import { expect, suite } from '../harness.ts'

// These limits belong to modules that may not import each other, so none of them can assert the relations.
suite('the places where a write waits', ({ test }) => {
  test('name tests that exist', () => {
    const page = readFileSync('docs/internals/ARCHITECTURE.md', 'utf8')
    const named = [...page.matchAll(/\| \[(.+)\]\(\.\.\/\.\.\/(test\/\S+\.test\.ts)\) \|$/gm)]
    expect.ok(named.length >= 11, `only ${named.length} rows were found`)
    for (const [, words = '', path = ''] of named)
      expect.ok(readFileSync(path, 'utf8').includes(words), `${path}: ${words}`)
  })

  test('have times that fit into each other', () => {
    const batchingMs = BATCH_WAIT_MS_MAX + FLUSH_WAIT_MS_MAX + defaultTuning.commitDelayMsMax
    expect.ok(2 * PASS_MS < defaultTuning.heartbeatMs, 'clients do not make a master unfit')
    expect.ok(batchingMs < WRITE_TARGET_MS, 'batching alone does not shrink the write window')
    expect.ok(WRITE_TARGET_MS < RESEND_AFTER_MS, 'a full write window causes no resends')
    expect.ok(batchingMs + LOG_WAIT_MS_MAX < TUNING.timeoutMsDefault.default, 'a throttled log takes a write in time')
  })

  test('have sizes that fit into each other', () => {
    const { sendQueueBytesMax, inflightBytesMax, uncommittedBytesMax } = MEMORY_BUDGETS
    const queueBytes = Math.min(channelLimits.values.queueBytesMax, sendQueueBytesMax.least)
    expect.ok(FORWARDED_BYTES_MAX + TRANSACTION_SIZE_BYTES_MAX <= queueBytes, 'forwarded values fit into their queue')
    expect.is(UNTHROTTLED_BYTES, SMALL_VALUE_BYTES_MAX, 'origin and master agree which values are small')
    for (const end of ['least', 'most'] as const)
      expect.ok(inflightBytesMax[end] <= uncommittedBytesMax[end], 'a send window can be filled')
  })

  test("pause Redis clients at half of the gateway's limit, also of one that an operator has set", () => {
    const commandsMax = (requestsMax: number): number =>
      buildRedisOptions({} as never, 1, requestsMax, undefined).commandsMax
    expect.equal([defaultTuning.requestsMax, 1000].map(commandsMax), [redisOptionsDefault.commandsMax, 500])
  })
})
