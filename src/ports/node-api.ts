import type { KvErrorDetail, PartitionSetting, PeerId, Revision } from '../base/index.ts'
import type { AdmissionCommand, ClusterMap, MapToken } from '../../protocols/cluster/messages.ts'
import type { Consistency, WriteOperation } from '../../protocols/kv/index.ts'
import type { ClusterState, MasterNews } from './cluster-state.ts'
import type { MapResponse } from './map-changes.ts'
import type { Measurements } from './measurements.ts'
import type { PubSubApi } from './pubsub-api.ts'
import type {
  KeyspaceResponse,
  KillReport,
  KillTarget,
  LoadedScripts,
  NamedClientsReport,
  ScriptChange,
  ScriptChangeResponse
} from './redis-api.ts'
import type {
  ActivityReport,
  MapReport,
  MemberReport,
  PartitionReport,
  PlacedKey,
  PlanReport,
  ReadinessReport,
  SettingsReport,
  StatusReport,
  SurveyedMember,
  SurveyedPartition
} from './reports/index.ts'
import type { CallOptions } from './requester.ts'
import type { ScrubResponse } from './scrub.ts'
import type { Failed, StoreApi, StoreOptions } from './store-api.ts'

/**
 * After leaving its cluster, a node keeps serving requests for at least this many ms, so that the client that requested
 * the leave can see the result.
 */
export const DEPARTED_MS = 2000

/** A node's response to one request. `ageMsMax` is an upper bound on how stale the result is, in ms. */
export type KvResponse =
  | { readonly kind: 'set'; readonly revision: Revision }
  | { readonly kind: 'delete'; readonly deleted: boolean; readonly revision: Revision }
  | {
      readonly kind: 'value'
      readonly value: Uint8Array
      readonly revision: Revision
      readonly ageMsMax: number
      readonly expiresAtMs?: number
    }
  /** There is no such key. This is a successful response to a get. */
  | { readonly kind: 'missing'; readonly ageMsMax: number }
  | { readonly kind: 'failed'; readonly detail: KvErrorDetail }

export type ResponseCallback = (response: KvResponse) => void

/** `failure` says why a change to the cluster was not made. It is undefined if the change is in effect. */
export type ChangeCallback = (failure: KvErrorDetail | undefined) => void

/**
 * The keys to read with `NodeApi.tryMultiGet`. The caller must have checked the keys and the database number against
 * the clients' limits.
 */
export interface MultiGetRequest extends CallOptions {
  readonly database: number
  readonly keys: readonly Uint8Array[]
  /** No further key is read once the values have this many bytes. */
  readonly bytesMax: number
  /** If set, only leading keys are read, and their values are of one instant. */
  readonly isOrdered?: boolean
  /** If set, the keys are those of one command, such as `MGET`. It is measured as one request, if all are read. */
  readonly isCommand?: boolean
  /** The timeout in ms. The call may take up to 100 ms longer. */
  readonly timeoutMs: number
}

/**
 * The result of `NodeApi.tryMultiGet` for one key. Null if there is no such key, and undefined if the key was not read.
 */
export type MultiGetValue =
  | { readonly value: Uint8Array; readonly revision: Revision; readonly expiresAtMs?: number }
  | null
  | undefined

/** The cluster as its members have just described it. A section that the survey did not want is empty. */
export interface Picture {
  readonly members: readonly SurveyedMember[]
  readonly partitions: readonly SurveyedPartition[]
  readonly masters: readonly MasterNews[]
  /** The client traffic, at most a second old. Undefined if the node does not belong to a cluster yet. */
  readonly activity: ActivityReport | undefined
}

export const EMPTY_PICTURE: Picture = { members: [], partitions: [], masters: [], activity: undefined }

export interface SurveyRequest {
  readonly sections: ReadonlyArray<keyof Picture>
  /** The names of the members to query; by default all. `activity` always comes from all. */
  readonly names?: readonly string[]
}

export type PlanResponse = { readonly kind: 'plan'; readonly plan: PlanReport } | Failed

export type PlanCallback = (response: PlanResponse) => void

export interface ChangeMemberOptions extends CallOptions {
  /**
   * If true, the request to leave is only valid while this process runs. If the process exits before the node has left,
   * the node stays a member.
   */
  readonly whileRunning?: boolean
}

