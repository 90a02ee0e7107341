import { existsSync, readFileSync, statSync } from 'node:fs'
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import { setFlagsFromString } from 'node:v8'
import { constants, Script } from 'node:vm'
import type { run } from './program.js'

/** The program as one file, made by `build/bundle.ts`. Loading its 760 modules one by one would cost 0.7 s of processor time at every start. */
export interface Bundle {
  /** The exports of `program.ts`. */
  readonly program: { readonly run: typeof run }
  /** V8's compiled code of every function that has run so far. */
  codeCache (): Buffer
}

/** Resolves a path relative to `dist/src`. */
const at = (path: string): string => fileURLToPath(new URL(path, import.meta.url))

export const BUNDLE_PATH = at('../bundle/program.cjs')
/**
 * Identifies the executable of Node.js; its size tells different builds of one version apart. V8 accepts a code cache from any executable with the
 * same V8 version and flags, but cannot always use it: Node.js 20.19.0 crashes with a segmentation fault on a cache from 20.20.2.
 */
const EXECUTABLE = [process.version, process.platform, process.arch, statSync(process.execPath, { throwIfNoEntry: false })?.size].join('-')
/**
 * The file name includes `EXECUTABLE`, so any other Node.js executable starts without a code cache. V8 does not check a cache against the source
 * text, so each build deletes the cache of the previous bundle.
 */
export const CODE_CACHE_PATH = at(`../bundle/program.${EXECUTABLE}.cache`)
/**
 * The compiler's build info, and a copy of it from the time the bundle was made. If the two differ, the bundle is outdated. A published package
 * contains neither file.
 */
export const COMPILED_PATH = at('../.tsbuildinfo')
export const BUNDLED_PATH = at('../bundle/.tsbuildinfo')

/** Milliseconds from the start of the process until `optimizeEarly` is called. */
const STARTED_AFTER_MS = 10_000

/** Sets V8 flags for a server. Call this after `openBundle`, because V8 accepts a code cache only with the flags that the cache was made with. */
export function tuneEngine (): void {
  setTimeout(optimizeEarly, STARTED_AFTER_MS).unref() // without the delay, three nodes on two cores would take 10 % longer to start
}

/**
 * Makes V8 optimize functions after a seventh of the usual number of calls. Without this, a node that gets a hundred requests a second runs
 * unoptimized code for minutes. That code takes a third more processor time per message (0.65 instead of 0.47 ms, measured ten seconds after the
 * start). Optimizing after even fewer calls gains nothing more. Under full load, optimizing early makes no difference. Node.js 24 and later have an
 * intermediate compiler and do not need this.
 */
function optimizeEarly (): void {
  const major = Number(process.versions.node.split('.')[0])
  if (major < 22) setFlagsFromString('--interrupt-budget=10000')
  else if (major < 24) setFlagsFromString('--invocation-count-for-turbofan=500')
}

/**
 * Loads the bundle. Returns undefined if the separate modules must be loaded instead. That is the case if the bundle is missing or older than the
 * output of `tsc`, or if `--enable-source-maps` asks for stack traces that point to the sources.
 */
export function openBundle (): Bundle | undefined {
  if (process.sourceMapsEnabled || !existsSync(BUNDLE_PATH) || !isFresh()) return undefined
  // The bundle is read as Latin-1, because as UTF-8 it would take twice the memory and 30 ms longer. This is safe: esbuild escapes all non-ASCII
  // characters outside comments.
  const script = new Script(readFileSync(BUNDLE_PATH, 'latin1'), {
    filename: BUNDLE_PATH,
    ...(existsSync(CODE_CACHE_PATH) ? { cachedData: readFileSync(CODE_CACHE_PATH) } : {}),
    importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER
  })
  const define = script.runInThisContext() as (require: NodeJS.Require, loaded: { exports?: Bundle['program'] }, moduleUrl: string) => void
  const loaded: { exports?: Bundle['program'] } = {}
  define(createRequire(import.meta.url), loaded, import.meta.url)
  if (loaded.exports === undefined) throw new Error(`${BUNDLE_PATH} exports nothing`)
  return { program: loaded.exports, codeCache: () => script.createCachedData() }
}

const isFresh = (): boolean =>
  !existsSync(COMPILED_PATH) || (existsSync(BUNDLED_PATH) && readFileSync(COMPILED_PATH).equals(readFileSync(BUNDLED_PATH)))
