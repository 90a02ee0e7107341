import { countText } from '../../base/index.ts'
import { DATABASE_MAX } from '../../../protocols/kv/index.ts'
import { exportKeys } from '../../tools/transfer/index.ts'
import { looksLikeAddress } from '../requests/addresses.ts'
import { BackupCommandRunner, CLUSTER_FLAGS, readCluster } from '../data/backup-command-runner.ts'
import { ESCAPED_FLAG } from '../data/data-command.ts'
import { lostFacts, lostLines } from '../data/lost-keys.ts'
import { formatSize } from '../output/text.ts'
import { defineCommand } from '../parsing/command.ts'

export const exportCommand = defineCommand({
  usage: 'export [FILE]',
  summary: 'writes keys as lines of JSON, which "import" reads',
  details: `  gokeydb export all.ndjson
  gokeydb export --db 0 --prefix user: | jq -r .key

Without FILE, the lines go to stdout. They are in no particular order. An older FILE is replaced
only once the new one is complete. It needs admin permissions.

Exit codes: 0 done, or the reader of stdout has ended, 1 failed, 2 bad usage.`,
  completes: 'file',
  flags: {
    db: { value: 'NUMBER', help: 'only the keys of this database (all databases)' },
    prefix: { value: 'PREFIX', help: 'only the keys that begin with this' },
    escaped: ESCAPED_FLAG,
    'skip-lost': { help: 'continues without the keys of which no replica has a good copy, and names them' },
    json: { help: 'prints the result as a line of JSON; on stderr, if the keys go to stdout' },
    ...CLUSTER_FLAGS
  },
  parse(args) {
    const [path = '-', ...extra] = args.words
    for (const word of extra) args.reject(word, `is one argument too many; ${args.usage}`)
    if (path === '') args.reject('export', `needs the name of a file, or none for stdout; ${args.usage}`)
    if (looksLikeAddress(path) || path.includes('://'))
      args.reject(path, `looks like an address; a node's goes after --url, and the keys go to a file; ${args.usage}`)
    const selection = { database: args.integer('db', 0, DATABASE_MAX), prefix: args.allBytes('prefix')[0] }
    return { path, selection, skipLost: args.has('skip-lost'), json: args.has('json'), ...readCluster(args) }
  },
  run: ({ path, selection, skipLost, json, ...cluster }, context) =>
    new BackupCommandRunner(context).perform(async (run) => {
      let [hasPrinted, isClosed] = [false, false]
      const print = async (bytes: Buffer): Promise<void> => {
        run.progress.clear()
        hasPrinted = true
        isClosed = !(await run.streams.print(bytes))
        if (isClosed) throw new Error('the reader of stdout has ended')
      }
      const request = { ...selection, to: path === '-' ? print : path, skipLost }
      const exported = await exportKeys(await run.connect(cluster), run.files, request, run.progress).catch(
        (error: unknown) => {
          if (isClosed) return undefined // stdout was closed, as by `| head`
          if (hasPrinted) run.say('what was written to stdout is not complete:', 'stderr')
          throw error
        }
      )
      if (exported === undefined) return
      const { keyCount, sizeBytes, lost } = exported
      const line = `exported ${countText(keyCount, 'key')} ${run.took}: ${path === '-' ? 'stdout' : path}, ${formatSize(sizeBytes)}`
      const facts = { file: path, keyCount, sizeBytes, ...lostFacts(lost) }
      run.report(path, [line, ...lostLines(lost, false, 'export')], json && facts)
    })
})
