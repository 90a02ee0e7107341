import type { NodeName } from '../base/index.ts'
import type { ReplicaGroup } from '../ports/index.ts'
import { toPlain } from './document.ts'
import type { Located } from './document.ts'
import type { Report } from './config-error.ts'
import { show } from './quoting.ts'
import { MappingReader } from './reader.ts'
import type { Field } from './reader.ts'
import { nodeNameSchema, REPLICAS_MAX } from './schema.ts'

export interface GroupsRead {
  readonly groups: readonly ReplicaGroup[]
  /** The names of all nodes in the groups, without duplicates, in order of appearance. */
  readonly names: readonly NodeName[]
  /** False if a node's name could not be read, so that `names` may be incomplete. */
  readonly complete: boolean
}

/** Reads `cluster.master_slaves`. Reports errors, and returns the valid parts. */
export function readGroups(located: Located, report: Report): GroupsRead {
  if (located.kind !== 'list' || located.items.length === 0) {
    const found = located.kind === 'list' ? 'an empty list' : show(toPlain(located))
    report(
      located.at,
      `cluster.master_slaves must be a list of groups, each with a master and its slaves, found ${found}; leave the key out to have replicas placed automatically`
    )
    return { groups: [], names: [], complete: false }
  }
  const groups: ReplicaGroup[] = []
  const names = new Map<NodeName, Field<NodeName>>()
  let complete = true
  const unreadable: Report = (at, message) => {
    complete = false
    report(at, message)
  }
  for (const [index, item] of located.items.entries()) {
    const group = readGroup(`cluster.master_slaves[${index}]`, item, unreadable)
    const members = [...(group.master === undefined ? [] : [group.master]), ...group.slaves]
    for (const [position, member] of members.entries()) {
      const earlier = names.get(member.value)
      if (earlier === undefined) {
        names.set(member.value, member)
        continue
      }
      const ownMaster = position > 0 && member.value === group.master?.value
      report(
        member.at,
        ownMaster
          ? `"${member.value}" is the master of this group and cannot be its own slave; remove it from slaves`
          : `"${member.value}" is named twice (first in line ${earlier.at.line ?? '?'}); a node belongs to one group, once`
      )
    }
    if (members.length > REPLICAS_MAX) {
      report(item.at, `this group has ${members.length} nodes; at most ${REPLICAS_MAX} may hold one partition`)
    }
    if (group.master !== undefined)
      groups.push({ master: group.master.value, slaves: group.slaves.map(({ value }) => value) })
  }
  return { groups, names: [...names.keys()], complete }
}

function readGroup(name: string, located: Located, report: Report) {
  const reader = new MappingReader(name, located, report)
  const given = reader.located('master') !== undefined
  const master = reader.scalar('master', nodeNameSchema)
  const slaves = reader.list('slaves', nodeNameSchema)
  reader.finish()
  if (!given && located.kind === 'mapping') report(located.at, `${name} has no master; add "master: NAME"`)
  return { master, slaves: slaves?.value ?? [] }
}
