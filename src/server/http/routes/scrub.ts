import type { ScrubbedMember, ScrubFindingReport } from '../../../ports/index.ts'
import { toJson, keyFields } from '../response/to-json.ts'
import { changeRoute, s } from '../declaration/index.ts'

const finding = s.object({
  kind: s.picklist('damaged', 'differing'),
  state: s.picklist('repaired', 'open', 'lost'),
  reason: s.string(),
  partition: s.optional(s.integer("Absent for a record of the node's own, such as a vote.")),
  bucket: s.optional(s.integer()),
  db: s.optional(s.integer('Without `key` for a chunk of a collection, which does not know its key.')),
  key: s.optional(s.string("Present if a client's key is concerned.")),
  keyEncoding: s.optional(s.string('`base64` if the key is not UTF-8.'))
})

const progress = s.object(
  {
    totalBytes: s.integer('An estimate of all that the member holds.'),
    leftBytes: s.integer('An estimate of what it still has to read.'),
    readBytes: s.integer('Since its process started.'),
    leftCount: s.integer('The buckets that it still has to read. The run is over here at 0.'),
    waitingCount: s.integer('Those of them that wait for a new replica.'),
    uncomparedCount: s.integer('Buckets that were read, but with too few other replicas to compare them.'),
    damagedCount: s.integer('Buckets that still have damage.'),
    differingCount: s.integer('Buckets that still differ from other replicas.'),
    findings: s.array(finding),
    omittedCount: s.integer('Findings that did not fit into the list.')
  },
  'Present if the member responded.'
)

const scrubSchema = s.namedObject('Scrub', {
  run: s.integer('Pass it to any member to follow the run.'),
  members: s.array(
    s.object({ name: s.string(), response: s.picklist('given', 'silent', 'absent'), progress: s.optional(progress) })
  )
})

const runNumber = s.described(
  s.integerBetween(0, Number.MAX_SAFE_INTEGER, 'the "run" of an earlier response'),
  'From an earlier response. Without it, a run begins.'
)

export const scrubRoutes = [
  changeRoute({
    id: 'scrub',
    endpoint: 'POST /v1/cluster/scrub',
    summary: 'Have all members read and compare their data now, and tell how far they are',
    fields: { run: s.optional(runNumber) },
    responses: { 200: scrubSchema },
    handle(exchange, { run }) {
      exchange.api.scrub(
        run,
        exchange.awaitSuccess((response) =>
          exchange.succeedJson(toJson({ run: response.run, members: response.members.map(formatMember) }))
        )
      )
    }
  })
]

const formatMember = ({ progress: given, ...member }: ScrubbedMember): object =>
  given === undefined ? member : { ...member, progress: { ...given, findings: given.findings.map(formatFinding) } }

function formatFinding({ database, key, ...rest }: ScrubFindingReport): object {
  if (key === undefined) return database === undefined ? rest : { ...rest, db: database }
  return { ...rest, db: database, ...keyFields(key) }
}
