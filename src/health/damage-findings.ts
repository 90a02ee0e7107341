import type { ClusterState, Finding, PartitionState } from '../ports/index.ts'
import type { Facts, SurveyedFacts } from './facts.ts'
import { pluralize, formatList, formatRoughDuration, toSentence } from './words.ts'
import { critical, warning, affected, namesIn } from './finding.ts'

/** A scrub is overdue at twice its period plus this many ms. docs/monitoring/alerts.yml has the same rule. */
const OVERDUE_SLACK_MS = 3_600_000
const GUIDE = '(docs/how-to/data-corruption.md)'

type Kind = keyof NonNullable<SurveyedFacts['faults']>

/** Findings about replicas that are not intact, and about members whose scrub is overdue. */
export function* damageFindings({ surveyed }: Facts, state: ClusterState): Iterable<Finding> {
  const running = new Set(state.members.flatMap((member) => (member.running ? member.name : [])))
  const reported = surveyed.filter(({ name }) => running.has(name))
  const faulty = reported.filter(({ faults }) => faults !== undefined)
  const having = (kind: Kind, { id }: PartitionState): string[] =>
    faulty.flatMap(({ name, faults }) => (faults?.[kind].some((each) => each === id) === true ? name : []))
  /** The partitions with this kind of fault, and the members whose replicas have it. */
  const where = (kind: Kind, isMeant: (partition: PartitionState) => boolean = () => true) => {
    const found = affected(state, (each) => having(kind, each).length > 0 && isMeant(each))
    return found && { names: namesIn(found.partitions, (each) => having(kind, each)), text: found.text }
  }
  const hasTrustedReplica = (partition: PartitionState): boolean => {
    const doubted = [...having('differing', partition), ...having('damaged', partition)]
    return partition.holders.some((name) => running.has(name) && !doubted.includes(name))
  }

  const lost = where('lost')
  if (lost !== undefined) {
    yield critical('values_lost', {
      what: `Some values in ${lost.text} are damaged on every replica; "gokeydb scrub" lists their keys.`,
      next: `Set or delete each of those keys, or take their values from a backup. All other keys work ${GUIDE}.`
    })
  }
  const undecided = where('differing', (partition) => !hasTrustedReplica(partition))
  if (undecided !== undefined) {
    yield critical('replicas_differ', {
      what: toSentence(
        `the replicas of ${undecided.text} on ${formatList(undecided.names)} differ, and no majority tells which is right`
      ),
      next: `Nothing is overwritten. Start any node that is missing, and run "gokeydb scrub". If they still differ, choose the replica to keep ${GUIDE}.`
    })
  }
  const outvoted = where('differing', hasTrustedReplica)
  if (outvoted !== undefined) {
    yield warning('replicas_outvoted', {
      what: `${formatList(outvoted.names)} ${pluralize(outvoted.names, 'has', 'have')} other data than the majority in ${outvoted.text}.`,
      next: `Those replicas are replaced, and do not count towards the failure tolerance until then. Check the memory and the disk there ${GUIDE}.`
    })
  }
  const unrepaired = reported.flatMap(({ name, scrub }) => (scrub?.hasOwnDamage === true ? name : []))
  // Ignore damage reports from members in `unrepaired`. Such a member has damage outside the partitions' data, and
  // therefore reports all its replicas as damaged, although none of them will be repaired.
  const damaged = where('damaged', (each) => having('damaged', each).some((name) => !unrepaired.includes(name)))
  if (damaged !== undefined) {
    yield warning('replicas_damaged', {
      what: `${formatList(damaged.names)} ${pluralize(damaged.names, 'has', 'have')} damaged or missing data in ${damaged.text}.`,
      next: `The data are fetched from other nodes. Until then, those replicas do not count towards the failure tolerance, so stop no node ${GUIDE}.`
    })
  }
  if (unrepaired.length > 0) {
    yield warning('records_damaged', {
      what: `${formatList(unrepaired)} cannot repair some of ${pluralize(unrepaired, 'its', 'their')} own records or files, and may not start again.`,
      next: `"gokeydb scrub" says which. Add a new node, and let the damaged one leave while it runs ${GUIDE}.`
    })
  }
  const overdue = reported.filter(
    ({ scrub }) => scrub !== undefined && scrub.intervalMs > 0 && scrub.ageMs > 2 * scrub.intervalMs + OVERDUE_SLACK_MS
  )
  if (overdue.length > 0) {
    const ageMs = Math.max(...overdue.map(({ scrub }) => scrub?.ageMs ?? 0))
    yield warning('scrub_overdue', {
      what: `Some data on ${formatList(overdue.map(({ name }) => name))} have not been scrubbed for ${formatRoughDuration(ageMs / 1000)}.`,
      next: `Damage there would go unnoticed. Run "gokeydb scrub", which also says what is in the way ${GUIDE}.`
    })
  }
}
