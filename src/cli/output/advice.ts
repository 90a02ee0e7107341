import type { Member, Status } from '../requests/responses.ts'

/** The fields of a cluster member that the CLI needs to suggest remedies to the operator. */
export type AdvisedMember = Pick<Member, 'name' | 'health' | 'peer'> & Partial<Member>

/** The response to `GET /status`, of which any part may be missing. */
export type AdvisedStatus = {
  readonly [Name in keyof Status]?: Status[Name] extends readonly unknown[] ? Status[Name] : Partial<Status[Name]>
}

/** The smallest number of members with which a cluster survives the loss of one. */
export const MEMBERS_TO_LOSE_ONE = 3

/** Appended to any advice to start a new node, if the cluster admits nodes only by invite. */
export const INVITE_ADVICE =
  'a node on an empty disk needs an invite: run "gokeydb invite", and start the node with: gokeydb join INVITE [-config=FILE -node=NAME]'

/**
 * What an operator should know about a cluster, and which commands to type next: one sentence each.
 * @param address the address of the queried node, as it is written on the command line
 */
export const buildAdvice = (...given: Parameters<typeof listAdvice>): string[] => [...listAdvice(...given)]

function* listAdvice(members: readonly AdvisedMember[], status: AdvisedStatus, address: string): Generator<string> {
  const { name = 'this node', failedChecks = [], failureTolerance, partitions, clusterVersion } = status
  const admitted = members.filter(
    ({ memberId, leaving, revoked }) => typeof memberId === 'number' && leaving !== true && revoked !== true
  )
  const missing = admitted.filter(({ health }) => isUnreachable(health))
  const masterless = partitions?.masterless ?? 0
  for (const reason of status.reasons ?? []) yield `${name} is not ready: ${reason}`
  if (status.storage?.freeSpace === 'short' || status.storage?.freeSpace === 'none') yield fullDiskAdvice(name)
  if (masterless > 0) {
    yield `${masterless} of ${partitions?.count} partitions ${masterless === 1 ? 'has no master: it accepts' : 'have no master: they accept'} no writes, and can only be read with consistency=local`
    // If the members that this node reports as missing reject it, they are running and probably have a quorum. So do
    // not advise a recovery, which would split the cluster.
    const isRejected = failedChecks.some(({ cause }) => cause === 'wrong_secret' || cause === 'no_invite')
    if (!isRejected) yield* masterlessAdvice(members, address)
  } else {
    for (const member of missing) yield missingAdvice(member, members, address)
    if (status.needsInvites === true && missing.length > 0) yield INVITE_ADVICE
  }
  if (typeof clusterVersion?.advice === 'string')
    yield `the cluster version is ${clusterVersion.current}, so the cluster rejects the operations of newer releases: ${clusterVersion.advice}`
  if (typeof status.time?.warning === 'string') yield status.time.warning.replace('this node', name)
  if (typeof status.partitioning?.advice === 'string') yield status.partitioning.advice
  yield* unreachedAdvice(members)
  yield* relayAdvice(members)
  if (typeof failureTolerance !== 'number') return
  // Whether this newly joined node already reports that the cluster tolerates a failure, but the coordinator has not
  // yet confirmed that no replicas are missing. The advice is then to wait.
  const isAwaitingReplicas = failureTolerance > 0 && failedChecks.some(({ cause }) => cause === 'copying')
  if (failureTolerance > 0 && !isAwaitingReplicas) yield* machineAdvice(status.machines ?? [])
  if (masterless > 0 || partitions?.count === 0) return
  if (isAwaitingReplicas) yield `wait until ${name} is ready before you stop or replace another node`
  else yield toleranceText(failureTolerance, missing.length > 0, admitted)
}

/** Whether a whole machine may be lost. Empty if that is not known. */
function machineAdvice(machines: NonNullable<AdvisedStatus['machines']>): readonly string[] {
  if (machines.length === 1) return ['all nodes are on one machine, which must not be lost']
  const needed = machines.flatMap((machine) => (machine?.mayFail === false ? [machine.name] : []))
  if (needed.length > 0) return [`these machines must not be lost now: ${needed.join(', ')} ("gokeydb check" says why)`]
  return machines.length > 0 && machines.every((machine) => machine?.mayFail) ? ['any one machine may be lost now'] : []
}

/** One sentence for each running member that others cannot connect to. */
function* unreachedAdvice(members: readonly AdvisedMember[]): Generator<string> {
  for (const { name, memberId, multiaddrs = [] } of members) {
    const names = members.filter(({ cannotReach }) => cannotReach?.includes(name) === true).map((member) => member.name)
    if (typeof memberId === 'number' && names.length > 0)
      yield `${names.join(', ')} cannot reach ${name}, although ${name} runs: check the firewalls between them${multiaddrs.length === 0 ? '' : `, at ${multiaddrs.join(' or ')}`}`
  }
}

