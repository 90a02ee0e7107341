import { useEffect, useRef, useState } from 'preact/hooks'
import { sleep } from '../../client/database/time.ts'
import { type ApiError, asApiError, requestJson } from './requests.ts'
import { ObservableValue, useStore } from './observable-value.ts'

export const isVisible = new ObservableValue(!document.hidden)
document.addEventListener('visibilitychange', () => {
  isVisible.set(!document.hidden)
})

/** Runs `work` at first and whenever `inputs` change. `signal` aborts then, and when the component is removed. */
export function useAbortable(work: (signal: AbortSignal) => Promise<void> | false, inputs: readonly unknown[]): void {
  useEffect(() => {
    const abort = new AbortController()
    Promise.resolve(work(abort.signal)).catch((thrown: unknown) => {
      if (!abort.signal.aborted) reportError(thrown)
    })
    return () => abort.abort()
  }, inputs)
}

/**
 * Runs `work`, such as a loop that reads a stream, while the tab is visible. A browser has only 6 connections to a node
 * for all its tabs, so `signal` aborts when the tab is hidden, and `work` starts again when it is shown or `inputs`
 * change.
 */
export function useWhileVisible(work: (signal: AbortSignal) => Promise<void>, inputs: readonly unknown[]): void {
  const isShown = useStore(isVisible)
  useAbortable((signal) => isShown && work(signal), [isShown, ...inputs])
}

/** Runs `work` after each pause of `ms`, until `signal` aborts. */
export async function repeat(ms: number, signal: AbortSignal, work: () => unknown): Promise<void> {
  for (await sleep(ms, signal); !signal.aborted; await sleep(ms, signal)) await work()
}

export interface Loaded<Body> {
  /** The last response. It stays if a later request fails. */
  readonly data: Body | undefined
  readonly error: ApiError | undefined
  readonly reload: () => void
}

/**
 * Fetches JSON, and again `everyMs` after each response. An undefined `path` fetches nothing. A permission error is not
 * retried.
 */
export function useJson<Body>(path: string | undefined, everyMs = Infinity): Loaded<Body> {
  return usePolled(path, (signal) => requestJson<Body>(path ?? '', { signal }), everyMs)
}

/** Like `useJson`, for data that `load` fetches. `id` identifies the data, and must change whenever `load` does. */
export function usePolled<Body>(
  id: string | undefined,
  load: (signal: AbortSignal) => Promise<Body>,
  everyMs: number
): Loaded<Body> {
  const [state, setState] = useState<{ id?: string; data?: Body | undefined; error?: ApiError }>({})
  const [round, setRound] = useState(0)
  useWhileVisible(
    async (signal) => {
      while (id !== undefined && !signal.aborted) {
        try {
          const data = await load(signal)
          if (!signal.aborted) setState({ id, data })
        } catch (thrown) {
          if (signal.aborted) return
          const error = asApiError(thrown)
          setState((before) => ({ id, data: before.id === id ? before.data : undefined, error }))
          if (error.status === 401 || error.status === 403) return
        }
        if (everyMs === Infinity) return
        await sleep(everyMs, signal)
      }
    },
    [id, everyMs, round]
  )
  const { data, error } = state.id === id ? state : {}
  return {
    data,
    error,
    reload: () => {
      setRound((before) => before + 1)
    }
  }
}

export interface Action {
  readonly isBusy: boolean
  /** The error of the action's last run, if that failed. */
  readonly error: ApiError | undefined
  /** Runs `work`, and tracks its busy and error state. Does nothing while an earlier run is still in progress. */
  readonly run: (work: () => Promise<void>) => void
}

/** Tracks the busy and error state of a button's or form's action. */
export function useAction(): Action {
  const [state, setState] = useState<{ isBusy: boolean; error?: ApiError }>({ isBusy: false })
  const isRunning = useRef(false)
  const run = (work: () => Promise<void>): void => {
    if (isRunning.current) return
    isRunning.current = true
    setState({ isBusy: true })
    void work()
      .then(() => undefined, asApiError)
      .then((error) => {
        isRunning.current = false
        setState({ isBusy: false, ...(error !== undefined && { error }) })
      })
  }
  return { isBusy: state.isBusy, error: state.error, run }
}
