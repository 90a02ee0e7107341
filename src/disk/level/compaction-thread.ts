import { readdirSync } from 'node:fs'
import { setPriority } from 'node:os'
import { isMainThread } from 'node:worker_threads'
import { orElse } from '../../base/index.ts'
import type { Database } from './level-entries.ts'

/**
 * The niceness (setpriority(2)) of the thread in which LevelDB compacts. With a higher value, compactions delay
 * requests and node startup less when the CPUs are busy. Going from 0 to 10 made nodes with a million keys start in 20
 * % less time, and handle 10 % more 4 KiB writes per second. With a lower value, compactions keep up with more writes.
 * Compactions cannot fall behind without limit: even on a busy CPU their thread gets about a tenth of the time, and
 * LevelDB makes writes wait for urgent compactions.
 */
const NICENESS = 10

const NOTHING = new Uint8Array()

/**
 * Opens a database and gives its compactions a lower priority than this process's other threads. LevelDB starts one
 * thread for compactions when it first needs it, and does not report the thread's id. So this function looks for the
 * thread that did not exist before the database was opened. If there is no such thread or more than one, or if the
 * system is not Linux, priorities are left unchanged.
 */
export async function openWithLowPriorityCompactions(database: Database): Promise<void> {
  // Priorities are left unchanged in a worker thread: the process belongs to an application, which may start threads
  // too.
  const before = isMainThread ? threads() : new Set<number>()
  await database.open()
  if (before.size === 0) return
  try {
    // If LevelDB has no compaction thread yet, make it start one by compacting an empty range.
    if (since(before).length === 0) await database.compactRange(NOTHING, NOTHING)
    const [thread, ...others] = since(before)
    if (thread !== undefined && others.length === 0) setPriority(thread, NICENESS)
  } catch {
    // Ignore the error. Either changing the priority is not permitted, or the disk has failed, which the first write
    // will report.
  }
}

/**
 * The ids of this process's threads, which `setPriority` accepts in place of process ids on Linux. On other systems,
 * the set is empty.
 */
const threads = (): Set<number> => new Set(orElse([], () => readdirSync('/proc/self/task')).map(Number))

const since = (before: ReadonlySet<number>): number[] => [...threads().difference(before)]
