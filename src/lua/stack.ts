import type { ByteString } from '../../protocols/kv/index.ts'
import { COST } from './budget.ts'
import { DEBUG, TYPE } from './c-api.ts'
import type { CApi, Pointer } from './c-api.ts'
import type { LuaWasmInstance } from './wasm-instance.ts'

/**
 * A function that Lua can call. It takes its arguments from the stack, and pushes its results.
 * @returns the number of results
 */
export type LuaFunction = (lua: LuaStack) => number
export type Library = Readonly<Record<string, LuaFunction>>

const TYPE_NAMES = ['nil', 'boolean', 'userdata', 'number', 'string', 'table', 'function', 'userdata', 'thread']
/**
 * The first byte of precompiled Lua bytecode, which is rejected. Lua does not verify bytecode, so a crafted script
 * could read and write all memory.
 */
const BYTECODE = '\u001b'
/** `reserve` leaves this many extra stack slots, for a key, a value and an error. */
const SPARE_SLOTS = 8

/**
 * The stack of one Lua thread. Indexes count from 1 at its bottom, or from -1 at its top. No method here runs a
 * metamethod, and so none runs code of a script.
 */
export class LuaStack {
  readonly machine: LuaWasmInstance
  readonly c: CApi
  readonly state: Pointer

  constructor(machine: LuaWasmInstance, state: Pointer) {
    this.machine = machine
    this.c = machine.c
    this.state = state
  }

  get top(): number {
    return this.c.lua_gettop(this.state)
  }

  pop(count = 1): void {
    this.c.lua_settop(this.state, -count - 1)
  }

  /** Makes room for more values, or raises an error. */
  reserve(count: number): void {
    if (this.c.lua_checkstack(this.state, count + SPARE_SLOTS) === 0) this.fail('stack overflow')
  }

  type(index: number): number {
    this.machine.spend(COST.value)
    return this.c.lua_type(this.state, index)
  }

  typeName(index: number): string {
    return TYPE_NAMES[this.type(index)] ?? 'no value'
  }

  isTrue(index: number): boolean {
    return this.c.lua_toboolean(this.state, index) !== 0
  }

  /** Converts a number or a numeric string. Returns 0 for any other value. */
  number(index: number): number {
    return this.c.lua_tonumber(this.state, index)
  }

  /** Reads a string or a number as a string. A number becomes a string on the stack too. */
  string(index: number): ByteString {
    const { machine } = this
    const address = this.c.lua_tolstring(this.state, index, machine.out)
    return machine.read(address, machine.wordAt(machine.out))
  }

  /**
   * Returns the number argument at `index`, or `otherwise` if the argument is absent and that default is given. Raises
   * a Lua error in all other cases.
   */
  numberArg(index: number, otherwise?: number): number {
    if (otherwise !== undefined && this.type(index) <= TYPE.nil) return otherwise
    return this.c.luaL_checknumber(this.state, index)
  }

  stringArg(index: number): ByteString {
    this.c.luaL_checklstring(this.state, index, 0)
    return this.string(index)
  }

  /** Pushes a value. @returns 1, so that a `LuaFunction` with one result can end with `return lua.push(…)` */
  push(value: ByteString | number | boolean | undefined): 1 {
    const { c, state, machine } = this
    if (typeof value === 'string') {
      const address = machine.write(value)
      c.lua_pushlstring(state, address, value.length)
      machine.release(address)
    } else if (typeof value === 'number') c.lua_pushnumber(state, value)
    else if (value === undefined) c.lua_pushnil(state)
    else c.lua_pushboolean(state, Number(value))
    return 1
  }

  pushCopy(index: number): void {
    this.c.lua_pushvalue(this.state, index)
  }

  pushTable(elementCount = 0, fieldCount = 0): void {
    this.c.lua_createtable(this.state, elementCount, fieldCount)
  }

  pushRecord(name: string, value: ByteString | number): 1 {
    this.pushTable(0, 1)
    this.push(name)
    this.push(value)
    this.setField()
    return 1
  }

