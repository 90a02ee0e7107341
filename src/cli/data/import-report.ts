/** What `import` prints, and its exit code. */
import { countText, listText, messageOf } from '../../base/index.ts'
import { keyName } from '../../tools/backup/index.ts'
import { bytesJson } from '../../client/http/index.ts'
import { REASONS } from '../../tools/transfer/index.ts'
import type { ImportResult, Omission, Reason, RejectedRecord } from '../../tools/transfer/index.ts'
import { jsonLine } from '../output/escapes.ts'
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

export class ImportReport {
  readonly #run: BackupCommandRunner
  readonly #options: ReportOptions
  readonly #listed: RejectedRecord[] = []
  readonly #omitted: Omission[] = []
  #omittedCount = 0
  readonly #notes: string[] = []

  constructor(run: BackupCommandRunner, options: ReportOptions) {
    this.#run = run
    this.#options = options
  }

  readonly note = (sentence: string): void => {
    if (this.#notes.includes(sentence)) return
    if (this.#notes.length < LISTED_MAX) this.#notes.push(sentence)
    this.#run.say(sentence, 'stderr')
  }

  readonly onRejection = (rejection: RejectedRecord): void => {
    const { line, database = 0, key, error } = rejection
    if (this.#listed.length < LISTED_MAX) this.#listed.push(rejection)
    const place = [line === undefined ? [] : `line ${line}`, key === undefined ? [] : keyName({ database, key })].flat()
    this.#run.say(`not taken: ${place.join(', ') || this.#options.source}: ${error}`, 'stderr')
  }

  readonly onOmission = (omission: Omission): void => {
    if (this.#omittedCount++ < LISTED_MAX) this.#omitted.push(omission)
    this.#run.say(`taken in part: ${keyName(omission)}: without ${omission.what}`, 'stderr')
  }

  finish(result: ImportResult): number {
    const { source, dryRun, json } = this.#options
    const { failure, ...counts } = result
    const rejectedCount = Object.values(result.rejectedCounts).reduce((sum, count) => sum + count, 0)
    const isUnchanged = dryRun || result.readCount === 0
    const message =
      failure && `${failure.side === 'source' ? `${source} cannot be read: ` : ''}${messageOf(failure.error)}`
    if (message !== undefined) {
      const outcome = isUnchanged
        ? 'Nothing was changed.'
        : `The import has stopped after writing at least ${countText(result.writtenCount, 'key')}. The same command can be retried.`
      this.#run.say(`${message}\n${outcome}`, 'stderr')
    }
    if (json) {
      const rejected = this.#listed.map(({ line, database, key, reason, error }) => ({
        line,
        db: database,
        ...bytesJson('key', key),
        reason,
        error
      }))
      const error = message === undefined ? undefined : { message, outcome: isUnchanged ? 'unchanged' : 'unknown' }
      const omitted = this.#omitted.map(({ database, key, what }) => ({ db: database, ...bytesJson('key', key), what }))
      const lists = { rejectedCount, rejected, omittedCount: this.#omittedCount, omitted, notes: this.#notes }
      this.#run.say(jsonLine({ source, dryRun, ...counts, ...lists, error }).trimEnd())
    } else if (failure === undefined) for (const line of this.#linesOf(result, rejectedCount)) this.#run.say(line)
    if (failure !== undefined) return isUnchanged ? EXIT.failed : EXIT.unknown
    return rejectedCount + this.#omittedCount === 0 ? EXIT.done : EXIT.partly
  }

  #linesOf(result: ImportResult, rejectedCount: number): string[] {
    const { source, replace, dryRun } = this.#options
    const { readCount, writtenCount, keptCount, expiredCount, vanishedCount, rejectedCounts } = result
    const reasons = Object.entries(rejectedCounts).map(([reason, count]) => `${count} ${REASONS[reason as Reason]}`)
    const kept = replace ? 'that came twice' : 'that existed already; --replace overwrites such keys'
    const removed = replace ? '; existing keys with their names are deleted' : ''
    return [
      dryRun
        ? `read ${countText(readCount, 'key')} that can be taken from ${source} ${this.#run.took}; nothing was written`
        : `imported ${countText(writtenCount, 'key')} from ${source} ${this.#run.took}`,
      keptCount > 0 && `kept ${countText(keptCount, 'key')} ${kept}`,
      expiredCount > 0 && `left out ${countText(expiredCount, 'key')} that had expired${removed}`,
      vanishedCount > 0 && `${countText(vanishedCount, 'key')} expired or got deleted in the source meanwhile`,
      this.#omittedCount > 0 && `${countText(this.#omittedCount, 'key')} can be taken only in part`,
      rejectedCount > 0 && `${rejectedCount} cannot be taken: ${listText(reasons)}`
    ].filter((line) => line !== false)
  }
}
