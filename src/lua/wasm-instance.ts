/** One instance of the WebAssembly module with Lua. It can reach nothing but the functions that it is given here. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { LimitError, WorkLimitError } from '../core/redis/index.ts'
import type { ByteString } from '../../protocols/kv/index.ts'
import { writeLatin1 } from '../../protocols/types/index.ts'
import { COST, SLICE } from './budget.ts'
import type { ScriptTimeBudget } from './budget.ts'
import { DEBUG } from './c-api.ts'
import type { CApi, Pointer } from './c-api.ts'
import { addMetering } from './metering.ts'

const MEMORY_BYTES_MAX = 64 * 2 ** 20
const PAGE_BYTES = 65_536
const GROWTH_BYTES = 4 * 2 ** 20
const SCRATCH_BYTES = 16_384
/** The cache for strings that are read from WebAssembly memory. `bytesMax` limits each string. */
const STRING_CACHE = { slotCount: 2048, bytesMax: 64 } as const

/**
 * The WebAssembly import that metered code calls when its step counter is used up, to refill the counter. An existing
 * import is reused for this: it has the right signature, and only Lua's `os` library would call it.
 */
const REFILL = '_emscripten_system'
/**
 * A module, in hex, that wraps a JavaScript function as a WebAssembly function, the only kind that a function table
 * accepts: `(module (func (export "f") (import "e" "f") (param i32) (result i32)))`.
 */
const ADAPTER = '0061736d0100000001060160017f017f02070101650166000007050101660000'
/** The exception that emulates C's `longjmp`, with which Lua raises errors. */
const LONG_JUMP = new Error('longjmp')

type CFunction = (...args: number[]) => number

let modules: { readonly lua: WebAssembly.Module; readonly adapter: WebAssembly.Module } | undefined

/**
 * Compiles the WebAssembly modules. The Lua package's own JavaScript loader is not used, because it would give Lua
 * access to files and processes.
 */
function loadModules(): NonNullable<typeof modules> {
  const path = createRequire(import.meta.url).resolve('wasmoon-lua5.1/dist/liblua5.1.wasm')
  return {
    lua: new WebAssembly.Module(new Uint8Array(addMetering(readFileSync(path), REFILL))),
    adapter: new WebAssembly.Module(Buffer.from(ADAPTER, 'hex'))
  }
}

/**
 * A WebAssembly instance that runs Lua. It must not be reused after any exception other than a Lua error has unwound
 * its code.
 */
export class LuaWasmInstance {
  readonly c: CApi
  /** The address of scratch memory for output parameters of the C API: a `size_t` or a `lua_Debug`. */
  readonly out: Pointer
  budget: ScriptTimeBudget | undefined
  /** The nesting depth of the protected calls (such as `pcall`) and coroutines in progress. */
  protectedDepth = 0
  /** A script that needs more memory than this has to run in the worker thread. */
  inlineBytesMax = Infinity
  grownBytes = 0
  /** See `discard`. */
  ballast: Buffer | undefined
  readonly #adapter: WebAssembly.Module
  readonly #scratch: Pointer
  readonly #functions = new Map<Pointer, CFunction>()
  readonly #strings = Array.from({ length: STRING_CACHE.slotCount }, () => '')
  #heap: Buffer

  constructor() {
    const { lua, adapter } = (modules ??= loadModules())
    const given = this.#imports()
    const imports: Record<string, WebAssembly.ModuleImports> = {}
    for (const { module, name } of WebAssembly.Module.imports(lua))
      (imports[module] ??= {})[name] =
        given[name] ??
        (() => {
          throw new WebAssembly.RuntimeError(`it has called ${name}`)
        })
    this.c = new WebAssembly.Instance(lua, imports).exports as unknown as CApi
    this.#adapter = adapter
    this.#heap = Buffer.from(this.c.memory.buffer)
    this.c.emscripten_stack_init()
    this.c.__wasm_call_ctors()
    this.out = this.c.malloc(DEBUG.bytes)
    this.#scratch = this.c.malloc(SCRATCH_BYTES)
  }