/**
 * Reports the members that lack a direct connection, in one sentence per member and relay. Each pair of members is
 * reported once.
 */
function* relayAdvice(members: readonly AdvisedMember[]): Generator<string> {
  for (const { name, relayed = [] } of members) {
    const later = relayed.filter(({ to }) => to > name)
    for (const [relay, pairs] of Map.groupBy(later, ({ through }) => through))
      yield `${name} has no direct way to ${pairs.map(({ to }) => to).join(', ')}: ${relay === null ? 'it looks for a relay' : `relayed by ${relay}`}`
  }
}

/** What to do about a member that is not running. Only used while all partitions have a master. */
function missingAdvice(
  { name, peer, replicas }: AdvisedMember,
  members: readonly AdvisedMember[],
  address: string
): string {
  const leave = `gokeydb leave ${address} -node=${name}`
  if (peer === '') {
    return replicas === 0
      ? `${name} has not joined, and no replicas are assigned to it: start it, or if it is no longer needed: ${leave}`
      : `${name} has not joined yet: start it; ${OTHER_NAME_ADVICE}`
  }
  const isSuccessorWaiting = members.some(
    (other) =>
      other.name === name && other.memberId === null && other.hasNoReplicas !== true && !isUnreachable(other.health)
  )
  return isSuccessorWaiting
    ? `a new node waits to replace ${name}, which cannot be reached; if the old one is permanently lost: ${leave}`
    : `${name} cannot be reached: start it, or if it is permanently lost: ${leave}`
}

/**
 * How to replace a member with a differently named node. The configuration file assigns replicas to nodes by name. Just
 * starting a node with another name does not reassign them, whatever that node's own file says.
 */
export const OTHER_NAME_ADVICE =
  'to give its replicas to a node with another name, replace the old name with the new one in master_slaves, and restart a member with that file: stop it, and run gokeydb -config=FILE -node=NAME'

/**
 * Advice for when partitions have no master: start a missing member, or else declare all missing members lost with
 * `gokeydb recover`. The usual way, declaring them lost one at a time, needs a quorum.
 */
function masterlessAdvice(members: readonly AdvisedMember[], address: string): readonly string[] {
  // Leaving members count too: one of them may have the only replica of a partition.
  const admitted = members.filter(({ memberId }) => typeof memberId === 'number')
  const missing = admitted.filter(({ peer, health }) => peer !== '' && isUnreachable(health))
  // A recovery needs a reachable member, from whose replicas it continues.
  const isAnyLeft = admitted.some(({ health }) => !isUnreachable(health))
  const names = missing.map(({ name }) => name)
  const startable = missing.filter(({ revoked }) => revoked !== true).map(({ name }) => name)
  const recover = `gokeydb recover ${address} --lost ${names.join(',')}`
  if (startable.length === 0)
    return names.length === 0
      ? []
      : [`${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} revoked, and cannot come back: ${recover}`]
  return [
    `${startable.join(', ')} cannot be reached: start ${startable.length === 1 ? 'it' : 'one of them'} again, with the disk it had`,
    isAnyLeft
      ? `only if ${startable.length === 1 ? 'its disk cannot' : 'none of their disks can'} be read any more: ${recover}`
      : 'if no disk can be read any more, the data is lost: start a new cluster, with empty data directories'
  ]
}

/** What to do about a member whose disk has little or no free space. */
export const fullDiskAdvice = (name: string): string =>
  `the disk of ${name} is nearly full: free some space, or delete keys`

export const isUnreachable = (health: string): boolean => health === 'dead' || health === 'left' || health === 'unknown'

function toleranceText(failureTolerance: number, isOneMissing: boolean, admitted: readonly AdvisedMember[]): string {
  if (failureTolerance > 0)
    return `any ${failureTolerance === 1 ? 'one node' : `${failureTolerance} nodes`} may be lost now, and everything can still be read and written`
  if (isOneMissing) return 'no other node may be lost now'
  if (admitted.some(({ relayed = [] }) => relayed.length > 0))
    return `no node may be lost now; one may once each partition has ${MEMBERS_TO_LOSE_ONE} replicas, and the relayed members can all reach a second node`
  if (admitted.length < MEMBERS_TO_LOSE_ONE)
    return `no node may be lost now; to survive the loss of one node, a cluster needs ${MEMBERS_TO_LOSE_ONE} nodes and ${MEMBERS_TO_LOSE_ONE} replicas`
  return `no node may be lost now; one may once each partition has ${MEMBERS_TO_LOSE_ONE} replicas that have caught up: if a node has just started, try again in a moment`
}
