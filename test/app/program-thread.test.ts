import { setFlagsFromString } from 'node:v8'
import type { Words } from '../../protocols/kv/index.ts'
import { ProgramThread } from '../../src/app/program-thread.ts'
import type { ProgramThreadOptions } from '../../src/app/program-thread.ts'
import { MIB, Prng, silentLogger, toBucket } from '../../src/base/index.ts'
import { createJobServer } from '../../src/core/redis/index.ts'
import type { JobResult } from '../../src/core/redis/index.ts'
import { LuaEngine } from '../../src/lua/index.ts'
import { anonymousMemoryBytes } from '../../src/runtime/index.ts'
import { MemoryRecordStore } from '../core/redis/memory-record-store.ts'
import { expect, skipped, suite } from '../harness.ts'
import { stepOf } from '../node/program-world.ts'
import { eventually } from '../process/processes.ts'

const SUM = 'a'.repeat(40)
const HOLDING = "local t, s = {}, ('x'):rep(1024):rep(1024) for i = 1, 50 do t[i] = s .. i end"

/** Runs `INCR n` and then a script in a new thread, and waits until that has ended by itself. */
async function runScript(
  text: string,
  options: Partial<ProgramThreadOptions> = {},
  records = new MemoryRecordStore()
): Promise<{ reply: string; changed: Words }> {
  const scripts = new LuaEngine()
  const serve = createJobServer(records, { random: new Prng(0), scripts }, () => false)
  let result: JobResult | undefined
  const requestTurn = (): void => void setImmediate(() => (result ??= thread.poll(serve)))
  const defaults = { msMax: 60_000, bytesMax: 80 * MIB, idleMs: 1, scripts, log: silentLogger, requestTurn }
  const thread: ProgramThread = new ProgramThread({ ...defaults, ...options })
  const steps = [stepOf(['incr', 'n']), stepOf(['evalsha', SUM, '0'])]
  thread.start({
    program: { bucket: toBucket(0), database: 1, protocol: 2, steps, scripts: [{ sum: SUM, text }] },
    source: { isComplete: true, generation: 0, keyCount: 0 },
    conditions: { isLogged: true, freeSpace: 'ample' },
    revision: 100,
    time: { passedMs: 0, timeMs: 1, aheadMs: 0, slewEndMs: 0 },
    seed: 0
  })
  await eventually('the thread has ended', () => result !== undefined && !thread.hasThread)
  const { output, changes } = result!
  return {
    reply: typeof output === 'string' ? output : output.replies[1]!,
    changed: changes.keys.map(({ key }) => Buffer.from(key).toString())
  }
}

suite('the thread for long programs', ({ test }) => {
  test('reads small and large records with any bytes', async () => {
    const records = new MemoryRecordStore()
    const bytes = String.fromCharCode(...Array(256).keys())
    const values = [bytes, bytes.repeat(4000)]
    records.runCommand(['mset', bytes, values[0]!, 'large', values[1]!, 'zeros', '\0'.repeat(2000)])
    records.runCommand(['rpush', 'list', ...values])
    const text = `local list = redis.call('lrange', 'list', 0, -1)
      local many = {} for i = 1, 100 do many[i] = 'zeros' end
      return table.concat(list) .. table.concat(redis.call('mget', list[1], 'large', unpack(many)))`
    const expected = values.join('').repeat(2) + '\0'.repeat(200_000)
    expect.ok((await runScript(text, {}, records)).reply === `$${expected.length}\r\n${expected}\r\n`)
  })

  test('undoes only the step that runs too long', async () => {
    const { reply, changed } = await runScript("redis.call('set', 'k', 1) while true do pcall(type, 1) end", {
      msMax: 100
    })
    expect.match(reply, /^-LIMIT .* runs too long \(more than 100 ms\); nothing was changed/)
    expect.equal(changed, ['n'])
  })

  for (const [what, bytesMax] of [
    ['its own', 40 * MIB],
    ["V8's", 2 * MIB]
  ] as const)
    test(`undoes only the step that exceeds ${what} limit on memory`, async () => {
      const text = "local value = ('x'):rep(1e5) for i = 1, 1e5 do redis.call('set', i, value) end"
      const { reply, changed } = await runScript(text, { bytesMax })
      expect.match(reply, /^-LIMIT .* needs more than \d+ MiB of memory; nothing was changed/)
      expect.equal(changed, ['n'])
    })

  test("counts Lua's memory", async () => {
    expect.match((await runScript(HOLDING, { bytesMax: 32 * MIB })).reply, /^-LIMIT .* more than 32 MiB of memory/)
  })

  test('ends a large step, but no small one, if the node has no memory left', async () => {
    if (anonymousMemoryBytes() === undefined) return skipped('the memory of the process is not known here')
    // A step is small up to a quarter of `bytesMax`, and a thread that has loaded the sources already uses 20 MiB.
    const options = { processBytesMax: 32 * MIB, bytesMax: 128 * MIB }
    expect.match((await runScript(HOLDING, options)).reply, /^-LIMIT .* than its master has left/)
    expect.is((await runScript('for _ = 1, 1e6 do end return 1', options)).reply, ':1\r\n')
  })

  test('names the lower limit that --max-old-space-size imposes', async () => {
    setFlagsFromString('--max-old-space-size=64')
    const text = "local value = ('x'):rep(1e5) for i = 1, 1e5 do redis.call('set', i, value) end"
    const { reply } = await runScript(text).finally(() => setFlagsFromString('--max-old-space-size=0'))
    expect.match(reply, /^-LIMIT .* needs more than 3\d MiB of memory; .* --max-old-space-size/)
  })
})
