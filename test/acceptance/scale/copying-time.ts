/** The fields of a log line that are read here. */
interface Line {
  readonly time: string
  readonly msg: string
  readonly partition: number
}

/**
 * For how many seconds after `fromMs` at least one node was installing a snapshot. Snapshots that failed are not
 * counted.
 * @param logs the JSON logs of the nodes, at level `info`
 * @param fromMs a Unix time, in ms
 */
export function copyingSeconds(logs: readonly string[], fromMs: number): number {
  let totalMs = 0
  let countedToMs = fromMs
  for (const [begunMs, endMs] of logs.flatMap(installsIn).sort(([a], [b]) => a - b)) {
    totalMs += Math.max(0, endMs - Math.max(begunMs, countedToMs))
    countedToMs = Math.max(countedToMs, endMs)
  }
  return totalMs / 1000
}

/** When each snapshot in one node's log began and ended. */
function installsIn(log: string): Array<[begunMs: number, endMs: number]> {
  const begunMs = new Map<number, number>()
  const installs: Array<[number, number]> = []
  for (const text of log.match(/^\{.*"install(?:ing|ed) a snapshot".*\}$/gm) ?? []) {
    const { time, msg, partition } = JSON.parse(text) as Line
    const atMs = Date.parse(time)
    if (msg === 'installing a snapshot') begunMs.set(partition, atMs)
    else installs.push([begunMs.get(partition) ?? atMs, atMs])
  }
  return installs
}