  pushFunction(run: LuaFunction): void {
    const { machine } = this
    const code = machine.addFunction((state) => run(state === this.state ? this : new LuaStack(machine, state)))
    this.c.lua_pushcclosure(this.state, code, 0)
  }

  /** Pushes a field of the table at an absolute index. @returns its type */
  pushField(table: number, name: string): number {
    this.push(name)
    this.c.lua_rawget(this.state, table)
    return this.type(-1)
  }

  pushElement(table: number, position: number): number {
    this.c.lua_rawgeti(this.state, table, position)
    return this.type(-1)
  }

  /** Sets a table field: the stack holds the table, the key and, on top, the value. Pops the key and the value. */
  setField(): void {
    this.c.lua_rawset(this.state, -3)
  }

  /** Pops the top value, and stores it at array index `position` of the table that is below it on the stack. */
  setElement(position: number): void {
    this.c.lua_rawseti(this.state, -2, position)
  }

  /** Pops the top value, and stores it at stack position `index` (`lua_replace`). */
  replace(index: number): void {
    this.c.lua_replace(this.state, index)
  }

  /** Calls `visit` with the indexes of each key and value of the table at an absolute index. */
  forEach(table: number, visit: (key: number, value: number) => void): void {
    this.push(undefined)
    const key = this.top
    while (this.c.lua_next(this.state, table) !== 0) {
      visit(key, key + 1)
      this.pop()
    }
  }

  /**
   * Returns a Lua table's number of keys and its highest key, which is Infinity unless all keys are positive integers.
   */
  shape(table: number): { readonly count: number; readonly highest: number } {
    let [count, highest] = [0, 0]
    this.forEach(table, (key) => {
      const position = this.type(key) === TYPE.number ? this.number(key) : 0
      highest = Math.max(highest, position >= 1 && Number.isInteger(position) ? position : Infinity)
      count++
    })
    return { count, highest }
  }

  /**
   * Joins strings, and charges the script's CPU budget for the bytes copied. The charge matters when nested tables are
   * serialized, because their text is copied again at each level.
   */
  concatenate(parts: readonly ByteString[], separator: string): ByteString {
    const text = parts.join(separator)
    this.machine.spend(COST.copiedByte * text.length)
    return text
  }

  /** Compiles source text, and pushes the resulting function or the error message. Returns true on success. */
  load(text: ByteString, name: ByteString): boolean {
    if (text.startsWith(BYTECODE)) {
      this.push('compiled code cannot be loaded; send the text of the script')
      return false
    }
    // Keep the chunk name on the Lua stack, so that it is not garbage-collected while its address is in use.
    this.push(name)
    const nameAddress = this.c.lua_tolstring(this.state, -1, 0)
    const address = this.machine.write(text)
    const status = this.c.luaL_loadbuffer(this.state, address, text.length, nameAddress)
    this.machine.release(address)
    this.replace(-2)
    return status === 0
  }

  /** The source and line of a function on the call stack, where 0 is the present one. The line is -1 outside Lua. */
  sourcePosition(level: number): { readonly source: ByteString; readonly line: number } | undefined {
    const { c, state, machine } = this
    if (c.lua_getstack(state, level, machine.out) === 0) return undefined
    c.lua_getinfo(state, machine.write('Sl'), machine.out)
    const source = machine.read(machine.wordAt(machine.out + DEBUG.source))
    return { source, line: machine.wordAt(machine.out + DEBUG.currentLine) }
  }

  /** Raises the value at the top as an error. */
  raise(): never {
    return this.c.lua_error(this.state)
  }

  /** Raises an error that begins with the caller's source position. */
  fail(message: ByteString): never {
    this.c.luaL_where(this.state, 1)
    this.push(this.string(-1) + message)
    return this.raise()
  }

  failArg(index: number, message: string): never {
    return this.c.luaL_argerror(this.state, index, this.machine.write(message))
  }
}
