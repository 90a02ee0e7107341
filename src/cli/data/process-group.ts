import { readdirSync, readFileSync } from 'node:fs'
import { orElse } from '../../base/index.ts'

/** Whether any process of a POSIX process group has not ended yet. */
export function isGroupRunning(groupId: number): boolean {
  try {
    process.kill(-groupId, 0)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false
  }
  // Signal 0 also finds zombies. In a container without an init process, orphaned zombies are never reaped.
  const states = readProcessStates(groupId)
  return states.length === 0 || states.some((state) => state !== 'Z')
}

/** The states of a group's processes (proc(5), `/proc/pid/stat`). Empty on a system that does not tell them. */
function readProcessStates(groupId: number): string[] {
  const pids = orElse([], () => readdirSync('/proc')).filter((name) => /^\d+$/.test(name))
  return pids.flatMap((pid) => {
    const stat = orElse('', () => readFileSync(`/proc/${pid}/stat`, 'latin1')) // the process may have ended meanwhile
    const [state = '', , group] = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    return group === String(groupId) ? [state] : []
  })
}
