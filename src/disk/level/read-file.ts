import { closeSync, openSync, readFile } from 'node:fs'
import { promisify } from 'node:util'

/**
 * Like `readFile` of `node:fs/promises`, which can leave its file open if the thread exits meanwhile. A thread closes
 * what `openSync` has opened.
 */
export async function readEntireFile(path: string): Promise<Buffer> {
  const descriptor = openSync(path, 'r')
  try {
    return await promisify(readFile)(descriptor)
  } finally {
    closeSync(descriptor)
  }
}
