/** Keeps apart the incoming requests that share a client in workerd (`../http/DESIGN.md`, "Cloudflare Workers"). */

const { navigator } = globalThis as { readonly navigator?: { readonly userAgent?: string } }

/** Whether this is workerd, the runtime of Cloudflare Workers. */
export const IS_WORKERD = navigator?.userAgent === 'Cloudflare-Workers'

/**
 * Returns a getter for an object through which calls share timers or I/O, or wait for each other. Outside workerd there
 * is one such object. In workerd it is replaced after the pending microtasks, before another request can run.
 */
export function scopeToRequest<Shared extends object>(create: () => Shared): () => Shared {
  let shared: Shared | undefined
  return () => {
    if (IS_WORKERD && shared === undefined) void Promise.resolve().then(() => (shared = undefined))
    return (shared ??= create())
  }
}
