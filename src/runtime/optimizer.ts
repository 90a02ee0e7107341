import { setFlagsFromString } from 'node:v8'

/** A start that takes longer than this many ms either waits for other nodes, or has so much to read that optimizing pays. */
const PAUSE_MS_MAX = 2000

/**
 * Keeps V8's optimizing compiler idle until the returned function is called, or `PAUSE_MS_MAX` have passed. During a start it takes a fifth of the
 * processor time, mostly for code that has ended before the result is there. Does nothing if Node.js was started with a flag for that compiler.
 * This changes V8's flags, so only the owner of the process may call it.
 */
export function pauseOptimizer (): () => void {
  // Later versions may have an intermediate compiler. On Node.js 24, a function that was hot during the pause was not optimized after it.
  if (!process.version.startsWith('v20.')) return () => {}
  if (/--\S*(opt|turbofan|jitless|lite.mode)/.test([...process.execArgv, process.env['NODE_OPTIONS']].join(' '))) return () => {}
  const resume = (): void => { setFlagsFromString('--turbofan') }
  setFlagsFromString('--no-turbofan')
  setTimeout(resume, PAUSE_MS_MAX).unref()
  return resume
}
