import { countText, listText } from '../../base/index.ts'
import type { ScrubbedMember, ScrubFindingReport } from '../../ports/index.ts'
import { escapeBytes, oneLine } from './escapes.ts'
import { barText, formatDuration, formatSize } from './text.ts'

/**
 * Damage or a replica mismatch found by a scrub, as in the response to `POST /v1/cluster/scrub`.
 * `src/server/http/routes/scrub.ts` explains each field.
 */
export interface Finding extends Omit<ScrubFindingReport, 'database' | 'key'> {
  readonly db?: number
  readonly key?: string
  readonly keyEncoding?: 'base64'
}

export interface MemberProgress extends Omit<NonNullable<ScrubbedMember['progress']>, 'findings'> {
  readonly findings: readonly Finding[]
}

type MemberFinding = Omit<Finding, 'state'> & { readonly member: string }

/** What `gokeydb scrub --json` prints. */
export interface ScrubResult {
  /** `faulty` if something is still damaged, differs or is lost; else `incomplete` if a member was not scrubbed. */
  readonly outcome: 'intact' | 'faulty' | 'incomplete'
  readonly readBytes: number
  readonly elapsedMs: number
  readonly members: ReadonlyArray<{
    readonly name: string
    /** Why the member was not scrubbed completely, or null. */
    readonly error: string | null
    readonly damagedBuckets: number
    readonly differingBuckets: number
    readonly omittedFindings: number
  }>
  /** Damaged records that were repaired, and differing replicas that were replaced. */
  readonly repaired: readonly MemberFinding[]
  /** Damaged records that were not repaired. `differing` lists the unrepaired replica mismatches. */
  readonly damaged: readonly MemberFinding[]
  readonly differing: readonly MemberFinding[]
  /** The lost keys, deduplicated across members. */
  readonly lost: ReadonlyArray<Pick<Finding, 'partition' | 'bucket' | 'db' | 'key' | 'keyEncoding'>>
}

/** Formats a scrub's progress as one line, with a progress bar if `hasBar` is set. */
export function progressText(
  { totalBytes, leftBytes, readBytes }: Pick<MemberProgress, 'totalBytes' | 'leftBytes' | 'readBytes'>,
  elapsedMs: number,
  hasBar: boolean
): string {
  const share = totalBytes === 0 ? 0 : Math.max(0, 1 - leftBytes / totalBytes)
  const rate = formatSize(Math.round((1000 * readBytes) / Math.max(1, elapsedMs)))
  const left = share > 0 && elapsedMs >= 1000 ? `, ${formatDuration((elapsedMs * (1 - share)) / share)} left` : ''
  return `${hasBar ? `${barText(share)} ` : ''}${Math.floor(100 * share)} % of ${formatSize(totalBytes)}, ${rate}/s${left}`
}

function placeText({ partition, bucket, db, key, keyEncoding }: ScrubResult['lost'][number]): string {
  if (key !== undefined) return `database ${db}, key ${escapeBytes(Buffer.from(key, keyEncoding ?? 'utf8'))}`
  if (db !== undefined) return `database ${db}, a chunk of a collection in bucket ${bucket}`
  return bucket === undefined ? "a record of the node's own" : `partition ${partition}, bucket ${bucket}`
}

/** Formats a scrub's result: one line for each finding, then advice, then the verdict. */
export function resultLines(result: ScrubResult): string[] {
  const { outcome, members, repaired, damaged, differing, lost } = result
  const lineOf = (word: string, finding: MemberFinding): string =>
    `${word} on ${finding.member}: ${placeText(finding)} (${oneLine(finding.reason)})`
  const having = (count: 'damagedBuckets' | 'differingBuckets'): string =>
    listText(members.filter((member) => member[count] > 0).map(({ name }) => name))
  const found = Object.entries({ repaired, 'still damaged': damaged, differing, lost }).flatMap(([word, { length }]) =>
    length === 0 ? [] : `${length} ${word}`
  )
  const scrubbed = members.filter(({ error }) => error === null).length
  const of = scrubbed === members.length ? countText(scrubbed, 'member') : `${scrubbed} of ${members.length} members`
  const verdict = {
    intact: 'All replicas are intact.',
    faulty: 'Faults remain.',
    incomplete: 'The scrub is incomplete.'
  }
  return [
    ...repaired.map((finding) => lineOf(finding.kind === 'damaged' ? 'repaired' : 'replaced', finding)),
    ...damaged.map((finding) => lineOf('damaged', finding)),
    ...differing.map((finding) => lineOf('differs', finding)),
    ...lost.map((place) => `lost: ${placeText(place)}`),
    ...members.flatMap(({ name, omittedFindings: count }) =>
      count === 0 ? [] : `${name} has ${countText(count, 'more finding')}, which did not fit into its response`
    ),
    ...members.flatMap(({ name, error }) => (error === null ? [] : `not scrubbed: ${name} ${error}`)),
    lost.length > 0 && 'No replica has a good copy of what is lost. Set those keys again, or delete them.',
    lost.some(({ db, key }) => db !== undefined && key === undefined) &&
      'To learn the keys of those collections, run: gokeydb export --skip-lost > /dev/null',
    lost.length === 0 &&
      having('damagedBuckets') !== '' &&
      `Damage remains on ${having('damagedBuckets')}. Its repair continues, and needs the other replicas to be running.`,
    having('differingBuckets') !== '' &&
      `Replicas differ on ${having('differingBuckets')}, and nothing was overwritten. Start any member that is down and scrub again, or replace the node that you distrust.`,
    `Scrubbed ${of}, ${formatSize(result.readBytes)} in ${(result.elapsedMs / 1000).toFixed(1)} s: ${found.join(', ') || 'nothing found'}. ${verdict[outcome]}`
  ].filter((line) => line !== false)
}
