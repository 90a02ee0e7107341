import { backUp, BackupError } from '../../client/backup/index.js'
import { looksLikeAddress } from '../requests/addresses.js'
import {
  BackupCommandRunner,
  CLUSTER_FLAGS,
  readCluster,
  readPaths,
  rejectTerminal
} from '../data/backup-command-runner.js'
import { lostFacts, lostLines } from '../data/lost-keys.js'
import { jsonLine } from '../output/escapes.js'
import { countText, formatSize } from '../output/text.js'
import { defineCommand } from '../parsing/command.js'

export const backupCommand = defineCommand({
  usage: 'backup FILE|-',
  summary: 'saves all keys of a running cluster, each partition at one point of its log',
  details: `  gokeydb backup sunday.backup
  gokeydb backup monday.backup --base sunday.backup      only what has changed; keep both files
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
    resume: { help: 'keeps the partitions that an interrupted backup has left in FILE.partial' },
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
    if (path === '-' && args.has('resume'))
      args.reject('--resume', 'needs a file: what went to stdout cannot be continued')
    const flags = {
      resume: args.has('resume'),
      skipLost: args.has('skip-lost'),
      force: args.has('force'),
      json: args.has('json')
    }
    return { path, bases: args.texts('base'), ...flags, ...readCluster(args) }
  },
  run: ({ path, bases, resume, skipLost, force, json, ...cluster }, context) =>
    new BackupCommandRunner(context).perform(async (run) => {
      rejectTerminal([path], context.stdio.stdout)
      const print = async (bytes: Buffer): Promise<void> => {
        if (!(await run.streams.print(bytes))) throw new BackupError('the reader of stdout has ended')
      }
      const request = { to: path === '-' ? print : path, bases, resume, skipLost, force }
      const saved = await backUp(await run.connect(cluster), run.files, request, run.progress)
      const changes = bases.length === 0 ? '' : `${countText(saved.recordCount, 'change')} among `
      const what = `${changes}${countText(saved.keyCount, 'key')} of ${countText(saved.partitionCount, 'partition')}`
      const where = `${path === '-' ? 'stdout' : path}, ${formatSize(saved.sizeBytes)}`
      const { keyCount, recordCount, partitionCount, sizeBytes, lost } = saved
      const changeCount = bases.length === 0 ? null : recordCount
      const lines = json
        ? [jsonLine({ file: path, keyCount, changeCount, partitionCount, sizeBytes, ...lostFacts(lost) }).trimEnd()]
        : [`saved ${what} ${run.took}: ${where}`, ...lostLines(lost, bases.length > 0)]
      for (const line of lines) run.say(line, path === '-' ? 'stderr' : 'stdout')
    })
})
