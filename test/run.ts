/**
 * The test runner for `npm test`. It runs every `test/**\/*.test.ts` as a separate process, from the compiled file.
 * Usage: `node dist/test/run.js [part of a path …]`, or `--long` for the files in `LONG_FILES`, which run only if they
 * are asked for.
 *
 * Two files run at the same time. Files in a directory named `process` start whole nodes, so each of them runs alone,
 * after all others. A file passes only if it exits with 0 in time and its summary shows that at least one case ran and
 * all cases passed. Using `test.skip` from uvu (the test library) makes the file fail. A case that cannot run on this
 * machine calls the harness's `skipped` with the reason instead, and passes.
 */
import { spawn } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const COMPILED_DIRECTORY = fileURLToPath(new URL('.', import.meta.url))
const SOURCE_DIRECTORY = 'test'
/** If no filter is given and fewer files are found, the directory is wrong or the checkout is empty. */
const FILES_MIN = 10
/** `TEST_LIMIT_MS` overrides both of the following timeouts, for the runner's own tests and for slow machines. */
const FILE_LIMIT_MS = Number(process.env['TEST_LIMIT_MS'] ?? 600_000)
const PROCESS_FILE_LIMIT_MS = Number(process.env['TEST_LIMIT_MS'] ?? 900_000)
const CONCURRENCY = 2
/**
 * Files that compute for long, in virtual time and without processes of their own. `npm run suite -- long` runs them,
 * and CI does so at a low priority beside the soak. So their cases get more time.
 */
const LONG_FILES = [
  /^test\/sim\/(scenarios-\d|kept-seeds|lying-membership|membership-interval|membership-threshold)\.test/,
  /^test\/node\/(overlay|tolerance|full-disks|recovery|rebalancer|succession)\.test/,
  /^test\/overview\/simulated\.test/,
  /^test\/cluster-map\/founding-exploration\.test/
]
const LONG_LIMIT_MS = 1_500_000
const isLong = (file: string): boolean => LONG_FILES.some((pattern) => pattern.test(file))
/** Only this many characters of a file's output are kept, the newest ones. */
const OUTPUT_SIZE_MAX = 1024 * 1024

interface Outcome {
  readonly passed: number
  /** At least 1 if there was any problem. */
  readonly failed: number
  readonly problems: readonly string[]
  readonly output: string
}

interface Ended {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  readonly timedOut: boolean
  readonly output: string
}

/** The files that are running, as `process.kill` names them: negative for a process group. */
const running = new Set<number>()

async function main(filters: readonly string[]): Promise<number> {
  const all = findTests()
  const matches = (file: string, filter: string): boolean =>
    filter === '--long' ? isLong(file) : file.includes(filter)
  const files = all.filter((file) =>
    filters.length === 0 ? !isLong(file) : filters.some((filter) => matches(file, filter))
  )
  const unmatched = filters.filter((filter) => !all.some((file) => matches(file, filter)))
  if (unmatched.length > 0 || (filters.length === 0 && files.length < FILES_MIN)) {
    console.log(
      unmatched.length > 0
        ? `no test file under ${SOURCE_DIRECTORY}/ has ${unmatched.join(' or ')} in its path`
        : `found ${files.length} test files under ${SOURCE_DIRECTORY}/, expected at least ${FILES_MIN}`
    )
    console.log('0 passed, 1 failed')
    return 1
  }
  const alone = files.filter((file) => file.includes('/process/'))
  const together = files.filter((file) => !alone.includes(file))
  const outcomes: Outcome[] = []
  const queue = [...together]
  await Promise.all(
    Array.from({ length: CONCURRENCY }, async () => {
      for (let file = queue.shift(); file !== undefined; file = queue.shift())
        outcomes.push(await runAndTell(file, isLong(file) ? LONG_LIMIT_MS : FILE_LIMIT_MS))
    })
  )
  for (const file of alone) outcomes.push(await runAndTell(file, PROCESS_FILE_LIMIT_MS))
  const passed = outcomes.reduce((sum, outcome) => sum + outcome.passed, 0)
  const failed = outcomes.reduce((sum, outcome) => sum + outcome.failed, 0)
  console.log(`${passed} passed, ${failed} failed`)
  return failed === 0 && passed > 0 ? 0 : 1
}

