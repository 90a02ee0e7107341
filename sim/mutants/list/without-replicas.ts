import type { Mutant } from '../mutant.js'

const KIND = { area: 'sessions', scenarioKind: 'no-replicas' } as const

/**
 * Bugs in how members without replicas are kept out of the cluster's state, and in how partitions drop these members'
 * write deduplication state. They are planted to test whether the simulator finds them.
 */
export const withoutReplicasMutants: readonly Mutant[] = [
  {
    ...KIND,
    id: 'forgotten-write-begins-anew',
    about: 'A write that may have been applied in a forgotten session is sent again as a new one.',
    breaks: 'a write is applied at most once',
    file: 'src/node/requests/gateway.ts',
    find: "if (request.uncertain) return this.#finish(request, { kind: 'failed', detail: { code: 'write_unknown', reason } })",
    replace: '',
    scenario: 'forgotten-while-isolated',
    seedsMax: 100
  },
  {
    ...KIND,
    id: 'sessions-forgotten-without-a-trace',
    about: 'A partition removes sessions, but does not reject the writes of their time.',
    breaks: 'a write is applied at most once',
    file: 'src/core/kv/state.ts',
    find: 'counts.forgottenMs = Math.max(counts.forgottenMs, forgetMs)',
    replace: 'this.#sessions.forget(forgetMs, changedSessions)',
    scenario: 'forgotten-while-isolated',
    seedsMax: 100
  },
  {
    ...KIND,
    id: 'split-half-forgets-what-was-forgotten',
    about: 'The right half of a split takes the writes of sessions that were forgotten before.',
    breaks: 'a write is applied at most once',
    file: 'src/core/kv/partition-counters.ts',
    find: 'forgottenMs: this.forgottenMs, databases',
    replace: 'forgottenMs: 0, databases',
    scenario: 'forgotten-while-isolated',
    seedsMax: 100
  },
  {
    ...KIND,
    id: 'sessions-never-forgotten',
    about: 'Masters never have the sessions of members without replicas removed.',
    breaks: 'members without replicas leave nothing behind',
    file: 'src/node/operations/expiry/expiry-reaper.ts',
    find: 'if (forgetMs === 0 || !mayRemove(queue)) continue',
    replace: 'if (forgetMs >= 0 || !mayRemove(queue)) continue',
    liveness: true,
    seedsMax: 5
  },
  {
    ...KIND,
    area: 'membership',
    id: 'member-without-replicas-is-gossiped',
    about: 'A member without replicas is listed like any other, so it stays among the dead, and on the disks.',
    breaks: 'members without replicas leave nothing behind',
    file: 'src/core/membership/membership.ts',
    find: 'if (this.#view.listeners.has(from)) return',
    replace: 'if (this.#view.listeners.has(from) && nowMs < 0) return',
    seedsMax: 5
  }
]
