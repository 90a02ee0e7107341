import type { KvErrorDetail } from '../../../base/index.ts'
import { isTokenName, validateToken } from '../../../../protocols/cluster/index.ts'
import type { ClusterMap, MapCommand } from '../../../../protocols/cluster/index.ts'
import type { CallOptions, ChangeCallback, TokenChange } from '../../../ports/index.ts'
import { WAITING_MAX } from '../../cluster/index.ts'
import { inParallel } from '../../store/index.ts'
import { changeAndAwaitMap } from './seen-changes.ts'
import type { SeenChangeParts } from './seen-changes.ts'

/**
 * A hash that no token has. It is sent in the request to revoke a token whose name this node does not know, so that the
 * coordinator decides whether the token exists.
 */
const NO_HASH = '0'.repeat(64)

type SingleChange = Exclude<TokenChange, { readonly kind: 'restore' }>
type TokenCommand = MapCommand & { readonly kind: 'add-token' | 'revoke-token' }

/** Adds or revokes a token (`NodeApi.changeTokens`). */
export function changeTokens(
  parts: SeenChangeParts,
  change: TokenChange,
  options: CallOptions,
  callback: ChangeCallback
): void {
  // The first token ends the permissions of a client without one, which must not stop the others.
  const changeOptions = options.requester?.hasToken === true ? options : { timeoutMs: options.timeoutMs }
  if (change.kind === 'restore')
    return inParallel(
      change.tokens,
      WAITING_MAX / 2,
      (token, done) => changeTokens(parts, { kind: 'add', token }, changeOptions, done),
      ([error]) => callback(error)
    )
  const isUnknown =
    change.kind === 'revoke' && parts.cluster.map?.tokens?.some(({ name }) => name === change.name) !== true
  changeAndAwaitMap<TokenCommand>(
    parts,
    {
      needsConfirmation: change.kind === 'revoke',
      commandFor: (map) => buildCommand(map, change),
      isSeen: ({ tokens = [] }, command) =>
        command.kind === 'add-token'
          ? tokens.some(({ hash }) => hash === command.token.hash)
          : tokens.every(({ hash }) => hash !== command.hash)
    },
    options,
    (failure) => {
      if (!isUnknown) callback(failure)
      else if (failure?.code !== 'revocation_unconfirmed') callback(failure ?? { code: 'token_unknown' })
      else
        callback({
          ...failure,
          reason: `there is no token of that name, so check its spelling; if it was revoked earlier, ${failure.reason}`
        })
    }
  )
}

function buildCommand({ epoch, tokens = [] }: ClusterMap, change: SingleChange): TokenCommand | KvErrorDetail {
  if (change.kind === 'add') {
    const error = validateToken(change.token)
    if (error !== undefined) return { code: 'bad_request', field: error[0], reason: error[1] }
    return { kind: 'add-token', token: change.token, epoch }
  }
  const { name } = change
  if (!isTokenName(name)) return { code: 'token_unknown' }
  return { kind: 'revoke-token', name, hash: tokens.find((each) => each.name === name)?.hash ?? NO_HASH }
}
