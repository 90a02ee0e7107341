import { existsSync } from 'node:fs'
import { Worker } from 'node:worker_threads'
import type { WorkerOptions } from 'node:worker_threads'
import { messageOf, unchangedError } from '../client/database/index.ts'
import { validateRuntime } from '../runtime/validate-runtime.ts'
import './tracer-hint.ts'
import { findWorkerFlags } from '../runtime/yarn-pnp.ts'

export const FILES_MISSING =
  'the files of the node are missing, probably because gokeydb was bundled into the application; mark it as external ' +
  "(Next.js: serverExternalPackages: ['gokeydb']; webpack: externals; Vite: ssr.external; esbuild: --external:gokeydb), " +
  'and install it where the application runs'

/**
 * Locates a worker's script. Prefers the bundle, as in `src/main.ts`. In an application's CommonJS bundle,
 * `import.meta` has no `url`. Bundlers would rewrite `new URL(path, import.meta.url)`, but leave `URL.parse` alone.
 */
function workerFile(name: string): URL {
  for (const path of workerPaths(name)) {
    const file = URL.parse(path, import.meta.url)
    if (file?.protocol === 'file:' && existsSync(file)) return file
  }
  throw unchangedError('open_failed', FILES_MISSING)
}

/** The sources use the bundle only if `test/use-bundle.ts` has made sure that it is up to date. */
function workerPaths(name: string): string[] {
  const isSource = URL.parse(import.meta.url)?.pathname.endsWith('/start-worker.ts') === true
  if (!isSource) return [`../../bundle/${name}.js`, `../app/${name}.js`]
  return [process.env['TEST_BUNDLE'] === undefined ? `../app/${name}.ts` : `../../dist/bundle/${name}.js`]
}

/** Starts a thread with that script of `src/app`. @throws {GoKeyDbError} `open_failed` */
export function startWorker(
  name: 'worker' | 'backup-worker',
  workerData: unknown,
  resourceLimits: Readonly<Record<string, number>> = {}
): Worker {
  const error = validateRuntime()
  if (error !== undefined) throw unchangedError('open_failed', error)
  const file = workerFile(name)
  const { NODE_COMPILE_CACHE } = process.env
  try {
    // The worker does not inherit the application's Node.js flags and NODE_OPTIONS: `--input-type` would prevent it
    // from starting, and loaders would slow it down. Its stdout and stderr are not piped to the application's.
    const options: WorkerOptions = {
      name: 'gokeydb',
      workerData,
      resourceLimits,
      execArgv: findWorkerFlags(),
      env: NODE_COMPILE_CACHE === undefined ? {} : { NODE_COMPILE_CACHE },
      stdout: true,
      stderr: true
    }
    // For `new Worker(file)`, Turbopack would bundle every file of this folder, and fail.
    return Reflect.construct(Worker, [file, options])
  } catch (error) {
    throw unchangedError('open_failed', `no worker thread can be started: ${messageOf(error)}`, error)
  }
}
