import type { FaultKind, LabNodeState } from '../../ports/index.ts'
import type { Tone } from '../parts/index.ts'

/**
 * For each fault: the labels of the buttons that cause and repair it, the node's state during it, and the word shown
 * after the repair.
 */
export const FAULTS = {
  kill: { cause: 'Kill', repair: 'Restart', state: 'killed', repaired: 'starting' },
  freeze: { cause: 'Freeze', repair: 'Thaw', state: 'frozen', repaired: 'thawed' },
  cut: { cause: 'Isolate', repair: 'Reconnect', state: 'cut', repaired: 'reconnected' }
} as const satisfies Record<FaultKind, { cause: string; repair: string; state: LabNodeState; repaired: string }>

export const STATES: Readonly<Record<LabNodeState, { readonly word: string; readonly tone: Tone }>> = {
  running: { word: 'running', tone: 'ok' },
  by_hand: { word: 'running', tone: 'ok' },
  starting: { word: 'starting', tone: 'info' },
  killed: { word: 'killed', tone: 'critical' },
  frozen: { word: 'frozen', tone: 'warning' },
  cut: { word: 'isolated', tone: 'warning' },
  stopped: { word: 'stopped', tone: 'critical' }
}
