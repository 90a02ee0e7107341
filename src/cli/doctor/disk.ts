import { setTimeout as sleep } from 'node:timers/promises'
import { listText } from '../../base/index.ts'
import type { Examination, LogExamination } from '../../ports/index.ts'
import { quoteForShell, formatSize } from '../output/text.ts'
import { type Diagnosis, createDiagnosisFactories } from './diagnosis.ts'
import type { Machine } from './machine.ts'

const { ok, warning, critical } = createDiagnosisFactories('disk')

/** A disk that does not respond within this many ms counts as hung. */
const EXAMINE_MS_MAX = 10_000
/**
 * The fsync latency at which a disk is reported as slow. Every write waits for an fsync. SSDs need 0.1 to 5 ms, and
 * hard disks about 10.
 */
const SYNC_SLOW_MS = 25
/** Free space counts as low below this fraction of the disk's capacity, or below `LOW_BYTES_MAX` if that is less. */
const LOW_SHARE = 0.1
const LOW_BYTES_MAX = 10 * 1024 ** 3
/** The maximum number of directory entries that one message names. A data directory has about eight. */
const ENTRIES_SHOWN_MAX = 10

/** Examines a data directory. Undefined if the disk does not respond. */
export const examineInTime = (directory: string, machine: Machine): Promise<Examination | undefined> =>
  Promise.race([machine.examine(directory), sleep(EXAMINE_MS_MAX, undefined, { ref: false })])

export function* diagnoseDisk(directory: string, facts: Examination | undefined): Iterable<Diagnosis, void, void> {
  if (facts === undefined) {
    const what = `${directory} did not respond within ${EXAMINE_MS_MAX / 1000} s.`
    return yield critical('disk_hangs', what, "Check the disk and the kernel's log.")
  }
  if ('unusable' in facts)
    return yield critical(
      'directory_unusable',
      `This user cannot keep data in ${directory}: ${facts.unusable}.`,
      facts.advice ?? "Run this as the node's user, give the directory to that user, or choose another one with --data."
    )
  const { exists, isLost, isKeyExposed, exposed, fileSystem, availableBytes, capacityBytes, reserveBytes, syncMs } =
    facts
  if (isLost)
    yield critical(
      'data_lost',
      `${directory} belonged to a node, but its database is gone.`,
      'Mount the right disk, or remove the whole directory and start as a new node (docs/how-to/disaster-recovery.md).'
    )
  else yield ok('directory', `${directory} ${exists ? 'can be written' : 'does not exist yet, and can be created'}.`)
  if (facts.log !== undefined) yield* diagnoseLog(`${directory}/log`, facts.log)
  if (isKeyExposed)
    yield warning(
      'key_exposed',
      "Other users can read the node's key, which makes them administrators.",
      `chmod 600 ${directory}/identity.key`
    )
  if (exposed.length > 0) yield dataExposed(directory, exposed)
  if (fileSystem === 'memory')
    yield warning(
      'disk_in_memory',
      `${directory} is in memory, so a reboot loses its data.`,
      'Choose a directory on a disk with --data.'
    )
  if (fileSystem === 'network')
    yield warning(
      'disk_on_network',
      `${directory} is on a network file system, whose locks and fsync may not be reliable.`,
      'Use a local disk or a block device.'
    )
  const summary = `${formatSize(availableBytes)} of ${formatSize(capacityBytes)} are free, and a node keeps ${formatSize(reserveBytes)} in reserve.`
  if (availableBytes < reserveBytes)
    yield critical('no_free_space', summary, 'Free disk space: a node takes no new values without its reserve.')
  else if (availableBytes < Math.max(2 * reserveBytes, Math.min(LOW_SHARE * capacityBytes, LOW_BYTES_MAX)))
    yield warning('little_free_space', summary, 'Free disk space soon, or add nodes.')
  else yield ok('free_space', summary)
  const medianMs = syncMs[syncMs.length >> 1]
  if (medianMs === undefined) return
  const times = `An fsync takes ${medianMs.toFixed(1)} ms; the slowest of ${syncMs.length} took ${syncMs.at(-1)?.toFixed(1)} ms.`
  yield medianMs < SYNC_SLOW_MS
    ? ok('fsync', times)
    : warning('fsync_slow', times, 'Every write waits that long. Use an SSD, and keep other heavy writers off it.')
}

function dataExposed(directory: string, exposed: readonly string[]): Diagnosis {
  const names = exposed.slice(0, ENTRIES_SHOWN_MAX).map((name) => (name === '.' ? 'the directory itself' : name))
  const all = listText(exposed.length > names.length ? [...names, `${exposed.length - names.length} more`] : names)
  return warning(
    'data_exposed',
    `In ${directory}, other users have permissions for ${all}.`,
    `chmod -R go= ${quoteForShell(directory)}`
  )
}

/**
 * Checks the files of the node's storage log. Missing or damaged files are only warnings, because whether a file is
 * still needed can be known only by opening the database.
 */
function* diagnoseLog(
  folder: string,
  { fileCount, damaged: [damaged, ...others], isElsewhere }: LogExamination
): Iterable<Diagnosis> {
  const replace = 'replace this node (docs/how-to/disaster-recovery.md).'
  if (fileCount === 0)
    yield warning(
      'log_missing',
      `${folder} is missing or empty. It holds data, not messages.`,
      `Put it back, or ${replace}`
    )
  if (damaged !== undefined)
    yield warning(
      'log_damaged',
      `${damaged} is damaged at its beginning${others.length > 0 ? `, like ${others.length} more` : ''}.`,
      `Check the disk. If the node reports damage too, ${replace}`
    )
  if (isElsewhere)
    yield warning(
      'log_elsewhere',
      `${folder} is on a file system of its own, whose free space the node does not watch.`,
      'Stop the node, and move the whole data directory to one file system.'
    )
}
