import type { Json, Overview } from '../../overview/index.js'
import { readEvents } from './events.js'
import { pause, useWhileVisible } from './hooks.js'
import { type ApiError, asApiError, unreachable } from './requests.js'
import { Store } from './store.js'

/** What the page knows of the cluster. Views read it with `useStore(live)`; the shell keeps the one stream that feeds it. */
export interface Live {
  /** The last overview, which is stale while there is an `error`. */
  readonly overview: Json<Overview> | undefined
  readonly error: ApiError | undefined
}

export const live = new Store<Live>({ overview: undefined, error: undefined })

const RETRY_MS = 1000

export function useLiveOverview (secret: string | undefined): void {
  useWhileVisible(async (signal) => {
    while (!signal.aborted) {
      const error = await readEvents('/v1/overview', { signal }, (events) => {
        const last = events.at(-1)
        if (last !== undefined) live.set({ overview: JSON.parse(last.data) as Json<Overview>, error: undefined })
      }).then(() => unreachable('GET'), asApiError)
      if (signal.aborted) return
      live.set({ overview: live.value.overview, error })
      if (error.status === 401 || error.status === 404) return
      await pause(RETRY_MS, signal)
    }
  }, [secret])
}
