import type { Json, Overview } from '../../overview/index.js'
import { readEvents, type ServerEvent } from './events.js'
import { useWhileVisible } from './hooks.js'
import { pause } from './pause.js'
import { ApiError, asApiError, unreachable } from './requests.js'
import { Store } from './store.js'

/** What the page knows of the cluster. Views read it with `useStore(live)`; the shell keeps the one stream that feeds it. */
export interface Live {
  /** The last overview, which is stale while there is an `error`. */
  readonly overview: Json<Overview> | undefined
  readonly error: ApiError | undefined
  /** With an `error`: when the node last sent anything, in ms since 1970. */
  readonly heardAtMs?: number
  /** Whether the overview is the first of its stream, so that what has changed in it may have changed much earlier. */
  readonly isAfterGap?: boolean
}

export const live = new Store<Live>({ overview: undefined, error: undefined })

const RETRY_MS = 1000
/** The node sends something every second or two. A frozen node, or one behind a cut, leaves the connection open, so only its silence tells. */
const SILENCE_MS_MAX = 4000

let heardAtMs = 0

export function useLiveOverview (secret: string | undefined): void {
  useWhileVisible(async (signal) => {
    while (!signal.aborted) {
      const error = await follow(signal)
      if (signal.aborted) return
      if (error.status === 401) return live.set({ overview: undefined, error })
      live.set({ overview: live.value.overview, error, heardAtMs })
      await pause(RETRY_MS, signal)
    }
  }, [secret])
}

/** Feeds `live` from one stream. @returns why the stream has ended */
async function follow (signal: AbortSignal): Promise<ApiError> {
  const stream = new AbortController()
  const end = (): void => { stream.abort() }
  let silence = setTimeout(end, SILENCE_MS_MAX)
  let isAfterGap = true
  const take = (events: readonly ServerEvent[]): void => {
    clearTimeout(silence)
    silence = setTimeout(end, SILENCE_MS_MAX)
    heardAtMs = Date.now()
    for (const { name, data } of events) {
      if (name === 'ended') throw endedBy(data)
      if (name !== 'message') continue
      live.set({ overview: JSON.parse(data) as Json<Overview>, error: undefined, isAfterGap })
      isAfterGap = false
    }
  }
  signal.addEventListener('abort', end)
  try {
    await readEvents('/v1/overview', { signal: stream.signal }, take)
    return unreachable('GET')
  } catch (thrown) {
    return stream.signal.aborted ? new ApiError(0, 'silent', 'This node is silent: it is frozen, overloaded, or cut off from this browser.') : asApiError(thrown)
  } finally {
    clearTimeout(silence)
    signal.removeEventListener('abort', end)
    end()
  }
}

function endedBy (data: string): ApiError {
  const { error } = JSON.parse(data) as { error: { code: string, message: string } }
  return new ApiError(0, error.code, error.message, error)
}
