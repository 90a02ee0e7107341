/** The closed-loop load generator for HTTP: each connection sends its next request when it has a response. */
import { execFile } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { requireProgram } from './programs.ts'
import { endWithTests, temporaryDirectory } from '../process/processes.ts'
import { bytesOf, keyCountOf, requestOf, VALUE_BYTES } from './requests.ts'
import type { Request, RequestTemplate } from './requests.ts'

/** The figures of one wrk run. `count` and `perSecond` cover only successful requests. */
type WrkResult = Readonly<Record<'count' | 'perSecond' | 'p50Ms' | 'p99Ms' | 'slowestMs' | 'failures', number>>

interface WrkOptions {
  readonly connections: number
  /** The duration of the run. It is rounded up, because wrk takes only whole seconds. */
  readonly seconds: number
  /** Called with wrk's child process when it starts. */
  readonly onStart?: (generator: ChildProcess) => void
}

/**
 * The Lua script for wrk. It sends random requests from a file, in which each request is preceded by a line with its
 * size.
 */
const SCRIPT = `
local requests = {}
function init(args)
  local file = assert(io.open(args[1], "rb"))
  for size in file:lines() do requests[#requests + 1] = file:read(tonumber(size)) end
  math.randomseed(os.time())
end
function request() return requests[math.random(#requests)] end
function done(summary, latency)
  local errors = summary.errors
  local count = summary.requests - errors.status
  io.write(string.format('{"count":%d,"perSecond":%f,"p50Ms":%f,"p99Ms":%f,"slowestMs":%f,"failures":%d}',
    count, count / summary.duration * 1e6, latency:percentile(50) / 1000, latency:percentile(99) / 1000,
    latency.max / 1000, errors.connect + errors.read + errors.write + errors.status + errors.timeout))
end
`

/**
 * Builds a request for each key in advance, so that wrk takes little CPU time from the servers.
 * @returns a function that runs wrk once
 * @throws {NotInstalledError}
 */
export function prepareWrk(
  work: RequestTemplate,
  valueBytes = VALUE_BYTES
): (options: WrkOptions) => Promise<WrkResult> {
  const requests = Array.from({ length: keyCountOf(valueBytes) }, (_, key) => requestOf(work, key, valueBytes))
  return prepareWrkRequests(work.base, requests)
}

/** Like `prepareWrk`, for any requests to the server at `base`. */
export function prepareWrkRequests(
  base: string,
  requests: readonly Request[]
): (options: WrkOptions) => Promise<WrkResult> {
  requireProgram('wrk')
  const directory = temporaryDirectory()
  const [script, file] = [join(directory, 'load.lua'), join(directory, 'requests')]
  const encoded = requests.map((request) => bytesOf(request, base))
  writeFileSync(script, SCRIPT)
  writeFileSync(file, Buffer.concat(encoded.flatMap((bytes) => [Buffer.from(`${bytes.length}\n`), bytes])))
  return async ({ connections, seconds, onStart }) => {
    const args = [
      '-t1',
      `-c${connections}`,
      `-d${Math.ceil(seconds)}s`,
      '--timeout',
      '10s',
      '-s',
      script,
      base,
      '--',
      file
    ]
    const running = promisify(execFile)('wrk', args)
    endWithTests(running.child)
    onStart?.(running.child)
    const { stdout } = await running
    return JSON.parse(stdout.slice(stdout.lastIndexOf('\n'))) as WrkResult
  }
}
