/** Importing this file loads LevelDB's native addon, so it is imported only when a database is opened. */
import { createRequire } from 'node:module'
import { constants } from 'node:os'
import { isMainThread } from 'node:worker_threads'

export { ClassicLevel } from 'classic-level'
export { Level } from 'level'

/** The flag of dlopen(3) that keeps a library loaded, from each system's `dlfcn.h`. `os.constants` lacks it. */
const RTLD_NODELETE: Partial<Record<NodeJS.Platform, number>> = { linux: 0x1000, darwin: 0x80 }

/**
 * Node.js unloads an addon when the last worker thread that loaded it ends. But LevelDB's compaction thread never ends,
 * and crashes the process if it runs after that. The main thread's addons stay loaded anyway.
 */
function keepAddonLoaded(): void {
  const flag = RTLD_NODELETE[process.platform]
  if (isMainThread || flag === undefined) return
  for (const file of Object.keys(createRequire(import.meta.url).cache)) {
    if (/classic[-_]level[^/]*\.node$/.test(file))
      process.dlopen({ exports: {} }, file, constants.dlopen.RTLD_LAZY | flag)
  }
}

keepAddonLoaded()
