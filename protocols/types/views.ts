type ViewConstructor = new (memory: ArrayBufferLike, offset: number, size: number) => Buffer

/**
 * The constructor with which the methods of typed arrays make a `Buffer`. Unlike `Buffer` itself, it is not deprecated.
 */
const BufferView = Reflect.get(Buffer, Symbol.species) as ViewConstructor

/**
 * A view of `size` bytes. For code that makes many views of the same memory: `subarray` queries V8 for the memory and
 * the offset each time, and so takes three times as long.
 * @throws {RangeError} if the bytes are not all in `memory`
 */
export const viewOf = (memory: ArrayBufferLike, offset: number, size: number): Buffer =>
  new BufferView(memory, offset, size)
