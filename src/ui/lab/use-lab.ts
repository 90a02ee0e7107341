import { useRef, useState } from 'preact/hooks'
import { sleep } from '../../client/database/time.ts'
import type { LabReport, LabStatus } from '../../ports/index.ts'
import {
  type ApiError,
  asApiError,
  requestJson,
  type RequestOptions,
  useAction,
  useWhileVisible
} from '../api/index.ts'
import { announce } from '../parts/index.ts'

const POLL_MS = 400

export interface LabRequest extends Pick<RequestOptions, 'query'> {
  readonly method: 'POST' | 'DELETE'
  readonly path: 'faults' | 'repair' | 'check'
  /** The message for the user when the request has succeeded. */
  readonly done: string
}

/** The props of the lab's cards. */
export interface LabProps {
  readonly report: LabReport
  /** Whether the node that serves the web UI is unavailable. */
  readonly isAway: boolean
  readonly send: (request: LabRequest) => void
}

interface LabState {
  readonly status: LabStatus | undefined
  readonly pollError: ApiError | undefined
  readonly sendError: ApiError | undefined
  readonly send: LabProps['send']
}

/**
 * Polls the fault lab's status. The polling also keeps the lab's consistency check running. The status in the response
 * to a user's action is shown at once, because the node may be unreachable for some seconds after the action.
 */
export function useLab(): LabState {
  const [status, setStatus] = useState<LabStatus>()
  const [pollError, setPollError] = useState<ApiError>()
  const changeCount = useRef(0)
  const action = useAction()
  useWhileVisible(async (signal) => {
    while (!signal.aborted) {
      const before = changeCount.current
      try {
        const response = await requestJson<LabStatus>('/v1/lab', { signal })
        if (before === changeCount.current) setStatus(response) // drops a poll that may predate a change
        setPollError(undefined)
        if (!response.available) return
      } catch (thrown) {
        if (signal.aborted) return
        setPollError(asApiError(thrown))
      }
      await sleep(POLL_MS, signal)
    }
  }, [])
  const send = ({ path, done, ...options }: LabRequest): void => {
    action.run(async () => {
      setStatus(await requestJson<LabReport>(`/v1/lab/${path}`, options))
      changeCount.current++
      announce(done)
    })
  }
  return { status, pollError, sendError: action.error, send }
}
