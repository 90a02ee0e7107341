/**
 * Defines and runs the suites of all tests. It wraps the test framework uvu, which tests must not use directly. uvu
 * 0.5.6 has no time limits, and reports success even if a `before` or an `after.each` throws, `.run()` is forgotten, a
 * suite is empty, a thrown value cannot be printed, or a late suite hides an earlier failure.
 *
 * Here, hooks run inside ordinary cases, `.run()` is called automatically, and an empty suite fails. Every case has a
 * time limit, and the process must exit in time after the last case. One failure makes the exit code 1, whatever
 * happens later.
 */
import { suite as uvuSuite } from 'uvu'

type Body = () => void | Promise<void>

/** The functions that define a suite. */
export interface Suite {
  /** Defines a test case. Its name is a sentence that states one behaviour. */
  test(name: string, body: Body, options?: { readonly limitMs?: number }): void
  /** Runs once before the first case. If it fails, the suite fails, but the cases still run. */
  before(body: Body): void
  /** Runs once after the last case, even if cases failed. */
  after(body: Body): void
  /** Runs at the beginning of every case. If it throws an error, the case fails. */
  beforeEach(body: Body): void
  /** Runs at the end of every case, even if the case failed or hung. All failures are reported. */
  afterEach(body: Body): void
}

/**
 * The lower bound for the timeout of a test case or hook, in ms. The test runner sets it for files in the `long` test
 * tier, which may run at a low CPU priority.
 */
const LIMIT_MS_MIN = Number(process.env['TEST_CASE_LIMIT_MS'] ?? 0)
const CASE_LIMIT_MS = 120_000
const HOOK_LIMIT_MS = Math.max(120_000, LIMIT_MS_MIN)
/**
 * After one case has hung, all later time limits are multiplied by this, because the same mistake often makes other
 * cases hang too. That way the test file still ends within the time limit that `run.ts` sets for it.
 */
const PART_AFTER_HANG = 0.1
/**
 * The process must end within this time after its last case. `TEST_EXIT_LIMIT_MS` replaces the limit in the harness's
 * own tests.
 */
const EXIT_LIMIT_MS = 60_000

interface Case {
  readonly name: string
  readonly body: Body
  readonly limitMs: number
}

/**
 * Defines and runs one suite. A suite without a case fails, and adding a case after `define` has returned throws an
 * error.
 */
export function suite(name: string, define: (suite: Suite) => void): void {
  const cases: Case[] = []
  const hooks = { before: [] as Body[], after: [] as Body[], beforeEach: [] as Body[], afterEach: [] as Body[] }
  let open = true
  const add = <Item>(list: Item[], item: Item): void => {
    if (!open) throw new Error(`suite "${name}" is already defined; define all of it before the first await`)
    list.push(item)
  }
  define({
    test: (caseName, body, options) => {
      add(cases, { name: caseName, body, limitMs: Math.max(options?.limitMs ?? CASE_LIMIT_MS, LIMIT_MS_MIN) })
    },
    before: (body) => {
      add(hooks.before, body)
    },
    after: (body) => {
      add(hooks.after, body)
    },
    beforeEach: (body) => {
      add(hooks.beforeEach, body)
    },
    afterEach: (body) => {
      add(hooks.afterEach, body)
    }
  })
  open = false
  const run = uvuSuite(name)
  suitesLeft++
  clearTimeout(exitTimer)
  run.after(suiteEnded)
  const runCase = (caseName: string, steps: readonly Step[], cleaning: readonly Step[] = []): void => {
    run(caseName, async () => {
      await runSteps(steps, cleaning)
    })
  }
  for (const body of hooks.before) runCase('(before)', [{ what: 'before', body, limitMs: HOOK_LIMIT_MS }])
  if (cases.length === 0)
    run('(empty)', () => {
      fail([new Error(`suite "${name}" has no case`)])
    })
  for (const each of cases) {
    runCase(
      each.name,
      [
        ...hooks.beforeEach.map((body) => ({ what: 'beforeEach', body, limitMs: HOOK_LIMIT_MS })),
        { what: each.name, body: each.body, limitMs: each.limitMs }
      ],
      hooks.afterEach.map((body) => ({ what: 'afterEach', body, limitMs: HOOK_LIMIT_MS }))
    )
  }
  for (const body of hooks.after) runCase('(after)', [{ what: 'after', body, limitMs: HOOK_LIMIT_MS }])
  run.run()
}

