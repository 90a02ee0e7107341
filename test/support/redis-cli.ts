import { spawn } from 'node:child_process'
import type { Result } from './wrk.js'

/** The count of requests that redis-benchmark is given. It is never reached, because the run is ended by time. */
const REQUEST_COUNT_ENDLESS = 2_000_000_000
/** A run is given up if redis-benchmark has not reported its rate this long after the run should have ended. */
const PATIENCE_MS = 30_000
/** The line that redis-benchmark prints four times a second; `overall` is the rate since the run began. */
const PROGRESS = /^(?:SET|GET): rps=\S+ \(overall: (\S+)\) avg_msec=.*\)\s*$/

/**
 * Runs redis-benchmark for `seconds`, and takes the rate from its progress line. Its final report would be unfair: it
 * needs a count of requests, so the systems would run for different times, and with `--cluster` the run ends only at
 * the next progress line, which lowers Redis' rate. The price is that there are no percentiles: they are NaN.
 * @param words the arguments that describe the server and the load
 * @throws {Error} if redis-benchmark got an error reply or lost a connection
 */
export function redisBenchmark(words: readonly string[], seconds: number): Promise<Result> {
  return new Promise((resolve, reject) => {
    const child = spawn('redis-benchmark', [...words, '-q', '-n', String(REQUEST_COUNT_ENDLESS)], {
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: seconds * 1000 + PATIENCE_MS
    })
    let said = ''
    let unfinished = ''
    let startMs: number | undefined
    let result: Result | undefined
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      said += text
    })
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      const lines = (unfinished + text).split(/[\r\n]/)
      unfinished = lines.pop() ?? ''
      for (const line of lines.filter((each) => each.trim() !== '')) {
        const perSecond = PROGRESS.exec(line)?.[1]
        if (perSecond === undefined) {
          said += `${line}\n`
          continue
        }
        startMs ??= performance.now()
        const ranSeconds = (performance.now() - startMs) / 1000
        if (ranSeconds < seconds || result !== undefined) continue
        result = {
          requests: Math.round(Number(perSecond) * ranSeconds),
          perSecond: Number(perSecond),
          p50Ms: NaN,
          p99Ms: NaN,
          failures: 0
        }
        child.kill()
      }
    })
    child.on('error', reject)
    child.on('close', () => {
      // With --cluster, redis-benchmark prints some error replies and goes on.
      if (result === undefined || said.includes('Error from server'))
        reject(new Error(`redis-benchmark failed: ${said.trim() || 'it reported no rate'}`))
      else resolve(result)
    })
  })
}

/**
 * Runs redis-cli against a port on loopback, and returns what it printed.
 * @throws {Error} if it got an error reply or no connection
 */
export function redisCli(port: number, words: readonly string[], input = ''): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn('redis-cli', ['-e', '-p', String(port), ...words])
    let out = ''
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => {
        out += text
      })
    child.stdin
      .on('error', (error) => {
        out += `${error.message}\n`
      })
      .end(input)
    child.on('error', reject)
    child.on('close', (code) => {
      if (code === 0) resolve(out.trim())
      else reject(new Error(`redis-cli -p ${port} ${words.join(' ')} failed: ${out.trim().slice(-500)}`))
    })
  })
}
