/** Events of a replica that concern the requests waiting for it. `RequestQueue` implements this interface. */
export interface ReplicaListener {
  /** The reads that were requested with `id` may now be answered from the applied state. */
  readReady (id: number): void
  /** The reads that were requested with `id` were not confirmed, and have to be requested again. */
  readRefused (id: number): void
  /** This replica is no longer the master. Writes that this replica proposed and that are not applied yet may or may not take effect. */
  mastershipLost (): void
  /** The replica has stopped until the process starts again. */
  stopped (reason: string): void
  /** This replica is permanently gone, because its group removed it or its partition was merged. Requests have to go to other members. */
  retired (): void
}

/**
 * The listener of the system partition, which replicates the cluster map. No requests wait for it: callers see in the cluster map whether a change
 * took effect.
 */
export const noRequestsListener: ReplicaListener = {
  readReady () {},
  readRefused () {},
  mastershipLost () {},
  stopped () {},
  retired () {}
}