/** Prints why a case is skipped on this machine. `run.ts` shows this even if the file passes. */
export function skipped(why: string): void {
  process.stdout.write(`\nskipped: ${why}\n`)
}

let hasHung = false
let suitesLeft = 0
let exitTimer: NodeJS.Timeout | undefined

/**
 * Ends the process some time after its last suite. Otherwise a server or connection that a case left open would keep it
 * alive for ever.
 */
function suiteEnded(): void {
  if (--suitesLeft > 0) return
  const limitMs = Number(process.env['TEST_EXIT_LIMIT_MS'] ?? EXIT_LIMIT_MS) * (hasHung ? PART_AFTER_HANG : 1)
  exitTimer = setTimeout(() => {
    process.stderr.write(
      `the process was not over ${limitMs} ms after its last case; still open: ${process.getActiveResourcesInfo().join(', ')}\n`
    )
    process.exit(1)
  }, limitMs).unref()
}

interface Step {
  readonly what: string
  readonly body: Body
  readonly limitMs: number
}

/** Runs `steps` in order until one fails, then runs all `cleaning` steps in any case, and reports every failure. */
async function runSteps(steps: readonly Step[], cleaning: readonly Step[]): Promise<void> {
  const failures: Error[] = []
  for (const step of steps) {
    if (failures.length === 0) await runStep(step, failures)
  }
  for (const step of cleaning) await runStep(step, failures)
  if (failures.length > 0) fail(failures)
}

async function runStep({ what, body, limitMs: fullLimitMs }: Step, failures: Error[]): Promise<void> {
  const limitMs = hasHung ? fullLimitMs * PART_AFTER_HANG : fullLimitMs
  let timer: NodeJS.Timeout | undefined
  const limit = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => {
      hasHung = true
      const text = `"${what}" was not over after ${limitMs} ms`
      process.stderr.write(`\n${text}\n`) // uvu reports it only at the end of the suite
      reject(new Error(text))
    }, limitMs)
  })
  try {
    await Promise.race([Promise.resolve().then(body), limit])
  } catch (thrown) {
    failures.push(toError(thrown))
  } finally {
    clearTimeout(timer)
  }
}

let failed = false
// uvu sets the exit code again after suites that are defined late, and would hide an earlier failure
process.on('exit', () => {
  if (failed) process.exitCode = 1
})

function fail(failures: readonly Error[]): never {
  failed = true
  const [first] = failures
  if (first !== undefined && failures.length === 1) throw first
  const together = new Error(failures.map(({ message }) => message).join(' · and then · '))
  together.stack = failures.map(({ stack }) => stack).join('\n')
  throw together
}

/**
 * uvu reads name, message, stack, operator and details of a thrown value, and shows a diff for errors of node:assert.
 * If reading them throws an error, uvu ends the suite as if it had passed. So uvu gets a plain error with the same
 * text.
 */
function toError(thrown: unknown): Error {
  if (!(thrown instanceof Error)) return new Error(`thrown: ${describe(thrown)}`)
  const safe = new Error(typeof thrown.message === 'string' ? thrown.message : describe(thrown.message))
  safe.name = typeof thrown.name === 'string' ? thrown.name.replace(/^AssertionError/, 'Failure') : 'Error'
  if (typeof thrown.stack === 'string') safe.stack = thrown.stack
  if ('details' in thrown && typeof thrown.details === 'string') Object.assign(safe, { details: thrown.details })
  if (thrown.cause !== undefined) safe.message += ` (cause: ${describe(thrown.cause)})`
  return safe
}

function describe(value: unknown): string {
  try {
    return String(value)
  } catch {
    return `a value of type ${typeof value} that has no text` // e.g. an object without a prototype
  }
}

export * as expect from 'uvu/assert'
