import { LimitError } from '../../core/redis/index.ts'
import type { KillReport, KillTarget } from '../../ports/index.ts'
import { BroadcastRpc } from '../cluster/index.ts'
import type { StatusContext } from './context.ts'
import { selectMembersToSurvey } from './survey.ts'

/** How long the members have to reply, in ms. A master may first have to finish a step on its event loop. */
const ROUND_MS_MAX = 2000

/** Executes `SCRIPT KILL` and `CLIENT KILL` at all members, so that it does not matter which node a client has reached. */
export class KillService {
  readonly #node: StatusContext
  readonly #rpc: BroadcastRpc<'kill'>

  constructor(node: StatusContext) {
    this.#node = node
    this.#rpc = new BroadcastRpc(node, node.calls, 'kill', {
      from: 'trusted',
      cost: 'own',
      everyMs: Infinity,
      callback: (target, _from, reply) =>
        reply({ count: target.filters.length === 0 ? this.#killProgram(target) : this.#killClients(target) })
    })
  }

  request(target: KillTarget, nowMs: number, callback: (report: KillReport) => void): void {
    const awaited = new Set(selectMembersToSurvey(this.#node))
    let count = target.filters.length === 0 ? this.#killProgram(target) : 0
    this.#rpc.request(
      {
        deadlineMs: nowMs + ROUND_MS_MAX,
        awaited,
        attempt: (send) => {
          for (const member of awaited) send(member, target)
        },
        take: (_member, reply) => (count += reply.count),
        end: () => callback({ count, isComplete: awaited.size === 0 })
      },
      nowMs
    )
  }

  /** The program's step fails as it would at its time limit. Only a program with scripts names its token. */
  #killProgram({ owner }: KillTarget): number {
    const worker = this.#node.ports.programWorker
    const program = worker?.runningProgram
    if (program === undefined || (owner !== undefined && program.permissions?.who !== owner)) return 0
    worker!.fail(new LimitError('Script killed by user with SCRIPT KILL', 'let it do less in one call', 'time'))
    return 1
  }

  #killClients(target: KillTarget): number {
    const { map, selfMember } = this.#node.cluster
    const index = map?.members.findIndex(({ id }) => id === selfMember) ?? -1
    return index < 0 ? 0 : (this.#node.ports.killClients?.(target, index + 1) ?? 0)
  }
}
