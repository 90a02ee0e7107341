import type { Readable } from 'node:stream'

/** Maximum characters of one line; the rest of a longer line is dropped. `readline` has no such limit. */
const LINE_SIZE_MAX = 64 * 1024

/** Cuts a stream into lines, without the line breaks. Text after the last break is a line too. */
export function splitLines(stream: Readable, onLine: (line: string) => void): void {
  const emit = (line: string): void => onLine(line.slice(0, LINE_SIZE_MAX).replace(/\r$/, ''))
  let rest = ''
  stream.setEncoding('utf8').on('data', (chunk: string) => {
    const lines = `${rest}${chunk}`.split('\n')
    rest = lines.pop()!.slice(0, LINE_SIZE_MAX)
    for (const line of lines) emit(line)
  })
  stream.on('end', () => rest === '' || emit(rest))
}
