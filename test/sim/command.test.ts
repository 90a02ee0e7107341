import { spawn, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { SYSTEM_PARTITION } from '../../src/base/index.ts'
import { parseArguments } from '../../sim/cli/arguments.ts'
import { createJobs } from '../../sim/cli/command.ts'
import { buildScenario, formatViolation } from '../../sim/cli/jobs.ts'
import type { JobResult } from '../../sim/cli/jobs.ts'
import type { CombinedPhase } from '../../sim/summary/index.ts'
import { expect, suite } from '../harness.ts'
import { temporaryDirectory } from '../process/processes.ts'

suite('the command of the simulator', ({ test }) => {
  test('ends quietly when its output is no longer read', async () => {
    const program = new URL('../../sim/main.ts', import.meta.url).pathname
    const child = spawn(process.execPath, [program, '--seed', '1', '--time', '10s', '--trace', '--no-progress'], {
      stdio: ['ignore', 'pipe', 'pipe']
    })
    let complaint = ''
    child.stderr.on('data', (chunk: Buffer) => {
      complaint += chunk.toString()
    })
    child.stdout.once('data', () => {
      child.stdout.destroy()
    })
    const code = await new Promise((resolve) => {
      child.on('close', resolve)
    })
    expect.equal([code, complaint], [0, ''])
  })

  test('runs a scenario file with the seed that is written in it, unless the command line names one', () => {
    const file = join(temporaryDirectory(), 'small.yaml')
    const seedsOf = (text: string, ...args: string[]): unknown => {
      writeFileSync(file, text)
      const parsed = parseArguments(['--scenario', file, ...args])
      const found = 'error' in parsed ? parsed : createJobs(parsed)
      return 'jobs' in found ? found.jobs.map(({ seed }) => seed) : found
    }
    expect.equal([seedsOf('seed: 73'), seedsOf('seed: 73', '--seed', '5'), seedsOf('nodes: 3')], [['73'], ['5'], ['1']])
  })

  test('runs a shipped scenario by its name from anywhere, and suggests one for a slip', () => {
    const jobsOf = (name: string): unknown => {
      const parsed = parseArguments([name])
      const found = 'error' in parsed ? parsed : createJobs(parsed)
      return 'jobs' in found ? found.jobs.map((job) => buildScenario(job).name) : found
    }
    expect.equal(jobsOf('isolate-master'), ['isolate-master'])
    expect.match(JSON.stringify(jobsOf('isolate-mastr')), /did you mean ..isolate-master/)
  })

  test('gives the times of the file in the trace and in JSON, and fails for a broken bound', () => {
    const file = join(temporaryDirectory(), 'mine.yaml')
    writeFileSync(
      file,
      'clients: 10/s\nsteps: [{at: 1s, isolate: node1}]\nduration: 4s\nexpect: {outage-max: 100ms, heals: false}'
    )
    const run = (flag: string) => spawnSync(process.execPath, ['sim/main.ts', file, flag], { encoding: 'utf8' })
    expect.match(run('--trace').stdout, /^ +1000\.000 ms \* +fault 1/m)
    const { status, stdout } = run('--json')
    const { passed, phases, runs } = JSON.parse(stdout) as {
      passed: boolean
      phases: CombinedPhase[]
      runs: JobResult[]
    }
    expect.equal([status, passed, phases.map(({ atMs }) => atMs)], [1, false, [0, 1000]])
    expect.match(runs[0]!.violations[0]!, /^expectation: at 4000 ms: outage-max is 100ms/)
  })

  test('says before any run that a file is a configuration, or cannot be written', () => {
    const errorOf = (...args: string[]): string => {
      const parsed = parseArguments(args)
      return JSON.stringify('error' in parsed ? parsed : createJobs(parsed))
    }
    const directory = temporaryDirectory()
    expect.match(errorOf('config.yaml'), '--config config.yaml')
    expect.match(errorOf('--report', join(directory, 'no', 'run.html')), /--report: .* cannot be written/)
    expect.match(errorOf('--shrink', directory), /--shrink: .* is a directory/)
  })

  test('rejects flags that do not go together', () => {
    for (const [args, flag] of [
      ['--rtt 80ms', '--rtt'],
      ['--config c.yaml --trace', '--trace'],
      ['--config c.yaml mine.yaml', 'mine.yaml'],
      ['--seeds 3 --json', '--json'],
      ['mine.yaml --from 5', '--from'],
      ['mine.yaml --kept', '--kept']
    ] as const) {
      const parsed = parseArguments(args.split(' '))
      expect.is('error' in parsed && parsed.error.split(':')[0], flag)
    }
  })

  test('calls the partition of the cluster map "system", as the report page does', () => {
    const texts = [3, SYSTEM_PARTITION].map((partition) =>
      formatViolation({ invariant: 'vote-once', atUs: 1000, node: 'node1', partition, text: 'twice' })
    )
    expect.equal(texts, [
      'vote-once: at 1 ms on node1 (partition 3): twice',
      'vote-once: at 1 ms on node1 (system): twice'
    ])
  })

  test('rejects a number of nodes or operations that would have no effect', () => {
    const errorOf = (args: string): string | undefined => {
      const parsed = parseArguments(args.split(' '))
      return 'error' in parsed ? parsed.error.split(':')[0] : undefined
    }
    for (const life of ['', '--moving ', '--scaling ', '--leases '])
      expect.is(errorOf(`${life}--nodes 4 --ops 10`), undefined, life)
    for (const life of [
      '--steady',
      '--lies',
      '--losses',
      '--access',
      '--names',
      '--expect',
      '--kept',
      '--scenario some.yaml'
    ])
      expect.is(errorOf(`${life} --nodes 4`), '--nodes', life)
    for (const life of ['--steady', '--kept', '--scenario some.yaml'])
      expect.is(errorOf(`${life} --ops 4`), '--ops', life)
  })
})
