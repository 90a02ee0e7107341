import { isObject } from '../../client/http/index.ts'
import { ONE_NODE_FLAGS, readNodes, URL_VARIABLE } from '../requests/addresses.ts'
import type { NodeClient } from '../requests/node-client.ts'
import { EXIT } from '../data/exit-codes.ts'
import { INVITE_ADVICE, isUnreachable, MEMBERS_TO_LOSE_ONE, OTHER_NAME_ADVICE } from '../output/advice.ts'
import { Terminal } from '../output/terminal.ts'
import { defineCommand } from '../parsing/command.ts'
import type { Member } from '../requests/responses.ts'
import type { CommandIo } from '../requests/cluster-client.ts'

/** Milliseconds between two checks of a leaving member's progress. */
const POLL_INTERVAL_MS = 500
/**
 * How many checks in a row may show that the member is not leaving before the command fails. A few such checks are
 * normal, because the queried node's copy of the cluster map may not show the accepted request yet.
 */
const STAYS_COUNT_MAX = 20
/**
 * After this many checks in a row without progress, the command makes sure that the cluster still has a coordinator.
 */
const IDLE_COUNT_MAX = 20
/**
 * How long to wait for the cluster's decision, in ms. If the member was killed a moment ago, the failure detector must
 * notice that first.
 */
const DECISION_MS_MAX = 20_000

const WAIT_ADVICE = '"gokeydb members" shows when it has'
const SAME_NAME_ADVICE = 'a node started with that name and the same configuration file gets its replicas'
const REPLACEMENT_ADVICE =
  'to replace it, start a node on an empty disk: with a configuration file that lists the new node, or with --join'

/** Output and clock of `gokeydb leave`, so that tests need no real time. */
export type LeaveIo = Pick<CommandIo, 'say' | 'wait'>

export const leaveCommand = defineCommand({
  usage: 'leave [HOST:PORT] [-node=NAME]',
  summary: 'that node transfers its data and leaves the cluster',
  details: 'With -node=NAME another member leaves, or is declared lost if it cannot be reached.',
  flags: {
    node: { value: 'NAME', help: 'the member that should leave (default: the node that this command connects to)' },
    ...ONE_NODE_FLAGS
  },
  parse(args) {
    const urls = readNodes(args)
    const [member] = args.texts('node')
    // Rejects an ambiguous target: which node leaves permanently must not depend on which one responds, nor on an
    // environment variable that is set for other commands.
    const advice = `say which node leaves, by its address or with -node; ${args.usage}`
    const isInVariable = args.words.length === 0 && !args.has('url') && args.variable(URL_VARIABLE) !== undefined
    if (member === undefined && isInVariable) args.reject(URL_VARIABLE, `is set, and may name another node; ${advice}`)
    else if (member === undefined && urls.length > 1) args.reject('--url', `names several nodes; ${advice}`)
    return { urls, member }
  },
  async run({ urls, member }, { stdio, connect }) {
    await leaveCluster(await connect(urls, 'leave', [`-node=${member ?? 'NAME'}`]), member, new Terminal(stdio.stdout))
    return EXIT.done
  }
})

/**
 * Sends `node` a leave request for a member (that node itself if `name` is undefined), and waits until that
 * member holds no data.
 * @throws {Error} if it cannot leave; the message says why, and what to do
 */
