import type { Call, StoreClients } from '../clients.js'
import type { ReadExport } from '../workloads/backups.js'
import type { Scan } from '../workloads/scans.js'
import { isReadOnly } from '../../../protocols/kv/index.js'
import { checkExport, checkRestore } from './backups.js'
import { checkBlocks } from './blocks.js'
import type { Evidence } from './evidence.js'
import { Floors } from './floors.js'
import { checkPrograms, checkUnlogged, checkWatched, isUnlogged } from './programs.js'
import { checkRead } from './reads.js'
import { checkCount, checkPage, checkScan } from './scans.js'
import { checkPrefixCleared, checkWrites } from './writes.js'
import type { Placed } from './writes.js'

/**
 * Checks all responses against the model in time order, because each response limits how old a state later requests may
 * see.
 */
export function checkAnswers(
  given: Omit<Evidence, 'floors'>,
  clients: StoreClients,
  scans: readonly Scan[],
  readExports: readonly ReadExport[] = []
): Placed {
  const evidence: Evidence = { ...given, floors: new Floors() }
  const checks: Array<{ readonly call: Call; readonly check: () => void }> = []
  const add = <Some extends Call>(calls: readonly Some[], check: (evidence: Evidence, call: Some) => void): void => {
    for (const call of calls)
      if (call.answer !== undefined)
        checks.push({
          call,
          check: () => {
            check(evidence, call)
          }
        })
  }
  const placed = checkWrites(evidence, clients)
  checkBlocks(evidence, clients.blocks, placed)
  checkPrograms(evidence, clients.programs, placed)
  checkWatched(evidence)
  add([...placed.keys()], ({ floors }, call) => {
    for (const { bucket, step } of placed.get(call) ?? []) floors.raise(bucket, step, call.returnedUs)
  })
  add(
    clients.transactions.filter(({ request }) => isReadOnly(request)),
    checkRead
  )
  add(clients.programs.filter(isUnlogged), checkUnlogged)
  add(clients.pages, checkPage)
  add(clients.counts, checkCount)
  add(clients.clears, checkPrefixCleared)
  for (const { check } of checks.sort((a, b) => a.call.returnedUs - b.call.returnedUs)) check()
  for (const scan of scans) checkScan(evidence, scan)
  for (const exported of readExports) checkExport(evidence, exported)
  for (const exported of readExports) checkRestore(evidence, exported)
  return placed
}
