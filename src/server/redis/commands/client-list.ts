/** `CLIENT LIST`, `CLIENT INFO` and `CLIENT UNBLOCK`. */
import type { Principal } from '../../access/index.ts'
import { errorReply, NO_ARRAY } from '../../../core/redis/index.ts'
import type { NamedClient } from '../../../../protocols/cluster/index.ts'
import { CommandError, failureReply, wrongArity } from '../errors.ts'
import { VerbatimReply } from '../resp/outgoing.ts'
import type { Session } from '../session.ts'
import { integer, word } from './arguments.ts'
import type { Args, Context, ExclusiveContext } from './command.ts'

/**
 * The size of each node's range of connection ids in `CLIENT LIST`. Every node counts from 1, so other nodes' ids are
 * offset by a multiple of this. With 512 members, ids are still safe integers.
 */
export const IDS_PER_NODE = 1e12

/** Describes a connection for `CLIENT LIST`, whether it has a name or not. */
export function clientOf(session: Session, nowMs = performance.now()): NamedClient {
  const { id, address, name, sinceMs, inputMs, database, queued, protocol, library, principal } = session
  const { names, isEmpty, isMonitor, outbox } = session.subscriptions
  const flags =
    (isMonitor ? 'O' : '') +
    (isEmpty ? '' : 'P') +
    (queued === undefined ? '' : 'x') +
    (session.unblock === undefined ? '' : 'b')
  const secondsSince = (ms: number): number => Math.floor((nowMs - ms) / 1000)
  return {
    id,
    address,
    name,
    database,
    user: principal.name,
    details:
      `age=${secondsSince(sinceMs)} idle=${secondsSince(inputMs)} flags=${flags === '' ? 'N' : flags} db=${database} ` +
      `sub=${names.channel.size} psub=${names.pattern.size} ssub=${names.shard.size} ` +
      `multi=${queued?.entries.length ?? -1} omem=${outbox.unsentBytes} resp=${protocol} lib-name=${library.name} lib-ver=${library.version}`
  }
}

/** A client without a token is the user `default`. */
export const userOf = (principalName: string): string => (principalName.startsWith('(') ? 'default' : principalName)

/** Formats one line of `CLIENT LIST`, without the line break. */
export const fieldsOf = ({ id, address, name, details, user }: NamedClient): string =>
  `id=${id} addr=${address} name=${name} ${details} user=${userOf(user)}`

/**
 * Returns what `principal` may see of a `CLIENT LIST` entry, or undefined if nothing. Administrators and the
 * connection's own user see everything. Others see the entry without address and user, if they may read a key named
 * like the connection. This works because libraries begin their connection names with their key prefix.
 */
function redactFor(principal: Principal, client: NamedClient): NamedClient | undefined {
  if (principal.isAdmin || client.user === principal.name) return client
  const isReadable = client.name !== '' && principal.may('read', client.database, Buffer.from(client.name))
  return isReadable ? { ...client, address: '?:0', user: '?' } : undefined
}

/** Lists all connections of this node, and the named ones of the other members. */
export function listClients(args: Args, command: ExclusiveContext): void {
  if (args.length > 1) throw new CommandError(wrongArity('client|list'))
  const { server, session } = command
  server.node.namedClients(({ ownName, members }) => {
    session.permit.inTurn(() => {
      const { principal } = session
      const invalidation = principal.invalidation?.()
      if (invalidation !== undefined) return command.done(failureReply(invalidation))
      const nowMs = performance.now()
      const own = { name: ownName, clients: [...server.sessions].map((each) => clientOf(each, nowMs)) }
      let text = ''
      for (const [at, { name, clients }] of [own, ...members].entries()) {
        for (const client of clients) {
          const shown = redactFor(principal, { ...client, id: at * IDS_PER_NODE + client.id })
          if (shown !== undefined) text += `${fieldsOf(shown)} node=${name}\n`
        }
      }
      command.done(new VerbatimReply(text))
    })
  })
}

/**
 * `CLIENT UNBLOCK`. It works only on a connection of this node, which must have the caller's token unless the caller is
 * an administrator.
 */
export function unblockClient([idArg, how]: Args, { server, session: { principal } }: Context): number {
  const [id, reason] = [Number(integer(idArg)), how === undefined ? 'timeout' : word(how)]
  if (reason !== 'timeout' && reason !== 'error')
    throw new CommandError('ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR')
  const other = [...server.sessions].find((each) => each.id === id)
  if (other?.unblock === undefined || !(principal.isAdmin || other.principal.name === principal.name)) return 0
  other.unblock(reason === 'error' ? errorReply('UNBLOCKED client unblocked via CLIENT UNBLOCK') : NO_ARRAY)
  return 1
}
