import autocannon from 'autocannon'
import { spawn, spawnSync } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bytesOf } from './requests.js'
import type { Requests } from './requests.js'

/** Default size of each value in bytes. */
export const VALUE_BYTES = 100

/** The result of one run of a load. */
export interface Result {
  /** Answered requests, successful or not. */
  readonly requests: number
  readonly perSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** The time of the slowest request, if the load generator reports it. */
  readonly slowestMs?: number
  /** Answers without success. A load with failures is not a valid measurement. */
  readonly failures: number
}

export interface ClosedLoopOptions {
  readonly base: string
  readonly connections: number
  readonly seconds: number
  /** Gets wrk's process when it starts. */
  readonly onStart?: ((generator: ChildProcess) => void) | undefined
}

export const hasWrk = (): boolean => spawnSync('wrk', ['--version']).error === undefined

/**
 * A load generator in which every connection waits for an answer before it sends the next request. So a slow server
 * gets fewer requests.
 */
export interface ClosedLoop {
  run(options: ClosedLoopOptions): Promise<Result>
}

/** The Lua script for wrk. It sends the requests in the file that `writeForWrk` wrote, beginning at a random one. */
const WRK_SCRIPT = `
local requests, order, at = {}, {}, 0
function init(args)
  local file = assert(io.open(args[1], "rb"))
  local distinct, steps = file:read("*n", "*n")
  for i = 1, distinct do
    local size = file:read("*n")
    file:read(1)
    requests[i] = file:read(size)
  end
  for i = 1, steps do order[i] = file:read("*n") end
  file:close()
  math.randomseed(os.time())
  at = math.random(#order)
end
function request()
  at = at % #order + 1
  return requests[order[at] + 1]
end
function done(summary, latency)
  local bad = summary.errors.connect + summary.errors.read + summary.errors.write + summary.errors.status + summary.errors.timeout
  io.write(string.format("RESULT %d %.3f %.3f %.3f %.3f %d\\n", summary.requests, summary.requests / summary.duration * 1e6, latency:percentile(50) / 1000, latency:percentile(99) / 1000, latency.max / 1000, bad))
end
`

/**
 * Uses wrk if it is installed, because it takes the least CPU time from the servers on the same machine; otherwise
 * autocannon.
 */
export function closedLoop(requests: Requests, base: string, directory: string, name: string): ClosedLoop {
  if (!hasWrk()) return { run: (options) => autocannonRun(requests, options) }
  const script = join(directory, 'load.lua')
  const file = join(directory, `${name}.requests`)
  writeFileSync(script, WRK_SCRIPT)
  writeForWrk(file, requests, base)
  return { run: (options) => wrkRun(script, file, options) }
}

function writeForWrk(file: string, { distinct, order }: Requests, base: string): void {
  const parts: Buffer[] = [Buffer.from(`${distinct.length} ${order.length}\n`)]
  for (const request of distinct) {
    const bytes = bytesOf(request, base)
    parts.push(Buffer.from(`${bytes.length}\n`), bytes)
  }
  writeFileSync(file, Buffer.concat([...parts, Buffer.from(`\n${order.join('\n')}\n`)]))
}

function wrkRun(
  script: string,
  file: string,
  { base, connections, seconds, onStart }: ClosedLoopOptions
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const child = spawn(
      'wrk',
      ['-t1', `-c${connections}`, `-d${seconds}s`, '--timeout', '10s', '-s', script, base, '--', file],
      { stdio: ['ignore', 'pipe', 'inherit'] }
    )
    onStart?.(child)
    let out = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      out += text
    })
    child.on('error', reject)
    child.on('close', (code, signal) => {
      const found = /RESULT (\d+) (\S+) (\S+) (\S+) (\S+) (\d+)/.exec(out)?.slice(1).map(Number)
      if (found === undefined)
        return reject(new Error(`wrk ended with ${signal ?? `exit code ${code}`} and without a result: ${out}`))
      const [requests, perSecond, p50Ms, p99Ms, slowestMs, failures] = found as [
        number,
        number,
        number,
        number,
        number,
        number
      ]
      resolve({ requests, perSecond, p50Ms, p99Ms, slowestMs, failures })
    })
  })
}

async function autocannonRun(
  { distinct, order }: Requests,
  { base, connections, seconds }: ClosedLoopOptions
): Promise<Result> {
  let at = Math.floor(Math.random() * order.length)
  const result = await autocannon({
    url: base,
    connections,
    duration: seconds,
    timeout: 10,
    requests: [
      {
        setupRequest: (request) => {
          at = (at + 1) % order.length
          const { method, path, body, token } = distinct[order[at] as number] as Requests['distinct'][number]
          const headers = {
            'content-type': 'application/x-www-form-urlencoded',
            ...(token === undefined ? {} : { authorization: `Bearer ${token}` })
          } // autocannon adds the length of the body
          return { ...request, method, path, headers, ...(body === undefined ? {} : { body }) }
        }
      }
    ]
  })
  const { requests, latency, non2xx, errors, timeouts } = result
  return {
    requests: requests.total,
    perSecond: requests.average,
    p50Ms: latency.p50,
    p99Ms: latency.p99,
    slowestMs: latency.max,
    failures: non2xx + errors + timeouts
  }
}
