import type { VirtualNode, World } from '../world/world.ts'
import type { ActiveFaultSet } from './active-fault-set.ts'
import type { Note } from './network-fault-injector.ts'

const POLL_US = 10_000

/**
 * Stops each node gracefully, starts it `downUs` after its exit, and waits until it is ready before the next one.
 * @param onCutShort called if the faults end before the last node is ready
 */
export function restartInTurn(
  { world, activeFaults }: { readonly world: World; readonly activeFaults: ActiveFaultSet },
  nodes: readonly VirtualNode[],
  downUs: number,
  note: Note,
  onCutShort: (waitsFor: string) => void
): void {
  function* restart(): Generator<string, void> {
    for (const node of nodes) {
      const { name, processNumber } = node
      if (node.driver === undefined) continue
      note(`stop ${name}`, [name])
      world.stop(name)
      while (node.processNumber === processNumber) yield `${name} to exit`
      for (let waitedUs = 0; waitedUs < downUs; waitedUs += POLL_US) yield `${name} to start`
      note(`start ${name}`, [name])
      world.startIfStopped(name)
      while (node.driver?.readiness().ready !== true) yield `${name} to be ready`
    }
    note('end of restart')
  }
  const procedure = restart()
  let waitsFor = ''
  const end = (): void => onCutShort(waitsFor)
  const resume = (): void => {
    if (!activeFaults.has(end)) return
    const next = procedure.next()
    if (next.done === true) return activeFaults.delete(end)
    waitsFor = next.value
    world.events.after(POLL_US, resume)
  }
  activeFaults.add(end)
  resume()
}
