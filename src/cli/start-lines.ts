/** Milliseconds before the second check whether a node is ready. Each further wait is half as long again. */
const CHECK_MS_MIN = 10
/** The longest wait between two checks, ms. A node may wait for the others for hours, and each check looks at all partitions. */
const CHECK_MS_MAX = 200

/** What `printStartLines` needs from a node whose ports listen. */
export interface ListeningNode {
  readonly name: string
  readonly http: string
  readonly multiaddrs: readonly string[]
  /** Whether `/readyz` would answer 200 now. */
  isReady (): boolean
}

/** Output and timers, which tests replace. */
export interface StartLinesIo {
  say (line: string): void
  after (ms: number, body: () => void): void
}

/** Prints the line `listening …` at once, and the line `ready …` with the same fields when the node is ready for the first time. */
export function printStartLines (node: ListeningNode, io: StartLinesIo): void {
  const fields = `${node.name} ${node.http} ${node.multiaddrs[0] ?? ''}`
  const check = (waitMs: number): void => {
    if (node.isReady()) io.say(`ready ${fields}`)
    else io.after(waitMs, () => { check(Math.min(CHECK_MS_MAX, Math.ceil(waitMs * 1.5))) })
  }
  io.say(`listening ${fields}`)
  check(CHECK_MS_MIN)
}
