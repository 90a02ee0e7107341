import type { Hasher, Logger, Signatures } from '../base/index.ts'
import type { ProgramWorker, ScriptEngine } from '../core/redis/index.ts'
import type {
  DiskReader,
  Effects,
  MemoryGauge,
  NodeOptions,
  Scheduler,
  TransportReader,
  Turn,
  WallClock,
  KillTarget
} from '../ports/index.ts'
import type { NamedClient } from '../../protocols/cluster/index.ts'
import type { Timers } from './timers.ts'

/** The interfaces through which a node uses its disk, network, timers, clock, log and keys, and ends its process. */
export interface NodePorts {
  readonly disk: DiskReader
  readonly transport: TransportReader
  readonly effects: Effects
  readonly scheduler: Scheduler
  readonly wallClock: WallClock
  /**
   * The monotonic clock in ms, read within and between turns. It is only used to measure request latency for reports,
   * and no decision depends on it. Without it, a request that is completed in its first turn is measured as 0 ms.
   */
  readonly stopwatch?: () => number
  readonly log: Logger
  /** Tells whether the node is short of memory. Undefined if the node has no memory limit. */
  readonly memory?: MemoryGauge | undefined
  /** Signs with this node's key, and checks other nodes' signatures. */
  readonly signatures: Signatures
  readonly newHasher: () => Hasher
  /** Runs clients' scripts. If undefined, scripts fail with an error. */
  readonly scripts?: ScriptEngine | undefined
  /** Runs long programs. If undefined, they fail with an error. */
  readonly programWorker?: ProgramWorker | undefined
  /** How many `LIMIT` errors this node's Redis clients have got recently. It is only reported. */
  readonly recentLimitErrorCount?: () => number
  /** This node's Redis connections that have a name, oldest first. They are only reported to members on request. */
  readonly namedClients?: () => Iterable<NamedClient>
  /**
   * Closes this node's Redis connections that match, and returns their number.
   * @param position this node's among the members, from 1. `CLIENT LIST` derives the ids from it
   */
  readonly killClients?: (target: KillTarget, position: number) => number
  /** Receives what another node was given with `NodeApi.forwardWatchUpdate`. */
  readonly onWatchUpdate?: (body: Uint8Array) => void
  /** The node cannot continue: the process must exit and be restarted. */
  fatal(reason: string): void
  /** The node has left its cluster and holds no replicas any more: the process should exit. Called once. */
  onDeparted(): void
}

/** What every subsystem is built from. */
export interface Environment extends Pick<
  NodePorts,
  'disk' | 'transport' | 'effects' | 'scheduler' | 'log' | 'memory' | 'signatures' | 'newHasher' | 'programWorker'
> {
  readonly options: NodeOptions
  readonly ports: NodePorts
  readonly turn: Turn
  readonly timers: Timers
}
