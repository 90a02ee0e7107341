import { errorReply } from '../core/redis/index.ts'
import type { Reply } from '../core/redis/index.ts'
import type { ByteString } from '../../protocols/kv/index.ts'
import type { ScriptTimeBudget } from './budget.ts'
import { GC, REGISTRY, TYPE } from './c-api.ts'
import { LuaWasmInstance } from './wasm-instance.ts'
import { asLine, pushList, replyAt, textField } from './replies.ts'
import type { ScriptRunState } from './run.ts'
import { openSandbox, SANDBOX_SOURCE } from './sandbox.ts'
import { LuaStack } from './stack.ts'

/**
 * An interpreter is replaced by a new one once it has compiled `compiled` bytes of script text, or its WebAssembly
 * memory has grown to `memory` bytes. That memory never shrinks.
 */
const RECYCLE_BYTES = { compiled: 4 * 2 ** 20, memory: 32 * 2 ** 20 } as const
/** The most Lua memory, in bytes, that may be left over from earlier scripts when the next script starts. */
const LEFT_BYTES_MAX = 8 * 2 ** 20
/** The bytes charged for a compiled script in addition to its text. */
const SCRIPT_OVERHEAD_BYTES = 512
const SOURCE = '@user_script'
/**
 * The stack indexes of the two functions that stay on the Lua stack between scripts. `PREPARE` sets `KEYS` and `ARGV`.
 * `ON_ERROR` handles uncaught errors.
 */
const [PREPARE, ON_ERROR] = [1, 2]

/** A Lua state with the scripts that it has compiled. If a method throws, it must not be used again. */
export class Interpreter {
  readonly #lua: LuaStack
  /** The references of compiled scripts in Lua's registry, by SHA-1. */
  readonly #compiled = new Map<string, number>()
  #compiledBytes = 0
  #run: ScriptRunState | undefined
  readonly #inlineBytesMax: number

  constructor(inlineBytesMax: number) {
    this.#inlineBytesMax = inlineBytesMax
    const machine = new LuaWasmInstance()
    this.#lua = new LuaStack(machine, machine.c.luaL_newstate())
    openSandbox(this.#lua, () => this.#run!)
    this.#lua.pushFunction((lua) => recordError(lua, this.#run!))
  }

  get machine(): Pick<LuaWasmInstance, 'grownBytes' | 'discard'> {
    return this.#lua.machine
  }

  /**
   * Collects garbage if scripts have left much of it. Lua by itself waits until its memory has doubled.
   * @returns false if the interpreter has to be replaced instead
   */
  collectGarbage(): boolean {
    const lua = this.#lua
    const { c, state, machine } = lua
    const bytesMax = Math.min(RECYCLE_BYTES.memory, this.#inlineBytesMax)
    if (this.#compiledBytes > RECYCLE_BYTES.compiled || machine.memoryBytes > bytesMax) return false
    machine.budget = undefined
    machine.inlineBytesMax = Infinity
    if (this.#usedBytes <= LEFT_BYTES_MAX) return true
    // Before collecting garbage, reset `KEYS` and `ARGV`, because a script may have left any amount of data in them.
    lua.pushCopy(PREPARE)
    c.lua_call(state, 0, 0)
    c.lua_gc(state, GC.collect, 0)
    // Reuse this interpreter only if little memory is still in use after the garbage collection. Otherwise it would
    // soon need another one.
    return this.#usedBytes <= LEFT_BYTES_MAX / 2
  }

  get #usedBytes(): number {
    return 1024 * this.#lua.c.lua_gc(this.#lua.state, GC.countKib, 0)
  }

  /** Compiles a script without running it. Returns the error, if any. */
  check(text: ByteString, budget: ScriptTimeBudget): ByteString | undefined {
    this.#lua.machine.budget = budget
    const error = this.#load(text)
    if (error === undefined) this.#lua.pop()
    return error
  }

  run(run: ScriptRunState, text: ByteString, budget: ScriptTimeBudget): Reply {
    const lua = this.#lua
    const { c, state } = lua
    const { sum, keys, args } = run.call
    lua.machine.budget = budget
    lua.machine.inlineBytesMax = this.#inlineBytesMax
    let place = this.#compiled.get(sum)
    if (place === undefined) {
      const error = this.#load(text)
      if (error !== undefined) return errorReply(error)
      this.#compiled.set(sum, (place = c.luaL_ref(state, REGISTRY)))
      this.#compiledBytes += SCRIPT_OVERHEAD_BYTES + text.length
    }
    lua.pushCopy(PREPARE)
    pushList(lua, keys, 2)
    pushList(lua, args, 2)
    c.lua_call(state, 2, 0)
    lua.pushElement(REGISTRY, place)
    this.#run = run
    const hasFailed = c.lua_pcall(state, 0, 1, ON_ERROR) !== 0
    this.#run = undefined
    const reply = hasFailed
      ? errorReply(run.error ?? `ERR Error running script ${sum}, ${lua.string(-1)}`)
      : replyAt(lua, ON_ERROR + 1, run.protocol)
    lua.pop()
    return reply
  }

  /** Pushes the compiled script. @returns the error, if the text does not compile */
  #load(text: ByteString): ByteString | undefined {
    if (this.#lua.load(text, SOURCE)) return undefined
    const error = `ERR Error compiling script (new function): ${this.#lua.string(-1)}`
    this.#lua.pop()
    return error
  }
}

/** The error handler for uncaught errors. Runs before the stack unwinds, while the line number is still known. */
function recordError(lua: LuaStack, run: ScriptRunState): number {
  const type = lua.type(1)
  const other = type === TYPE.boolean ? String(lua.isTrue(1)) : lua.typeName(1)
  const text =
    type === TYPE.table
      ? (textField(lua, 1, 'err') ?? 'ERR unknown error')
      : `ERR ${type === TYPE.string || type === TYPE.number ? lua.string(1) : other}`
  const places = [1, 2, 3].map((level) => lua.sourcePosition(level))
  const place = places.find((each) => each !== undefined && each.line > 0 && each.source !== SANDBOX_SOURCE)
  run.error = `${asLine(lua, text)} script: ${run.call.sum}, on ${place?.source ?? SOURCE}:${place?.line ?? '?'}.`
  return 1
}