export type TokenChange =
  | { readonly kind: 'add'; readonly token: MapToken }
  | { readonly kind: 'restore'; readonly tokens: MapToken[] }
  | { readonly kind: 'revoke'; readonly name: string }

export type AdmissionChange =
  | Extract<AdmissionCommand, { readonly kind: 'add-invite' }>
  /** Cancels all unused invites. With `reopens`, nodes need no invite from now on. */
  | { readonly kind: 'cancel-invites'; readonly reopens: boolean }
  /**
   * `node` is a member's name, or a peer id. Without `force`, the change is rejected if a partition or the map would
   * have no quorum.
   */
  | { readonly kind: 'revoke-node'; readonly node: string; readonly force: boolean }

/** Who may use the cluster: the tokens, the members, whose keys make their holders administrators, and the invites. */
export type AccessList = Pick<ClusterMap, 'tokens' | 'members' | 'admission' | 'revokedEpoch'>

/** The permission that a call requires. With `none`, the call adds no check to those of its HTTP route. */
type CallPermission = 'none' | 'admin'

/** A row of `CALLS` or `REPORTS`. `Request` is the list of the method's parameters, without the callback. */
export interface CallRow<Request extends unknown[], Result> {
  readonly permission: CallPermission | ((request: Request) => CallPermission)
  /** Builds the result of a rejected call: while the node is starting, or if the client lacks the permission. */
  readonly rejection: (detail: KvErrorDetail) => Result
  /**
   * The call's approximate cost in ms, charged to the client in advance. Omitted if it is small compared with the HTTP
   * route's own work.
   */
  readonly costMs?: number
  /** Removes the keys and databases from the response that the client may not read. */
  readonly redact?: (
    response: Result,
    isReadable: (key: PlacedKey) => boolean,
    isDatabaseReadable: (database: number) => boolean
  ) => Result
}

type ReportRow<Result> = Pick<CallRow<[], Result>, 'rejection'> & { readonly permission: CallPermission }

const call = <Request extends unknown[], Result>(row: CallRow<Request, Result>): CallRow<Request, Result> => row
const report = <Result>(row: ReportRow<Result>): ReportRow<Result> => row
/** Declares a call whose result is the error if the change was not made, or undefined once it is in effect. */
const change = <Request extends [...unknown[], CallOptions]>(row: { readonly permission: CallPermission }) =>
  call<Request, KvErrorDetail | undefined>({ ...row, rejection: (detail) => detail })
/**
 * Marks a call as cancellable: its method returns a function that cancels the call, so that its callback is not called.
 */
const cancellable = <Row>(row: Row) => ({ ...row, isCancellable: true as const })
const failed = (detail: KvErrorDetail): Failed => ({ kind: 'failed', detail })

/**
 * The calls that wait for a turn of the node, and usually for other nodes. Each is a method of `NodeApi`, which takes
 * the request and then a callback for the response. `CallOptions` come last in a request. The handlers are in
 * `../node/local-api.ts`, which does not compile without one for each row.
 */
