import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect } from '../../harness.js'
import { freePorts } from '../../process/processes.js'
import { addressAt, hostAndPort } from './checks.js'
import type { Check } from './checks.js'
import { CACHE } from './packages.js'
import { Program, requireProgram } from './programs.js'

const FOLDER = resolve('test/acceptance/redis/redis-tests')

/**
 * Redis' own tests, from Debian's source package. Those that pass must be exactly the listed ones, so that none is
 * skipped unnoticed.
 */
function stage(number: number, testCount: number, nodeIndex: number, via: string): Check {
  return {
    claim: `Redis 7.0.15's own tests, stage ${number}, through ${via}`,
    async run(target) {
      requireProgram('tclsh')
      const listed = readFileSync(join(FOLDER, `redis-7.0.15-pass-stage${number}.txt`), 'utf8')
        .trimEnd()
        .split('\n')
      expect.is(listed.length, testCount)
      const basePort = (await freePorts(1)) + 32 // Redis' runner listens 32 ports below its base
      const args = [
        String(number),
        ...hostAndPort(addressAt(target, nodeIndex)),
        join(CACHE, 'redis-source'),
        '--baseport',
        String(basePort)
      ]
      const tests = new Program(join(FOLDER, 'run'), args)
      const code = await tests.exited
      const rest = tests.output.split('\n').filter((line) => !/^\[(ok|skip|ignore|ready)\]/.test(line))
      if (code !== 0) throw new Error(`they ended with ${code}:\n${rest.slice(-60).join('\n')}`)
      const passed = [...tests.out.matchAll(/^\[ok\]: (.*) \(\d+ ms\)$/gm)].map(([, name = '']) => name)
      expect.equal(passed.toSorted(), listed.toSorted(), 'the tests that passed are not the listed ones')
      return `${passed.length} of ${testCount}`
    }
  }
}

export const REDIS_TESTS: readonly Check[] = [stage(1, 161, 1, 'the master'), stage(2, 204, 0, 'a slave')]
/** `unit/pubsub` and `unit/pubsubshard`. */
export const PUBSUB_TESTS = stage(3, 25, 0, 'a slave')
