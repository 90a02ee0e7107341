import { mkdir, open, rename, stat, writeFile } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { PRIVATE_DIRECTORY_MODE, PRIVATE_FILE_MODE } from '../base/index.ts'

/** Makes a directory's entries durable: syncing a new file does not make its name durable. */
export async function syncDirectory(directory: string): Promise<void> {
  if (process.platform === 'win32') return // Windows cannot open directories, and NTFS journals their entries
  await using handle = await open(directory, 'r')
  await handle.sync()
}

/**
 * Creates a private directory and its missing parents, durably. It does not use the recursive `mkdir` of Node.js, which
 * never returns if the system returns ENOENT although the parent exists, as it does under /proc.
 */
export async function makeDirectory(directory: string): Promise<void> {
  if (await isDirectory(directory)) return
  const parent = dirname(resolve(directory))
  if (parent !== resolve(directory)) await makeDirectory(parent)
  await mkdir(directory, PRIVATE_DIRECTORY_MODE).catch(async (thrown: unknown) => {
    if (!(await isDirectory(directory))) throw thrown // otherwise another node has just created it
  })
  await syncDirectory(parent)
}

const isDirectory = (path: string): Promise<boolean> =>
  stat(path).then(
    (found) => found.isDirectory(),
    () => false
  )

/** Writes a small private file atomically: after a power failure it is either complete or absent. */
export async function writeFileDurably(path: string, text: string | Uint8Array): Promise<void> {
  const temporary = `${path}.tmp`
  await writeFile(temporary, text, { mode: PRIVATE_FILE_MODE, flush: true })
  await rename(temporary, path)
  await syncDirectory(dirname(path))
}
