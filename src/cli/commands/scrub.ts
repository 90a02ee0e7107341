import { countText } from '../../base/index.ts'
import { isObject } from '../../client/http/index.ts'
import type { ScrubbedMember } from '../../ports/index.ts'
import { ONE_NODE_FLAGS, readNodes } from '../requests/addresses.ts'
import { ClusterClient, responseError } from '../requests/cluster-client.ts'
import type { CommandIo } from '../requests/cluster-client.ts'
import { EXIT } from '../data/exit-codes.ts'
import { progressText, resultLines } from '../output/scrub.ts'
import type { Finding, MemberProgress, ScrubResult } from '../output/scrub.ts'
import { printText } from '../output/escapes.ts'
import { Terminal } from '../output/terminal.ts'
import { jsonText } from '../output/text.ts'
import { defineCommand } from '../parsing/command.ts'

const POLL_INTERVAL_MS = 250
const LINE_EVERY_MS = 10_000
/**
 * How long the command waits for a member that does not respond, in ms. `STALLED_MS_MAX` is the same for a member that
 * responds, but makes no progress.
 */
const SILENT_MS_MAX = 15_000
const STALLED_MS_MAX = 60_000

const EXIT_BY_OUTCOME = { intact: EXIT.done, faulty: EXIT.failed, incomplete: EXIT.partly } as const

export const scrubCommand = defineCommand({
  usage: 'scrub [HOST:PORT]',
  summary: 'reads all data on all members now, compares the replicas, and repairs damage',
  details: `The nodes do this by themselves once a day. This command has them do it now, faster, while they
still give way to clients. It lists what was repaired, what differs, and the keys that are lost.`,
  flags: { ...ONE_NODE_FLAGS, json: { help: 'prints the result as JSON' } },
  notes: `Exit codes: ${EXIT.done} all replicas are intact, perhaps after repairs, ${EXIT.failed} something is still damaged, differs or is lost, or no node responds, 2 bad usage, ${EXIT.partly} no fault remains, but a member could not be scrubbed.`,
  parse: (args) => ({ urls: readNodes(args, args.words), json: args.has('json') }),
  async run({ urls, json }, { stdio, connect }) {
    const terminal = new Terminal(stdio.stderr)
    const cluster = new ClusterClient(await connect(urls, 'scrub', []), terminal)
    return terminal.follow('the nodes finish the scrub, and "gokeydb check" shows what remains', async () => {
      const result = await scrubCluster(cluster, terminal)
      terminal.redraw?.('')
      printText(stdio.stdout, json ? jsonText(result) : `${resultLines(result).join('\n')}\n`)
      return EXIT_BY_OUTCOME[result.outcome]
    })
  }
})

type MemberResponse = Omit<ScrubbedMember, 'progress'> & { readonly progress?: MemberProgress }

class MemberScrubTracker {
  readonly name: string
  progress: MemberProgress | undefined
  /** The bytes read in this scrub, summed across restarts. */
  readBytes = 0
  #response: MemberResponse['response'] = 'silent'
  #respondedMs: number
  #advancedMs: number

  constructor(name: string, nowMs: number) {
    this.name = name
    this.#respondedMs = this.#advancedMs = nowMs
  }

  take({ response, progress }: MemberResponse, nowMs: number): void {
    this.#response = response
    if (progress === undefined) return
    const before = this.progress ?? progress
    this.readBytes += progress.readBytes - (progress.readBytes < before.readBytes ? 0 : before.readBytes)
    if (progress.readBytes !== before.readBytes || progress.leftCount !== before.leftCount) this.#advancedMs = nowMs
    this.#respondedMs = nowMs
    this.progress = progress
  }

