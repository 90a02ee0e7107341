import type { ClusterState, GroupState, MemberState } from '../ports/index.js'

/** Counts the votes that a cluster's Raft groups can rely on. */
export class Votes {
  readonly #working: ReadonlySet<string>

  constructor({ members }: ClusterState) {
    this.#working = new Set(members.filter(isWorking).map(({ name }) => name))
  }

  /** The voters of a group that do not run, or on which its master cannot count. */
  missing({ voters, unavailable }: GroupState): string[] {
    return voters.filter((name) => !this.#working.has(name) || unavailable.includes(name))
  }

  /** How many more voters of a group may fail. Negative if it has lost its quorum. */
  spare(group: GroupState): number {
    return group.voters.length - this.missing(group).length - quorumOf(group)
  }

  /**
   * Whether a group lacks a quorum only by its master's report on members that work. That report may be a second old:
   * in a rolling restart, it still names the last node when the next one stops.
   */
  isQuorumInDoubt(group: GroupState): boolean {
    return group.unavailable.length > 0 && this.spare(group) < 0 && this.spare({ ...group, unavailable: [] }) >= 0
  }

  /** Like `spare`, but for new values, which a full disk does not take. */
  spareForWrites(group: GroupState): number {
    return this.spare(
      group.full.length === 0 ? group : { ...group, unavailable: [...group.unavailable, ...group.full] }
    )
  }

  /** A master without a quorum is none, whatever it last said. */
  masterOf(group: GroupState): string | undefined {
    return this.spare(group) < 0 ? undefined : group.master
  }
}

const quorumOf = ({ voters }: GroupState): number => Math.floor(voters.length / 2) + 1

export const isWorking = ({ running, diskHangs }: MemberState): boolean => running && !diskHangs

/** The failure detector needs seconds to suspect a killed member, whereas its connection ends at once. */
export const healthOf = ({ health, running }: MemberState): MemberState['health'] =>
  health === 'alive' && !running ? 'suspect' : health
