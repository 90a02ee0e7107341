/**
 * Copies of these buffers in one block of memory that nothing else uses. `Buffer.from` would keep a block of its shared
 * pool alive for each.
 */
export function copyBuffers(buffers: readonly Buffer[]): Buffer[] {
  const block = Buffer.allocUnsafeSlow(buffers.reduce((bytes, { length }) => bytes + length, 0))
  let end = 0
  return buffers.map((each) => {
    end += each.copy(block, end)
    return block.subarray(end - each.length, end)
  })
}