  #imports(): Record<string, CFunction | ((...args: number[]) => void)> {
    return {
      [REFILL]: (counter: number) => {
        this.spend(SLICE.work * (1 + Math.max(0, -counter) / SLICE.steps))
        return SLICE.steps
      },
      environ_sizes_get: () => 1, // an error: there is no environment
      emscripten_resize_heap: (bytes: number) => {
        this.#grow(bytes >>> 0)
        return 1
      },
      _emscripten_throw_longjmp: () => {
        this.spend(COST.error)
        throw LONG_JUMP
      },
      // Emscripten's hook for the call after a `setjmp`: runs a protected Lua call, and catches its `longjmp`.
      invoke_vii: (code: Pointer, first: number, second: number) => {
        const top = this.c.emscripten_stack_get_current()
        this.protectedDepth++
        try {
          this.functionAt(code)(first, second)
        } catch (error) {
          if (error !== LONG_JUMP) throw error
          this.c._emscripten_stack_restore(top)
          this.c.setThrew(1, 0)
        }
        this.protectedDepth--
      }
    }
  }

  #grow(bytes: number): void {
    const bytesMax = bytes > MEMORY_BYTES_MAX ? MEMORY_BYTES_MAX : this.inlineBytesMax
    if (bytes > bytesMax)
      throw new (bytesMax < MEMORY_BYTES_MAX ? WorkLimitError : LimitError)(
        `the script needs more than ${Math.floor(bytesMax / 2 ** 20)} MiB of memory`,
        'let it work on less data at once',
        'memory'
      )
    const addedBytes = Math.ceil(bytes / GROWTH_BYTES) * GROWTH_BYTES - this.#heap.length
    this.c.memory.grow(addedBytes / PAGE_BYTES)
    this.grownBytes += addedBytes
    this.#heap = Buffer.from(this.c.memory.buffer)
  }

  get memoryBytes(): number {
    return this.#heap.length
  }

  /**
   * To be called when the instance is dropped. Only a full collection frees its memory, but V8's statistics omit that
   * memory, so none would be started. An untouched buffer, which takes no pages, makes it count until then.
   */
  discard(): void {
    this.ballast = Buffer.allocUnsafeSlow(this.memoryBytes)
  }

  /**
   * Charges estimated processor time (in about µs) to the running script, if any.
   * @throws {LimitError} if the script has run too long
   */
  spend(work: number): void {
    this.budget?.spend(work)
  }

  functionAt(code: Pointer): CFunction {
    let found = this.#functions.get(code)
    if (found === undefined)
      this.#functions.set(code, (found = this.c.__indirect_function_table.get(code) as CFunction))
    return found
  }

  /**
   * Makes a JavaScript function callable from Lua: adds it to the WebAssembly function table, and returns its pointer
   * as a `lua_CFunction`.
   */
  addFunction(f: (state: Pointer) => number): Pointer {
    const table = this.c.__indirect_function_table
    const { exports } = new WebAssembly.Instance(this.#adapter, { e: { f } })
    const code = table.grow(1)
    table.set(code, exports['f'])
    return code
  }

  wordAt(address: Pointer): number {
    return this.#heap.readInt32LE(address)
  }

  /** Reads a string from the module's memory. Without `length`, reads up to the first NUL. */
  read(address: Pointer, length = this.#heap.indexOf(0, address) - address): ByteString {
    this.spend(COST.value + COST.byte * Math.max(0, length))
    const heap = this.#heap
    if (length > STRING_CACHE.bytesMax) return heap.toString('latin1', address, address + length)
    // Short strings are cached by address: Lua interns strings, so the same name or key recurs at one address. An
    // address may be reused for another string, so the bytes are compared too.
    const slot = (address >>> 3) % STRING_CACHE.slotCount
    const cached = this.#strings[slot]!
    let at = 0
    while (at < cached.length && cached.charCodeAt(at) === heap[address + at]) at++
    if (at === length && cached.length === length) return cached
    return (this.#strings[slot] = heap.toString('latin1', address, address + length))
  }

  /**
   * Copies a string, followed by a NUL, into the module's memory, and returns its address. The copy is valid until
   * `release` or the next `write`.
   */
  write(text: ByteString): Pointer {
    const { length } = text
    this.spend(COST.value + COST.byte * length)
    const address = length < SCRATCH_BYTES ? this.#scratch : this.c.malloc(length + 1)
    const heap = this.#heap
    writeLatin1(heap, text, address)
    heap[address + length] = 0
    return address
  }

  release(address: Pointer): void {
    if (address !== this.#scratch) this.c.free(address)
  }
}
