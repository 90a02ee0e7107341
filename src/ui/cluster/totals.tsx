import type { JSX } from 'preact'
import type { Json, Overview } from '../../health/index.ts'
import type { SurveyedMember } from '../../ports/index.ts'
import { useJson } from '../api/index.ts'
import { type DatabaseSize, usePermissions } from '../keys/databases.tsx'
import { readsAll } from '../keys/permissions.ts'
import { formatBytes, formatCount, pluralize, Figures } from '../parts/index.ts'

/** Each poll queries every partition or member, so the interval is long. */
const POLL_MS = 5000

/** The number of keys, the free space on the fullest disk, and how many nodes may be lost. */
export function Totals({ overview }: { readonly overview: Json<Overview> }): JSX.Element {
  const { failureTolerance, partitions } = overview
  const counts = useJson<{ databases: DatabaseSize[] }>('/v1/databases', POLL_MS)
  const survey = useJson<{ members: Array<Json<SurveyedMember>> }>('/v1/members?verbose', POLL_MS)
  const { data: permissions } = usePermissions()
  // The node counts only the databases of which the token may read every key.
  const mayCount = permissions && readsAll(permissions)
  // Without a master, a count waits for its timeout before it fails.
  const isCounted = counts.error === undefined && partitions.every(({ master }) => master !== null)
  const databases = mayCount && isCounted ? counts.data?.databases : undefined
  const members = (survey.error === undefined && survey.data?.members) || []
  const isPartial = members.some(({ freeBytes }) => typeof freeBytes !== 'number')
  const [fullest] = members
    .flatMap(({ name, freeBytes }) => (typeof freeBytes === 'number' ? { name, freeBytes } : []))
    .sort((left, right) => left.freeBytes - right.freeBytes)
  const scope = permissions?.db.length ? 'the databases of this token' : pluralize(partitions.length, 'partition')
  const figures = [
    {
      title: 'Keys',
      value: databases && formatCount(databases.reduce((sum, { keys }) => sum + keys, 0)),
      remark: mayCount === false ? 'this token may not count them' : isCounted ? `in ${scope}` : 'cannot be counted now'
    },
    {
      title: 'Least free disk space',
      value: fullest && formatBytes(fullest.freeBytes),
      remark: fullest && `on ${fullest.name}${isPartial ? ', of those that respond' : ''}`
    },
    {
      title: 'Nodes that may be lost',
      value: failureTolerance === null ? undefined : formatCount(Math.max(0, failureTolerance)),
      remark: `of ${formatCount(overview.members.length)}`
    }
  ]
  return <Figures label="Totals" figures={figures} />
}
