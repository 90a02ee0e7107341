import { countText } from '../../base/index.ts'
import { choosePoint, isDirectory, listPoints, resumedWarning, timeText, verify } from '../../tools/backup/index.ts'
import type { Backup } from '../../tools/backup/index.ts'
import { BackupCommandRunner, readPaths, rejectTerminal } from '../data/backup-command-runner.ts'
import { lostFacts, lostLines } from '../data/lost-keys.ts'
import { jsonLine } from '../output/escapes.ts'
import { formatSize } from '../output/text.ts'
import { defineCommand } from '../parsing/command.ts'

export const verifyCommand = defineCommand({
  usage: 'verify FILE…|DIR|-',
  summary: 'checks that backups are complete and undamaged, without a cluster',
  details: `An incremental backup is checked together with its bases, which must be named too, or be beside it.
The points of a continuous backup are listed oldest first, each with the time that "restore --at" takes.`,
  completes: 'file',
  flags: { json: { help: 'prints a line of JSON for each intact backup' } },
  parse: (args) => ({ paths: readPaths(args, 'stdin'), json: args.has('json') }),
  run: ({ paths, json }, context) =>
    new BackupCommandRunner(context).perform(async (run) => {
      rejectTerminal(paths, context.stdio.stdin)
      await verify(run.files, (await Promise.all(paths.map(expand))).flat(), run.progress, (backup) => {
        run.say(json ? jsonLine(factsOf(backup)).trimEnd() : describe(backup))
        if (!json && backup.isResumed) run.say(resumedWarning(backup.name))
        if (!json) for (const line of lostLines(backup.lost, backup.header.base !== undefined)) run.say(line)
      })
    })
})

async function expand(path: string): Promise<string[]> {
  if (!(await isDirectory(path))) return [path]
  const points = await listPoints(path)
  choosePoint(path, points) // throws if there is none
  return points.map((point) => point.path)
}

const factsOf = ({ name, header, sections, sizeBytes, keyCount, recordCount, lost, isResumed }: Backup): object => ({
  file: name,
  base: header.base?.file ?? null,
  keyCount,
  changeCount: header.base === undefined ? null : recordCount,
  partitionCount: sections.length,
  sizeBytes,
  clusterId: header.clusterId,
  timeMs: header.timeMs,
  ...(isResumed && { resumed: true }),
  ...lostFacts(lost)
})

function describe({ name, header, sections, sizeBytes, keyCount, recordCount }: Backup): string {
  const { clusterId, timeMs, base } = header
  const kind = base === undefined ? 'full' : `${countText(recordCount, 'change')} since ${base.file}`
  return `${name} is intact: ${countText(keyCount, 'key')} (${kind}), ${countText(sections.length, 'partition')}, ${formatSize(sizeBytes)}, cluster ${clusterId}, ${timeText(timeMs)}`
}
