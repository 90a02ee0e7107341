import { useState } from 'preact/hooks'
import { useWhileVisible, repeat, useAbortable } from './hooks.ts'
import { requestJson } from './requests.ts'

/**
 * How far the cluster's clock is ahead of the browser's, in ms. Module-level, so that new components start with the
 * right time.
 */
let aheadMs = 0

/**
 * Returns the cluster's Unix time in ms, which decides when keys and tokens expire; the browser's clock may be far off.
 * Re-renders the component every second.
 */
export function useClusterTime(): number {
  const [nowMs, setNowMs] = useState(Date.now() + aheadMs)
  const tick = (): void => {
    setNowMs(Date.now() + aheadMs)
  }
  useWhileVisible(async (signal) => {
    // Errors are ignored here, because the UI's outer frame already reports an unreachable node.
    const status = await requestJson<{ time: { estimateMs: number } }>('/status', { signal }).catch(() => undefined)
    if (status !== undefined) aheadMs = status.time.estimateMs - Date.now()
    tick()
  }, [])
  useAbortable((signal) => repeat(1000, signal, tick), [])
  return nowMs
}
