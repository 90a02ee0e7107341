/** Timer and `AbortSignal` helpers that work in every JavaScript runtime. */
import { type DelaySchedule, exponentialDelays, withJitter } from '../../base/backoff.ts'

// The timers and clocks are captured at import time, so that fake timers that a test installs later do not stall the
// client's requests and lock renewals.
const { setTimeout, clearTimeout, performance, Date } = globalThis
const { setImmediate } = globalThis as Partial<typeof globalThis>

/** The longest that a timer can wait, in ms. */
export const TIMER_MS_MAX = 2 ** 31 - 1

/** A monotonic clock, in ms. */
export const nowMs = (): number => performance.now()

/** Unix time in ms. It may jump, but unlike `nowMs` it advances while the machine sleeps. */
export const wallMs = (): number => Date.now()

/** Calls `body` after `ms`, or never if that is Infinity. @returns a function that cancels it */
export function after(ms: number, body: () => void): () => void {
  if (ms === Infinity) return () => {}
  const timer = setTimeout(body, Math.min(Math.max(0, ms), TIMER_MS_MAX))
  return () => {
    clearTimeout(timer)
  }
}

/**
 * Calls `body` after the current event loop iteration, with `setImmediate`. Browsers lack that and throttle timers, so
 * a microtask is used there.
 */
export function afterTick(body: () => void): void {
  if (setImmediate === undefined) void Promise.resolve().then(body)
  else setImmediate(body)
}

/**
 * A response timeout that lets pending I/O run before `body`. After the event loop was blocked, a plain timer would
 * fire before responses that have already arrived are read.
 */
export function afterInput(ms: number, body: () => void): () => void {
  let isCancelled = false
  const cancel = after(ms, () => {
    afterTick(() => {
      if (!isCancelled) body()
    })
  })
  return () => {
    isCancelled = true
    cancel()
  }
}

const listeners = new WeakMap<AbortSignal, Set<() => void>>()

/**
 * Calls `listener` when the signal aborts, or now if it already has. All callers share one event listener per signal,
 * because thousands of calls may use the same signal, and Node.js warns of more than ten listeners.
 * @returns a function that ends the listening
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal?.aborted === true) listener()
  if (signal === undefined || signal.aborted) return () => {}
  const known = listeners.get(signal)
  const all = known ?? new Set()
  if (known === undefined) {
    listeners.set(signal, all)
    signal.addEventListener('abort', () => {
      for (const each of all) each()
    })
  }
  all.add(listener)
  return () => all.delete(listener)
}

/** A controller that also aborts when one of the signals does, with that one's reason. */
export function linkSignals(...signals: ReadonlyArray<AbortSignal | undefined>): AbortController {
  const controller = new AbortController()
  for (const signal of signals) {
    const stop = onAbort(signal, () => {
      controller.abort(signal?.reason)
    })
    onAbort(controller.signal, stop)
  }
  return controller
}

export const sleep = (ms: number, signal?: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    const cancel = after(ms, () => {
      stop()
      resolve()
    })
    const stop = onAbort(signal, () => {
      cancel()
      resolve()
    })
  })

/** Settles as the promise does, unless the signal aborts first. */
export function abortable<Result>(
  promise: Promise<Result>,
  signal: AbortSignal | undefined,
  errorOf: (signal: AbortSignal) => Error
): Promise<Result> {
  if (signal === undefined) return promise
  return new Promise((resolve, reject) => {
    const stop = onAbort(signal, () => {
      reject(errorOf(signal))
    })
    void promise.then(resolve, reject).finally(stop)
  })
}

/**
 * Adds a timeout to a promise: rejects with `errorOf()` after `ms`.
 * @param from if given, the timeout starts only when this signal aborts
 */
export function within<Result>(
  promise: Result | Promise<Result>,
  ms: number,
  errorOf: () => Error,
  from?: AbortSignal
): Promise<Result> {
  return new Promise((resolve, reject) => {
    let cancel = (): void => {}
    const begin = (): void => {
      cancel = after(ms, () => {
        reject(errorOf())
      })
    }
    if (from === undefined) begin()
    const stop = onAbort(from, begin)
    void Promise.resolve(promise)
      .then(resolve, reject)
      .finally(() => {
        stop()
        cancel()
      })
  })
}

/** Adds jitter to a schedule of delays, so that clients do not retry in step. */
const jittered =
  (delays: DelaySchedule): DelaySchedule =>
  (count) =>
    withJitter(delays(count), Math.random())

/** The backoff in ms after a number of failures, sized for an election, which takes 0.1 to 2 s. */
export const backoffMs = jittered(exponentialDelays(50, 1000))

/** The same after conflicts of an optimistic write. It stays short, so that the oldest callers do not starve. */
export const conflictBackoffMs = jittered(exponentialDelays(2, 64))