  isAwaited(nowMs: number): boolean {
    if (this.progress?.leftCount === 0 || this.#response === 'absent') return false
    return nowMs < this.#respondedMs + SILENT_MS_MAX && nowMs < this.#advancedMs + STALLED_MS_MAX
  }

  /** Why the member was not scrubbed completely, or null. */
  get error(): string | null {
    const { leftCount = 1, waitingCount = 0, uncomparedCount = 0 } = this.progress ?? {}
    if (leftCount === 0)
      return uncomparedCount === 0
        ? null
        : `was read, but too few other replicas responded to compare ${countText(uncomparedCount, 'bucket')}`
    if (this.#response !== 'given') return this.#response === 'absent' ? 'is down' : 'does not respond'
    return waitingCount > 0
      ? `waits for a new replica of ${countText(waitingCount, 'bucket')}`
      : `makes no progress, with ${countText(leftCount, 'bucket')} left`
  }
}

/**
 * Starts a scrub, and shows its progress until each member has finished or timed out.
 * @throws {Error} if the request is rejected, or no node responds
 */
export async function scrubCluster(
  cluster: Pick<ClusterClient, 'request'>,
  io: CommandIo & Pick<Terminal, 'redraw'>
): Promise<ScrubResult> {
  const beganMs = io.nowMs()
  let shownMs = beganMs
  let members: MemberScrubTracker[] = []
  for (let query = ''; ; await io.wait(POLL_INTERVAL_MS)) {
    const { status, body } = await cluster.request(`/v1/cluster/scrub${query}`, 'POST')
    if (status !== 200 || !isObject(body) || !Array.isArray(body['members'])) throw responseError({ status, body })
    query = `?run=${Number(body['run'])}`
    const nowMs = io.nowMs()
    const known = new Map(members.map((member) => [member.name, member]))
    members = (body['members'] as MemberResponse[]).map((response) => {
      const member = known.get(response.name) ?? new MemberScrubTracker(response.name, nowMs)
      member.take(response, nowMs)
      return member
    })
    const sum = (of: (member: MemberScrubTracker) => number | undefined): number =>
      members.reduce((total, member) => total + (of(member) ?? 0), 0)
    const readBytes = sum((member) => member.readBytes)
    if (!members.some((member) => member.isAwaited(nowMs))) return resultOf(members, readBytes, nowMs - beganMs)
    if (io.redraw === undefined && nowMs < shownMs + LINE_EVERY_MS) continue
    shownMs = nowMs
    const totalBytes = sum(({ progress }) => progress?.totalBytes)
    const leftBytes = sum((member) => (member.isAwaited(nowMs) ? member.progress?.leftBytes : 0))
    const text = progressText({ totalBytes, leftBytes, readBytes }, nowMs - beganMs, io.redraw !== undefined)
    if (io.redraw === undefined) io.say(text)
    else io.redraw(text)
  }
}

function resultOf(followed: readonly MemberScrubTracker[], readBytes: number, elapsedMs: number): ScrubResult {
  const members = followed.map(({ name, error, progress }) => ({
    name,
    error,
    damagedBuckets: progress?.damagedCount ?? 0,
    differingBuckets: progress?.differingCount ?? 0,
    omittedFindings: progress?.omittedCount ?? 0
  }))
  const having = (wanted: Finding['state']): ScrubResult['repaired'] =>
    followed.flatMap(({ name: member, progress }) =>
      (progress?.findings ?? []).flatMap(({ state, ...finding }) => (state === wanted ? { member, ...finding } : []))
    )
  const places = having('lost').map(({ member, kind, reason, ...place }) => [JSON.stringify(place), place] as const)
  const open = having('open')
  const isFaulty =
    places.length + open.length > 0 || members.some((member) => member.damagedBuckets + member.differingBuckets > 0)
  return {
    outcome: isFaulty ? 'faulty' : members.some(({ error }) => error !== null) ? 'incomplete' : 'intact',
    readBytes,
    elapsedMs: Math.round(elapsedMs),
    members,
    repaired: having('repaired'),
    damaged: open.filter(({ kind }) => kind === 'damaged'),
    differing: open.filter(({ kind }) => kind === 'differing'),
    lost: [...new Map(places).values()]
  }
}