export async function leaveCluster(node: NodeClient, name: string | undefined, io: LeaveIo): Promise<void> {
  const listed = await node.members()
  if (name === undefined) checkAdmitted(listed, node.url.replace('http://', ''))
  const leavingMemberId = listed
    .filter(isAdmitted)
    .find((each) => (name === undefined ? each.self : each.name === name))?.memberId
  const query = name === undefined ? '' : `&member=${encodeURIComponent(name)}`
  const { status, body } = await node.request(
    `/v1/cluster/leave?timeout=${DECISION_MS_MAX}${query}`,
    'POST',
    2 * DECISION_MS_MAX
  )
  const member = isObject(body) ? body['member'] : undefined
  if (status !== 200 || typeof member !== 'string') throw node.errorOf({ status, body })
  // The advice for a node that stops responding must name the member, or it would make another node leave.
  node = node.with({ flags: [`-node=${member}`] })
  let isLost = false
  let isReported = false
  let explained: string | undefined
  let before: number | undefined
  for (let staysCount = 0, idleCount = 0; ;) {
    const peers = await node.members()
    const members = peers.filter(isAdmitted)
    // Looks the member up by id, because a new node may take over its name at any moment.
    const found = members.find(({ memberId }) => memberId === leavingMemberId)
    // Whether the member is being removed as lost (unreachable) instead of leaving by itself. This is re-evaluated at
    // each poll, because a member can become unreachable while it is leaving.
    isLost ||= found === undefined ? !isReported : found.peer === '' || isUnreachable(found.health ?? '')
    if (!isReported) {
      isReported = true
      io.say(
        isLost
          ? `${member} is declared lost: the cluster no longer waits for it`
          : `${member} is leaving: its replicas and masterships go to the others`
      )
    }
    const named = members.find((each) => each.name === member)
    // `isUnused`: the leaving member has no replicas. If it also never joined, the cluster removes its name from the
    // map, so the name must not be reported as free for a replacement node. The queried node may still list such a
    // member for a while.
    const isUnused = named === found && named?.replicas === 0
    if (named?.peer === '' && !named.leaving && !isUnused) {
      // The configuration file still assigns replicas to the name.
      if (peers.some((each) => each.name === member && !isAdmitted(each) && !isUnreachable(each.health ?? ''))) {
        io.say(`${member} is lost, and a new node with its name is waiting to take its place; ${WAIT_ADVICE}`)
      } else {
        io.say(`${member} is lost, and its name is free: ${SAME_NAME_ADVICE}`)
        io.say(OTHER_NAME_ADVICE)
      }
      if ((await node.status()).needsInvites === true) io.say(INVITE_ADVICE)
      return
    }
    if (found === undefined) {
      io.say(
        `${member} ${named !== undefined ? 'is lost, and another node has its name and its place' : isLost ? 'is no longer a member' : 'has left: it no longer holds any data, and its process stops by itself'}`
      )
      if (named === undefined && isLost && members.length < MEMBERS_TO_LOSE_ONE)
        io.say((await node.status()).needsInvites === true ? INVITE_ADVICE : REPLACEMENT_ADVICE)
      return
    }
    staysCount = found.leaving ? 0 : staysCount + 1
    if (staysCount > STAYS_COUNT_MAX)
      throw new Error(
        `${member} stays a member: either the leave was cancelled, or its data cannot be moved any more, because too few other nodes are left or the configuration places replicas on this member`
      )
    const replicas = found.replicas ?? undefined
    if (replicas !== before && replicas !== undefined)
      io.say(
        replicas === 0
          ? `${member}: its last replicas are being removed`
          : `${member}: ${replicas} partitions still list it as a replica`
      )
    idleCount = replicas === before && found.leaving ? idleCount + 1 : 0
    if (idleCount > 0 && idleCount % IDLE_COUNT_MAX === 0) {
      await checkCoordinator(node, member)
      const others = members.filter((each) => each !== found)
      const reason = absentText(member, others) ?? (isLost ? slowLossText(member) : undefined)
      if (reason !== undefined && reason !== explained) io.say(reason)
      explained = reason ?? explained
    }
    before = replicas
    await io.wait(POLL_INTERVAL_MS)
  }
}

/**
 * Returns a message that names the other members that should hold replicas but are unreachable, or undefined if there
 * are none. A leave may be blocked until these members return or are replaced.
 */
function absentText(member: string, others: readonly Member[]): string | undefined {
  const names = others
    .filter(({ health, replicas }) => isUnreachable(health ?? '') && (replicas ?? 0) > 0)
    .map(({ name }) => name)
  return names.length === 0
    ? undefined
    : `${member}: the moves may be waiting for ${names.join(', ')}, which cannot be reached; "gokeydb members" shows what to do`
}

/**
 * The message for a lost member whose removal is slow. It names two possible causes, a large snapshot transfer and a
 * full disk, because the queried node cannot tell them apart.
 */
const slowLossText = (member: string): string =>
  `${member} is still being replaced: either large replicas are being transferred, or a partition waits for a node with a full disk. ` +
  `"gokeydb members" at a node says if its disk is full. Then free space there, or run: gokeydb recover HOST:PORT --lost ${member}`

/**
 * Checks that the cluster has a coordinator, because only the coordinator can complete or cancel a leave. The check
 * requests the scaling plan, which only the coordinator can provide.
 * @throws {Error} if no coordinator responds
 */
async function checkCoordinator(node: NodeClient, member: string): Promise<void> {
  const { status } = await node.request(`/v1/cluster/plan?timeout=${DECISION_MS_MAX}`, 'GET', 2 * DECISION_MS_MAX)
  if (status === 503)
    throw new Error(
      `${member} is still a member: its leave waits until the cluster has a coordinator again; "gokeydb members" shows what to do`
    )
}

/**
 * Checks that the queried node has been admitted as a member. The node's own error would advise retrying the command.
 * That is dangerous if the node is waiting to replace a lost member of the same name: once it is admitted, the retry
 * would remove the new node.
 * @throws {Error} if it is not a member; the message names the next command
 */
function checkAdmitted(peers: readonly Member[], address: string): void {
  const self = peers.find((each) => each.self)
  if (self?.memberId !== null) return
  const { name } = self
  const isSuccessor = peers.some(
    (each) => each.name === name && isAdmitted(each) && each.peer !== '' && isUnreachable(each.health ?? '')
  )
  throw new Error(
    isSuccessor
      ? `this node is not a member yet: it waits to replace the old ${name}, which cannot be reached; if the old one is permanently lost: gokeydb leave ${address} -node=${name}`
      : `${name} is not a member, so it has nothing to transfer: just stop its process. To see why it is not a member: gokeydb members ${address}`
  )
}

/**
 * Whether the cluster map lists a peer. Other peers were not admitted to the cluster, so their names cannot be trusted.
 */
const isAdmitted = ({ memberId }: Member): boolean => typeof memberId === 'number'
