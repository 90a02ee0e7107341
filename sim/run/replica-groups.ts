/** Checks of a placement at rest. They share no code with `src/core/placement`. */

/** For each partition, the names of its replicas, the master first. */
type Placement = ReadonlyArray<readonly string[]>

/** The members that are linked by shared partitions, directly or through others. */
export function connectedGroups(placement: Placement): string[][] {
  return placement.reduce<string[][]>((groups, set) => {
    const linked = groups.filter((group) => set.some((name) => group.includes(name)))
    return [...groups.filter((group) => !linked.includes(group)), [...new Set([...linked.flat(), ...set])]]
  }, [])
}

/**
 * Finds what keeps a placement on members without zones from being balanced: too few replica groups, or a group or a
 * member with more or less than its share.
 * @param checksMasters whether the masters must be where they belong, too
 */
export function findBalanceViolation(
  placement: Placement,
  members: readonly string[],
  replicaCount: number,
  checksMasters = true
): string | undefined {
  const setSize = Math.min(replicaCount, members.length)
  const groupCount = Math.floor(members.length / setSize)
  const isGrouped = groupCount > 1 && groupCount < placement.length
  const groups = isGrouped ? connectedGroups(placement) : [members]
  if (placement.some((set) => set.length !== setSize)) return `a partition does not have ${setSize} replicas`
  if (isGrouped && groups.length !== groupCount)
    return `${members.length} members form the groups ${groups.join(' | ')}`
  const isShare = (own: number, share: number): boolean => Math.abs(own - share) < 1
  for (const group of groups) {
    const sets = placement.filter(([master]) => group.includes(master!))
    if (!isShare(sets.length, (placement.length * group.length) / members.length))
      return `${group.join()} have ${sets.length} of ${placement.length} partitions, among ${members.length} members`
    for (const name of group) {
      const held = sets.filter((set) => set.includes(name)).length
      const led = sets.filter(([master]) => master === name).length
      const leadsItsShare =
        isGrouped && group.length === setSize ? led % sets.length === 0 : isShare(led, sets.length / group.length)
      if (!isShare(held, (sets.length * setSize) / group.length) || (checksMasters && !leadsItsShare))
        return `${name} has ${held} replicas and ${led} masters of the ${sets.length} partitions of ${group.join()}`
    }
  }
  return undefined
}
