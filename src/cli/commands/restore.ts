import { restore } from '../../client/backup/index.js'
import {
  BackupCommandRunner,
  CLUSTER_FLAGS,
  readCluster,
  readPaths,
  rejectTerminal
} from '../data/backup-command-runner.js'
import { EXIT } from '../data/exit-codes.js'
import { lostLines } from '../data/lost-keys.js'
import { countText } from '../output/text.js'
import { defineCommand } from '../parsing/command.js'

export const restoreCommand = defineCommand({
  usage: 'restore FILE…|-',
  summary: 'writes a backup into a cluster of any size',
  details: `Name the full backup, then the incremental ones in their order; or only the last one, if the others
are beside it.
All files are checked before anything is changed. Stop the clients first.
Revisions and tokens are not restored: see docs/how-to/backup.md.

Exit codes: 0 done, 1 failed and nothing changed, 2 bad usage, 5 stopped halfway: retry it with
--replace, 6 done, except for the keys that are named on stderr.`,
  completes: 'file',
  flags: {
    replace: { help: 'OVERWRITES or DELETES all keys of all databases; without it, the cluster must be empty' },
    ...CLUSTER_FLAGS
  },
  parse: (args) => ({ paths: readPaths(args, 'stdin'), replace: args.has('replace'), ...readCluster(args) }),
  run: ({ paths, replace, ...cluster }, context) =>
    new BackupCommandRunner(context).perform(async (run) => {
      rejectTerminal(paths, context.stdio.stdin)
      const nodes = await run.connect(cluster)
      const { chain, keyCount, endedCount, rejected } = await restore(
        nodes,
        run.files,
        { paths, replace },
        run.progress
      )
      const names = chain.map(({ name }) => name).join(' + ')
      const expired = endedCount === 0 ? '' : `; ${endedCount} more had expired`
      run.say(`restored ${countText(keyCount, 'key')} from ${names} ${run.took}${expired}`)
      for (const line of lostLines(chain.at(-1)!.lost, chain.length > 1)) run.say(line)
      if (rejected.size === 0) return EXIT.done
      run.say(`${countText(rejected.size, 'key')} could not be restored; keep this backup`, 'stderr')
      return EXIT.partly
    })
})
