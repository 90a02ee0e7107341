import { silentLogger, toMemberId } from '../../src/base/index.ts'
import type { MemberId, PeerId } from '../../src/base/index.ts'
import type { NodeParts } from '../../src/node/assembly.ts'
import { RpcDispatcher } from '../../src/node/cluster/calls/rpc-dispatcher.ts'
import type { ClusterContext } from '../../src/node/cluster/context.ts'
import type { PartitionsContext } from '../../src/node/partitions/context.ts'
import type { Environment } from '../../src/node/environment.ts'
import { defaultTuning } from '../../src/ports/index.ts'
import { Timers } from '../../src/node/timers.ts'
import { peerOf } from '../core/cluster-map/harness.ts'

/** A deep partial of `T`: members are optional at any depth, but must have the right types. */
export type Fake<T> = T extends ((...args: never[]) => unknown) | string | number | boolean | undefined
  ? T
  : T | { readonly [Key in keyof T]?: Fake<T[Key]> }

/** Creates a stub with only the members that the test uses. */
export const fake = <T>(members: NoInfer<Fake<T>>): T => members as T

/** The parts of all subsystems below status and their environment, in one object. */
export type AllParts = Environment &
  NodeParts['partitions'] &
  NodeParts['cluster'] &
  NodeParts['integrity'] &
  NodeParts['store'] &
  NodeParts['control']

/** Fits the constructors of all subsystems. */
type AnyContext = AllParts & { readonly events: PartitionsContext['events'] & ClusterContext['events'] }

/**
 * The context for a test of one class: silent, at time 0 and with the default tuning, unless `parts` says otherwise.
 */
export const fakeContext = (parts: Fake<AnyContext> = {}): AnyContext =>
  fake({
    log: silentLogger,
    turn: { nowMs: 0 },
    timers: new Timers(),
    duplicateClusters: {},
    ...parts,
    options: { ...parts.options, tuning: { ...defaultTuning, ...parts.options?.tuning } }
  })

/**
 * A real `RpcDispatcher` that sends through `sender`. The members are `peerOf(1)` to `peerOf(9)`, and all other peers
 * are trusted.
 */
export function fakeCalls(sender: Partial<Pick<RpcDispatcher, 'send' | 'sendToVoters'>> = {}): RpcDispatcher {
  const memberOf = (peer: PeerId): MemberId | undefined =>
    [1, 2, 3, 4, 5, 6, 7, 8, 9].map(toMemberId).find((member) => peerOf(member) === peer)
  const cluster = {
    memberOf,
    isMember: (peer: PeerId) => memberOf(peer) !== undefined,
    entry: { isTrusted: () => true }
  }
  return Object.assign(new RpcDispatcher(fakeContext({ cluster })), sender)
}
