/** What `import` prints, and its exit code. */
import { countText, listText, messageOf, toTerminalSafeJson } from '../../base/index.ts'
import { keyName } from '../../tools/backup/index.ts'
import { bytesJson } from '../../client/http/index.ts'
import { REASONS } from '../../tools/transfer/index.ts'
import type { ImportResult, Reason, ImportRequest, SourceOptions } from '../../tools/transfer/index.ts'
import type { BackupCommandRunner } from './backup-command-runner.ts'
import { EXIT } from './exit-codes.ts'

/** `--json` lists at most this many rejected keys, and as many omissions. Stderr lists all. */
const LISTED_MAX = 1000

interface ReportOptions {
  readonly source: string
  readonly replace: boolean
  readonly dryRun: boolean
  readonly json: boolean
}

type Listeners = Pick<SourceOptions, 'note'> & Pick<ImportRequest, 'onRejection' | 'onOmission'>

/** Runs an import, and prints what it reports and its result. @returns the exit code */
export async function reportImport(
  run: BackupCommandRunner,
  options: ReportOptions,
  work: (listeners: Listeners) => Promise<ImportResult>
): Promise<number> {
  const { source, dryRun, json } = options
  const rejected: object[] = []
  const omitted: object[] = []
  const notes: string[] = []
  let omittedCount = 0
  const result = await work({
    note(sentence) {
      if (notes.includes(sentence)) return
      if (notes.length < LISTED_MAX) notes.push(sentence)
      run.say(sentence, 'stderr')
    },
    onRejection({ line, database: db, key, reason, error }) {
      if (rejected.length < LISTED_MAX) rejected.push({ line, db, ...bytesJson('key', key), reason, error })
      const place = [line === undefined ? [] : `line ${line}`, key ? keyName({ database: db ?? 0, key }) : []].flat()
      run.say(`not taken: ${place.join(', ') || source}: ${error}`, 'stderr')
    },
    onOmission({ database, key, what }) {
      if (omittedCount++ < LISTED_MAX) omitted.push({ db: database, ...bytesJson('key', key), what })
      run.say(`taken in part: ${keyName({ database, key })}: without ${what}`, 'stderr')
    }
  })

  const { failure, ...counts } = result
  const rejectedCount = Object.values(result.rejectedCounts).reduce((sum, count) => sum + count, 0)
  const facts = { source, dryRun, ...counts, rejectedCount, rejected, omittedCount, omitted, notes }
  if (failure === undefined) {
    const lines = json ? [toTerminalSafeJson(facts)] : summarize(facts, options, run.took)
    for (const line of lines) run.say(line)
    return rejectedCount + omittedCount === 0 ? EXIT.done : EXIT.partly
  }
  const message = `${failure.side === 'source' ? `${source} cannot be read: ` : ''}${messageOf(failure.error)}`
  const outcome = dryRun || result.readCount === 0 ? 'unchanged' : 'unknown'
  const stopped = `The import has stopped after writing at least ${countText(result.writtenCount, 'key')}. The same command can be retried.`
  run.say(`${message}\n${outcome === 'unchanged' ? 'Nothing was changed.' : stopped}`, 'stderr')
  if (json) run.say(toTerminalSafeJson({ ...facts, error: { message, outcome } }))
  return outcome === 'unchanged' ? EXIT.failed : EXIT.unknown
}

function summarize(
  counts: ImportResult & { readonly rejectedCount: number; readonly omittedCount: number },
  { source, replace, dryRun }: ReportOptions,
  took: string
): string[] {
  const { readCount, writtenCount, keptCount, expiredCount, vanishedCount, omittedCount, rejectedCount } = counts
  const reasons = Object.entries(counts.rejectedCounts).map(
    ([reason, count]) => `${count} ${REASONS[reason as Reason]}`
  )
  const kept = replace ? 'that came twice' : 'that existed already; --replace overwrites such keys'
  const removed = replace ? '; existing keys with their names are deleted' : ''
  return [
    dryRun
      ? `read ${countText(readCount, 'key')} that can be taken from ${source} ${took}; nothing was written`
      : `imported ${countText(writtenCount, 'key')} from ${source} ${took}`,
    keptCount > 0 && `kept ${countText(keptCount, 'key')} ${kept}`,
    expiredCount > 0 && `left out ${countText(expiredCount, 'key')} that had expired${removed}`,
    vanishedCount > 0 && `${countText(vanishedCount, 'key')} expired or got deleted in the source meanwhile`,
    omittedCount > 0 && `${countText(omittedCount, 'key')} can be taken only in part`,
    rejectedCount > 0 && `${rejectedCount} cannot be taken: ${listText(reasons)}`
  ].filter((line) => line !== false)
}
