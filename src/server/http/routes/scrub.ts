import { isUtf8 } from 'node:buffer'
import type { ScrubbedMember, ScrubFindingReport } from '../../../ports/index.js'
import { toJson } from '../answer/to-json.js'
import { changeRoute, s } from '../declaration/index.js'

const finding = s.object({
  kind: s.oneOfWords('damaged', 'differing'),
  state: s.oneOfWords('repaired', 'open', 'lost'),
  reason: s.text(),
  partition: s.optional(s.whole("Absent for a record of the node's own, such as a vote.")),
  bucket: s.optional(s.whole()),
  db: s.optional(s.whole('Without `key` for a chunk of a collection, which does not know its key.')),
  key: s.optional(s.text("Present if a client's key is concerned.")),
  keyEncoding: s.optional(s.text('`base64` if the key is not UTF-8.'))
})

const progress = s.object(
  {
    totalBytes: s.whole('An estimate of all that the member holds.'),
    leftBytes: s.whole('An estimate of what it still has to read.'),
    readBytes: s.whole('Since its process started.'),
    leftCount: s.whole('The buckets that it still has to read. The run is over here at 0.'),
    waitingCount: s.whole('Those of them that wait for a new replica.'),
    uncomparedCount: s.whole('Buckets that were read, but with too few other replicas to compare them.'),
    damagedCount: s.whole('Buckets that still have damage.'),
    differingCount: s.whole('Buckets that still differ from other replicas.'),
    findings: s.list(finding),
    omittedCount: s.whole('Findings that did not fit into the list.')
  },
  'Present if the member responded.'
)

const scrubSchema = s.namedObject('Scrub', {
  run: s.whole('Pass it to any member to follow the run.'),
  members: s.list(
    s.object({ name: s.text(), response: s.oneOfWords('given', 'silent', 'absent'), progress: s.optional(progress) })
  )
})

const runNumber = s.described(
  s.wholeBetween(0, Number.MAX_SAFE_INTEGER, 'the "run" of an earlier response'),
  'From an earlier response. Without it, a run begins.'
)

export const scrubRoutes = [
  changeRoute({
    id: 'scrub',
    endpoint: 'POST /v1/cluster/scrub',
    summary: 'Have all members read and compare their data now, and tell how far they are',
    fields: { run: s.optional(runNumber) },
    answers: { 200: scrubSchema },
    handle(exchange, { run }) {
      exchange.api.scrub(
        run,
        exchange.awaitAnswer((answer) => {
          if (answer.kind === 'failed') exchange.fail(answer.detail)
          else exchange.succeedJson(toJson({ run: answer.run, members: answer.members.map(shownMember) }))
        })
      )
    }
  })
]

const shownMember = ({ progress: given, ...member }: ScrubbedMember): object =>
  given === undefined ? member : { ...member, progress: { ...given, findings: given.findings.map(shownFinding) } }

function shownFinding({ database, key, ...rest }: ScrubFindingReport): object {
  if (key === undefined) return database === undefined ? rest : { ...rest, db: database }
  const bytes = Buffer.from(key)
  const text = isUtf8(bytes) ? { key: bytes.toString() } : { key: bytes.toString('base64'), keyEncoding: 'base64' }
  return { ...rest, db: database, ...text }
}