/** Paths such as `test/kv/state.test.ts`, sorted. */
function findTests(): string[] {
  if (!existsSync(SOURCE_DIRECTORY)) return []
  return readdirSync(SOURCE_DIRECTORY, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.test.ts'))
    .map((path) => `${SOURCE_DIRECTORY}/${path}`)
    .sort()
}

async function runAndTell(file: string, limitMs: number): Promise<Outcome> {
  const startMs = performance.now()
  const compiled = join(COMPILED_DIRECTORY, file.slice(SOURCE_DIRECTORY.length + 1).replace(/\.ts$/, '.js'))
  const outcome = existsSync(compiled)
    ? judge(await runFile(compiled, limitMs, isLong(file)), limitMs)
    : { passed: 0, failed: 1, problems: [`${compiled} is not there: run npm run build`], output: '' }
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1)
  console.log(
    `${outcome.failed === 0 ? 'ok  ' : 'FAIL'} ${file}  ${outcome.passed}/${outcome.passed + outcome.failed}  ${seconds} s`
  )
  for (const [line] of outcome.output.matchAll(/^skipped: .*$/gm)) console.log(`     ${line}`)
  if (outcome.failed > 0) {
    for (const problem of outcome.problems) console.log(`     ${problem}`)
    console.log(outcome.output.trimEnd().replace(/^/gm, '     | '))
  }
  return outcome
}

function judge({ code, signal, timedOut, output }: Ended, limitMs: number): Outcome {
  let total = 0
  let passed = 0
  let skipped = 0
  for (const match of output.matchAll(/^ {2}Total: {5}(\d+)\n {2}Passed: {4}(\d+)\n {2}Skipped: {3}(\d+)$/gm)) {
    total += Number(match[1])
    passed += Number(match[2])
    skipped += Number(match[3])
  }
  const problems: string[] = []
  if (timedOut) problems.push(`was not over after ${limitMs / 1000} s and was killed`)
  else if (signal !== null) problems.push(`was ended by ${signal}`)
  else if (code !== 0) problems.push(`exited with ${code ?? 'nothing'}`)
  if (total === 0) problems.push('ran no case to its end')
  if (skipped > 0) problems.push(`skipped ${skipped} cases`)
  const failed = Math.max(total - passed, problems.length > 0 ? 1 : 0)
  return { passed, failed, problems, output }
}

/**
 * Runs one file as the leader of a process group, and ends all remaining processes of the group afterwards. A long file
 * stays in this session, because Linux may share the processors equally between sessions, whatever their priorities.
 */
async function runFile(compiled: string, limitMs: number, isLongFile: boolean): Promise<Ended> {
  const environment: NodeJS.ProcessEnv = {
    ...process.env,
    NO_COLOR: '1',
    ...(isLongFile && { TEST_CASE_LIMIT_MS: String(limitMs) })
  }
  delete environment['FORCE_COLOR']
  const child = spawn(process.execPath, [compiled], {
    detached: !isLongFile,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: environment
  })
  if (child.pid === undefined) return { code: null, signal: null, timedOut: false, output: 'could not be started' }
  const pid = isLongFile ? child.pid : -child.pid
  running.add(pid)
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8')
    stream.on('data', (chunk: string) => {
      output = `${output}${chunk}`.slice(-OUTPUT_SIZE_MAX)
    })
  }
  let timedOut = false
  const timer = setTimeout(() => {
    timedOut = true
    kill(pid)
  }, limitMs)
  const { code, signal } = await new Promise<{ code: number | null; signal: NodeJS.Signals | null }>((resolve) => {
    child.on('exit', (exitCode, exitSignal) => {
      if (!isLongFile) kill(pid)
      // the rest of the output comes before `close`, unless a process outside the group keeps the pipes open
      const patience = setTimeout(() => {
        resolve({ code: exitCode, signal: exitSignal })
      }, 2000)
      child.on('close', () => {
        clearTimeout(patience)
        resolve({ code: exitCode, signal: exitSignal })
      })
    })
  })
  clearTimeout(timer)
  running.delete(pid)
  child.stdout.destroy()
  child.stderr.destroy()
  return { code, signal, timedOut, output }
}

function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    return // no process is left
  }
}

for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.on(signal, () => {
    for (const pid of running) kill(pid)
    process.exit(1)
  })
}

process.exitCode = await main(process.argv.slice(2))
