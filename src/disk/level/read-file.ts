import { closeSync, openSync, readFile } from 'node:fs'
import { promisify } from 'node:util'

/**
 * Replaces `readFile` of `node:fs/promises`, which can leak its descriptor if the thread exits during the read.
 * Descriptors from `openSync` are closed when their thread exits.
 */
export async function readEntireFile(path: string): Promise<Buffer> {
  const descriptor = openSync(path, 'r')
  try {
    return await promisify(readFile)(descriptor)
  } finally {
    closeSync(descriptor)
  }
}
