import type { EventSourceMessage } from 'eventsource-parser'
import { sleep } from '../../client/database/time.ts'
import type { Json, Overview } from '../../health/index.ts'
import { readEvents } from './events.ts'
import { isVisible, useWhileVisible, useAbortable, repeat } from './hooks.ts'
import { ApiError, asApiError, requestJson, unreachable } from './requests.ts'
import { ObservableValue, useStore } from './observable-value.ts'

/**
 * The web UI's current state of the cluster. Views read it with `useStore(live)`. It is updated from a single event
 * stream, which the page's top-level component keeps open.
 */
export interface Live {
  /** The last overview, which is stale while there is an `error`. */
  readonly overview: Json<Overview> | undefined
  readonly error: ApiError | undefined
  /** Set only together with `error`: when the node last sent anything, as Unix time in ms. */
  readonly heardAtMs?: number
  /**
   * Whether this is the first overview after a gap in the stream, so that its changes may have happened much earlier.
   */
  readonly isAfterGap?: boolean
}

export const live = new ObservableValue<Live>({ overview: undefined, error: undefined })

const RETRY_MS = 1000
/**
 * The idle timeout of the overview stream. The node sends something every second or two. A frozen or isolated node
 * leaves the connection open, so only a timeout detects it.
 */
const SILENCE_MS_MAX = 4000

/** A hidden tab has no stream, so it polls at this interval to keep its title and icon current. */
const HIDDEN_POLL_MS = 10_000

let heardAtMs = 0

export function useLiveOverview(secret: string | undefined): void {
  useWhileVisible(
    async (signal) => {
      while (!signal.aborted) {
        const error = await follow(signal)
        if (signal.aborted) return
        onFailure(error)
        if (error.status === 401) return
        await sleep(RETRY_MS, signal)
      }
    },
    [secret]
  )
  const isShown = useStore(isVisible)
  useAbortable((signal) => !isShown && repeat(HIDDEN_POLL_MS, signal, () => pollOverview(signal)), [isShown, secret])
}

function onFailure(error: ApiError): void {
  live.set({ overview: error.status === 401 ? undefined : live.value.overview, error, heardAtMs })
}

async function pollOverview(signal: AbortSignal): Promise<void> {
  if (live.value.error?.status === 401) return
  try {
    const overview = await requestJson<Json<Overview>>('/v1/overview', { signal })
    live.set({ overview, error: undefined, isAfterGap: true })
    heardAtMs = Date.now()
  } catch (thrown) {
    if (!signal.aborted) onFailure(asApiError(thrown))
  }
}

/**
 * Opens one stream of cluster overviews, and stores each in `live` until the stream ends.
 * @returns why the stream has ended
 */
async function follow(signal: AbortSignal): Promise<ApiError> {
  const stream = new AbortController()
  const end = (): void => {
    stream.abort()
  }
  let silence = setTimeout(end, SILENCE_MS_MAX)
  let isAfterGap = true
  const take = (events: readonly EventSourceMessage[]): void => {
    clearTimeout(silence)
    silence = setTimeout(end, SILENCE_MS_MAX)
    heardAtMs = Date.now()
    for (const { event = 'message', data } of events) {
      if (event === 'ended') throw endedBy(data)
      if (event !== 'message') continue
      live.set({ overview: JSON.parse(data) as Json<Overview>, error: undefined, isAfterGap })
      isAfterGap = false
    }
  }
  try {
    await readEvents('/v1/overview', { signal: AbortSignal.any([signal, stream.signal]) }, take)
    return unreachable('GET')
  } catch (thrown) {
    return stream.signal.aborted
      ? new ApiError(0, 'silent', 'This node is silent: it is frozen, overloaded, or unreachable from this browser.')
      : asApiError(thrown)
  } finally {
    clearTimeout(silence)
    end()
  }
}

function endedBy(data: string): ApiError {
  const { error } = JSON.parse(data) as { error: { code: string; message: string } }
  return new ApiError(0, error.code, error.message, error)
}
