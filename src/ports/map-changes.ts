import type { KvErrorDetail, PartitionSetting } from '../base/index.ts'
import type { MapReport } from './reports/index.ts'

/** The change that led to one epoch of the map. Partitions are named by their ids, since their positions change. */
export type MapChange = { readonly epoch: number } &
  /** A process joined under a name that the configuration file lists (`bind`), or under another name (`admit`). */
  (
    | { readonly kind: 'bind' | 'admit'; readonly member: string; readonly peer: string }
    /**
     * A member began to leave (`leave`), was declared lost (`lose`), stays after all (`stay`), or has left (`remove`).
     */
    | { readonly kind: 'leave' | 'lose' | 'stay' | 'remove'; readonly member: string }
    /** The new member `by` took the place of an absent member. Without `by`, the absent member has returned. */
    | { readonly kind: 'replace'; readonly member: string; readonly by: string | undefined }
    /** A member was started on another machine, or with another `--zone` or `--prefer-zone`. */
    | {
        readonly kind: 'zone'
        readonly peer: string
        readonly machine: string | undefined
        readonly zone: string | undefined
        readonly preferredZone: string | undefined
      }
    /** The desired placement of a partition changed. */
    | { readonly kind: 'place'; readonly id: number; readonly from: readonly string[]; readonly to: readonly string[] }
    /** The desired voters of the system partition changed. */
    | { readonly kind: 'voters'; readonly from: readonly string[]; readonly to: readonly string[] }
    /**
     * A plan began, or `auto` was turned on or off. If `replicas` and `groups` are both undefined, replicas are
     * placed as before.
     */
    | {
        readonly kind: 'scale'
        readonly partitions: PartitionSetting
        readonly replicas: number | undefined
        readonly groups: ReadonlyArray<readonly string[]> | undefined
      }
    | { readonly kind: 'cancel'; readonly reason: string }
    /** The plan that began with the map of epoch `plan` has ended. */
    | { readonly kind: 'finish'; readonly plan: number }
    /**
     * A step towards a total of N partitions, where N is `partitions`: each partition with more than 1/N of all hash
     * buckets was split in half.
     */
    | { readonly kind: 'split'; readonly partitions: number }
    /**
     * The merge of a partition into the one before it was begun (`seal`), made final (`join`), revoked (`unseal`) or
     * completed (`merged`).
     */
    | { readonly kind: 'seal' | 'join' | 'unseal' | 'merged'; readonly id: number }
    /** Lost members were removed together in a recovery. */
    | { readonly kind: 'recover'; readonly lost: readonly string[] }
    /** The cluster version rose. */
    | { readonly kind: 'raise'; readonly clusterVersion: number }
    /** A token was added or revoked. `token` is its name. */
    | { readonly kind: 'add-token' | 'revoke-token'; readonly token: string }
    | { readonly kind: 'add-invite' | 'load-script' | 'flush-scripts' }
    /** The unused invites were cancelled. With `reopens`, nodes need no invite any more. */
    | { readonly kind: 'cancel-invites'; readonly reopens: boolean }
    | { readonly kind: 'revoke-node'; readonly peer: string }
  )

export type MapResponse =
  /**
   * Every change after the requested epoch, in order, without a gap (empty if nothing changed). The next request should
   * continue from `epoch`.
   */
  | { readonly kind: 'changes'; readonly epoch: number; readonly changes: readonly MapChange[] }
  /** The current map, because this node no longer knows every change since the requested epoch. */
  | { readonly kind: 'map'; readonly map: MapReport }
  | { readonly kind: 'failed'; readonly detail: KvErrorDetail }

export type MapCallback = (response: MapResponse) => void
