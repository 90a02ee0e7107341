import { open, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { LogExamination } from '../../ports/index.ts'
import { beginsSegment, HEADER_BYTES } from '../log/index.ts'
import { ignoreMissing } from './disk-errors.ts'
import { logDirectory } from './marker.ts'

/** The time limit in ms for checking the headers of the log's segment files. The newest files are checked first. */
const READ_MS_MAX = 2000

/**
 * Checks the headers of the segment files. Changes nothing, so it is safe while a node is running.
 * @throws the system's error if a segment file cannot be opened for reading and writing
 */
export async function examineLog(dataDirectory: string): Promise<LogExamination> {
  const directory = logDirectory(dataDirectory)
  const names = ((await readdir(directory).catch(ignoreMissing)) ?? [])
    .filter((name) => /^\d{10}\.segment$/.test(name))
    .sort()
    .reverse()
  const damaged: string[] = []
  const untilMs = performance.now() + READ_MS_MAX
  for (const [age, name] of names.entries()) {
    if (performance.now() > untilMs) break
    const header = await readHeader(join(directory, name)).catch(ignoreMissing) // it may just have been recycled
    // Do not check the header of the newest segment file: it is created in advance, and may have no record yet.
    if (age > 0 && header !== undefined && !beginsSegment(header, Number.parseInt(name, 10)))
      damaged.push(join(directory, name))
  }
  return {
    fileCount: names.length,
    damaged,
    isElsewhere: names.length > 0 && (await stat(directory)).dev !== (await stat(dataDirectory)).dev
  }
}

/** Reads a segment's first record header, padded with zeros if the file is shorter. */
async function readHeader(path: string): Promise<Buffer> {
  await using file = await open(path, 'r+')
  return (await file.read(Buffer.alloc(HEADER_BYTES), 0, HEADER_BYTES, 0)).buffer
}
