import { useEffect, useState } from 'preact/hooks'
import { useWhileVisible } from './hooks.js'
import { requestJson } from './requests.js'

/** How far the cluster's time is ahead of the browser's. It is kept, so that the next countdown begins right. */
let aheadMs = 0

/**
 * The time by which keys and tokens expire, as Unix time in ms. The component is rendered again each second. The
 * browser's own clock may be far off.
 */
export function useClusterTime(): number {
  const [nowMs, setNowMs] = useState(Date.now() + aheadMs)
  const tick = (): void => {
    setNowMs(Date.now() + aheadMs)
  }
  useWhileVisible(async (signal) => {
    // Errors are ignored here, because the shell reports an unreachable node.
    const status = await requestJson<{ time: { estimateMs: number } }>('/status', { signal }).catch(() => undefined)
    if (status !== undefined) aheadMs = status.time.estimateMs - Date.now()
    tick()
  }, [])
  useEffect(() => {
    const timer = setInterval(tick, 1000)
    return () => {
      clearInterval(timer)
    }
  }, [])
  return nowMs
}
