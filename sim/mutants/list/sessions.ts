import { lines } from '../mutant.js'
import type { Mutant } from '../mutant.js'

/**
 * Bugs that are planted in the session code to test whether the simulator finds them. A session is a partition's record
 * of the writes that came through one node, and ensures that a retried write is applied only once. Its floor is the
 * lowest sequence number for which it knows whether the write was applied. A node's generation counts the starts of its
 * process.
 */
export const sessionMutants: readonly Mutant[] = [
  {
    id: 'duplicate-applied-twice',
    area: 'sessions',
    about: 'A set that was already applied is written again, and overwrites later writes.',
    breaks: 'a write is applied at most once',
    file: 'src/core/kv/state.ts',
    find: lines('if (before !== undefined) return before', '    const bucket = writeBucket(write, this.#bucketOf)'),
    replace: lines(
      'const bucket = writeBucket(write, this.#bucketOf)',
      "    if (before !== undefined && write.op === 'set' && bucket !== undefined && this.owns(bucket)) entry.run(write, bucket)",
      '    if (before !== undefined) return before'
    ),
    scenario: 'writes-logged-twice',
    seedsMax: 200
  },
  {
    id: 'session-remembers-nothing',
    area: 'sessions',
    about: 'Results of commands are not stored: a command that is in the log twice is applied twice.',
    breaks: 'a write is applied at most once',
    file: 'src/core/kv/session.ts',
    find: 'this.#outcomes.record(sequence, result)',
    replace: 'if (sequence > SEQUENCE_MAX) this.#outcomes.record(sequence, result)',
    seedsMax: 200
  },
  {
    id: 'window-forgets',
    area: 'sessions',
    about:
      "When a session's floor is raised, results above it are dropped too, so that their commands count as not applied.",
    breaks: 'a write is applied at most once',
    file: 'src/core/kv/session.ts',
    find: 'this.#outcomes.dropBelow(floor)',
    replace: 'this.#outcomes.dropBelow(floor + 16)',
    scenario: 'writes-logged-twice',
    seedsMax: 500
  },
  {
    id: 'floor-ignored',
    area: 'sessions',
    about: 'A command below the floor, whose result has been dropped, is applied again.',
    breaks: 'a write is applied at most once',
    file: 'src/core/kv/session.ts',
    find: lines(
      'return (',
      '      generation < this.#generation ||',
      '      (generation === this.#generation && sequence < this.#floor) ||',
      '      sequence > SEQUENCE_MAX',
      '    )'
    ),
    replace: 'return generation < this.#generation || sequence > SEQUENCE_MAX',
    more: [
      {
        file: 'src/core/kv/session.ts',
        find: lines(
          'assert(',
          '      sequence >= this.#floor && sequence <= SEQUENCE_MAX,',
          "      'a result is recorded only for a sequence number inside the session'",
          '    )'
        ),
        replace: lines(
          'if (sequence < this.#floor) return',
          "    assert(sequence <= SEQUENCE_MAX, 'a result is recorded only for a sequence number inside the session')"
        )
      }
    ],
    scenario: 'command-below-the-floor',
    seedsMax: 1000
  },
  {
    id: 'generation-not-raised',
    area: 'sessions',
    about: "A restarted process uses the previous one's generation, and numbers its writes from 1 again.",
    breaks: 'an acknowledged write takes effect',
    file: 'src/node/persistence/boot.ts',
    find: 'generation: toGeneration((node?.generation ?? 0) + 1)',
    replace: 'generation: toGeneration(node?.generation ?? 1)',
    seedsMax: 50
  },
  {
    id: 'older-generation-accepted',
    area: 'sessions',
    about: 'A late command of an earlier process is applied like one of the current process.',
    breaks: 'a write is applied at most once',
    file: 'src/core/kv/session-table.ts',
    find: lines('} else if (origin.generation < session.generation) {', '      return run(undefined)'),
    replace: lines('} else if (origin.generation < session.generation) {', '      changed = true'),
    more: [
      {
        file: 'src/core/kv/state.ts',
        find: "if (session.isExpired(generation, sequence)) return { kind: 'expired' }",
        replace:
          "if (generation === session.generation && session.isExpired(generation, sequence)) return { kind: 'expired' }"
      }
    ],
    scenario: 'command-of-an-older-process',
    seedsMax: 2000
  },
  {
    id: 'sessions-not-stored',
    area: 'sessions',
    about: 'Sessions are only in memory: after a restart, a replica does not know which commands it has applied.',
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/node/replicas/state-machine/kv-machine.ts',
    find: 'return [...sessions, {',
    replace: 'return [...sessions.filter(({ kind }) => kind === "delete"), {',
    seedsMax: 50
  },
  {
    id: 'sessions-not-in-snapshot',
    area: 'sessions',
    about: 'A snapshot contains the data without the sessions.',
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/node/snapshots/snapshot-sender.ts',
    find: lines('sides === undefined ? ALL_FRONT : decodeSides(sides)', '    )) {'),
    replace: lines('sides === undefined ? ALL_FRONT : decodeSides(sides)', '    ).slice(0, -1)) {'),
    scenario: 'snapshot-slow-slave',
    seedsMax: 100
  },
  {
    id: 'session-table-not-copied-on-install',
    area: 'sessions',
    about: 'A replica that installs a snapshot ignores the sessions in it: all commands seem new to the replica.',
    breaks: 'replicas with the same applied index have the same state',
    file: 'src/node/replicas/state-machine/kv-machine.ts',
    find: 'slice: { ...slice, keyCounts }, sessions, bucketOf })',
    replace: 'slice: { ...slice, keyCounts }, sessions: sessions.slice(0, 0), bucketOf })',
    scenario: 'snapshot-slow-slave',
    seedsMax: 200
  }
]