export const CALLS = {
  /**
   * Makes a member leave the cluster, or cancels its leaving (`stay`). `name` is undefined for this node. Completes
   * once a majority has stored the change, or once it is known that the change failed.
   */
  changeMember: change<[name: string | undefined, change: 'leave' | 'stay', options: ChangeMemberOptions]>({
    permission: 'admin'
  }),
  /**
   * Removes members that have been lost permanently, along with their disks. `lost` names all members that cannot be
   * reached; they must all have stopped running. A partition that has no quorum without them continues from the newest
   * remaining replica; data that only the lost members had is lost. Completes like `changeMember`.
   */
  recover: change<[lost: readonly string[], options: CallOptions]>({ permission: 'admin' }),
  /**
   * Reports the current plan, or the last one. If `partitions` is given, it previews a plan for that number of
   * partitions instead, and changes nothing.
   */
  plan: call<[options: CallOptions & { readonly partitions: number | undefined }], PlanResponse>({
    // A preview is for administrators only, because it makes the coordinator compute a whole placement.
    permission: ([{ partitions }]) => (partitions === undefined ? 'none' : 'admin'),
    rejection: failed
  }),
  /**
   * Begins a plan for this number of partitions, a power of two. Completes once the plan has begun, long before it is
   * completed. A number turns `auto` off, even if it is the present one.
   */
  scale: change<[partitions: PartitionSetting, options: CallOptions]>({ permission: 'admin' }),
  /** Cancels the current plan and reverts what it has done. */
  cancelPlan: change<[options: CallOptions]>({ permission: 'admin' }),
  /**
   * Adds or revokes a client's token. Completes like `changeMember`, and the other nodes follow as they get the map. A
   * revocation completes only once every partition has confirmed it, or else with `revocation_unconfirmed`.
   */
  changeTokens: change<[change: TokenChange, options: CallOptions]>({ permission: 'admin' }),
  /**
   * Adds or cancels invites, or revokes a node. Completes like `changeTokens`, except that a revocation with `force`
   * does not wait for the partitions to confirm it.
   */
  changeAdmission: change<[change: AdmissionChange, options: CallOptions]>({ permission: 'admin' }),
  /** Counts the keys of each database of which the client may read all keys, like `StoreApi.count`. */
  keyspace: call<[options: CallOptions & Pick<StoreOptions, 'buckets'>], KeyspaceResponse>({
    permission: 'none',
    rejection: failed,
    redact: (found, _isReadable, isDatabaseReadable) =>
      found.kind === 'failed'
        ? found
        : { ...found, databases: found.databases.filter(({ database }) => isDatabaseReadable(database)) }
  }),
  /** Loads a Lua script, or flushes all. Completes once the reachable members know of it. */
  changeScripts: call<[ScriptChange, CallOptions], ScriptChangeResponse>({ permission: 'admin', rejection: failed }),
  /** Brings `loadedScripts` up to date. Without a quorum, it gives up within four seconds. */
  refreshScripts: call<[], undefined>({ permission: 'admin', rejection: () => undefined }),
  /**
   * Queries the coordinator for the settings that the cluster follows, and where they came from. Undefined if the node
   * does not belong to a cluster yet.
   */
  settings: call<[options: CallOptions], SettingsReport | undefined>({
    permission: 'none',
    rejection: () => undefined
  }),
  /**
   * Responds as soon as the epoch of the map is above `after`, or when `timeoutMs` has passed. To miss no change, a
   * client sets `after` to the last epoch that it received from any node. Returns a function that cancels the watch.
   */
  watchMap: cancellable(
    call<[options: CallOptions & { readonly after: number }], MapResponse>({
      permission: 'none',
      rejection: failed,
      costMs: 1
    })
  ),
  /** Sends a body of `POST /v1/watches` to the node that serves its stream. It may be lost without an error. */
  forwardWatchUpdate: call<[to: PeerId, body: Uint8Array], KvErrorDetail | undefined>({
    permission: 'none',
    rejection: (detail) => detail
  }),
  /**
   * Has all members read and compare their data now, and reports their progress within a second. Without `run` it
   * begins a new run, or attaches to one that is in progress. To follow a run, the client passes its number to any
   * member.
   */
  scrub: call<[run: number | undefined], ScrubResponse>({ permission: 'admin', rejection: failed }),
  /**
   * Polls the members for the wanted sections of the picture. Completes within a second, with what is known by then.
   * For `masters` alone, it does not wait for members that have failed.
   */
  survey: call<[SurveyRequest], Picture>({
    permission: 'none',
    rejection: () => EMPTY_PICTURE,
    redact({ activity, ...rest }, isReadable) {
      if (activity === undefined) return { ...rest, activity }
      const [hotKeys, slowKeys] = [activity.hotKeys.filter(isReadable), activity.slowKeys.filter(isReadable)]
      return { ...rest, activity: { ...activity, hotKeys, slowKeys } }
    }
  }),
  /**
   * Queries the other members for their Redis connections that have a name. Members that stay silent for a second are
   * left out. Completes within two seconds, with at most 4 MiB.
   */
  namedClients: call<[], NamedClientsReport>({ permission: 'admin', rejection: () => ({ ownName: '', members: [] }) }),
  /**
   * Ends the running long programs of all members and this node, or the matching Redis connections of the other members.
   * Completes within two seconds.
   */
  kill: call<[target: KillTarget], KillReport>({
    permission: 'admin',
    rejection: () => ({ count: 0, isComplete: false })
  })
}

/**
 * The reports that a node returns synchronously, from local state. Each is a method of `NodeApi` without parameters,
 * which `../node/local-api.ts` implements.
 */
