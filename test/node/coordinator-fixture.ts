import { SYSTEM_PARTITION, toGeneration, toLogIndex, toMemberId, toTerm } from '../../src/base/index.ts'
import type { Generation, MemberId } from '../../src/base/index.ts'
import { applyMapCommand, rolesOf } from '../../src/core/cluster-map/index.ts'
import { Coordinator } from '../../src/node/control/coordinator/coordinator.ts'
import { Timers } from '../../src/node/timers.ts'
import type { ClusterMap, MapCommand } from '../../protocols/cluster/index.ts'
import { createTestMap } from '../core/cluster-map/harness.ts'
import { expect } from '../harness.ts'
import { fakeContext } from './fake-context.ts'

export const REPLACE_AFTER_MS = 10_000
/** The coordinator counts as finished once it has proposed no replica move for this long. */
const CALM_MS = 4000

/**
 * A coordinator, which decides where replicas go, in a fake cluster with the given numbers of members, partitions and
 * replicas per partition.
 */
export class CoordinatorFixture {
  map: ClusterMap
  isCoordinator = true
  reachesMost = true
  isOwnDiskHanging = false
  isMapChanging = false
  isMapOutdated = false
  partitionBytes = 2 ** 30
  keyCount = 0
  /** The simulated sizes of single partitions, by partition id. All other partitions have the size `partitionBytes`. */
  readonly sizesBytes = new Map<number, number>()
  readonly goneSince = new Map<number, number>()
  /** Members that have not responded lately. */
  readonly suspect = new Set<number>()
  /** For each restarted member, its generation: how many times its process has started. */
  readonly generations = new Map<number, number>()
  /** Members whose disks are nearly full. */
  readonly full = new Set<number>()
  /** Members that no master can reach. */
  readonly silent = new Set<number>()
  /** Members without a connection to the coordinator. */
  readonly disconnectedMembers = new Set<number>()
  readonly coordinator: Coordinator
  readonly timers = new Timers()
  #proposed: MapCommand[] = []
  #index = 1

  constructor(members: number, partitions: number, { placed = false, replicaCount = 3 } = {}) {
    this.map = createTestMap({
      nodeCount: members,
      partitionCount: partitions,
      replicaSets: placed ? Array.from({ length: partitions }, () => [0]) : undefined,
      replicaCount
    })
    this.coordinator = new Coordinator(
      fakeContext({
        replicas: { system: this },
        cluster: this,
        timers: this.timers,
        health: this,
        options: { tuning: { replaceAfterMs: REPLACE_AFTER_MS, planStallMsMax: 60_000 } }
      })
    )
  }

  readonly handshakes = { helloOf: () => undefined }

  get coordinatorMap(): ClusterMap | undefined {
    return this.isCoordinator ? this.map : undefined
  }

  proposeMap(command: MapCommand): boolean {
    this.#proposed.push(command)
    return true
  }

  goneSinceMs(member: MemberId): number | undefined {
    return this.goneSince.get(member)
  }

  generationOf(member: MemberId): Generation {
    return toGeneration(this.generations.get(member) ?? 1)
  }

  hasEnded(): boolean {
    return false
  }

  isSuspect(member: MemberId): boolean {
    return this.suspect.has(member)
  }

  isPresent(member: MemberId): boolean {
    return !this.goneSince.has(member)
  }

  isRunning(member: MemberId): boolean {
    return !this.goneSince.has(member)
  }

  isConnected(member: MemberId): false | undefined {
    return this.disconnectedMembers.has(member) ? false : undefined
  }

  /** Lets the coordinator run once and applies the commands that it proposes. */
  commands(nowMs: number): MapCommand[] {
    this.timers.run(nowMs)
    const commands = this.#proposed
    this.#proposed = []
    for (const command of commands) this.map = applyMapCommand(this.map, command).map
    return commands
  }

  /**
   * Tells the coordinator that all replicas are where the cluster map places them. Partitions in `except` send no
   * report.
   */
  report(except: readonly number[] = [], master = 1): void {
    const groups = [
      ...this.map.partitions.map(({ id, range, replicas }) => ({
        partition: id,
        ...rolesOf(replicas),
        slice: {
          range,
          keyCount: this.keyCount,
          sizeBytes: this.sizesBytes.get(id) ?? this.partitionBytes,
          seal: undefined
        }
      })),
      { partition: SYSTEM_PARTITION, ...rolesOf(this.map.systemVoters), slice: undefined }
    ]
    this.coordinator.report(
      groups
        .filter(({ partition }) => !except.includes(partition))
        .map((group) => ({
          ...group,
          full: [...group.voters, ...group.learners].filter((id) => this.full.has(id)),
          silent: [...group.voters, ...group.learners].filter((id) => this.silent.has(id)),
          term: toTerm(1),
          index: toLogIndex(this.#index++),
          mapEpoch: this.map.epoch
        })),
      toMemberId(master)
    )
  }

  /**
   * Runs the coordinator from the time `fromMs` until it has proposed no replica move for `CALM_MS`.
   * @returns the time at the end, in ms
   */
  settle(fromMs: number): number {
    let calmMs = fromMs
    for (let nowMs = fromMs; nowMs <= calmMs + CALM_MS; nowMs += 500) {
      this.report()
      const count = this.commands(nowMs).filter(
        (command) => command.kind === 'place' && command.partition !== SYSTEM_PARTITION
      ).length
      expect.ok(count <= 8, `${count} partitions at once`)
      if (count > 0) calmMs = nowMs
    }
    return calmMs + CALM_MS + 500
  }

  get load(): number[] {
    return this.map.members.map(({ id }) => this.map.partitions.filter(({ replicas }) => replicas.includes(id)).length)
  }
}

export const leave = (fixture: CoordinatorFixture, member: number): void => {
  fixture.map = applyMapCommand(fixture.map, { kind: 'leave', member: toMemberId(member) }).map
}
