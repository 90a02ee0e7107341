import type { Mutant } from '../mutant.js'

const RUNNER = 'src/node/replicas/proposals/long-program-runner.ts'
const ATOMIC = {
  area: 'programs',
  scenarioKind: 'collections',
  seedsMax: 60,
  scenario: 'long-programs',
  breaks: 'a long program is atomic and linearizable, and is applied at most once',
  file: RUNNER
} as const
/** These bugs need a program that runs for seconds, or an exact order of events, which few random scenarios have. */
const DIRECTED = { area: 'programs', seedsMax: 0, testFile: 'test/node/replicas/long-programs.test.ts' } as const

/** Bugs in programs that run in the worker thread. */
export const longProgramMutants: readonly Mutant[] = [
  {
    ...ATOMIC,
    id: 'long-program-on-a-stale-state',
    about: 'A long program starts before its master has applied the whole log.',
    find: 'else if (isDrained(queue)) this.#start',
    replace: 'else this.#start'
  },
  {
    ...ATOMIC,
    id: 'long-program-keeps-first-attempt',
    about: 'The steps before a long one stay in their program batch, although the worker runs them again.',
    file: 'src/node/replicas/proposals/program-batch.ts',
    find: "if (this.#executed.length === 0 || !this.#mayDefer(work, program)) return 'long'",
    replace: "if (this.#executed.length === 0 || this.#waiters.deferred.has(work)) return 'long'",
    more: [
      {
        file: 'src/node/replicas/proposals/program-batch.ts',
        find: 'keys.undoProgram()\n      if (!(error instanceof WorkLimitError))',
        replace: 'if (!(error instanceof WorkLimitError))'
      }
    ]
  },
  {
    ...DIRECTED,
    breaks: ATOMIC.breaks,
    id: 'long-read-sees-expired-key',
    about: 'A long read does not have the master log the time.',
    file: 'src/node/operations/program-reads.ts',
    find: 'firstExpiryMs <= timeMs',
    replace: 'firstExpiryMs <= 0'
  },
  {
    ...DIRECTED,
    id: 'long-write-revives-expired-key',
    about: 'A long write is committed although a read has found one of its keys expired meanwhile.',
    breaks: ATOMIC.breaks,
    file: RUNNER,
    find: 'result.changes.keys.length > 0 &&',
    replace: 'result.changes.keys.length < 0 &&'
  },
  {
    ...DIRECTED,
    breaks: ATOMIC.breaks,
    file: RUNNER,
    id: 'long-program-ignores-new-entries',
    about: 'A long program continues although the log has grown, as by a merge.',
    find: 'replica.group.lastIndex !== lastIndex',
    replace: 'replica.group.lastIndex < lastIndex'
  },
  {
    ...DIRECTED,
    id: 'long-program-holds-no-writes',
    about: 'Other writes are proposed while a long program runs, so it starts again and again.',
    breaks: 'a long program ends in a busy partition',
    liveness: true,
    file: 'src/node/replicas/proposals/write-proposer.ts',
    find: 'if (this.programs.hasLongProgram) return',
    replace: '',
    more: [
      { file: 'src/node/replicas/proposals/write-proposer.ts', find: ' || this.programs.hasLongProgram', replace: '' }
    ]
  },
  {
    ...DIRECTED,
    id: 'long-push-skips-waiter',
    about: 'The programs behind a long one run before its elements are offered to blocked commands.',
    breaks: 'blocking commands are served in the order of their arrival',
    file: 'src/node/replicas/proposals/program-queue.ts',
    find: 'chained.add(this.#unofferedScope)',
    replace: 'chained.delete(this.#unofferedScope)'
  }
]
