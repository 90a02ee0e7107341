import { crc32 } from '../../src/core/disk-format/index.ts'
import { MultipartPut } from '../../src/ports/index.ts'
import type { PagePut } from '../../src/ports/index.ts'

/** The put of a whole value that has the same effect as `put` on a value whose pages are `rest`. */
export function toWholePut({ key, pages, encodeHead }: PagePut, rest: Uint8Array, pageBytes: number): MultipartPut {
  const bytes = Buffer.concat(
    [rest],
    Math.max(rest.length, ...pages.entries().map(([at, page]) => at * pageBytes + page.length))
  )
  for (const [at, page] of pages) bytes.set(page, at * pageBytes)
  return new MultipartPut(key, [encodeHead({ length: bytes.length, crc: crc32(bytes) }), bytes])
}
