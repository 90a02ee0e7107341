/** The signals that stop a node or the `gokeydb local` command. A process gets SIGHUP when its terminal is closed. */
export const STOP_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const
export type StopSignal = (typeof STOP_SIGNALS)[number]

/** A signal that may arrive twice counts as one within this many ms. */
const REPEAT_MS = 250

/**
 * Calls `handle` for each stop signal. One Ctrl-C may arrive twice, from the terminal and forwarded by npm, and
 * must not count as the second signal that ends a graceful stop. So may any signal of a supervised node: from systemd,
 * and forwarded by the supervisor.
 * @returns a function that removes the handler
 */
export function onStopSignal(handle: (signal: StopSignal) => void): () => void {
  let lastMs = -Infinity
  const listener = (signal: StopSignal): void => {
    if ((signal === 'SIGINT' || process.connected) && performance.now() - lastMs < REPEAT_MS) return
    handle(signal)
    lastMs = performance.now()
  }
  for (const signal of STOP_SIGNALS) process.on(signal, listener)
  return () => {
    for (const signal of STOP_SIGNALS) process.off(signal, listener)
  }
}
