import { MIB } from '../base/index.ts'
import { MEMORY_BYTES_MIN } from '../ports/index.ts'
import { errorAt } from './config-error.ts'
import type { ConfigError } from './config-error.ts'
import { MEMORY_MIN_TEXT } from './schema.ts'

const mibText = (bytes: number): string => `${Math.floor(bytes / MIB)}MiB`

/** The memory limit that a node runs with, in bytes (Infinity for none), or why it cannot start. */
export type MemoryChoice =
  | { readonly ok: true; readonly bytes: number; readonly warning: string | undefined }
  | { readonly ok: false; readonly error: ConfigError }

/**
 * Chooses a node's memory limit. `storage.memory` overrides the container's limit, which might be only a soft limit
 * that the node can exceed.
 * @param givenBytes `storage.memory`, or undefined if it is not set
 * @param containerBytes what the container allows, or Infinity
 */
export function chooseMemory(givenBytes: number | undefined, containerBytes: number): MemoryChoice {
  if (givenBytes === undefined && containerBytes < MEMORY_BYTES_MIN) {
    const message = `allows ${mibText(containerBytes)} of memory, but a node needs at least ${MEMORY_MIN_TEXT}; raise the limit, or start with --memory ${MEMORY_MIN_TEXT} and accept that the node may be killed under load`
    return { ok: false, error: errorAt('the container (cgroup)', message) }
  }
  const bytes = givenBytes ?? containerBytes
  const warning = `storage.memory (--memory) is more than the ${mibText(containerBytes)} that the container allows, so this node may be killed under load; remove the setting or raise the container's limit`
  return { ok: true, bytes, warning: bytes > containerBytes ? warning : undefined }
}

export function shareMemory(
  containerBytes: number,
  nodeCount: number
): { readonly text: string; readonly warning: string | undefined } {
  const shareBytes = containerBytes / nodeCount
  const warning = `the container allows ${mibText(containerBytes)} of memory, but ${nodeCount} nodes need ${mibText(nodeCount * MEMORY_BYTES_MIN)} and may be killed under load; raise the limit or run fewer nodes`
  return {
    text: mibText(Math.max(MEMORY_BYTES_MIN, shareBytes)),
    warning: shareBytes < MEMORY_BYTES_MIN ? warning : undefined
  }
}
