import { isObject } from '../../client/http/index.ts'
import { countText, isLoopbackMultiaddr, messageOf } from '../../base/index.ts'
import { formatList } from '../../health/index.ts'
import { parseEndpoint, addressText } from '../requests/addresses.ts'
import { isLoopback } from '../requests/node-client.ts'
import type { NodeClient } from '../requests/node-client.ts'
import { parseHealth } from '../commands/check.ts'
import { formatSkew, isSkewed, SET_THE_CLOCK } from './clock.ts'
import { createDiagnosisFactories } from './diagnosis.ts'
import type { Area, Diagnosis } from './diagnosis.ts'
import type { Machine } from './machine.ts'
import { dial, DIALS_MAX } from './network.ts'
import { formatSize } from '../output/text.ts'
import type { Member, Status } from '../requests/responses.ts'

const REQUEST_TIMEOUT_MS = 6000

/** A node's status, and by how much this machine's clock is ahead of the cluster's time. */
export interface Contact {
  readonly node: NodeClient
  readonly status: Status
  readonly clock: { readonly aheadMs: number; readonly errorMs: number } | undefined
}

/** Maps finding codes of `/v1/health` to the area (section) of the doctor's report that shows them. */
const AREA_BY_CODE: Readonly<Record<string, Area>> = {
  disk_full: 'disk',
  disk_short: 'disk',
  disk_hangs: 'disk',
  writes_rejected: 'disk',
  values_lost: 'disk',
  replicas_differ: 'disk',
  replicas_outvoted: 'disk',
  replicas_damaged: 'disk',
  records_damaged: 'disk',
  scrub_overdue: 'disk',
  clock_skew: 'clock',
  partition_time_ahead: 'clock',
  members_separated: 'reachability',
  single_relay: 'reachability',
  isolated: 'reachability',
  out_of_reach: 'reachability',
  mixed_versions: 'versions',
  cluster_version_held_back: 'versions',
  certificate: 'configuration',
  certificate_reload: 'configuration'
}

const cluster = createDiagnosisFactories('cluster')

const isStatus = (body: unknown): body is Status =>
  isObject(body) && typeof body['name'] === 'string' && Array.isArray(body['multiaddrs'])

/**
 * Fetches a node's status, and measures the clock skew. @throws {Error} if no node responds, or the request is rejected
 */
export async function contact(node: NodeClient, machine: Machine): Promise<Contact> {
  const sentMs = machine.timeMs()
  const { status, body } = await node.request('/status', 'GET', REQUEST_TIMEOUT_MS)
  if (status !== 200 || !isStatus(body)) throw node.errorOf({ status, body })
  const nowMs = machine.timeMs()
  return {
    node,
    status: body,
    clock: body.time && { aheadMs: (sentMs + nowMs) / 2 - body.time.estimateMs, errorMs: (nowMs - sentMs) / 2 }
  }
}

/** Queries a running node about itself and its cluster. */
export async function diagnoseRunningNode(reached: Contact, machine: Machine): Promise<Diagnosis[]> {
  const { node } = reached
  const failed = (error: unknown): Diagnosis =>
    cluster.warning('no_response', messageOf(error), 'Run this again, or try another node.')
  const checks = [diagnoseHealth(node), diagnoseMembers(reached, machine), diagnoseReadiness(node)]
  const found = (await Promise.all(checks.map((check) => Array.fromAsync(check).catch(failed)))).flat()
  return [...diagnoseStatus(reached, !found.some(({ area }) => area === 'clock')), ...found]
}

async function* diagnoseHealth(node: NodeClient): AsyncIterable<Diagnosis> {
  const { findings, summary } = parseHealth(await node.request('/v1/health', 'GET', REQUEST_TIMEOUT_MS), node)
  if (findings.length === 0) yield cluster.ok('cluster', summary)
  for (const finding of findings) yield { area: AREA_BY_CODE[finding.code] ?? 'cluster', ...finding }
}

async function* diagnoseMembers(reached: Contact, machine: Machine): AsyncIterable<Diagnosis> {
  const members = await reached.node.members('?verbose')
  yield* diagnoseReachability(reached, members)
  yield* diagnoseVersions(reached.status, members, machine)
}