export const REPORTS = {
  /**
   * The access list from this node's map, at no cost: it is the same object until the map changes. Undefined if the
   * node does not belong to a cluster yet.
   */
  accessList: report<AccessList | undefined>({ permission: 'admin', rejection: () => undefined }),
  /** The Lua scripts in this node's cluster map, or undefined if it has no map. Cheap enough to call per request. */
  loadedScripts: report<LoadedScripts | undefined>({ permission: 'admin', rejection: () => undefined }),
  /**
   * Whether the cluster has one partition, so that one log orders all keys. Cheap enough for every request. True while
   * the node has no map.
   */
  isSinglePartition: report<boolean>({ permission: 'none', rejection: () => true }),
  /** How many recoveries from quorum loss this node knows of. Each may lose writes. Cheap enough per request. */
  recoveryCount: report<number>({ permission: 'none', rejection: () => 0 }),
  /** This node's copy of the cluster map, or undefined if the node does not belong to a cluster yet. */
  map: report<MapReport | undefined>({ permission: 'none', rejection: () => undefined }),
  /** The state of this node, or undefined while it is still starting. */
  status: report<StatusReport | undefined>({ permission: 'none', rejection: () => undefined }),
  /** Further figures for monitoring, or undefined while the node is still starting. */
  measurements: report<Measurements | undefined>({ permission: 'none', rejection: () => undefined }),
  /** The members as this node knows them. */
  members: report<readonly MemberReport[]>({ permission: 'none', rejection: () => [] }),
  /** The partitions as this node knows them. */
  partitions: report<readonly PartitionReport[]>({ permission: 'none', rejection: () => [] }),
  /**
   * Members, masters and replicas in one report. It is the same object until something changes, and cheap then.
   * Undefined without a map.
   */
  clusterState: report<ClusterState | undefined>({ permission: 'none', rejection: () => undefined }),
  /** Whether the node can serve requests, and if not, why. */
  readiness: report<ReadinessReport>({
    permission: 'none',
    rejection: () => ({
      ready: false,
      checks: [{ name: 'running', ok: false, detail: STARTING.reason }],
      behindCount: 0
    })
  })
}

/** The failure of every call while the node is starting. */
export const STARTING = { code: 'not_ready', reason: 'it is still starting' } as const satisfies KvErrorDetail

type Calls = typeof CALLS
export type CallName = keyof Calls
export type RequestOf<Name extends CallName> = Calls[Name] extends CallRow<infer Request, infer _> ? Request : never
export type ResponseOf<Name extends CallName> = ReturnType<Calls[Name]['rejection']>
export type ResultOf<Name extends CallName> = Calls[Name] extends { isCancellable: true } ? () => void : void

export type CallMethods = {
  [Name in keyof Calls]: (
    ...given: [...RequestOf<Name>, callback: (response: ResponseOf<Name>) => void]
  ) => ResultOf<Name>
}

export type ReportMethods = { [Name in keyof typeof REPORTS]: () => ReturnType<(typeof REPORTS)[Name]['rejection']> }

/**
 * The requests that the HTTP server and embedding programs make to a node: `CALLS`, `REPORTS`, and those for keys,
 * which are too frequent to go through a table. Callbacks are called exactly once, possibly before the call returns.
 */
export interface NodeApi extends CallMethods, ReportMethods {
  /**
   * Transactions, scans and watches. `get` and `write` are the fast path to the same store for one UTF-8 key of
   * database 0.
   */
  readonly store: StoreApi
  readonly pubsub: PubSubApi
  get(key: Uint8Array, options: CallOptions & { readonly consistency: Consistency }, callback: ResponseCallback): void
  /**
   * Reads many keys, each linearizably but not as one snapshot, more cheaply than a `get` of each. Only this node's
   * replicas are tried, without retries. A collection, or a key that cannot be read this way, is left out with all
   * later keys of its partition: the caller has to read those the usual way.
   */
  tryMultiGet(request: MultiGetRequest, callback: (values: readonly MultiGetValue[]) => void): void
  write(operation: WriteOperation, options: CallOptions, callback: ResponseCallback): void
}

/** The longest deadline that a client may request, shown in `/status`. */
export const TIMEOUT_MS_MAX = 60_000
/**
 * The default of `network.redis_timeout`. It is long, because Redis clients do not retry: they hand every error to the
 * application.
 */
export const REDIS_TIMEOUT_MS_DEFAULT = 30_000
