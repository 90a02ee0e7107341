import type { Logger } from '../../base/index.ts'
import { after, spawnNode } from '../local/child-process.ts'
import { Supervisor } from '../local/supervisor.ts'
import type { SupervisedNode } from '../local/supervisor.ts'
import { surviveClosedOutput } from '../output/closed-output.ts'
import { printText } from '../output/escapes.ts'
import { onStopSignal } from './stop-signals.ts'

/** `gokeydb --nodes`: runs each node as a child process, until a signal stops them. @returns the exit code */
export function runSiblings(nodes: readonly SupervisedNode[], main: string, log: Logger): Promise<number> {
  const say = (line: string): void => printText(process.stdout, `${line}\n`)
  const supervisor = new Supervisor(nodes, {
    isService: true,
    nowMs: () => performance.now(),
    after,
    holderOf: async () => undefined,
    spawn: (node, events) => spawnNode(main, node, events),
    openLog: () => ({ append: say, close() {} }),
    say,
    warn: (line) => log.warn(line)
  })
  surviveClosedOutput([process.stdout])
  onStopSignal((signal) => supervisor.stop(signal))
  return supervisor.start()
}
