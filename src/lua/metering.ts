/**
 * Instruments a WebAssembly module to count its steps, so that any of its code can be stopped
 * (https://webassembly.github.io/spec/core/binary/). It supports WebAssembly 1.0, saturating conversions,
 * `memory.copy` and `memory.fill`. A module with other instructions is rejected.
 */

const SECTION = { import: 2, global: 6, code: 10 } as const
const OP = {
  loop: 0x03,
  if: 0x04,
  end: 0x0b,
  brTable: 0x0e,
  call: 0x10,
  callIndirect: 0x11,
  globalGet: 0x23,
  globalSet: 0x24,
  i32Const: 0x41,
  f32Const: 0x43,
  f64Const: 0x44,
  i32LeS: 0x4c,
  i32Sub: 0x6b,
  i32ShrU: 0x76,
  last: 0xc4,
  prefix: 0xfc
} as const
/** The instructions after `OP.prefix`, as `readInstruction` returns them. */
const PREFIXED = { first: 0xfc00, lastConversion: 0xfc07, memoryCopy: 0xfc0a, memoryFill: 0xfc0b } as const
/** Copying or filling 2 to the power of this many bytes counts as one step. */
const BYTES_PER_STEP_LOG2 = 3
const HEADER_BYTES = 8
const [I32, NO_RESULT, MUTABLE] = [0x7f, 0x40, 1]

class WasmReader {
  at = 0
  readonly bytes: Buffer

  constructor(bytes: Buffer) {
    this.bytes = bytes
  }

  get isDone(): boolean {
    return this.at >= this.bytes.length
  }

  byte(): number {
    return this.bytes.readUInt8(this.at++)
  }

  /** Reads an LEB128 number. */
  number(): number {
    let number = 0
    for (let factor = 1; ; factor *= 128) {
      const byte = this.byte()
      number += (byte & 0x7f) * factor
      if (byte < 0x80) return number
    }
  }

  /** Reads length-prefixed bytes. */
  sized(): Buffer {
    const length = this.number()
    return this.bytes.subarray(this.at, (this.at += length))
  }

  /** Returns the unread bytes. */
  rest(): Buffer {
    return this.bytes.subarray(this.at)
  }
}

const leb = (number: number): number[] => (number < 0x80 ? [number] : [0x80 | (number & 0x7f), ...leb(number >>> 7)])
const sized = (bytes: Buffer): Buffer => Buffer.concat([Buffer.from(leb(bytes.length)), bytes])

/**
 * Instruments a WebAssembly module to count down one step per function call, loop iteration, and 8 bytes that are copied
 * or filled. At zero or below, the module calls `refill`.
 * @param refill the name of a function that the module imports. It gets the counter, and returns the next number of
 * steps, or throws
 */
export function addMetering(module: Buffer, refill: string): Buffer {
  const parts = [module.subarray(0, HEADER_BYTES)]
  let [refillIndex, counter] = [-1, -1]
  for (const sections = new WasmReader(module.subarray(HEADER_BYTES)); !sections.isDone;) {
    const id = sections.byte()
    let content = sections.sized()
    const reader = new WasmReader(content)
    if (id === SECTION.import) refillIndex = importedNames(reader).indexOf(refill)
    if (id === SECTION.global) {
      counter = reader.number()
      const added = Buffer.from([I32, MUTABLE, OP.i32Const, 1, OP.end])
      content = Buffer.concat([Buffer.from(leb(counter + 2)), reader.rest(), added, added]) // and one for `bytesCode`
    }
    if (id === SECTION.code) content = instrumentCode(reader, stepCode(counter, refillIndex), bytesCode(counter))
    parts.push(Buffer.from([id]), sized(content))
  }
  return Buffer.concat(parts)
}

function importedNames(reader: WasmReader): string[] {
  return Array.from({ length: reader.number() }, () => {
    reader.sized()
    const name = reader.sized().toString()
    if (reader.byte() !== 0) throw new Error(`the import ${name} is not a function`)
    reader.number()
    return name
  })
}

/** The WebAssembly bytecode for `if (--counter <= 0) counter = refill(counter)`. */
function stepCode(counter: number, refill: number): Buffer {
  const get = [OP.globalGet, ...leb(counter)]
  const set = [OP.globalSet, ...leb(counter)]
  const decrement = [...get, OP.i32Const, 1, OP.i32Sub, ...set]
  const isUsedUp = [...get, OP.i32Const, 0, OP.i32LeS]
  return Buffer.from([...decrement, ...isUsedUp, OP.if, NO_RESULT, ...get, OP.call, ...leb(refill), ...set, OP.end])
}

/** The WebAssembly bytecode for `counter -= length >>> 3`. The length is on top of the stack, and stays there. */
function bytesCode(counter: number): Buffer {
  const length = [OP.globalGet, ...leb(counter + 1)]
  const steps = [...length, OP.i32Const, BYTES_PER_STEP_LOG2, OP.i32ShrU]
  const subtract = [OP.globalGet, ...leb(counter), ...steps, OP.i32Sub, OP.globalSet, ...leb(counter)]
  return Buffer.from([OP.globalSet, ...leb(counter + 1), ...subtract, ...length])
}

function instrumentCode(functions: WasmReader, step: Buffer, countBytes: Buffer): Buffer {
  const bodies: Buffer[] = [Buffer.from(leb(functions.number()))]
  while (!functions.isDone) {
    const body = new WasmReader(functions.sized())
    for (let numbers = 2 * body.number(); numbers > 0; numbers--) body.number() // skips the local declarations
    const parts = [body.bytes.subarray(0, body.at), step]
    let copied = body.at
    while (!body.isDone) {
      const start = body.at
      const op = readInstruction(body)
      if (op === OP.loop) parts.push(body.bytes.subarray(copied, (copied = body.at)), step)
      else if (op === PREFIXED.memoryCopy || op === PREFIXED.memoryFill)
        parts.push(body.bytes.subarray(copied, (copied = start)), countBytes)
    }
    bodies.push(sized(Buffer.concat([...parts, body.bytes.subarray(copied)])))
  }
  return Buffer.concat(bodies)
}

function readInstruction(reader: WasmReader): number {
  const op = reader.byte()
  if (op === OP.prefix) return readPrefixedInstruction(reader)
  if (op > OP.last) throw new Error(`unknown instruction ${op}`)
  if (op === OP.f32Const || op === OP.f64Const) reader.at += op === OP.f32Const ? 4 : 8
  else for (let left = op === OP.brTable ? reader.number() + 1 : operandCount(op); left > 0; left--) reader.number()
  return op
}

function readPrefixedInstruction(reader: WasmReader): number {
  const op = PREFIXED.first + reader.number()
  // The operands are indexes of memories.
  if (op === PREFIXED.memoryCopy) reader.at += 2
  else if (op === PREFIXED.memoryFill) reader.at += 1
  else if (op > PREFIXED.lastConversion) throw new Error(`unknown instruction ${op}`)
  return op
}

function operandCount(op: number): number {
  if (op > OP.f64Const) return 0 // arithmetic
  if (op === OP.callIndirect || (op >= 0x28 && op <= 0x3e)) return 2 // the range is loads and stores
  // Of the remaining WebAssembly opcodes, those for variables, the memory's size, constants, blocks, branches and calls
  // have one operand. All others have none.
  return Number(op >= 0x20 || (op >= 0x02 && op <= OP.if) || op === 0x0c || op === 0x0d || op === OP.call)
}
