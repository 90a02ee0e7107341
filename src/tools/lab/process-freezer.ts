import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'

/**
 * The guard process's script. Its stdin closes when the supervisor exits for any reason, and it then thaws the node.
 */
const GUARD = 'process.stdin.on("close", () => { process.kill(Number(process.argv[1]), "SIGCONT") }).resume()'

/**
 * Returns a function that freezes or thaws a child process. A frozen node cannot notice that its supervisor was killed,
 * and would hold its ports for ever. So for as long as it is frozen, a small process stands by to thaw it.
 */
export function createFreezer(child: ChildProcess): (isFrozen: boolean) => void {
  let guard: ChildProcess | undefined
  const dismissGuard = (): void => {
    guard?.kill('SIGKILL')
    guard = undefined
  }
  child.on('exit', dismissGuard)
  return (isFrozen) => {
    if (isFrozen)
      guard ??= spawn(process.execPath, ['-e', GUARD, String(child.pid)], {
        detached: true,
        stdio: ['pipe', 'ignore', 'ignore']
      }).on('error', () => {})
    child.kill(isFrozen ? 'SIGSTOP' : 'SIGCONT')
    if (!isFrozen) dismissGuard()
  }
}
