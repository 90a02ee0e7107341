import { spawn } from 'node:child_process'
import { after as startTimer } from '../../client/database/index.ts'
import { ALLOCATOR_ENVIRONMENT } from '../../ports/index.ts'
import { createFreezer } from '../../tools/lab/index.ts'
import type { Clock, FaultLab } from '../../tools/lab/index.ts'
import { splitLines } from './lines.ts'
import type { Child, ChildEvents, SupervisedNode } from './supervisor.ts'

export const after: Clock['after'] = (delayMs, body) => ({ cancel: startTimer(delayMs, body) })

/**
 * Starts a node as a child process. The child has its own process group, so that Ctrl-C at the terminal reaches it only
 * through the supervisor. The `ipc` channel closes when the supervisor exits for any reason, and the child then stops
 * (`onSupervisorGone`). It also carries the messages of the fault lab. Without a lab, the node is part of a service,
 * and logs directly to this process's stderr.
 */
export function spawnNode(main: string, node: SupervisedNode, events: ChildEvents, lab?: FaultLab): Child {
  const env = { ...ALLOCATOR_ENVIRONMENT, ...process.env, GOKEYDB_NODES: '', ...node.env }
  const child = spawn(process.execPath, [main, ...node.args], {
    env,
    detached: true,
    windowsHide: true,
    stdio: ['ignore', 'pipe', lab === undefined ? 'inherit' : 'pipe', 'ipc']
  })
  splitLines(child.stdout!, events.onOutput)
  if (child.stderr !== null) splitLines(child.stderr, events.onLog)
  let ended = false
  const end = (reason: string): void => {
    if (ended) return
    ended = true
    events.onExit(reason)
    lab?.onExit(node.name)
  }
  child.on('error', (error) => {
    if (child.pid === undefined) end(error.message)
  })
  const onEnded = (code: number | null, signal: NodeJS.Signals | null): void => {
    end(signal ?? `exit code ${code ?? '?'}`)
  }
  child.on('close', onEnded)
  child.on('message', (message) => {
    lab?.receive(node.name, message)
  })
  // A message to a process that has just ended is dropped.
  const send: Child['send'] = (message) => {
    if (child.connected) child.send(message, () => {})
  }
  if (lab !== undefined) send({ lab: 'hello' })
  return {
    kill: (signal) => {
      // On Windows, SIGTERM would kill the node, whereas closing the channel stops it gracefully. Node.js emits no `close`
      // after `disconnect()`.
      if (signal === 'SIGTERM' && process.platform === 'win32' && child.connected)
        child.on('exit', onEnded).disconnect()
      else child.kill(signal)
    },
    freeze: createFreezer(child),
    send
  }
}

/**
 * Calls `stop` when the supervisor has exited, so that no node keeps running. Does nothing in a process without one.
 */
export function onSupervisorGone(stop: () => void): void {
  if (process.connected === undefined) return
  if (!process.connected) return stop()
  process.once('disconnect', stop)
  process.channel?.unref()
}
