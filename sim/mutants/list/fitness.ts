import type { Mutant } from '../mutant.js'

/**
 * Bugs in the handling of nodes whose disk or event loop is slow. They are planted to test whether the simulator finds
 * them.
 */
export const fitnessMutants: readonly Mutant[] = [
  {
    id: 'unfit-master-stays',
    area: 'fitness',
    about: 'A master whose disk hangs keeps its masterships.',
    breaks: 'writes continue without one disk',
    file: 'src/core/replication/leadership-transfer.ts',
    find: 'able.length >= voters.quorumCount &&',
    replace: 'able.length > voters.quorumCount &&',
    scenario: 'hanging-disk-master',
    seedsMax: 1,
    liveness: true
  },
  {
    id: 'unfit-node-preferred',
    area: 'fitness',
    about: 'Mastership returns to the preferred node even if its disk hangs.',
    breaks: 'masterships stay on nodes that work',
    file: 'src/core/replication/progress.ts',
    find: 'return !this.isUnfit && this.isFollowing(nowMs)',
    replace: 'return this.isFollowing(nowMs)',
    scenario: 'hanging-disk-master',
    seedsMax: 1,
    liveness: true
  },
  {
    id: 'slow-flushes-forgiven',
    area: 'fitness',
    about:
      'A disk counts as slow only if one flush takes an election timeout. Many shorter delays in a row go unnoticed.',
    breaks: 'masterships move to nodes that work',
    file: 'src/node/peers/fitness-monitor.ts',
    find: 'this.#lost.drain(nowMs - beforeMs)',
    replace: 'this.#lost.drain(PROOF_FACTOR * PROOF_FACTOR * (nowMs - beforeMs))',
    scenario: 'crawling-disk-master',
    seedsMax: 1,
    liveness: true
  },
  {
    id: 'pauses-forgiven',
    area: 'fitness',
    about: 'A blocked event loop counts as a working one.',
    breaks: 'masterships move to nodes that work',
    file: 'src/node/peers/fitness-monitor.ts',
    find: 'const isLate = nowMs > this.#dueMs + this.#toleratedMs',
    replace: 'const isLate = nowMs > this.#dueMs + 10 * this.#limitMs',
    scenario: 'stuttering-master',
    seedsMax: 1,
    liveness: true
  },
  {
    id: 'reads-wait-for-a-hung-disk',
    area: 'fitness',
    about: 'A node whose disk hangs continues to read from its own replicas, although they receive nothing any more.',
    breaks: 'reads continue through a node whose disk hangs',
    file: 'src/node/replicas/proposals/request-queue.ts',
    find: '(this.#owner.isUnfit || ',
    replace: '(',
    scenario: 'hanging-disk-master',
    seedsMax: 1,
    liveness: true
  },
  {
    id: 'flush-holds-writes-back',
    area: 'fitness',
    about: 'Writes wait for the flush in progress, however long it takes.',
    breaks: 'writes wait only a limited time for the flush in progress',
    file: 'src/node/replicas/proposals/commit-delay.ts',
    find: 'const FLUSH_WAIT_MS_MAX = 100',
    replace: 'const FLUSH_WAIT_MS_MAX = 600_000',
    scenario: 'hanging-disk-without-successors',
    seedsMax: 1,
    liveness: true
  },
  {
    id: 'idle-disk-is-not-probed',
    area: 'fitness',
    about: 'An idle disk is not probed: a hanging disk is noticed only at the next write.',
    breaks: 'a hanging disk is noticed before the next write',
    file: 'src/node/persistence/group-commit.ts',
    find: 'const PROBE_EVERY_MS = 10_000',
    replace: 'const PROBE_EVERY_MS = 600_000',
    scenario: 'hanging-disk-while-idle',
    seedsMax: 1,
    liveness: true
  }
]
