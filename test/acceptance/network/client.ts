/**
 * A client on the same machine as its node, so that network faults do not affect its requests. It sets each key
 * repeatedly, whether or not the earlier set has completed, and requests the node's status. It writes its results to
 * stdout, one JSON `Observation` on each line. usage: client.js HTTP-ADDRESS KEY…
 */
import { sendHttp, setKey } from '../../process/processes.js'

export type Observation =
  | { readonly kind: 'set'; readonly key: string }
  | { readonly kind: 'failed'; readonly key: string; readonly reason: string }
  | { readonly kind: 'status'; readonly status: Status }

/** The fields of a node's `/status` that are used. */
export interface Status {
  readonly ready: boolean
  /** The name of the coordinator (the node that manages the cluster map), or null while this node knows none. */
  readonly coordinator: string | null
  readonly failureTolerance: number
  readonly partitions: { readonly masters: number }
}

const SET_EVERY_MS = 250
const REPORT_EVERY_MS = 500
/** The timeout of a set, in ms. The client keeps sending further sets while it waits. */
const SET_LIMIT_MS = 2000

const [, , base = '', ...keys] = process.argv

const tell = (sight: Observation): void => {
  console.log(JSON.stringify(sight))
}

async function set(key: string): Promise<void> {
  try {
    const { status, body } = await setKey(base, key, String(performance.now()), `?timeout=${SET_LIMIT_MS}`)
    tell(status === 200 ? { kind: 'set', key } : { kind: 'failed', key, reason: `${status} ${body.trimEnd()}` })
  } catch (error) {
    tell({ kind: 'failed', key, reason: error instanceof Error ? error.message : String(error) })
  }
}

async function reportStatus(): Promise<void> {
  try {
    tell({ kind: 'status', status: JSON.parse((await sendHttp(base, 'GET', '/status')).body) as Status })
  } catch {
    // The node is unresponsive. That needs no report here, because the failed sets already show it.
  }
}

for (const key of keys)
  setInterval(() => {
    void set(key)
  }, SET_EVERY_MS)
setInterval(() => {
  void reportStatus()
}, REPORT_EVERY_MS)
