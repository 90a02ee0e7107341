/** Support for Yarn Plug'n'Play, which replaces `node_modules` with hooks in the module loaders and in `node:fs`. */
import { existsSync, fdatasync, fsync } from 'node:fs'
import { open } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'

/** Returns the Node.js flags that a worker thread needs to resolve packages: Yarn's hooks, or else none. */
export function findWorkerFlags(): string[] {
  if (process.versions['pnp'] === undefined) return []
  // Bundlers would try to resolve `pnpapi` if `createRequire` were imported.
  const hook = process
    .getBuiltinModule('node:module')
    .createRequire(import.meta.url)
    .resolve('pnpapi')
  const loader = new URL('.pnp.loader.mjs', pathToFileURL(hook))
  return ['--require', hook, ...(existsSync(loader) ? ['--no-warnings', '--experimental-loader', loader.href] : [])]
}

/** Implements `sync` and `datasync` in Yarn's replacement of `FileHandle`, where they only throw, and its disposal. */
export async function polyfillFileSync(): Promise<void> {
  if (process.versions['pnp'] === undefined) return
  const handle = await open(process.execPath) // the class is reachable only through an instance
  const prototype = Object.getPrototypeOf(handle) as FileHandle
  prototype.sync = function () {
    return promisify(fsync)(this.fd)
  }
  prototype.datasync = function () {
    return promisify(fdatasync)(this.fd)
  }
  prototype[Symbol.asyncDispose] ??= function (this: FileHandle) {
    return this.close()
  }
  await handle.close()
}