function* diagnoseStatus({ node, status, clock }: Contact, doClocksAgree: boolean): Iterable<Diagnosis> {
  const { name } = status
  const { freeBytes, freeSpace } = status.storage ?? {}
  yield createDiagnosisFactories('ports').ok('running', `${name} is running, and responds at ${node.url}.`)
  if (freeSpace === 'ample' && typeof freeBytes === 'number')
    yield createDiagnosisFactories('disk').ok(
      'node_free_space',
      `${name} has ${formatSize(freeBytes)} above its reserve.`
    )
  if (clock === undefined) return
  const { ok, warning } = createDiagnosisFactories('clock')
  const skew = `This machine's clock is ${formatSkew(clock.aheadMs)} the cluster's time.`
  if (isSkewed(clock.aheadMs, clock.errorMs)) yield warning('clock_skew', skew, SET_THE_CLOCK)
  else if (doClocksAgree) yield ok('clock', 'The clocks of this machine and of the connected members agree.')
}

/**
 * Extracts diagnoses from a node's readiness checks. Only these report two conditions that leave the node ready: the
 * cluster does not use this node's configuration file, or the cluster has lost writes that this node still holds.
 */
async function* diagnoseReadiness(node: NodeClient): AsyncIterable<Diagnosis> {
  for (const { name, detail } of await node.readinessChecks(REQUEST_TIMEOUT_MS)) {
    if (name === 'configuration')
      yield createDiagnosisFactories('configuration').warning(
        'file_not_followed',
        `${detail}.`,
        '"gokeydb config" shows what the cluster follows, and why.'
      )
    if (name === 'history') yield cluster.warning('history_lost', 'This node has writes that the masters lack.', detail)
  }
}

async function* diagnoseReachability(
  { node, status: { name, multiaddrs } }: Contact,
  members: readonly Member[]
): AsyncIterable<Diagnosis, void, void> {
  const { ok, skipped, warning } = createDiagnosisFactories('reachability')
  if (members.some(({ self, hasNoReplicas }) => self && hasNoReplicas === true))
    return yield skipped('not_joined', `${name} is a member without replicas, so no node needs to reach it.`)
  if (members.some(({ self, memberId }) => self && memberId === null))
    return yield skipped('not_joined', `${name} is not a member of a cluster yet.`)
  const others = members.filter(({ self, memberId }) => !self && memberId !== null)
  if (others.length === 0) return yield ok('alone', `${name} is the only member.`)
  const blocked = others.filter(({ cannotReach }) => cannotReach?.includes(name) === true).map((member) => member.name)
  const responding = others.filter((member) => member.response === 'given' && !blocked.includes(member.name))
  const addresses = formatList(multiaddrs.map(addressText))
  if (blocked.length > 0)
    yield warning(
      'not_reached',
      `${formatList(blocked)} cannot connect to ${name}.`,
      `Allow connections to ${addresses} in the firewalls, or announce another address with --announce.`
    )
  if (responding.length > 0)
    yield ok(
      'reached_by_others',
      `${name} exchanges messages with ${responding.length} of ${countText(others.length, 'other member')}.`
    )
  // Dial each live member. The nodes themselves would not notice a port that is blocked in one direction, because one
  // connection, in either direction, carries the traffic both ways.
  const dialMember = async (member: Member): Promise<string[]> => {
    const usable = member.multiaddrs.filter((each) => isLoopback(node.url) || !isLoopbackMultiaddr(each))
    const results = await Promise.all(usable.map(parseEndpoint).map(dial))
    return usable[0] === undefined || results.includes('open') ? [] : [`${member.name} (${addressText(usable[0])})`]
  }
  const alive = members.filter(({ health }) => health === 'alive').slice(0, DIALS_MAX)
  const closed = (await Promise.all(alive.map(dialMember))).flat()
  if (closed.length > 0) {
    yield warning(
      'announced_unreachable',
      `This machine cannot connect to the address that is announced by ${formatList(closed)}.`,
      "That is fine on a client's machine. On a member's, check the firewalls and --announce."
    )
  }
}

function* diagnoseVersions(
  { name, version }: Status,
  members: readonly Member[],
  machine: Machine
): Iterable<Diagnosis> {
  const { ok, warning } = createDiagnosisFactories('versions')
  const told = members.flatMap((member) => member.version ?? [])
  if (told.every((each) => each === version))
    yield ok(
      'members_version',
      told.length > 1 ? `The ${told.length} members that responded run ${version}.` : `${name} runs ${version}.`
    )
  if (version !== machine.version)
    yield warning(
      'version_differs',
      `This program is version ${machine.version}, and ${name} runs ${version}.`,
      'If it was just installed, restart the node (docs/how-to/upgrade.md).'
    )
}
