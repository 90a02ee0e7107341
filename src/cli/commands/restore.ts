import { DATABASE_MAX } from '../../../protocols/kv/index.js'
import { restore } from '../../client/backup/index.js'
import {
  BackupCommandRunner,
  CLUSTER_FLAGS,
  readCluster,
  readPaths,
  rejectTerminal
} from '../data/backup-command-runner.js'
import { ESCAPED_FLAG } from '../data/data-command.js'
import { EXIT } from '../data/exit-codes.js'
import { lostLines } from '../data/lost-keys.js'
import { countText } from '../output/text.js'
import { defineCommand } from '../parsing/command.js'

export const restoreCommand = defineCommand({
  usage: 'restore FILE…|-',
  summary: 'writes a backup into a cluster of any size',
  details: `  gokeydb restore all.backup                                 all keys, into an empty cluster
  gokeydb restore all.backup --database 0 --prefix user:     the missing ones of these keys

Name the full backup, then the incremental ones in their order; or only the last one, if the others
are beside it. All files are checked before anything is changed.
With --prefix, --database or --missing, clients may keep running; otherwise stop them first.
Revisions and tokens are not restored: see docs/how-to/backup.md.

Exit codes: 0 done, 1 failed and nothing changed, 2 bad usage, 5 stopped halfway: retry it as the
message says, 6 done, except for the keys that are named on stderr.`,
  completes: 'file',
  flags: {
    database: { value: 'NUMBER', help: 'only the keys of this database (all databases)' },
    prefix: { value: 'PREFIX', help: 'only the keys that begin with this' },
    escaped: ESCAPED_FLAG,
    missing: { help: 'only the keys that the cluster lacks; the default with --prefix or --database' },
    replace: { help: 'OVERWRITES or DELETES the existing keys: those selected, or else all of all databases' },
    ...CLUSTER_FLAGS
  },
  parse(args) {
    const [database, prefix] = [args.integer('database', 0, DATABASE_MAX), args.allBytes('prefix')[0]]
    const replace = args.has('replace')
    if (replace && args.has('missing'))
      args.reject('--missing', 'keeps existing keys, and --replace does not; give one')
    const isPartial = database !== undefined || prefix !== undefined || args.has('missing')
    const selection = isPartial ? { database, prefix } : undefined
    return { paths: readPaths(args, 'stdin'), replace, selection, ...readCluster(args) }
  },
  run: ({ paths, replace, selection, ...cluster }, context) =>
    new BackupCommandRunner(context).perform(async (run) => {
      rejectTerminal(paths, context.stdio.stdin)
      const nodes = await run.connect(cluster)
      const { chain, keyCount, endedCount, keptCount, deletedCount, lost, rejected } = await restore(
        nodes,
        run.files,
        { paths, replace, selection },
        run.progress
      )
      const names = chain.map(({ name }) => name).join(' + ')
      const expired = endedCount === 0 ? '' : `; ${endedCount} more had expired`
      run.say(`restored ${countText(keyCount, 'key')} from ${names} ${run.took}${expired}`)
      if (keptCount > 0) run.say(`kept ${countText(keptCount, 'existing key')}; --replace overwrites existing keys`)
      if (selection !== undefined && deletedCount > 0)
        run.say(`deleted ${countText(deletedCount, 'key')} that the backup does not have`)
      for (const line of lostLines(lost, chain.length > 1)) run.say(line)
      if (rejected.size === 0) return EXIT.done
      run.say(`${countText(rejected.size, 'key')} could not be restored; keep this backup`, 'stderr')
      return EXIT.partly
    })
})
