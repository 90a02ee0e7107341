import { modeOf } from '../../../sim/membership/modes.js'
import { watchRemovals } from '../../../sim/membership/removals.js'
import { quietWorld, sentBytes, sentCount } from '../../../sim/membership/workload.js'
import type { MembershipWorld } from '../../../sim/membership/world.js'
import type { Part } from './part.js'

/**
 * How long each simulated cluster runs idle, in member-seconds: a cluster of n members runs for this value / n seconds.
 * The value is large so that garbage collection of earlier clusters hardly affects the measured CPU time.
 */
const IDLE_MEMBER_S = 120_000
const REMOVED_LIMIT_MS = 300_000

/**
 * The number of members in the warm-up cluster, which runs only so that V8 compiles the code before CPU time is
 * measured.
 */
const WARM_UP_SIZE = 100

const worldOf = (size: number): MembershipWorld =>
  quietWorld({ seed: `growth ${size}`, size, mode: modeOf('gokeydb'), measuresBytes: true })

/** `growth members`: how the cost of the membership protocol depends on the number of members. */
export const members: Part<'messagesPerSecond' | 'bytesPerSecond' | 'cpuUs' | 'removedSeconds'> = {
  title: `membership cores alone, in the simulator's time: a long time without events, then the host of one member fails`,
  axis: 'members',
  sizes: [4, 8, 16, 32, 64, 128, 256, 512, 1000],
  measures: {
    messagesPerSecond: { label: 'sent/s', plot: 'messages' },
    bytesPerSecond: { label: 'bytes/s', plot: 'bytes' },
    cpuUs: { label: 'CPU, µs/s', plot: 'cpu' },
    removedSeconds: { label: 'all know it is dead, s', plot: 'removal' }
  },
  plots: {
    messages: { label: 'messages sent per member and second' },
    bytes: { label: 'bytes sent per member and second' },
    cpu: { label: 'µs of CPU per member and second, simulator included' },
    removal: { label: 's until every member knows that one is dead' }
  },
  async *measure(sizes) {
    worldOf(WARM_UP_SIZE).runFor((IDLE_MEMBER_S / WARM_UP_SIZE) * 1000)
    for (const size of sizes) {
      const world = worldOf(size)
      const before = process.cpuUsage()
      world.runFor((IDLE_MEMBER_S / size) * 1000)
      const { user, system } = process.cpuUsage(before)
      const share = 1 / IDLE_MEMBER_S
      const idle = {
        messagesPerSecond: sentCount(world) * share,
        bytesPerSecond: sentBytes(world) * share,
        cpuUs: (user + system) * share
      }
      const [gone] = world.nodes
      if (gone === undefined) throw new Error('a world has members')
      const removals = watchRemovals(world, new Set([gone]))
      const crashedMs = world.nowMs
      world.crash(gone, 'silent')
      const isRemoved = world.runUntil(() => removals.faultyRemoved === 1, REMOVED_LIMIT_MS, 100)
      yield { size, figures: { ...idle, removedSeconds: isRemoved ? (world.nowMs - crashedMs) / 1000 : NaN } }
    }
  }
}
