/**
 * The first wait between two checks of whether the node is ready, in ms. Each further wait is longer by a twentieth of
 * the time waited so far.
 */
const CHECK_MS_MIN = 10
/**
 * The longest wait between two checks, in ms. The waits grow because each check looks at all partitions, and a node can
 * wait hours for other nodes.
 */
const CHECK_MS_MAX = 200

/** What `printStartLines` needs from a node that is already listening on its ports. */
export interface ListeningNode {
  readonly name: string
  readonly http: string
  readonly multiaddrs: readonly string[]
  /** Whether `/readyz` would return 200 now. */
  isReady(): boolean
}

/** Output and timers, which tests replace. */
export interface StartLinesIo {
  say(line: string): void
  after(ms: number, body: () => void): void
}

export function printStartLines(node: ListeningNode, io: StartLinesIo): void {
  const fields = `${node.name} ${node.http} ${node.multiaddrs[0] ?? ''}`
  const check = (waitedMs: number): void => {
    if (node.isReady()) {
      io.say(`ready ${fields}`)
      return
    }
    const waitMs = Math.min(CHECK_MS_MAX, CHECK_MS_MIN + Math.floor(waitedMs / 20))
    io.after(waitMs, () => {
      check(waitedMs + waitMs)
    })
  }
  io.say(`listening ${fields}`)
  check(0)
}
