import { countText, messageOf } from '../../base/index.ts'
import { backUp, backUpContinuously, BackupError, timeText } from '../../tools/backup/index.ts'
import type { BackupResult } from '../../tools/backup/index.ts'
import { EVERY_MS, RETENTION_MS_DEFAULT } from '../../client/database/index.ts'
import { looksLikeAddress } from '../requests/addresses.ts'
import {
  BackupCommandRunner,
  CLUSTER_FLAGS,
  readCluster,
  readPaths,
  rejectTerminal
} from '../data/backup-command-runner.ts'
import { lostFacts, lostLines } from '../data/lost-keys.ts'
import { formatSize } from '../output/text.ts'
import { defineCommand } from '../parsing/command.ts'

export const backupCommand = defineCommand({
  usage: 'backup FILE|DIR|-',
  summary: 'saves all keys of a running cluster, as they are at one point in time',
  details: `  gokeydb backup sunday.backup
  gokeydb backup monday.backup --base sunday.backup      only what has changed; keep both files
  gokeydb backup backups --every 10s                     a point every ten seconds, until it is stopped
  gokeydb backup - | gzip > all.backup.gz

It needs admin permissions. An older FILE is replaced only once the new one is complete.
See docs/how-to/backup.md.`,
  completes: 'file',
  flags: {
    base: {
      value: 'FILE',
      repeatable: true,
      help: 'saves only the changes since this backup; repeatable, if its own bases are not beside it'
    },
    every: { value: 'TIME', help: 'keeps running, and saves the changes into DIR at this interval' },
    retention: { value: 'TIME', help: 'with --every: deletes the points that are older than this (7d)' },
    'skip-lost': { help: 'continues without the keys of which no replica has a good copy, and names them' },
    force: { help: 'replaces FILE even if the new backup has less than half of its keys or bytes' },
    json: { help: 'prints the result as a line of JSON' },
    ...CLUSTER_FLAGS
  },
  parse(args) {
    const [path = '', ...extra] = readPaths(args, 'stdout')
    for (const word of extra)
      args.reject(word, `is one argument too many; name the node to contact with --url; ${args.usage}`)
    // Rejects a file name that looks like an address: the command would otherwise back up whichever cluster is at the
    // default address.
    if (looksLikeAddress(path))
      args.reject(
        path,
        `looks like a node's address, which goes after --url; for a file with this name, write ./${path}; ${args.usage}`
      )
    const everyMs = args.ms('every', EVERY_MS.min, EVERY_MS.max)
    const retentionMs = args.ms('retention', everyMs ?? 0) ?? RETENTION_MS_DEFAULT
    if (args.has('retention') && !args.has('every')) args.reject('--retention', 'needs --every')
    if (args.has('every') && (path === '-' || args.has('base') || args.has('force')))
      args.reject('--every', 'needs a directory, and takes neither --base nor --force')
    const flags = { skipLost: args.has('skip-lost'), force: args.has('force'), json: args.has('json') }
    return { path, bases: args.texts('base'), everyMs, retentionMs, ...flags, ...readCluster(args) }
  },
  run: ({ path, bases, everyMs, retentionMs, skipLost, force, json, ...cluster }, context) =>
    new BackupCommandRunner(context).perform(async (run) => {
      rejectTerminal([path], context.stdio.stdout)
      const nodes = await run.connect(cluster)
      const report = (saved: BackupResult, file: string, isFull: boolean, when: string): void => {
        const { timeMs, keyCount, recordCount, partitionCount, sizeBytes, lost } = saved
        const changes = isFull ? '' : `${countText(recordCount, 'change')} among `
        const what = `${changes}${countText(keyCount, 'key')} of ${countText(partitionCount, 'partition')}`
        const facts = { file, keyCount, changeCount: isFull ? null : recordCount, partitionCount, sizeBytes, timeMs }
        const line = `saved ${what} ${when}: ${file === '-' ? 'stdout' : file}, ${formatSize(sizeBytes)}`
        run.report(path, [line, ...lostLines(lost, !isFull)], json && { ...facts, ...lostFacts(lost) })
      }
      if (everyMs !== undefined) {
        const stop = new AbortController()
        for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => stop.abort())
        const request: Parameters<typeof backUpContinuously>[1] = {
          directory: path,
          everyMs,
          retentionMs,
          skipLost,
          signal: stop.signal,
          onPoint: (point) => report(point, point.path, point.isFull, `as of ${timeText(point.timeMs)}`),
          onError: (error) => run.say(`the backup goes on after an error: ${messageOf(error)}`, 'stderr')
        }
        return await backUpContinuously(nodes, request, run.progress)
      }
      const print = async (bytes: Buffer): Promise<void> => {
        if (!(await run.streams.print(bytes))) throw new BackupError('the reader of stdout has ended')
      }
      const to = path === '-' ? print : path
      const saved = await backUp(nodes, run.files, { to, bases, skipLost, force }, run.progress)
      report(saved, path, bases.length === 0, run.took)
    })
})
