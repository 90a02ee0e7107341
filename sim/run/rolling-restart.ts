import type { VirtualNode, World } from '../world/world.ts'
import type { Note } from './network-fault-injector.ts'

const POLL_US = 10_000

const isReady = ({ driver }: VirtualNode): boolean => driver?.readiness().ready === true

/**
 * Stops each node gracefully, starts it `downUs` after its exit, and waits until it is ready before the next one.
 * @param isOver whether the faults have ended, and with them the restart
 * @returns a function that tells what the restart waits for, or undefined once it is complete
 */
export function restartInTurn(
  world: World,
  nodes: readonly VirtualNode[],
  downUs: number,
  note: Note,
  isOver: () => boolean
): () => string | undefined {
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
      while (!isReady(node)) yield `${name} to be ready`
    }
    note('end of restart')
  }
  const procedure = restart()
  let waitsFor: string | undefined
  const resume = (): void => {
    if (isOver()) return
    const next = procedure.next()
    if (next.done === true) waitsFor = undefined
    else {
      waitsFor = next.value
      world.events.after(POLL_US, resume)
    }
  }
  resume()
  return () => waitsFor
}
