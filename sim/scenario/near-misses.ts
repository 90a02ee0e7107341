import { didYouMean } from '../../src/base/index.ts'

/** What other tools call our actions. Their spelling is too far off for `didYouMean`. */
const ACTIONS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    cut: ['partition', 'split', 'netsplit', 'split-brain'],
    crash: ['kill', 'fail', 'die'],
    'crash-all': ['kill-all'],
    'crash: {node: NODE, loses: everything}': ['power-off', 'power-failure', 'power'],
    pause: ['freeze', 'hang', 'suspend', 'sleep'],
    isolate: ['disconnect', 'unplug'],
    heal: ['repair', 'reconnect'],
    link: ['latency', 'lag', 'loss', 'packet-loss'],
    stop: ['shutdown', 'terminate'],
    restart: ['rolling-restart', 'reboot'],
    set: ['put', 'write'],
    get: ['read'],
    check: ['assert', 'expect']
  }).flatMap(([ours, theirs]) => theirs.map((word) => [word, ours] as const))
)

const ROLES: ReadonlyArray<readonly [RegExp, string]> = [
  [/^(?:leader|primary|master)(?: of (\d+))?$/, 'master'],
  [/^(?:follower|replica|secondary|slave)(?: of (\d+))?$/, 'slave']
]

/** The end of an error message that names the intended action, or an empty text. */
export function suggestAction(word: string, candidates: readonly string[]): string {
  const meant = ACTIONS.get(word)
  return meant === undefined ? didYouMean(word, candidates) : `; did you mean "${meant}"?`
}

/** Likewise for a node. @param candidates include the zones and machines, such as `zone west` */
export function suggestSelector(text: string, candidates: readonly string[]): string {
  for (const [pattern, role] of ROLES) {
    const match = pattern.exec(text)
    if (match !== null) return `; did you mean "${role} of ${match[1] ?? 0}"?`
  }
  const domain = candidates.find((each) => each === `zone ${text}` || each === `machine ${text}`)
  return didYouMean(domain ?? text, candidates)
}
