import type { Finding, ClusterState, PartitionState } from '../ports/index.ts'
import { partitionsText, pluralize } from './words.ts'

type Texts = Pick<Finding, 'what' | 'next'>

export const warning = (code: string, texts: Texts): Finding => ({ code, severity: 'warning', ...texts })
export const critical = (code: string, texts: Texts): Finding => ({ code, severity: 'critical', ...texts })

/** The partitions that one finding is about, with phrases that name them. Undefined if there are none. */
export function affected({ partitions: all }: ClusterState, isAffected: (partition: PartitionState) => boolean) {
  const positions = [...all.keys()].filter((position) => isAffected(all[position]!))
  if (positions.length === 0) return undefined
  const text = partitionsText(positions, all.length)
  return {
    partitions: positions.map((position) => all[position]!),
    text,
    /** Builds the start of a sentence, such as `Partitions 1 and 3 have`, from the singular and plural of a verb. */
    subject: (one: string, many: string) => `${text} ${pluralize(positions, one, many)}`
  }
}

export const namesIn = <Group>(groups: readonly Group[], pick: (group: Group) => readonly string[]): string[] =>
  [...new Set(groups.flatMap(pick))].sort()
