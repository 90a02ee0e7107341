/** The parameters `match` and `type` of a scan. As in Redis' `SCAN`, they filter a page after it has been read. */
import { Glob } from '../../../base/index.ts'
import {
  KEY_BYTES_MAX,
  KEY_PATTERN_BYTES_MAX,
  SCANNED_KEY_OVERHEAD_BYTES,
  type ScannedKey
} from '../../../ports/index.ts'
import type { Exchange } from '../exchange.ts'
import { type RequestError, badRequest } from '../request/request-error.ts'
import { responsesOverloaded } from '../response/reply.ts'

export interface ScanFilter {
  /** The scan's prefix, extended by the pattern's literal beginning. The client needs permission only for this. */
  readonly prefix: Buffer
  readonly pattern: Buffer
  readonly type: string | undefined
}

const ANY_KEY = Buffer.from('*')

/** Returns undefined for a scan without a filter. */
export function parseScanFilter(input: {
  readonly prefix?: Buffer | undefined
  readonly match?: Buffer | undefined
  readonly type?: string | undefined
}): ScanFilter | RequestError | undefined {
  if (input.match === undefined && input.type === undefined) return undefined
  const { prefix = Buffer.alloc(0), match: pattern = ANY_KEY, type } = input
  if (pattern.length > KEY_PATTERN_BYTES_MAX)
    return badRequest('match', `it has ${pattern.length} bytes; at most ${KEY_PATTERN_BYTES_MAX} are allowed`)
  // The compiled pattern is not kept while the request is queued: it can be a hundred times as large as its text.
  const literal = new Glob(pattern, KEY_BYTES_MAX).prefix
  return { prefix: literal.subarray(0, prefix.length).equals(prefix) ? literal : prefix, pattern, type }
}

/**
 * Passes the matching keys to `use`, unless the request ends first. Yields when the clients' time slice ends, because
 * matching one long key can take milliseconds. Meanwhile the page counts against the memory budget for responses.
 */
export function filterKeys(
  exchange: Exchange,
  keys: readonly ScannedKey[],
  filter: ScanFilter,
  use: (found: readonly ScannedKey[]) => void
): void {
  const { client, connection, shared } = exchange
  const { slice } = shared.gate.limits
  let heldBytes = 0
  for (const { key, value } of keys) heldBytes += SCANNED_KEY_OVERHEAD_BYTES + key.length + (value?.length ?? 0)
  if (!shared.responses.takeOrAll(client, heldBytes)) return exchange.fail(responsesOverloaded)
  const found: ScannedKey[] = []
  let at = 0
  const proceed = exchange.awaitResponse<void>(() => {
    if (connection.socket.destroyed) exchange.abandon()
    let glob: Glob | undefined
    for (let nowMs = performance.now(); at < keys.length && !exchange.settled; nowMs = slice.spend(nowMs)) {
      if (slice.isOver) return connection.permit.awaitSlice(proceed, 'wait')
      glob ??= new Glob(filter.pattern)
      const each = keys[at++]!
      const hasType = filter.type === undefined || filter.type === (each.type ?? 'string')
      if (hasType && glob.matches(each.key)) found.push(each)
    }
    shared.responses.release(client, heldBytes)
    if (!exchange.settled) use(found)
  })
  proceed()
}
