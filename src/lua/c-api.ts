/** The used subset of Lua's C API (https://www.lua.org/manual/5.1/manual.html#3) and of Emscripten's runtime. */

/** An address in the WebAssembly module's memory, or the index of a function in its table. */
export type Pointer = number

export const TYPE = { none: -1, nil: 0, boolean: 1, pointer: 2, number: 3, string: 4, table: 5, function: 6 } as const
export const REGISTRY = -10_000
export const GLOBALS = -10_002
export const GC = { collect: 2, countKib: 3 } as const
/** The size of a `lua_Debug`, and the offsets of its fields. */
export const DEBUG = { bytes: 128, source: 16, currentLine: 20 } as const

export interface CApi {
  readonly memory: WebAssembly.Memory
  readonly __indirect_function_table: WebAssembly.Table
  emscripten_stack_init(): void
  __wasm_call_ctors(): void
  emscripten_stack_get_current(): Pointer
  _emscripten_stack_restore(top: Pointer): void
  setThrew(threw: number, value: number): void
  malloc(bytes: number): Pointer
  free(block: Pointer): void

  luaL_newstate(): Pointer
  luaL_openlibs(state: Pointer): void
  luaL_loadbuffer(state: Pointer, text: Pointer, length: number, name: Pointer): number
  luaL_ref(state: Pointer, table: number): number
  luaL_where(state: Pointer, level: number): void
  luaL_argerror(state: Pointer, index: number, text: Pointer): never
  luaL_checknumber(state: Pointer, index: number): number
  luaL_checklstring(state: Pointer, index: number, length: Pointer): Pointer
  lua_call(state: Pointer, argCount: number, resultCount: number): void
  lua_pcall(state: Pointer, argCount: number, resultCount: number, handler: number): number
  lua_gc(state: Pointer, what: number, data: number): number
  lua_error(state: Pointer): never
  lua_getstack(state: Pointer, level: number, debug: Pointer): number
  lua_getinfo(state: Pointer, what: Pointer, debug: Pointer): number
  lua_checkstack(state: Pointer, count: number): number
  lua_gettop(state: Pointer): number
  lua_settop(state: Pointer, index: number): void
  lua_replace(state: Pointer, index: number): void
  lua_type(state: Pointer, index: number): number
  lua_toboolean(state: Pointer, index: number): number
  lua_tonumber(state: Pointer, index: number): number
  lua_tolstring(state: Pointer, index: number, length: Pointer): Pointer
  lua_tocfunction(state: Pointer, index: number): Pointer
  lua_pushnil(state: Pointer): void
  lua_pushboolean(state: Pointer, value: number): void
  lua_pushnumber(state: Pointer, value: number): void
  lua_pushlstring(state: Pointer, text: Pointer, length: number): void
  lua_pushlightuserdata(state: Pointer, value: Pointer): void
  lua_pushcclosure(state: Pointer, code: Pointer, upvalueCount: number): void
  lua_pushvalue(state: Pointer, index: number): void
  lua_createtable(state: Pointer, elementCount: number, fieldCount: number): void
  lua_rawget(state: Pointer, table: number): void
  lua_rawgeti(state: Pointer, table: number, position: number): void
  lua_rawset(state: Pointer, table: number): void
  lua_rawseti(state: Pointer, table: number, position: number): void
  lua_next(state: Pointer, table: number): number
}
