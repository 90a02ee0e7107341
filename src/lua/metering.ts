/**
 * Instruments a WebAssembly module to count its steps, so that any of its code can be stopped
 * (https://webassembly.github.io/spec/core/binary/). Only the instructions of WebAssembly 1.0 are supported; a module
 * with others is rejected.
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
  i32Eqz: 0x45,
  i32Sub: 0x6b,
  last: 0xc4
} as const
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
 * Instruments a WebAssembly module to count down one step per function call and loop iteration. At zero, the module
 * calls `refill`.
 * @param refill the name of a function that the module imports. It returns the next number of steps, or throws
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
      content = Buffer.concat([Buffer.from(leb(counter + 1)), reader.rest(), added])
    }
    if (id === SECTION.code) content = instrumentCode(reader, stepCode(counter, refillIndex))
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

/** The WebAssembly bytecode for `if (--counter === 0) counter = refill()`. */
function stepCode(counter: number, refill: number): Buffer {
  const get = [OP.globalGet, ...leb(counter)]
  const set = [OP.globalSet, ...leb(counter)]
  const decrement = [...get, OP.i32Const, 1, OP.i32Sub, ...set]
  return Buffer.from([...decrement, ...get, OP.i32Eqz, OP.if, NO_RESULT, OP.call, ...leb(refill), ...set, OP.end])
}

function instrumentCode(functions: WasmReader, step: Buffer): Buffer {
  const bodies: Buffer[] = [Buffer.from(leb(functions.number()))]
  while (!functions.isDone) {
    const body = new WasmReader(functions.sized())
    for (let numbers = 2 * body.number(); numbers > 0; numbers--) body.number() // skips the local declarations
    const parts = [body.bytes.subarray(0, body.at), step]
    let copied = body.at
    while (!body.isDone)
      if (readInstruction(body) === OP.loop) parts.push(body.bytes.subarray(copied, (copied = body.at)), step)
    bodies.push(sized(Buffer.concat([...parts, body.bytes.subarray(copied)])))
  }
  return Buffer.concat(bodies)
}

function readInstruction(reader: WasmReader): number {
  const op = reader.byte()
  if (op > OP.last) throw new Error(`unknown instruction ${op}`)
  if (op === OP.f32Const || op === OP.f64Const) reader.at += op === OP.f32Const ? 4 : 8
  else for (let left = op === OP.brTable ? reader.number() + 1 : operandCount(op); left > 0; left--) reader.number()
  return op
}

function operandCount(op: number): number {
  if (op > OP.f64Const) return 0 // arithmetic
  if (op === OP.callIndirect || (op >= 0x28 && op <= 0x3e)) return 2 // the range is loads and stores
  // Of the remaining WebAssembly opcodes, those for variables, the memory's size, constants, blocks, branches and calls
  // have one operand. All others have none.
  return Number(op >= 0x20 || (op >= 0x02 && op <= OP.if) || op === 0x0c || op === 0x0d || op === OP.call)
}
